#include "engine/connection/script_reads.h"

#include <array>

#include "engine/command_table/command_table.h"

namespace synchrodb {
namespace {

constexpr std::string_view kBlanks = " \t\r\n";

std::string_view without_blanks(std::string_view text) {
  const std::size_t first = text.find_first_not_of(kBlanks);
  return first == std::string_view::npos ? std::string_view() : text.substr(first);
}

// `text` follows the word "call".
bool calls_a_reader(std::string_view text) {
  text = without_blanks(text);
  if (text.starts_with('(')) text = without_blanks(text.substr(1));
  if (!text.starts_with('\'') && !text.starts_with('"')) return true;  // who knows
  const std::size_t end = text.find(text[0], 1);
  if (end == std::string_view::npos) return true;
  const CommandSpec* command = find_command(text.substr(1, end - 1));
  return command == nullptr || command->has(kRead);
}

}  // namespace

bool may_read(std::string_view script) {
  // By these the interface could be reached under another name.
  for (const std::string_view word : {"_G", "getfenv", "setfenv", "load"}) {
    if (script.contains(word)) return true;
  }
  constexpr std::string_view kInterface = "redis";
  for (std::size_t at = script.find(kInterface); at != std::string_view::npos;
       at = script.find(kInterface, at + 1)) {
    if (!without_blanks(script.substr(at + kInterface.size())).starts_with('.')) return true;
  }
  constexpr std::string_view kCall = "call";
  for (std::size_t at = script.find(kCall); at != std::string_view::npos;
       at = script.find(kCall, at + 1)) {
    if (calls_a_reader(script.substr(at + kCall.size()))) return true;
  }
  return false;
}

}  // namespace synchrodb
