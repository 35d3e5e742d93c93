// Vectors that may have millions of elements: they grow, are sorted and are freed in turns.
// `budget` may be null.
#pragma once

#include <algorithm>
#include <bit>
#include <cstddef>
#include <utility>
#include <vector>

#include "engine/base/work_budget.h"

namespace synchrodb {

// So many elements are moved or freed well within a turn.
inline constexpr std::size_t kShortVector = 8192;

// Keeps the first `size` elements at most.
template <class T>
void truncate_in_turns(WorkBudget* budget, std::vector<T>& elements, std::size_t size = 0) {
  if (elements.size() <= kShortVector) budget = nullptr;
  for (; elements.size() > size; elements.pop_back()) {
    if (budget != nullptr) budget->worked_here(1);
  }
}

template <class T>
void append_in_turns(WorkBudget* budget, std::vector<T>& elements, T element) {
  if (elements.size() == elements.capacity() && elements.size() > kShortVector &&
      budget != nullptr) {
    std::vector<T> larger;
    larger.reserve(4 * elements.size());
    for (T& each : elements) {
      larger.push_back(std::move(each));
      budget->worked_here(1);
    }
    truncate_in_turns(budget, elements);
    elements = std::move(larger);
  }
  elements.push_back(std::move(element));
}

// std::stable_sort moves long runs without comparing, so it has no place to pause.
template <class T, class Less>
void stable_sort_in_turns(WorkBudget* budget, std::vector<T>& elements, Less less) {
  if (budget == nullptr) return std::stable_sort(elements.begin(), elements.end(), less);
  // Of a step that misses the cache for two elements, or for one and a fresh page.
  constexpr std::size_t kUnitsOfScattered = 3;
  std::vector<T*> order;
  order.reserve(elements.size());
  for (T& each : elements) {
    // A script is charged this, for the number of comparisons depends on the standard library.
    budget->worked(static_cast<std::size_t>(std::bit_width(elements.size())));
    order.push_back(&each);
  }
  std::sort(order.begin(), order.end(), [&](const T* a, const T* b) {
    budget->worked_here(kUnitsOfScattered);
    return a < b ? !less(*b, *a) : less(*a, *b);
  });
  std::vector<T> sorted;
  sorted.reserve(elements.size());
  for (T* each : order) {
    budget->worked_here(kUnitsOfScattered);
    sorted.push_back(std::move(*each));
  }
  truncate_in_turns(budget, elements);
  elements = std::move(sorted);
}

}  // namespace synchrodb
