// What a backup says about itself. net/client/backup_file.h has the format of its file.
#pragma once

#include <array>
#include <cstdint>

namespace synchrodb {

struct BackupHeader {
  std::array<unsigned char, 16> cluster{};
  std::uint64_t node = 0;
  std::uint64_t index = 0;
  std::uint64_t made_ms = 0;
  std::uint64_t bytes = 0;
  std::uint64_t checksum = 0;
  int election_quorum_surplus = 0;  // of the cluster; a restored one inherits it
  // A partial backup has one of these, or both.
  bool may_lack_writes = false;  // no majority has confirmed that it is current
  bool lacks_slots = false;      // the keys of some slots are missing

  bool is_partial() const { return may_lack_writes || lacks_slots; }
  // What a partial backup lacks, as a phrase that follows "it".
  const char* shortfall() const {
    if (!lacks_slots) return "may lack acknowledged writes";
    return may_lack_writes
               ? "lacks the keys of some slots, and may lack acknowledged writes of others"
               : "lacks the keys of some slots";
  }
};

}  // namespace synchrodb
