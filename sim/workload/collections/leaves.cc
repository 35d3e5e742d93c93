#include "sim/workload/collections/leaves.h"

#include <algorithm>
#include <utility>

namespace synchrodb::sim {

std::string leaf(std::string_view text) {
  constexpr std::string_view kDigits = "0123456789abcdef";
  std::string shown;
  shown.reserve(text.size() + 1);
  for (const char letter : text) {
    const auto byte = static_cast<unsigned char>(letter);
    if (byte > ' ' && byte <= '~' && byte != '\\') {
      shown += letter;
    } else {
      shown += {'\\', 'x', kDigits[byte / 16], kDigits[byte % 16]};
    }
  }
  return shown += ' ';
}

std::string leaf(std::int64_t number) {
  return std::to_string(number) + " ";
}

std::string flatten(const Reply& reply) {
  using Kind = Reply::Kind;
  const Kind kind = reply.kind();
  if (reply.is_nil()) return kNilLeaf;
  if (reply.is_error()) return leaf(reply.text().substr(0, reply.text().find(' ')));
  if (kind == Kind::kStatus || kind == Kind::kBulk) return leaf(reply.text());
  if (kind == Kind::kInteger) return leaf(reply.number());
  if (kind == Kind::kDouble) return leaf(static_cast<std::int64_t>(reply.real_number()));
  const std::size_t width = kind == Kind::kMap ? 2 : 1;
  std::vector<std::string> parts(reply.elements().size() / width);
  for (std::size_t i = 0; i < reply.elements().size(); ++i) {
    parts[i / width] += flatten(reply.elements()[i]);
  }
  if (kind == Kind::kMap || kind == Kind::kSet) std::sort(parts.begin(), parts.end());
  std::string all;
  for (const std::string& part : parts) all += part;
  return all;
}

std::optional<std::vector<std::string>> chosen_among(std::vector<std::string> candidates,
                                                     std::size_t count, std::string_view observed) {
  std::vector<std::string> chosen;
  while (chosen.size() < count) {
    const auto next = std::ranges::find_if(
        candidates, [&](const std::string& one) { return observed.starts_with(leaf(one)); });
    if (next == candidates.end()) return std::nullopt;
    observed.remove_prefix(leaf(*next).size());
    chosen.push_back(std::move(*next));
    candidates.erase(next);
  }
  return chosen;
}

}  // namespace synchrodb::sim
