#include <cmath>
#include <limits>
#include <utility>

#include "engine/base/numbers.h"
#include "net/rpc/operations.h"

namespace synchrodb::net {
namespace {

using Argv = RequestComposer::Argv;
using DataList = capnp::List<capnp::Data>::Reader;

constexpr std::uint32_t kUsualPage = 1'000;

// A command on a key and these elements; none if there are no elements, where that is allowed.
void on_elements(RequestComposer& composer, const char* name, const std::string& key,
                 DataList elements, bool may_be_none = false) {
  if (elements.size() == 0 && may_be_none) return;
  if (elements.size() == 0) composer.fail("operation: it names no elements");
  if (!composer.count_elements(elements.size())) return;
  Argv argv{name, key};
  for (const capnp::Data::Reader element : elements) argv.push_back(composer.value(element));
  composer.command(std::move(argv));
}

void page(RequestComposer& composer, const char* name, const std::string& key,
          wire::Operation::Page::Reader page) {
  composer.command({name, key, std::to_string(page.getCursor()), "COUNT",
                    std::to_string(composer.limit(page.getLimit(), kUsualPage))});
}

void pop(RequestComposer& composer, const char* name, const std::string& key, std::uint32_t count) {
  composer.command({name, key, std::to_string(composer.limit(count, 1))});
}

// ---- Hashes

void increment_field(RequestComposer& composer, const std::string& key,
                     wire::Operation::HashIncrement::Reader increment) {
  std::string field = composer.value(increment.getField());
  switch (increment.which()) {
    case wire::Operation::HashIncrement::BY:
      return composer.command(
          {"HINCRBY", key, std::move(field), std::to_string(increment.getBy())});
    case wire::Operation::HashIncrement::BY_REAL:
      if (std::isinf(increment.getByReal())) composer.fail("increment: it is infinite");
      return composer.command({"HINCRBYFLOAT", key, std::move(field),
                               composer.real(increment.getByReal(), "increment")});
  }
  composer.fail("increment: not supported by this server");
}

void compose_hash(RequestComposer& composer, const std::string& key,
                  wire::Operation::Reader operation) {
  switch (operation.which()) {
    case wire::Operation::HASH_GET:
      return on_elements(composer, "HMGET", key, operation.getHashGet(), /*may_be_none=*/true);
    case wire::Operation::HASH_SET: {
      const auto fields = operation.getHashSet();
      if (fields.size() == 0) composer.fail("operation: it names no fields");
      if (!composer.count_elements(fields.size())) return;
      Argv argv{"HSET", key};
      for (const auto field : fields) {
        argv.push_back(composer.value(field.getName()));
        argv.push_back(composer.value(field.getValue()));
      }
      return composer.command(std::move(argv));
    }
    case wire::Operation::HASH_DELETE:
      return on_elements(composer, "HDEL", key, operation.getHashDelete());
    case wire::Operation::HASH_INCREMENT:
      return increment_field(composer, key, operation.getHashIncrement());
    default:
      return page(composer, "HSCAN", key, operation.getHashPage());
  }
}

// ---- Lists

// A command on the elements from an index on; what begins before the end does not end behind it.
void on_range(RequestComposer& composer, const char* name, const std::string& key,
              std::int64_t from, std::uint32_t count) {
  std::int64_t last =
      checked_add(from, std::int64_t{count} - 1).value_or(std::numeric_limits<std::int64_t>::max());
  if (from < 0 && last >= 0) last = -1;
  composer.command({name, key, std::to_string(from), std::to_string(last)});
}

const char* side(bool tail) {
  return tail ? "RIGHT" : "LEFT";
}

void compose_list(RequestComposer& composer, const std::string& key,
                  wire::Operation::Reader operation) {
  switch (operation.which()) {
    case wire::Operation::LIST_PUSH: {
      const auto push = operation.getListPush();
      return on_elements(composer, push.getAtHead() ? "LPUSH" : "RPUSH", key, push.getElements());
    }
    case wire::Operation::LIST_POP: {
      const auto taken = operation.getListPop();
      return pop(composer, taken.getFromTail() ? "RPOP" : "LPOP", key, taken.getCount());
    }
    case wire::Operation::LIST_GET: {
      const auto range = operation.getListGet();
      return on_range(composer, "LRANGE", key, range.getStart(),
                      composer.limit(range.getLimit(), kUsualPage));
    }
    case wire::Operation::LIST_TRIM: {
      const auto range = operation.getListTrim();
      if (range.getLimit() == 0) composer.fail("limit: to keep nothing, delete the key");
      return on_range(composer, "LTRIM", key, range.getStart(), range.getLimit());
    }
    case wire::Operation::LIST_REMOVE: {
      const auto removed = operation.getListRemove();
      return composer.command(
          {"LREM", key, std::to_string(removed.getCount()), composer.value(removed.getElement())});
    }
    default: {
      const auto move = operation.getListMove();
      return composer.command({"LMOVE", key, composer.key(move.getTo()), side(move.getFromTail()),
                               side(!move.getAtHead())});
    }
  }
}

// ---- Sets

void combine(RequestComposer& composer, const std::string& key,
             wire::Operation::SetCombine::Reader combination) {
  using How = wire::Operation::SetCombine::How;
  const char* name = nullptr;
  switch (combination.getHow()) {
    case How::UNION:
      name = "SUNIONSTORE";
      break;
    case How::INTERSECTION:
      name = "SINTERSTORE";
      break;
    case How::DIFFERENCE:
      name = "SDIFFSTORE";
      break;
  }
  if (name == nullptr) return composer.fail("how: not supported by this server");
  if (combination.getKeys().size() == 0) composer.fail("keys: there are none");
  if (!composer.count_elements(combination.getKeys().size())) return;
  Argv argv{name, key};
  for (const capnp::Data::Reader set : combination.getKeys()) argv.push_back(composer.key(set));
  composer.command(std::move(argv));
}

void compose_set(RequestComposer& composer, const std::string& key,
                 wire::Operation::Reader operation) {
  switch (operation.which()) {
    case wire::Operation::SET_ADD:
      return on_elements(composer, "SADD", key, operation.getSetAdd());
    case wire::Operation::SET_REMOVE:
      return on_elements(composer, "SREM", key, operation.getSetRemove());
    case wire::Operation::SET_HAS:
      return on_elements(composer, "SMISMEMBER", key, operation.getSetHas(), /*may_be_none=*/true);
    case wire::Operation::SET_PAGE:
      return page(composer, "SSCAN", key, operation.getSetPage());
    case wire::Operation::SET_POP:
      return pop(composer, "SPOP", key, operation.getSetPop());
    default:
      return combine(composer, key, operation.getSetCombine());
  }
}

// ---- Sorted sets

void add_members(RequestComposer& composer, const std::string& key,
                 wire::Operation::SortedSetAdd::Reader add) {
  using Only = wire::Operation::SortedSetAdd::Only;
  Argv argv{"ZADD", key, "CH"};
  switch (add.getOnly()) {
    case Only::ANY:
      break;
    case Only::ABSENT:
      argv.emplace_back("NX");
      break;
    case Only::PRESENT:
      argv.emplace_back("XX");
      break;
    case Only::HIGHER:
      argv.emplace_back("GT");
      break;
    case Only::LOWER:
      argv.emplace_back("LT");
      break;
    default:
      composer.fail("only: not supported by this server");
  }
  if (add.getMembers().size() == 0) composer.fail("operation: it names no members");
  if (!composer.count_elements(add.getMembers().size())) return;
  for (const auto member : add.getMembers()) {
    argv.push_back(composer.real(member.getScore(), "score"));
    argv.push_back(composer.value(member.getName()));
  }
  composer.command(std::move(argv));
}

void get_members(RequestComposer& composer, const std::string& key,
                 wire::Operation::SortedSetGet::Reader get) {
  const auto names = get.getMembers();
  if (names.size() == 0 || !composer.count_elements(names.size())) return;
  Argv scores{"ZMSCORE", key};
  for (const capnp::Data::Reader name : names) scores.push_back(composer.value(name));
  composer.command(std::move(scores));
  for (const capnp::Data::Reader name : names) {
    // The key counts each time: a long one would multiply.
    composer.command({get.getDescending() ? "ZREVRANK" : "ZRANK", composer.value(data_view(key)),
                      text_of(name)});
  }
}

struct ScoreBounds {
  std::string min;
  std::string max;
};

ScoreBounds bounds_of(RequestComposer& composer, wire::Operation::ScoreRange::Reader range) {
  return {(range.getAboveMin() ? "(" : "") + composer.real(range.getMin(), "min"),
          (range.getBelowMax() ? "(" : "") + composer.real(range.getMax(), "max")};
}

void get_range(RequestComposer& composer, const std::string& key,
               wire::Operation::SortedSetRange::Reader range) {
  const std::uint32_t limit = composer.limit(range.getLimit(), kUsualPage);
  ScoreBounds bounds = bounds_of(composer, range.getScores());
  // Without bounds ranks lead to the offset at once.
  const bool all = bounds.min == "-inf" && bounds.max == "inf";
  Argv argv{"ZRANGE", key};
  if (all) {
    const std::int64_t first = range.getOffset();
    argv.insert(argv.end(), {std::to_string(first), std::to_string(first + limit - 1)});
  } else {
    if (range.getDescending()) std::swap(bounds.min, bounds.max);
    argv.insert(argv.end(), {std::move(bounds.min), std::move(bounds.max), "BYSCORE", "LIMIT",
                             std::to_string(range.getOffset()), std::to_string(limit)});
  }
  if (range.getDescending()) argv.emplace_back("REV");
  argv.emplace_back("WITHSCORES");
  composer.command(std::move(argv));
}

void compose_sorted_set(RequestComposer& composer, const std::string& key,
                        wire::Operation::Reader operation) {
  switch (operation.which()) {
    case wire::Operation::SORTED_SET_ADD:
      return add_members(composer, key, operation.getSortedSetAdd());
    case wire::Operation::SORTED_SET_REMOVE:
      return on_elements(composer, "ZREM", key, operation.getSortedSetRemove());
    case wire::Operation::SORTED_SET_REMOVE_RANGE: {
      ScoreBounds bounds = bounds_of(composer, operation.getSortedSetRemoveRange());
      return composer.command(
          {"ZREMRANGEBYSCORE", key, std::move(bounds.min), std::move(bounds.max)});
    }
    case wire::Operation::SORTED_SET_INCREMENT: {
      const auto member = operation.getSortedSetIncrement();
      return composer.command({"ZINCRBY", key, composer.real(member.getScore(), "score"),
                               composer.value(member.getName())});
    }
    case wire::Operation::SORTED_SET_GET:
      return get_members(composer, key, operation.getSortedSetGet());
    case wire::Operation::SORTED_SET_RANGE:
      return get_range(composer, key, operation.getSortedSetRange());
    default: {
      const auto taken = operation.getSortedSetPop();
      return pop(composer, taken.getHighest() ? "ZPOPMAX" : "ZPOPMIN", key, taken.getCount());
    }
  }
}

struct Family {
  void (*compose)(RequestComposer&, const std::string&, wire::Operation::Reader);
  const char* size;  // the command that tells how many elements there are
};

// Null: none that this version knows. (The members of a union are numbered as they came: whatever
// joins a family later needs a line of its own.)
const Family* family_of(wire::Operation::Which which) {
  static constexpr Family kHash{&compose_hash, "HLEN"};
  static constexpr Family kList{&compose_list, "LLEN"};
  static constexpr Family kSet{&compose_set, "SCARD"};
  static constexpr Family kSortedSet{&compose_sorted_set, "ZCARD"};
  using Operation = wire::Operation;
  if (which >= Operation::HASH_GET && which <= Operation::HASH_PAGE) return &kHash;
  if (which >= Operation::LIST_PUSH && which <= Operation::LIST_MOVE) return &kList;
  if (which >= Operation::SET_ADD && which <= Operation::SET_COMBINE) return &kSet;
  if (which >= Operation::SORTED_SET_ADD && which <= Operation::SORTED_SET_POP) return &kSortedSet;
  return nullptr;
}

void compose_collection(RequestComposer& composer, const std::string& key,
                        wire::Operation::Reader operation) {
  const Family* family = family_of(operation.which());
  if (family == nullptr) return composer.fail("operation: not supported by this server");
  family->compose(composer, key, operation);
  composer.command({family->size, key});
  composer.version(key);
}

}  // namespace

bool only_reads(wire::Operation::Reader operation) {
  switch (operation.which()) {
    case wire::Operation::GET:
    case wire::Operation::HASH_GET:
    case wire::Operation::HASH_PAGE:
    case wire::Operation::LIST_GET:
    case wire::Operation::SET_HAS:
    case wire::Operation::SET_PAGE:
    case wire::Operation::SORTED_SET_GET:
    case wire::Operation::SORTED_SET_RANGE:
      return true;
    default:
      return false;
  }
}

void compose(RequestComposer& composer, wire::Operation::Reader operation) {
  const std::string key = composer.key(operation.getKey());
  switch (operation.which()) {
    case wire::Operation::GET:
      return composer.get(key);
    case wire::Operation::PUT:
      return composer.put(key, composer.value(operation.getPut().getValue()),
                          operation.getPut().getExpiry());
    case wire::Operation::DELETE:
      return composer.remove(key);
    case wire::Operation::EXPIRE:
      composer.expire(key, operation.getExpire());
      return composer.version(key);
    default:
      return compose_collection(composer, key, operation);
  }
}

}  // namespace synchrodb::net
