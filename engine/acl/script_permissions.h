// Request::permissions of a transaction whose scripts run as different users, after an AUTH in it.
//
// From kUserChangesLevel on the text may have a line for each command: Permissions::text(), or "*"
// for everything. An empty or missing line repeats the one before it.
#pragma once

#include <string>
#include <string_view>

#include "engine/acl/permissions.h"

namespace synchrodb::acl {

// Is told of each command in turn. If all scripts have the same permissions, the result is a single
// line, which every feature level knows.
class ScriptPermissionsWriter {
 public:
  void add_script(const Permissions& permissions);
  void add_other_command() { ++commands_; }
  std::string take() &&;

 private:
  std::string text_;
  std::string current_;
  std::size_t commands_ = 0;
  std::size_t last_line_ = 0;  // the command that `current_` is written for
};

class ScriptPermissionsReader {
 public:
  // `text` outlives this.
  explicit ScriptPermissionsReader(std::string_view text) : rest_(text) {}

  static bool has_several_lines(std::string_view text) { return text.find('\n') != text.npos; }
  // Of the next command; empty: everything.
  std::string_view next();

 private:
  std::string_view rest_;
  std::string_view current_;
};

}  // namespace synchrodb::acl
