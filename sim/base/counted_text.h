// A text for nlohmann's parser that tells how far it has been read.
#pragma once

#include <cstddef>
#include <iterator>
#include <string_view>

namespace synchrodb::sim {

class CountedText {
 public:
  // `read`: bytes taken so far. Must outlive the iterators.
  CountedText(std::string_view text, std::size_t& read) : text_(text), read_(read) {}

  class Iterator {
   public:
    using iterator_category = std::input_iterator_tag;
    using value_type = char;
    using difference_type = std::ptrdiff_t;
    using pointer = const char*;
    using reference = const char&;

    Iterator(const char* at, std::size_t* read) : at_(at), read_(read) {}
    reference operator*() const { return *at_; }
    Iterator& operator++() {
      ++at_;
      ++*read_;
      return *this;
    }
    Iterator operator++(int) {
      Iterator before = *this;
      ++*this;
      return before;
    }
    bool operator==(const Iterator& other) const { return at_ == other.at_; }

   private:
    const char* at_;
    std::size_t* read_;
  };

  Iterator begin() const { return {text_.data(), &read_}; }
  Iterator end() const { return {text_.data() + text_.size(), &read_}; }

 private:
  std::string_view text_;
  std::size_t& read_;
};

}  // namespace synchrodb::sim
