// The scripts that EVALSHA finds: part of the replicated state, so that every node has the same
// ones, after a fail-over and a restart as well.
//
// Whatever was executed or loaded stays until SCRIPT FLUSH, or until others need its room: then the
// one goes that was used longest ago. Its clients get NOSCRIPT, and send it again.
#pragma once

#include <cstddef>
#include <cstdint>
#include <list>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "engine/env/hash_map.h"

namespace synchrodb {

class ScriptCache {
 public:
  static constexpr std::size_t kMaxScripts = 4096;
  static constexpr std::size_t kMostBytes = std::size_t{32} << 20;

  struct Script {
    std::string sha;
    std::string text;
    std::uint64_t text_hash = 0;
  };
  // In the order of their last use, shared with snapshots.
  using Kept = std::vector<std::shared_ptr<const Script>>;

  ScriptCache() = default;
  ScriptCache(ScriptCache&&) = default;
  ScriptCache& operator=(ScriptCache&&) = default;

  // By 40 hexadecimal digits, in either case; null if there is none.
  std::shared_ptr<const Script> find(std::string_view sha) const;
  // The same, and it counts as used.
  std::shared_ptr<const Script> use(std::string_view sha);
  std::shared_ptr<const Script> use_text(std::string_view text);
  // Keeps a script, and counts it as used.
  std::shared_ptr<const Script> add(std::string_view text);
  void clear();
  // Shares the scripts themselves.
  ScriptCache copy() const;

  Kept kept() const { return Kept(by_use_.begin(), by_use_.end()); }
  // 0 if there are none.
  std::uint64_t digest() const { return digest_; }
  std::size_t memory_bytes() const { return bytes_; }

  // From a snapshot, in order. False if no log could have led to it.
  bool restore(std::string_view text);

 private:
  using Order = std::list<std::shared_ptr<const Script>>;

  std::shared_ptr<const Script> use(Order::iterator place);
  void link(std::shared_ptr<const Script> script);
  void remove_oldest();

  Order by_use_;  // the one used last at the end
  HashMap<std::string, Order::iterator> by_sha_;
  // By a quicker hash; of two that have the same, only one is here.
  HashMap<std::uint64_t, Order::iterator> by_text_;
  std::size_t bytes_ = 0;
  std::uint64_t digest_ = 0;
};

}  // namespace synchrodb
