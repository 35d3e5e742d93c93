// What the commands share by which consumers of a stream come into being.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string_view>

#include "engine/commands/edit.h"
#include "engine/types/consumer_group.h"

namespace synchrodb {

// Notes that a consumer was seen, and tells of one that is new; its number.
inline std::uint32_t see_consumer(const CollectionEdit& edit, ConsumerGroup& group,
                                  std::string_view name, std::int64_t now_ms) {
  const std::size_t known = group.consumers().size();
  const std::uint32_t consumer = group.see(name, now_ms);
  if (group.consumers().size() > known) edit.tell(EventClass::kStream, "xgroup-createconsumer");
  return consumer;
}

}  // namespace synchrodb
