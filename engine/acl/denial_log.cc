#include "engine/acl/denial_log.h"

#include <algorithm>
#include <utility>

namespace synchrodb::acl {

std::string_view DenialLog::reason_of(const Denial& denial) {
  constexpr std::string_view kReasons[] = {"command", "key", "channel"};
  return kReasons[static_cast<std::size_t>(denial.of)];
}

void DenialLog::add(Entry entry) {
  constexpr std::size_t kMaxText = 1024;
  constexpr std::ptrdiff_t kRecentEntries = 10;
  constexpr Duration kRecentTime = seconds(60);
  for (std::string* text : {&entry.object, &entry.user, &entry.client})
    *text = text->substr(0, kMaxText);
  const auto recent = entries_.begin() + std::min(std::ssize(entries_), kRecentEntries);
  const auto same = std::find_if(entries_.begin(), recent, [&](const Entry& old) {
    return old.reason == entry.reason && old.context == entry.context &&
           old.object == entry.object && old.user == entry.user && entry.at - old.at <= kRecentTime;
  });
  if (same != recent) {
    entry.count += same->count;
    entries_.erase(same);
  }
  entries_.push_front(std::move(entry));
  while (entries_.size() > capacity_) entries_.pop_back();
}

}  // namespace synchrodb::acl
