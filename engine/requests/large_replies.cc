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

std::size_t bytes_in_turns(const Reply& reply, WorkBudget& budget) {
  budget.worked_here(1);
  if (!reply.has_elements()) return bytes_of(reply);
  std::size_t bytes = 0;
  for (const Reply& element : reply.elements()) bytes += bytes_in_turns(element, budget);
  return bytes;
}

std::size_t weight_in_turns(const Reply& reply, WorkBudget* budget) {
  if (budget != nullptr) budget->worked_here(1);
  if (!reply.has_elements()) return bytes_of(reply);
  std::size_t weight = 0;
  for (const Reply& element : reply.elements())
    weight += kWeightOfReplyElement + weight_in_turns(element, budget);
  return weight;
}

void discard_in_turns(Reply& reply, WorkBudget& budget) {
  if (!reply.has_elements()) return budget.worked_here(WorkBudget::units_of(bytes_of(reply)));
  for (std::vector<Reply> rest = std::move(reply).elements(); !rest.empty(); rest.pop_back()) {
    discard_in_turns(rest.back(), budget);
  }
}

}  // namespace

bool has_more_elements(const Reply& reply, std::size_t limit) {
  return !elements_fit(reply, limit);
}

std::size_t units_within(const Reply& reply) {
  if (!reply.has_elements()) return bytes_of(reply) / WorkBudget::kBytesPerUnit;
  std::size_t units = 0;
  for (const Reply& element : reply.elements()) units += 1 + units_within(element);
  return units;
}

bool outweighs(const Reply& reply, std::size_t elements) {
  return !weight_fits(reply, elements);
}

std::size_t bytes_of(const Reply& reply, WorkBudget* budget) {
  return budget != nullptr && is_large(reply) ? bytes_in_turns(reply, *budget) : bytes_of(reply);
}

std::size_t weight_of(const Reply& reply, WorkBudget* budget) {
  return weight_in_turns(reply, is_large(reply) ? budget : nullptr);
}

void discard(Reply& reply, WorkBudget* budget) {
  if (budget != nullptr && is_large(reply)) discard_in_turns(reply, *budget);
  reply = Reply::nil();
}

}  // namespace synchrodb
