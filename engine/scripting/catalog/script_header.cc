#include "engine/scripting/catalog/script_header.h"

#include <algorithm>
#include <iterator>
#include <string>

#include "engine/scripting/catalog/script_flags.h"

namespace synchrodb {
namespace {

// Cuts the text up to `separator` off the front.
std::string_view cut(std::string_view& text, char separator) {
  const std::size_t end = std::min(text.find(separator), text.size());
  const std::string_view front = text.substr(0, end);
  text.remove_prefix(std::min(end + 1, text.size()));
  return front;
}

Error refused(std::string_view what, std::string_view word) {
  return {ErrorCode::kInvalid, "ERR " + std::string(what) + ": " + std::string(word)};
}

}  // namespace

Result<ScriptHeader> read_header(std::string_view script) {
  if (script.size() > kMaxScriptBytes) {
    return refused("the script is longer than", std::to_string(kMaxScriptBytes) + " bytes");
  }
  ScriptHeader header{script};
  if (!script.starts_with("#!")) return header;
  const std::size_t end = script.find('\n');
  if (end == script.npos) return Error{ErrorCode::kInvalid, "ERR Invalid script shebang"};
  header.body = script.substr(end);
  std::string_view line = script.substr(0, end);
  const std::string_view engine = cut(line, ' ');
  if (engine != "#!lua") return refused("Unexpected engine in script shebang", engine);
  while (!line.empty()) {
    std::string_view option = cut(line, ' ');
    if (option.empty()) continue;
    if (!option.starts_with("flags=")) return refused("Unknown lua shebang option", option);
    option.remove_prefix(6);
    while (!option.empty()) {
      const std::string_view flag = cut(option, ',');
      const auto* known =
          std::find_if(std::begin(kScriptFlagNames), std::end(kScriptFlagNames),
                       [&](const ScriptFlagName& name) { return name.name == flag; });
      if (known == std::end(kScriptFlagNames)) {
        return refused("Unexpected flag in script shebang", flag);
      }
      header.flags = static_cast<std::uint8_t>(header.flags | known->flag);
    }
  }
  return header;
}

}  // namespace synchrodb
