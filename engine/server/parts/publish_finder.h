// Tells from a request, before it runs, whether it may call PUBLISH or SPUBLISH.
#pragma once

#include <cstdint>
#include <string_view>

#include "engine/env/hash_map.h"
#include "engine/state/state_machine.h"

namespace synchrodb {

class PublishFinder {
 public:
  // A script may if its text or one of its arguments has the word, or if `state` does not know the
  // script yet. `payload` is an encoded request, and may be malformed.
  bool may_publish(std::string_view payload, const StateMachine& state);

 private:
  // `script`: the first argument of `command`.
  bool may_script_publish(std::string_view command, std::string_view script,
                          const StateMachine& state);
  bool has_word(std::uint64_t hash, std::string_view text);

  HashMap<std::uint64_t, bool> has_word_;  // by a hash of the text
};

}  // namespace synchrodb
