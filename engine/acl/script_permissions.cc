#include "engine/acl/script_permissions.h"

#include <algorithm>
#include <utility>

namespace synchrodb::acl {
namespace {

constexpr std::string_view kEverything = "*";

}  // namespace

void ScriptPermissionsWriter::add_script(const Permissions& permissions) {
  const std::size_t command = commands_++;
  std::string line =
      permissions.allows_everything() ? std::string(kEverything) : permissions.text();
  if (line == current_) return;
  // The first script's line stands for the commands before it too.
  if (!text_.empty()) text_.append(command - std::exchange(last_line_, command), '\n');
  text_ += line;
  current_ = std::move(line);
}

std::string ScriptPermissionsWriter::take() && {
  return text_ == kEverything ? std::string() : std::move(text_);
}

std::string_view ScriptPermissionsReader::next() {
  const std::string_view line = rest_.substr(0, rest_.find('\n'));
  rest_.remove_prefix(std::min(line.size() + 1, rest_.size()));
  if (!line.empty()) current_ = line;
  return current_ == kEverything ? std::string_view() : current_;
}

}  // namespace synchrodb::acl
