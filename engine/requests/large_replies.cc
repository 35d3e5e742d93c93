#include "engine/requests/large_replies.h"

#include <algorithm>
#include <utility>
#include <vector>

namespace synchrodb {
namespace {

bool elements_fit(const Reply& reply, std::size_t& room) {
  if (!reply.has_elements()) return true;
  const std::vector<Reply>& elements = reply.elements();
  if (elements.size() > room) return false;
  room -= elements.size();
  return std::ranges::all_of(elements, [&room](const Reply& element) {
    return !element.has_elements() || elements_fit(element, room);
  });
}

bool weight_fits(const Reply& reply, std::size_t& room) {
  constexpr std::size_t kBytesPerElement = 128;
  const bool nests = reply.has_elements();
  const std::size_t weight = nests ? reply.elements().size() : bytes_of(reply) / kBytesPerElement;
  if (weight > room) return false;
  room -= weight;
  const auto fits = [&room](const Reply& element) { return weight_fits(element, room); };
  return !nests || std::ranges::all_of(reply.elements(), fits);
}

std::size_t bytes_in_turns(const Reply& reply, Turns& turns) {
  turns.worked_here(1);
  if (!reply.has_elements()) return bytes_of(reply);
  std::size_t bytes = 0;
  for (const Reply& element : reply.elements()) bytes += bytes_in_turns(element, turns);
  return bytes;
}

void discard_in_turns(Reply& reply, Turns& turns) {
  if (!reply.has_elements()) return turns.worked_here(Turns::units_of(bytes_of(reply)));
  for (std::vector<Reply> rest = std::move(reply).elements(); !rest.empty(); rest.pop_back()) {
    discard_in_turns(rest.back(), turns);
  }
}

}  // namespace

bool has_more_elements(const Reply& reply, std::size_t limit) {
  return !elements_fit(reply, limit);
}

std::size_t units_within(const Reply& reply) {
  if (!reply.has_elements()) return bytes_of(reply) / Turns::kBytesPerUnit;
  std::size_t units = 0;
  for (const Reply& element : reply.elements()) units += 1 + units_within(element);
  return units;
}

bool outweighs(const Reply& reply, std::size_t elements) {
  return !weight_fits(reply, elements);
}

std::size_t bytes_of(const Reply& reply, Turns* turns) {
  return turns != nullptr && is_large(reply) ? bytes_in_turns(reply, *turns) : bytes_of(reply);
}

void discard(Reply& reply, Turns* turns) {
  if (turns != nullptr && is_large(reply)) discard_in_turns(reply, *turns);
  reply = Reply::nil();
}

}  // namespace synchrodb
