#include "sim/workload/collections/model.h"

#include <algorithm>
#include <iterator>
#include <optional>
#include <span>
#include <utility>

#include "consensus/assert.h"

namespace synchrodb::sim {
namespace {

using Numbers = std::map<std::string, std::int64_t>;
using Elements = std::vector<std::string>;

std::string number_or_nil(const Numbers& numbers, const std::string& name) {
  return numbers.contains(name) ? leaf(numbers.at(name)) : kNilLeaf;
}

// Whether a position lies in the range argv[2] to argv[3], where -1 is the last of `size`.
bool in_range(const Argv& argv, std::int64_t position, std::int64_t size) {
  const auto absolute = [size](std::int64_t index) { return index < 0 ? size + index : index; };
  return absolute(std::stoll(argv[2])) <= position && position <= absolute(std::stoll(argv[3]));
}

std::string erase_named(Numbers& numbers, const Argv& argv) {
  const std::int64_t before = std::ssize(numbers);
  for (std::size_t i = 2; i < argv.size(); ++i) numbers.erase(argv[i]);
  return leaf(before - std::ssize(numbers));
}

std::string on_hash(Numbers& fields, const Argv& argv) {
  const std::string& name = argv[0];
  const std::int64_t size = std::ssize(fields);
  if (name == "HLEN") return leaf(size);
  if (name == "HGET") return number_or_nil(fields, argv[2]);
  if (name == "HMGET") return number_or_nil(fields, argv[2]) + number_or_nil(fields, argv[3]);
  if (name == "HDEL") return erase_named(fields, argv);
  if (name == "HINCRBY") return leaf(fields[argv[2]] += std::stoll(argv[3]));
  if (name == "HSETNX") return leaf(fields.emplace(argv[2], std::stoll(argv[3])).second);
  if (name == "HSET") {
    for (std::size_t i = 2; i < argv.size(); i += 2) fields[argv[i]] = std::stoll(argv[i + 1]);
    return leaf(std::ssize(fields) - size);
  }
  SYNCHRODB_ASSERT(name == "HGETALL", "the model knows every command that is drawn");
  std::string all;
  for (const auto& [field, value] : fields) all += leaf(field) + leaf(value);
  return all;
}

// Any `count` of the members, or all if they are fewer. `taken`: they are removed.
std::string any_of(Numbers& members, std::size_t count, std::string_view observed, bool taken) {
  Elements candidates;
  for (const auto& member : members) candidates.push_back(member.first);
  count = std::min(count, candidates.size());
  const std::optional<Elements> chosen = chosen_among(candidates, count, observed);
  std::string all = chosen ? "" : "any " + std::to_string(count) + " of: ";
  for (const std::string& member : chosen.value_or(candidates)) {
    all += leaf(member);
    if (taken) members.erase(member);
  }
  return all;
}

std::string on_set(Numbers& members, const Argv& argv, std::string_view observed) {
  const std::string& name = argv[0];
  const std::int64_t size = std::ssize(members);
  if (name == "SPOP" || name == "SRANDMEMBER") {
    if (argv.size() == 2 && members.empty()) return kNilLeaf;
    return any_of(members, argv.size() == 2 ? 1 : std::stoull(argv[2]), observed, name == "SPOP");
  }
  if (name == "SCARD") return leaf(size);
  if (name == "SISMEMBER") return leaf(members.contains(argv[2]));
  if (name == "SREM") return erase_named(members, argv);
  if (name == "SADD") {
    for (std::size_t i = 2; i < argv.size(); ++i) members[argv[i]] = 0;
    return leaf(std::ssize(members) - size);
  }
  SYNCHRODB_ASSERT(name == "SMEMBERS", "the model knows every command that is drawn");
  std::string all;
  for (const auto& member : members) all += leaf(member.first);
  return all;
}

// ZADD key [NX | XX | GT | LT | CH] score member …
std::string add_scores(Numbers& scores, const Argv& argv) {
  const std::string option = argv.size() % 2 == 1 ? argv[2] : "";
  std::int64_t count = 0;
  for (std::size_t i = option.empty() ? 2 : 3; i < argv.size(); i += 2) {
    const std::int64_t score = std::stoll(argv[i]);
    const auto old = scores.find(argv[i + 1]);
    if (old == scores.end()) {
      if (option != "XX") count += scores.emplace(argv[i + 1], score).second;
      continue;
    }
    const bool kept = option == "NX" || (option == "GT" && score < old->second) ||
                      (option == "LT" && score > old->second);
    if (!kept && std::exchange(old->second, score) != score && option == "CH") ++count;
  }
  return leaf(count);
}

// Whether a command on a part of a sorted set means the member of this rank and score.
bool selects(const Argv& argv, std::int64_t rank, std::int64_t score, std::int64_t size) {
  if (argv[0].starts_with("ZPOP")) return rank < std::stoll(argv[2]);
  if (!argv[0].ends_with("BYSCORE")) return in_range(argv, rank, size);
  return std::stoll(argv[2]) <= score && score <= std::stoll(argv[3]);
}

std::string on_sorted_set(Numbers& scores, const Argv& argv) {
  const std::string& name = argv[0];
  const std::int64_t size = std::ssize(scores);
  if (name == "ZCARD") return leaf(size);
  if (name == "ZSCORE") return number_or_nil(scores, argv[2]);
  if (name == "ZREM") return erase_named(scores, argv);
  if (name == "ZINCRBY") return leaf(scores[argv[3]] += std::stoll(argv[2]));
  if (name == "ZADD") return add_scores(scores, argv);
  std::vector<std::pair<std::int64_t, std::string>> ranked;
  for (const auto& [member, score] : scores) ranked.emplace_back(score, member);
  std::sort(ranked.begin(), ranked.end());
  if (name == "ZRANK") {
    const auto at = std::find_if(ranked.begin(), ranked.end(),
                                 [&](const auto& one) { return one.second == argv[2]; });
    return at == ranked.end() ? kNilLeaf : leaf(at - ranked.begin());
  }
  if (name == "ZPOPMAX" || name == "ZREVRANGE") std::reverse(ranked.begin(), ranked.end());
  const bool counts = name.starts_with("ZREMRANGE");
  const bool with_scores = name.starts_with("ZPOP") || argv.back() == "WITHSCORES";
  std::string selected;
  std::int64_t rank = 0;
  for (const auto& [score, member] : ranked) {
    if (!selects(argv, rank++, score, size)) continue;
    selected += leaf(member) + (with_scores ? leaf(score) : "");
    if (counts || name.starts_with("ZPOP")) scores.erase(member);
  }
  return counts ? leaf(size - std::ssize(scores)) : selected;
}

// Places lie in a row, a degree or 111 km apart; a member's score is the number of its place.
// `search`: FROMLONLAT longitude latitude BYRADIUS radius km.
Numbers nearby(Numbers places, std::span<const std::string> search) {
  constexpr std::int64_t kKilometresApart = 111;
  std::erase_if(places, [&](const auto& place) {
    return std::abs(place.second - std::stoll(search[1])) * kKilometresApart >
           std::stoll(search[4]);
  });
  return places;
}

std::string on_places(Numbers& places, const Argv& argv, std::string_view observed) {
  if (argv[0] == "GEOPOS") {
    return places.contains(argv[2]) ? leaf(places.at(argv[2])) + "0 " : kNilLeaf;
  }
  if (argv[0] == "GEOSEARCH") {
    Numbers found = nearby(places, std::span(argv).subspan(2));
    return any_of(found, found.size(), observed, false);
  }
  // GEOADD key [option] longitude latitude member is ZADD without the latitude.
  Argv scored = argv;
  scored.erase(scored.end() - 2);
  return add_scores(places, scored);
}

std::string pop_end(Elements& list, bool left) {
  const auto at = left ? list.begin() : list.end() - 1;
  std::string element = *at;
  list.erase(at);
  return element;
}

std::string remove_equal(Elements& list, std::int64_t count, const std::string& element) {
  if (count < 0) std::reverse(list.begin(), list.end());
  std::int64_t gone = 0;
  for (; count == 0 || gone < std::abs(count); ++gone) {
    const auto at = std::find(list.begin(), list.end(), element);
    if (at == list.end()) break;
    list.erase(at);
  }
  if (count < 0) std::reverse(list.begin(), list.end());
  return leaf(gone);
}

// LINDEX, LSET, LRANGE and LTRIM.
std::string by_position(Elements& list, const Argv& argv) {
  const std::string& name = argv[0];
  const std::int64_t size = std::ssize(list);
  if (name == "LINDEX" || name == "LSET") {
    const std::int64_t index = std::stoll(argv[2]);
    if (index < -size || index >= size) return name == "LSET" ? "ERR " : kNilLeaf;
    std::string& element = (index < 0 ? list.end() : list.begin())[index];
    if (name == "LINDEX") return leaf(element);
    element = argv[3];
    return "OK ";
  }
  Elements selected;
  for (std::int64_t i = 0; i < size; ++i) {
    if (in_range(argv, i, size)) selected.push_back(list.begin()[i]);
  }
  if (name == "LTRIM") {
    list = selected;
    return "OK ";
  }
  std::string all;
  for (const std::string& element : selected) all += leaf(element);
  return all;
}

std::string on_list(Elements& list, const Argv& argv) {
  const std::string& name = argv[0];
  const bool left = name[0] == 'L';
  if (name == "LLEN") return leaf(std::ssize(list));
  if (name == "LREM") return remove_equal(list, std::stoll(argv[2]), argv[3]);
  if (name.ends_with("PUSH")) {
    for (std::size_t i = 2; i < argv.size(); ++i) {
      list.insert(left ? list.begin() : list.end(), argv[i]);
    }
    return leaf(std::ssize(list));
  }
  if (name.ends_with("POP")) {
    std::string popped = list.empty() ? kNilLeaf : "";
    for (auto n = std::stoll(argv[2]); n > 0 && !list.empty(); --n) {
      popped += leaf(pop_end(list, left));
    }
    return popped;
  }
  if (name != "LINSERT") return by_position(list, argv);
  const auto pivot = std::find(list.begin(), list.end(), argv[3]);
  if (pivot == list.end()) return list.empty() ? "0 " : "-1 ";
  list.insert(argv[2] == "AFTER" ? pivot + 1 : pivot, argv[4]);
  return leaf(std::ssize(list));
}

// Value::type of the key that it works on; 0: any.
char type_of_command(const std::string& name) {
  if (name == "GET" || name == "STRLEN" || name.find("BIT") != name.npos) return 'B';
  if (name.starts_with("GEO")) return 'Z';
  if (name.starts_with("RP")) return 'L';
  return std::string_view("HLSZX").find(name[0]) == name.npos ? '\0' : name[0];
}

}  // namespace

std::string CollectionModel::execute(const Argv& argv, std::string_view observed) {
  std::string reply = dispatch(argv, observed);
  std::erase_if(values_, [](const auto& named) {
    const Value& value = named.second;
    return value.members.empty() && value.list.empty() && value.bits.empty() &&
           !value.stream.exists() && !value.lasts_empty;
  });
  return reply;
}

bool CollectionModel::suits(const std::string& key, char type) const {
  return !values_.contains(key) || values_.at(key).type == type;
}

CollectionModel::Value& CollectionModel::open(const std::string& key, char type) {
  return values_.try_emplace(key, Value{type}).first->second;
}

std::string CollectionModel::dispatch(const Argv& argv, std::string_view observed) {
  const std::string& name = argv[0];
  if (name == "PUBLISH") return "0 ";
  if (name.ends_with("LMOVE")) return move_element(argv);
  if (name == "SMOVE") return move_member(argv);
  if (name == "BITOP") return store_bitmap(argv);
  if (name == "GEOSEARCHSTORE") return store_nearby(argv);
  if (name.ends_with("STORE")) return store(argv);
  if (name.starts_with("PF")) return on_hyperloglogs(argv);
  if (name[0] == 'B' && name.find("POP") != name.npos) return pop_first(argv);
  const char type = type_of_command(name);
  if (type == 0) return on_key(argv);
  const std::string& key = type == 'X' ? StreamModel::key_of(argv) : argv[1];
  if (!suits(key, type)) return kWrongTypeLeaf;
  Value& value = open(key, type);
  if (type == 'H') return on_hash(value.members, argv);
  if (type == 'S') return on_set(value.members, argv, observed);
  if (type == 'B') return on_bitmap(value.bits, argv);
  if (type == 'X') return value.stream.execute(argv);
  if (name.starts_with("GEO")) return on_places(value.members, argv, observed);
  return type == 'Z' ? on_sorted_set(value.members, argv) : on_list(value.list, argv);
}

std::string CollectionModel::on_key(const Argv& argv) {
  const std::string& name = argv[0];
  const auto at = values_.find(argv[1]);
  if (name == "COPY" && argv[1] == argv[2]) return "ERR ";
  if (at == values_.end()) return name == "RENAME" ? "ERR " : "0 ";
  if (name == "PERSIST") return leaf(std::exchange(at->second.expires, false));
  if (name == "EXPIRE") at->second.expires = true;
  const Value value = at->second;
  if (name == "DEL" || name == "RENAME") values_.erase(at);
  if (name == "COPY" || name == "RENAME") values_[argv[2]] = value;
  return name == "RENAME" ? "OK " : "1 ";
}

// BLPOP key … timeout is LPOP of the first key that exists; likewise its relatives.
std::string CollectionModel::pop_first(const Argv& argv) {
  for (std::size_t i = 1; i + 1 < argv.size(); ++i) {
    if (!values_.contains(argv[i])) continue;
    return leaf(argv[i]) + dispatch({argv[0].substr(1), argv[i], "1"}, {});
  }
  return kNilLeaf;
}

std::string CollectionModel::move_element(const Argv& argv) {
  if (!values_.contains(argv[1])) return kNilLeaf;
  if (!suits(argv[1], 'L') || !suits(argv[2], 'L')) return kWrongTypeLeaf;
  const std::string element = pop_end(open(argv[1], 'L').list, argv[3] == "LEFT");
  Elements& to = open(argv[2], 'L').list;
  to.insert(argv[4] == "LEFT" ? to.begin() : to.end(), element);
  return leaf(element);
}

std::string CollectionModel::move_member(const Argv& argv) {
  if (!values_.contains(argv[1])) return "0 ";
  if (!suits(argv[1], 'S') || !suits(argv[2], 'S')) return kWrongTypeLeaf;
  if (open(argv[1], 'S').members.erase(argv[3]) == 0) return "0 ";
  open(argv[2], 'S').members[argv[3]] = 0;
  return "1 ";
}

// SUNIONSTORE to one other, ZUNIONSTORE to 2 one other AGGREGATE MAX, and their relatives.
std::string CollectionModel::store(const Argv& argv) {
  const char type = argv[0][0];
  const std::string operation = argv[0].substr(1);
  const std::size_t first = type == 'Z' ? 3 : 2;
  if (!suits(argv[first], type) || !suits(argv[first + 1], type)) return kWrongTypeLeaf;
  const Members& other = open(argv[first + 1], type).members;
  Members result = operation == "UNIONSTORE" ? other : Members{};
  for (const auto& [member, score] : open(argv[first], type).members) {
    const bool shared = other.contains(member);
    if (operation == (shared ? "DIFFSTORE" : "INTERSTORE")) continue;
    result[member] = shared ? std::max(score, other.at(member)) : score;
  }
  values_[argv[1]] = Value{type, result};
  return leaf(std::ssize(result));
}

// BITOP operation to one [other]
std::string CollectionModel::store_bitmap(const Argv& argv) {
  if (!suits(argv[3], 'B') || !suits(argv.back(), 'B')) return kWrongTypeLeaf;
  Value result{'B'};
  result.bits = combine_bitmaps(argv[1], open(argv[3], 'B').bits, open(argv.back(), 'B').bits);
  values_[argv[2]] = result;
  return on_bitmap(result.bits, {"STRLEN"});
}

std::string CollectionModel::store_nearby(const Argv& argv) {
  if (!suits(argv[2], 'Z')) return kWrongTypeLeaf;
  const Members result = nearby(open(argv[2], 'Z').members, std::span(argv).subspan(3));
  values_[argv[1]] = Value{'Z', result};
  return leaf(std::ssize(result));
}

// The elements that are drawn have a register each, and are so few that the estimate is exact.
std::string CollectionModel::on_hyperloglogs(const Argv& argv) {
  const std::string& name = argv[0];
  const std::size_t keys_end = name == "PFADD" ? 2 : argv.size();
  Members all;
  for (std::size_t i = 1; i < keys_end; ++i) {
    if (!suits(argv[i], 'P')) return kWrongTypeLeaf;
    const Members& counted = open(argv[i], 'P').members;
    all.insert(counted.begin(), counted.end());
  }
  if (name == "PFCOUNT") return leaf(std::ssize(all));
  for (std::size_t i = keys_end; i < argv.size(); ++i) all[argv[i]] = 0;
  Value& value = open(argv[1], 'P');
  value.lasts_empty = true;
  const bool grew = std::exchange(value.members, all) != all;
  return name == "PFMERGE" ? "OK " : leaf(grew);
}

}  // namespace synchrodb::sim
