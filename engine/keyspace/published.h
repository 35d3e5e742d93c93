// What PUBLISH and SPUBLISH send, and what can be subscribed to.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <vector>

namespace synchrodb {

// Its numbers are in logs.
enum class Topic : std::uint8_t { kChannel, kPattern, kShardChannel };
inline constexpr std::size_t kTopics = 3;
inline constexpr Topic kAllTopics[] = {Topic::kChannel, Topic::kPattern, Topic::kShardChannel};

struct PublishedMessage {
  std::string channel;
  std::string text;
  bool sharded = false;  // by SPUBLISH, for those who have subscribed by SSUBSCRIBE

  bool operator==(const PublishedMessage&) const = default;
};

// Shared by all who hear it.
using PublishedRef = std::shared_ptr<const PublishedMessage>;

}  // namespace synchrodb
