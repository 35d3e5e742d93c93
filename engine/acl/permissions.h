// What a user may do: a root selector and any others, of which one must allow the whole call.
#pragma once

#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "engine/acl/selector.h"

namespace synchrodb::acl {

// New ones allow nothing.
class Permissions {
 public:
  // Of text(). What cannot be read allows nothing.
  static Permissions from_text(std::string_view text);

  // A rule for the root selector, "(rule ...)" for a further one, or "clearselectors".
  Result<> apply(std::string_view rule, const CommandNames& known);

  // Nothing: the call is allowed. `spec` accepts `args`.
  std::optional<Denial> check(const CommandSpec& spec, Args args) const;
  std::optional<Denial> check(const CommandSpec& spec, std::span<const std::string> argv) const;
  bool allows_channel(std::string_view name, bool is_pattern) const;
  bool allows_everything() const { return everything_; }

  // The root first.
  const std::vector<Selector>& selectors() const { return selectors_; }
  // Never empty.
  std::string text() const;

 private:
  std::vector<Selector> selectors_{1};
  bool everything_ = false;
};

// The error for a client, that for a command which was queued, and that for a script.
Reply error_for(const Denial& denial);
Reply error_in_transaction(const Denial& denial);
Reply error_in_script(const Denial& denial);

// Joins the words from one that begins with "(" to the next that ends with ")".
Result<std::vector<std::string>> group_selectors(std::span<const std::string> words);
// The same for words with spaces between them.
Result<std::vector<std::string>> rules_in(std::string_view text);

}  // namespace synchrodb::acl
