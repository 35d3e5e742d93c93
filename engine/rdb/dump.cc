#include "engine/rdb/dump.h"

#include <algorithm>
#include <bit>
#include <boost/crc.hpp>
#include <cmath>
#include <limits>
#include <utility>

#include "engine/base/codec.h"
#include "engine/base/numbers.h"
#include "engine/rdb/input.h"
#include "engine/rdb/packs.h"
#include "engine/types/hash.h"
#include "engine/types/list.h"
#include "engine/types/set.h"
#include "engine/types/sorted_set.h"

namespace synchrodb::rdb {
namespace {

// What a dump begins with.
enum class Form : std::uint8_t {
  kString = 0,
  kList = 1,
  kSet = 2,
  kScoresAsText = 3,
  kHash = 4,
  kScores = 5,
  kZipmap = 9,
  kZippedList = 10,
  kIntegers = 11,
  kZippedScores = 12,
  kZippedHash = 13,
  kZippedLists = 14,
  kStream1 = 15,
  kPackedHash = 16,
  kPackedScores = 17,
  kPackedLists = 18,
  kStream2 = 19,
  kPackedSet = 20,
  kStream3 = 21,
};

constexpr std::size_t kTailBytes = 10;   // version and checksum
constexpr std::uint64_t kReadable = 11;  // the version of Redis 7.2
constexpr char kOldest = 8;              // of Redis 4.0: all that is written here is known there
constexpr char kWithStreams = 10;        // of Redis 7.0

// ---- reading -----------------------------------------------------------------------------------

using Found = std::optional<Value>;

class Reader {
 public:
  Reader(std::string_view bytes, const Step& step) : allowance_(step), in_(bytes, &allowance_) {}

  // Why value() found nothing.
  Fault fault() const { return fault_; }

  Found value() {
    const auto form = static_cast<Form>(in_.byte());
    Found found = value(form);
    const bool empty = found && form != Form::kString && found->is_empty();
    if (!in_.ok() || !in_.at_end() || empty) return std::nullopt;
    return found;
  }

 private:
  Found value(Form form) {
    switch (form) {
      case Form::kString:
        return Value(in_.string());
      case Form::kList:
        return plain(Type::kList);
      case Form::kSet:
        return plain(Type::kSet);
      case Form::kHash:
        return plain(Type::kHash);
      case Form::kScoresAsText:
      case Form::kScores:
        return scores(form == Form::kScores);
      case Form::kZipmap:
        return hash(read_zipmap(in_.string(), allowance_));
      case Form::kZippedList:
        return list(read_ziplist(in_.string(), allowance_));
      case Form::kIntegers:
        return set(read_intset(in_.string(), allowance_));
      case Form::kPackedSet:
        return set(read_listpack(in_.string(), allowance_));
      case Form::kZippedHash:
        return hash(read_ziplist(in_.string(), allowance_));
      case Form::kPackedHash:
        return hash(read_listpack(in_.string(), allowance_));
      case Form::kZippedScores:
        return packed_scores(read_ziplist(in_.string(), allowance_));
      case Form::kPackedScores:
        return packed_scores(read_listpack(in_.string(), allowance_));
      case Form::kZippedLists:
      case Form::kPackedLists:
        return lists(form == Form::kPackedLists);
      case Form::kStream1:
        return read_stream(in_, 1, allowance_, fault_);
      case Form::kStream2:
        return read_stream(in_, 2, allowance_, fault_);
      case Form::kStream3:
        return read_stream(in_, 3, allowance_, fault_);
    }
    return std::nullopt;
  }

  Found plain(Type type) {
    Value value = Value::empty(type);
    for (std::size_t left = in_.count(); left > 0 && in_.ok(); --left) {
      const std::string text = in_.string();
      allowance_.step();
      if (type == Type::kList) synchrodb::list::insert(value, value.size(), text);
      if (type == Type::kSet && !synchrodb::set::add(value, text)) return std::nullopt;
      if (type == Type::kHash && !synchrodb::hash::set(value, text, in_.string()))
        return std::nullopt;
    }
    return value;
  }

  Found list(std::optional<Strings> strings) {
    if (!strings) return std::nullopt;
    Value value = Value::empty(Type::kList);
    add(*strings, value);
    return value;
  }
  void add(const Strings& strings, Value& to) {
    for (const std::string& text : strings) {
      allowance_.step();
      synchrodb::list::insert(to, to.size(), text);
    }
  }

  Found set(const std::optional<Strings>& strings) {
    if (!strings) return std::nullopt;
    Value value = Value::empty(Type::kSet);
    for (const std::string& text : *strings) {
      allowance_.step();
      if (!synchrodb::set::add(value, text)) return std::nullopt;
    }
    return value;
  }

  Found hash(const std::optional<Strings>& strings) {
    if (!strings || strings->size() % 2 != 0) return std::nullopt;
    Value value = Value::empty(Type::kHash);
    for (std::size_t i = 0; i < strings->size(); i += 2) {
      allowance_.step();
      if (!synchrodb::hash::set(value, (*strings)[i], (*strings)[i + 1])) return std::nullopt;
    }
    return value;
  }

  bool score(Value& value, const std::string& member, double score) {
    allowance_.step();
    if (std::isnan(score) || sorted_set::score(value, member)) return false;
    sorted_set::set(value, member, score);
    return true;
  }
  double score_as_text() {
    const std::uint8_t length = in_.byte();
    if (length == 254) return std::numeric_limits<double>::infinity();
    if (length == 255) return -std::numeric_limits<double>::infinity();
    const auto number = parse_double(length == 253 ? "" : in_.take(length));
    return number.value_or(std::numeric_limits<double>::quiet_NaN());
  }
  Found scores(bool binary) {
    Value value = Value::empty(Type::kSortedSet);
    for (std::size_t left = in_.count(); left > 0 && in_.ok(); --left) {
      const std::string member = in_.string();
      const double number = binary ? std::bit_cast<double>(in_.little_endian(8)) : score_as_text();
      if (!score(value, member, number)) return std::nullopt;
    }
    return value;
  }
  Found packed_scores(const std::optional<Strings>& strings) {
    if (!strings || strings->size() % 2 != 0) return std::nullopt;
    Value value = Value::empty(Type::kSortedSet);
    for (std::size_t i = 0; i < strings->size(); i += 2) {
      const auto number = parse_double((*strings)[i + 1]);
      if (!number || !score(value, (*strings)[i], *number)) return std::nullopt;
    }
    return value;
  }

  // A list of packed ones; a long element stands for itself.
  Found lists(bool listpacks) {
    constexpr std::uint64_t kPlain = 1;
    Value value = Value::empty(Type::kList);
    for (std::size_t left = in_.count(); left > 0 && in_.ok(); --left) {
      const bool plain = listpacks && in_.length() == kPlain;
      const std::string block = in_.string();
      const auto strings = plain       ? std::optional(Strings{block})
                           : listpacks ? read_listpack(block, allowance_)
                                       : read_ziplist(block, allowance_);
      if (!strings) return std::nullopt;
      add(*strings, value);
    }
    return value;
  }

  Allowance allowance_;
  Input in_;
  Fault fault_ = Fault::kBadData;
};

// ---- writing -----------------------------------------------------------------------------------

void put_scores(const Value& value, const Step& step, std::string& out) {
  const auto put = [&](std::string_view member, double score) {
    step_over(member.size(), step);
    put_text(member, out);
    put_fixed64(std::bit_cast<std::uint64_t>(score), out);
  };
  sorted_set::for_range(value, 0, value.size(), true, put);
}

void put_value(const Value& value, const Step& step, std::string& out) {
  const auto put = [&](std::string_view text) {
    step_over(text.size(), step);
    put_text(text, out);
    return true;
  };
  const auto begin = [&](Form form) {
    out.push_back(static_cast<char>(form));
    put_length(value.size(), out);
  };
  switch (value.type()) {
    case Type::kString:
      out.push_back(static_cast<char>(Form::kString));
      return put_text(value.text(), out);
    case Type::kList:
      begin(Form::kList);
      return list::for_each_from(value, 0, true, put);
    case Type::kSet:
      begin(Form::kSet);
      return set::for_each(value, put);
    case Type::kHash:
      begin(Form::kHash);
      return hash::for_each(value, [&](std::string_view field, std::string_view text) {
        put(field);
        put(text);
      });
    case Type::kSortedSet:
      begin(Form::kScores);
      return put_scores(value, step, out);
    case Type::kStream:
      out.push_back(static_cast<char>(Form::kStream2));
      return put_stream(value, step, out);
  }
}

// CRC-64 by the polynomial of D. T. Jones, reflected.
std::uint64_t checksum(std::string_view bytes, const Step& step) {
  boost::crc_optimal<64, 0xad93d23594c935a9, 0, 0, true, true> crc;
  constexpr std::size_t kBytesPerStep = 64;
  for (; !bytes.empty(); bytes.remove_prefix(std::min(bytes.size(), kBytesPerStep))) {
    step();
    crc.process_bytes(bytes.data(), std::min(bytes.size(), kBytesPerStep));
  }
  return crc.checksum();
}

}  // namespace

void put_length(std::uint64_t length, std::string& out) {
  if (length < 64) return out.push_back(static_cast<char>(length));
  if (length < 1 << 14) {
    out.push_back(static_cast<char>(0x40 | length >> 8));
    return out.push_back(static_cast<char>(length));
  }
  out.push_back(static_cast<char>(0x81));
  put_big_endian(length, out);
}

void put_big_endian(std::uint64_t value, std::string& out) {
  for (int shift = 56; shift >= 0; shift -= 8) out.push_back(static_cast<char>(value >> shift));
}

void put_text(std::string_view text, std::string& out) {
  put_length(text.size(), out);
  out += text;
}

void put_end(char version, const Step& step, std::string& out) {
  out.push_back(version);
  out.push_back(0);
  put_fixed64(checksum(out, step), out);
}

std::optional<std::string_view> without_end(std::string_view dump, const Step& step,
                                            Versions versions) {
  if (dump.size() < kTailBytes) return std::nullopt;
  const std::size_t end = dump.size() - kTailBytes;
  Input last(dump.substr(end));
  if (last.little_endian(2) > kReadable && versions != Versions::kAll) return std::nullopt;
  if (last.little_endian(8) != checksum(dump.substr(0, dump.size() - 8), step)) return std::nullopt;
  return dump.substr(0, end);
}

std::string dump(const Value& value, const Step& step) {
  std::string out;
  // A string that grows is copied in one turn. Pages that stay untouched cost nothing.
  if (value.large() != nullptr) out.reserve(2 * value.heap_bytes());
  put_value(value, step, out);
  put_end(value.type() == Type::kStream ? kWithStreams : kOldest, step, out);
  return out;
}

std::optional<Value> restore(std::string_view dump, const Step& step, Fault& fault,
                             Versions versions) {
  fault = Fault::kNotADump;
  const std::optional<std::string_view> whole = without_end(dump, step, versions);
  if (!whole || whole->empty()) return std::nullopt;
  const bool is_newer = Input(dump.substr(whole->size())).little_endian(2) > kReadable;
  if (is_newer && static_cast<Form>(whole->front()) > Form::kStream3) {
    fault = Fault::kUnknownForm;
    return std::nullopt;
  }
  Reader reader(*whole, step);
  Found value = reader.value();
  fault = value ? Fault::kNone : reader.fault();
  return value;
}

}  // namespace synchrodb::rdb
