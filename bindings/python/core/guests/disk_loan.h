// A simulated disk in Python's hands. The disk ends with its run; Python may keep the object.
#pragma once

#include <memory>

#include "sim/systems/programs/guest_disk.h"

namespace synchrodb::python {

struct DiskLoan {
  std::weak_ptr<sim::GuestDisk> disk;
};

}  // namespace synchrodb::python
