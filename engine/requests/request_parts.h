// Requests that enter the log in parts.
//
// Entries are written, synced and sent one after the other, so whatever follows a large one waits
// for all of it. A leader therefore proposes a large request as several entries, between which
// those of others find a place. The parts have no effect but to be kept; the request takes effect
// at its last one.
//
// One request is under way at a time: the first part of another ends it, and so does the first
// entry of another leader, who knows nothing of the rest.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace synchrodb {

struct RequestPart {
  std::uint64_t offset = 0;  // of its bytes in the encoded request
  bool last = false;
  std::string_view bytes;
};

// The payload of an entry of kind kCommand: version(=1) kind(=kPart) offset last bytes
std::string encode_part(const RequestPart& part);
// Nothing if the payload is no part. The view lives as long as the payload.
std::optional<RequestPart> read_part(std::string_view payload);

class RequestParts {
 public:
  // The parts of one request, in order. A copy, which a snapshot takes, shares their bytes and does
  // not see later parts.
  class Kept {
   public:
    std::size_t size() const { return ends_.size(); }
    std::size_t bytes() const { return ends_.empty() ? 0 : ends_.back(); }
    // Valid until the next part is added.
    std::string_view operator[](std::size_t part) const {
      return std::string_view(*joined_)
          .substr(0, ends_[part])
          .substr(part == 0 ? 0 : ends_[part - 1]);
    }

   private:
    friend class RequestParts;

    // Joined as they come: to do it at the last one would hold up everybody's writes.
    std::shared_ptr<std::string> joined_;
    std::vector<std::size_t> ends_;
  };

  // The next one in the log. The whole request once it is the last; nothing before, or if it does
  // not follow what is here.
  std::optional<std::string> add(const RequestPart& part);
  void clear();

  const Kept& kept() const { return kept_; }
  // 0 while nothing is kept.
  std::uint64_t digest() const { return digest_; }
  std::size_t memory_bytes() const;

  // From a snapshot, in order. False if no log could have led to it.
  bool restore(std::string_view bytes);

 private:
  void keep(std::string_view bytes);

  Kept kept_;
  std::uint64_t digest_ = 0;
};

}  // namespace synchrodb
