#include "engine/server/clients/client_memory.h"

#include <algorithm>
#include <ranges>

namespace synchrodb {
namespace {

// A client has stalled if it has neither sent nor taken anything for this long.
constexpr Duration kStalledAfter = seconds(1);

}  // namespace

void ClientMemory::enforce() {
  const auto limit = static_cast<std::size_t>(limit_);
  while (limit > 0 && bytes() > limit && !counted_.empty()) {
    const auto accounts = counted_ | std::views::values;
    const Account* largest = std::ranges::max(accounts, {}, &Account::bytes);
    if (bytes() <= limit + largest->bytes()) return;
    const Instant now = clock_.now();
    Account* victim = std::ranges::max(accounts, {}, [now](const Account* account) {
      return std::pair(now - account->client_.last_interaction >= kStalledAfter, account->bytes());
    });
    const std::size_t held = victim->bytes();
    victim->close();
    evict_(victim->client_, held);
  }
}

void ClientMemory::Account::set(Buffer buffer, std::size_t bytes) {
  buffers_[std::to_underlying(buffer)] = bytes;
  if (counted_ || this->bytes() > kFreeBytes) update();
}

void ClientMemory::Account::hold(const PublishedMessage& message) {
  if (closed_) return;
  held_.push_back(&message);
  held_bytes_ += shared_bytes_of(message);
  if (counted_) memory_.add_holder(message);
  if (counted_ || bytes() > kFreeBytes) update();
}

void ClientMemory::Account::release_oldest() {
  if (closed_) return;
  const PublishedMessage& message = *held_[released_++];
  held_bytes_ -= shared_bytes_of(message);
  if (counted_) memory_.remove_holder(message);
  if (2 * released_ < held_.size()) return;
  held_.erase(held_.begin(), held_.begin() + static_cast<std::ptrdiff_t>(released_));
  released_ = 0;
  if (held_.capacity() > kFreeBytes / sizeof(void*)) held_.shrink_to_fit();
}

void ClientMemory::Account::close() {
  closed_ = true;
  update();
}

void ClientMemory::Account::update() {
  const bool counts = !closed_ && !client_.no_evict && bytes() > kFreeBytes;
  if (std::exchange(counted_, counts) != counts) {
    for (const PublishedMessage* message : held_ | std::views::drop(released_)) {
      counts ? memory_.add_holder(*message) : memory_.remove_holder(*message);
    }
    if (counts) {
      memory_.counted_.emplace(client_.id, this);
    } else {
      memory_.counted_.erase(client_.id);
    }
  }
  memory_.private_bytes_ -= counted_bytes_;
  counted_bytes_ = counts ? private_bytes() : 0;
  memory_.private_bytes_ += counted_bytes_;
  if (counts) memory_.enforce();
}

void ClientMemory::add_holder(const PublishedMessage& message) {
  if (holders_[&message]++ == 0) shared_bytes_ += shared_bytes_of(message);
}

void ClientMemory::remove_holder(const PublishedMessage& message) {
  if (--holders_[&message] > 0) return;
  holders_.erase(&message);
  shared_bytes_ -= shared_bytes_of(message);
}

}  // namespace synchrodb
