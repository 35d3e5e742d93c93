// What PUBLISH and SPUBLISH send.
#pragma once

#include <memory>
#include <string>
#include <vector>

namespace synchrodb {

struct PublishedMessage {
  std::string channel;
  std::string text;
  bool sharded = false;  // by SPUBLISH, for those who have subscribed by SSUBSCRIBE

  bool operator==(const PublishedMessage&) const = default;
};

// Shared by all who hear it.
using PublishedRef = std::shared_ptr<const PublishedMessage>;

}  // namespace synchrodb
