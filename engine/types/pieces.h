// An ordered collection in pieces, each an ordinary B-tree, which copies share until one of them
// writes to it.
//
// `Tree` is an absl::btree_map or absl::btree_set whose comparator is transparent. order_of(key),
// found beside the keys, gives a number that never contradicts the comparator: less(a, b) implies
// order_of(a) <= order_of(b). The right piece is found by it.
#pragma once

#include <absl/container/inlined_vector.h>
#include <algorithm>
#include <cstdint>
#include <iterator>
#include <memory>
#include <numeric>
#include <string>
#include <string_view>
#include <type_traits>
#include <utility>

#include "engine/base/prefetch.h"
#include "engine/types/collection.h"

namespace synchrodb {

// For keys that are the standard library's, beside which nothing can be declared.
inline std::uint64_t order_of(std::uint32_t number) {
  return number;
}
inline std::uint64_t order_of(std::string_view text) {
  std::uint64_t order = 0;
  for (std::size_t i = 0; i < sizeof(order); ++i) {
    order = order << 8 | (i < text.size() ? static_cast<unsigned char>(text[i]) : 0U);
  }
  return order;
}

// The bytes of the strings in an element. Keys that hold one say so with text_bytes().
template <class T>
std::size_t text_bytes_in(const T& element) {
  if constexpr (requires { element.second; }) {
    return text_bytes_in(element.first) + text_bytes_in(element.second);
  } else if constexpr (requires { element.text_bytes(); }) {
    return element.text_bytes();
  } else if constexpr (std::is_same_v<T, std::string>) {
    return element.size();
  } else {
    return 0;
  }
}

template <class Tree>
class Pieces {
  static constexpr std::size_t kMost = Collection::kMaxPerPiece;

 public:
  using Element = Tree::value_type;
  static const auto& key_of(const Element& element) {
    if constexpr (std::is_same_v<Element, typename Tree::key_type>) {
      return element;
    } else {
      return element.first;
    }
  }

  // Walks in both directions; dies with the next change.
  class Iterator {
   public:
    const Element& operator*() const { return *at_; }
    const Element* operator->() const { return &*at_; }
    Iterator& operator++() {
      if (++at_ == pieces_->parts_[part_].tree->end()) to_begin_of(part_ + 1);
      return *this;
    }
    Iterator& operator--() {
      if (part_ == pieces_->parts_.size() || at_ == pieces_->parts_[part_].tree->begin()) {
        at_ = pieces_->parts_[--part_].tree->end();
      }
      --at_;
      return *this;
    }
    bool operator==(const Iterator& other) const {
      return part_ == other.part_ && at_ == other.at_;
    }

   private:
    friend class Pieces;
    Iterator(const Pieces& pieces, std::size_t part) : pieces_(&pieces) { to_begin_of(part); }
    void to_begin_of(std::size_t part) {
      part_ = part;
      at_ = part < pieces_->parts_.size() ? std::as_const(*pieces_->parts_[part].tree).begin()
                                          : typename Tree::const_iterator();
    }

    const Pieces* pieces_;
    std::size_t part_ = 0;
    Tree::const_iterator at_;
  };

  std::size_t size() const { return size_; }
  Iterator begin() const { return Iterator(*this, 0); }
  Iterator end() const { return Iterator(*this, parts_.size()); }

  // Null when absent.
  template <class Key>
  const Element* find(const Key& key) const {
    if (parts_.empty()) return nullptr;
    const Tree& tree = *parts_[part_of(key)].tree;
    const auto found = tree.find(key);
    return found != tree.end() ? &*found : nullptr;
  }
  // The same, to write to.
  template <class Key>
  Element* edit(const Key& key) {
    if (find(key) == nullptr) return nullptr;
    return &*own(part_of(key)).find(key);
  }
  // After an element from edit() has grown. Pointers to it die.
  void rebalance(const Element& element) {
    const std::size_t most = most_beside(element);
    if (most == kMost) return;
    const std::size_t part = part_of(key_of(element));
    if (sizes_[part] > most) split(part, false);
  }
  // The first that is not less than the key.
  template <class Key>
  Iterator lower_bound(const Key& key) const {
    if (parts_.empty()) return end();
    Iterator found(*this, part_of(key));
    const Tree& tree = *parts_[found.part_].tree;
    found.at_ = tree.lower_bound(key);
    if (found.at_ == tree.end()) found.to_begin_of(found.part_ + 1);
    return found;
  }

  // How many elements are before this one, and the one with so many before it (or end()).
  std::size_t rank_of(const Iterator& at) const {
    const std::size_t before =
        std::accumulate(sizes_.begin(), sizes_.begin() + offset(at.part_), std::size_t{0});
    if (at.part_ == parts_.size()) return before;
    return before + static_cast<std::size_t>(
                        std::distance(std::as_const(*parts_[at.part_].tree).begin(), at.at_));
  }
  Iterator at_rank(std::size_t rank) const {
    std::size_t part = 0;
    for (; part < parts_.size() && sizes_[part] <= rank; ++part) rank -= sizes_[part];
    Iterator found(*this, part);
    if (part < parts_.size()) std::advance(found.at_, rank);
    return found;
  }

  // Calls visit(theirs, mine) in order, for each key outside of the pieces that the two share. One
  // of the elements is null if only the other has the key.
  template <class Visit>
  void for_each_unshared(const Pieces& other, Visit&& visit) const;

  // The element must be absent, or present.
  void insert(Element element);
  template <class Key>
  void erase(const Key& key);

  // As Collection::prefetch, take_copied and free_some.
  void prefetch(int stage) const;
  std::size_t take_copied() { return std::exchange(copied_, 0); }
  bool free_some(std::size_t& limit);

 private:
  struct Part {
    std::uint64_t from;  // order_of() its first element
    std::shared_ptr<Tree> tree;
  };

  static std::ptrdiff_t offset(std::size_t part) { return static_cast<std::ptrdiff_t>(part); }
  // The one that has the key, or where it would be inserted.
  template <class Key>
  std::size_t part_of(const Key& key) const {
    const std::uint64_t order = order_of(key);
    const auto behind =
        std::partition_point(parts_.begin() + 1, parts_.end(), [&](const Part& part) {
          if (part.from != order) return part.from < order;
          return !part.tree->key_comp()(key, key_of(*part.tree->begin()));
        });
    return static_cast<std::size_t>(behind - parts_.begin()) - 1;
  }
  // For writing: nobody else sees it.
  Tree& own(std::size_t part) {
    std::shared_ptr<Tree>& tree = parts_[part].tree;
    if (tree.use_count() > 1) {
      copied_ += tree->size();
      tree = std::make_shared<Tree>(*tree);
    }
    return *tree;
  }
  void insert_part(std::size_t at, std::shared_ptr<Tree> tree) {
    sizes_.insert(sizes_.begin() + offset(at), static_cast<std::uint32_t>(tree->size()));
    const std::uint64_t from = order_of(key_of(*tree->begin()));
    parts_.insert(parts_.begin() + offset(at), Part{from, std::move(tree)});
  }
  void erase_part(std::size_t at) {
    sizes_.erase(sizes_.begin() + offset(at));
    parts_.erase(parts_.begin() + offset(at));
  }
  // After a change of the tree.
  void measure(std::size_t part) {
    sizes_[part] = static_cast<std::uint32_t>(parts_[part].tree->size());
    parts_[part].from = order_of(key_of(*parts_[part].tree->begin()));
  }
  static std::size_t most_beside(const Element& element) {
    return Collection::most_per_piece(text_bytes_in(element));
  }
  // `appended`: the last of all elements has just come.
  void split(std::size_t part, bool appended);
  void join(std::size_t part, std::size_t most);

  // Most collections are one piece, which takes no block of its own to find.
  absl::InlinedVector<Part, 1> parts_;           // none is empty
  absl::InlinedVector<std::uint32_t, 4> sizes_;  // of each, side by side, to be summed for ranks
  std::size_t size_ = 0;
  std::size_t copied_ = 0;
};

// Both sides reach the first key of a shared piece together.
template <class Tree>
template <class Visit>
void Pieces<Tree>::for_each_unshared(const Pieces& other, Visit&& visit) const {
  const typename Tree::key_compare less;
  Iterator theirs = other.begin();
  Iterator mine = begin();
  while (true) {
    const Element* their = theirs.part_ < other.parts_.size() ? &*theirs : nullptr;
    const Element* my = mine.part_ < parts_.size() ? &*mine : nullptr;
    if (their == nullptr && my == nullptr) return;
    if (their == my) {
      theirs.to_begin_of(theirs.part_ + 1);
      mine.to_begin_of(mine.part_ + 1);
      continue;
    }
    if (their != nullptr && my != nullptr) {
      if (less(key_of(*their), key_of(*my))) {
        my = nullptr;
      } else if (less(key_of(*my), key_of(*their))) {
        their = nullptr;
      }
    }
    visit(their, my);
    if (their != nullptr) ++theirs;
    if (my != nullptr) ++mine;
  }
}

template <class Tree>
void Pieces<Tree>::insert(Element element) {
  ++size_;
  if (parts_.empty()) {
    auto tree = std::make_shared<Tree>();
    tree->insert(std::move(element));
    return insert_part(0, std::move(tree));
  }
  const std::size_t part = part_of(key_of(element));
  Tree& tree = own(part);
  const std::size_t most = most_beside(element);
  const auto added = tree.insert(std::move(element)).first;
  measure(part);
  if (tree.size() > most) split(part, part + 1 == parts_.size() && std::next(added) == tree.end());
}

template <class Tree>
void Pieces<Tree>::split(std::size_t part, bool appended) {
  Tree& tree = own(part);
  // Where elements come in order, the last piece is left full.
  const std::size_t kept = appended ? tree.size() - 1 : tree.size() / 2;
  auto upper = std::make_shared<Tree>();
  while (tree.size() > kept) upper->insert(upper->begin(), tree.extract(std::prev(tree.end())));
  measure(part);
  insert_part(part + 1, std::move(upper));
}

template <class Tree>
template <class Key>
void Pieces<Tree>::erase(const Key& key) {
  --size_;
  const std::size_t part = part_of(key);
  Tree& tree = own(part);
  const auto found = tree.find(key);
  const std::size_t most = most_beside(*found);
  tree.erase(found);
  if (tree.empty()) return erase_part(part);
  measure(part);
  if (tree.size() < most / 4) join(part, most);
}

// With the smaller one of its neighbours, if the two make half a piece.
template <class Tree>
void Pieces<Tree>::join(std::size_t part, std::size_t most) {
  const bool follows =
      part > 0 && (part + 1 == parts_.size() || sizes_[part - 1] < sizes_[part + 1]);
  const std::size_t lower = follows ? part - 1 : part;
  if (lower + 1 >= parts_.size()) return;
  const std::size_t together = sizes_[lower] + sizes_[lower + 1];
  const auto too_wide = [&](const Element& element) { return together > most_beside(element); };
  const Tree& upper = *parts_[lower + 1].tree;
  if (together > most / 2 || std::any_of(upper.begin(), upper.end(), too_wide)) return;
  own(lower).insert(upper.begin(), upper.end());
  erase_part(lower + 1);
  measure(lower);
}

// Of the last piece, where a stream grows. A tree shows no nodes but its outermost leaves, and the
// way to the first one leads through the root.
template <class Tree>
[[gnu::always_inline]] inline void Pieces<Tree>::prefetch(int stage) const {
  if (parts_.empty()) return;
  const Tree* tree = parts_.back().tree.get();
  if (stage == 0) {
    prefetch_bytes(tree, sizeof(Tree));
  } else {
    prefetch_bytes(stage == 1 ? &*tree->begin() : &*tree->rbegin(), 2 * sizeof(Element));
  }
}

template <class Tree>
bool Pieces<Tree>::free_some(std::size_t& limit) {
  while (!parts_.empty() && limit > 0) {
    const bool shared = parts_.back().tree.use_count() > 1;
    limit -= std::min<std::size_t>(limit, shared ? 1 : sizes_.back());
    size_ -= sizes_.back();
    erase_part(parts_.size() - 1);
  }
  return parts_.empty();
}

// What the trees take of the heap, near enough: nodes are three quarters full on the average.
template <class Tree>
std::size_t tree_bytes(const Pieces<Tree>& pieces) {
  return pieces.size() * sizeof(typename Pieces<Tree>::Element) / 3 * 4;
}

}  // namespace synchrodb
