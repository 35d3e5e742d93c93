#include "sim/workload/collections/replay.h"

#include <algorithm>
#include <utility>

namespace synchrodb::sim {
namespace {

std::string wrong_reply(const std::vector<Argv>& commands, Index index, const std::string& reply,
                        const std::string& expected) {
  return spell(commands) + " at index " + std::to_string(index.value) + " returned [ " + reply +
         "], but the writes before it lead to [ " + expected + "]";
}

}  // namespace

std::string spell(const std::vector<Argv>& commands) {
  std::string text;
  for (const Argv& argv : commands) {
    if (!text.empty()) text += ";";
    for (const std::string& word : argv) text += (text.empty() ? "" : " ") + word;
  }
  return text;
}

std::optional<std::string> replay(const std::vector<PlacedWrite>& writes,
                                  std::vector<PlacedRead> reads) {
  std::stable_sort(reads.begin(), reads.end(),
                   [](const PlacedRead& a, const PlacedRead& b) { return a.from < b.from; });
  CollectionModel model;
  auto next = reads.begin();
  std::vector<const PlacedRead*> open;  // no state has explained them yet
  for (auto write = writes.begin();; ++write) {
    const auto precedes = [&](Index index) {
      return write == writes.end() || index < write->index;
    };
    for (; next != reads.end() && precedes(next->from); ++next) open.push_back(&*next);
    for (const PlacedRead* read : std::exchange(open, {})) {
      const std::string expected = model.execute(read->command, read->reply);
      if (expected == read->reply) continue;
      if (precedes(read->to)) return wrong_reply({read->command}, read->to, read->reply, expected);
      open.push_back(read);
    }
    if (write == writes.end()) return std::nullopt;
    std::string expected;
    const std::string_view reply = write->reply;
    for (const Argv& argv : write->commands) {
      expected += model.execute(argv, reply.substr(std::min(expected.size(), reply.size())));
    }
    if (reply != expected) {
      return wrong_reply(write->commands, write->index, write->reply, expected);
    }
  }
}

}  // namespace synchrodb::sim
