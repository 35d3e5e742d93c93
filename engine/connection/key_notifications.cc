#include "engine/connection/key_notifications.h"

#include <algorithm>
#include <array>
#include "consensus/defects.h"

namespace synchrodb {
namespace {

struct Letter {
  char letter;
  EventClass of;
};

// In the order in which Redis shows them.
constexpr std::array kLetters{
    Letter{'g', EventClass::kGeneric}, Letter{'$', EventClass::kString},
    Letter{'l', EventClass::kList},    Letter{'s', EventClass::kSet},
    Letter{'h', EventClass::kHash},    Letter{'z', EventClass::kSortedSet},
    Letter{'x', EventClass::kExpired}, Letter{'e', EventClass::kEvicted},
    Letter{'t', EventClass::kStream},  Letter{'d', EventClass::kModule},
};
constexpr std::array kBesideAll{Letter{'n', EventClass::kNew}, Letter{'m', EventClass::kMiss}};

constexpr EventMask mask_of_all() {
  EventMask all = 0;
  for (const Letter& one : kLetters) all |= bit_of(one.of);
  return all;
}
constexpr EventMask kAll = mask_of_all();

EventMask class_of(char letter) {
  if (letter == 'A') return kAll;
  const auto is_it = [&](const Letter& one) { return one.letter == letter; };
  if (const auto at = std::find_if(kLetters.begin(), kLetters.end(), is_it); at != kLetters.end()) {
    return bit_of(at->of);
  }
  const auto at = std::find_if(kBesideAll.begin(), kBesideAll.end(), is_it);
  return at != kBesideAll.end() ? bit_of(at->of) : 0;
}

}  // namespace

std::optional<EventChoice> parse_event_choice(std::string_view letters) {
  EventChoice choice;
  for (const char letter : letters) {
    const EventMask classes = class_of(letter);
    if (classes == 0 && letter != 'K' && letter != 'E') return std::nullopt;
    choice.classes |= classes;
    choice.by_key = choice.by_key || letter == 'K';
    choice.by_event = choice.by_event || letter == 'E';
  }
  return choice;
}

std::string to_string(const EventChoice& choice) {
  const auto has = [&](const Letter& one) { return (choice.classes & bit_of(one.of)) != 0; };
  std::string letters;
  if ((choice.classes & kAll) == kAll) {
    letters += 'A';
  } else {
    for (const Letter& one : kLetters) {
      if (has(one)) letters += one.letter;
    }
  }
  if (has(kBesideAll[0])) letters += kBesideAll[0].letter;
  if (choice.by_key) letters += 'K';
  if (choice.by_event) letters += 'E';
  if (has(kBesideAll[1])) letters += kBesideAll[1].letter;
  return letters;
}

EventMask KeyNotifications::wanted() const {
  if (!choice_.by_key && !choice_.by_event) return 0;
  return subscriptions_.may_hear("__key") ? choice_.classes : 0;
}

void KeyNotifications::tell(const KeyEvent& event) {
  if (defect(Defect::kExpiryNotAnnounced) && event.name == "expired") return;
  if (choice_.by_key) deliver("__keyspace@", event, event.key, event.name);
  if (choice_.by_event) deliver("__keyevent@", event, event.name, event.key);
}

void KeyNotifications::deliver(std::string_view kind, const KeyEvent& event, std::string_view name,
                               std::string_view text) {
  auto message = std::make_shared<PublishedMessage>();
  message->channel.append(kind).append(std::to_string(event.database)).append("__:").append(name);
  message->text = text;
  subscriptions_.deliver(message);
}

}  // namespace synchrodb
