// A value as the bytes that Redis' DUMP gives and RESTORE takes, so that data moves between the
// two.
//
//   dump = type:1 value version:2 crc64:8
//
// All encodings of Redis up to 7.2 are read, which later versions and Valkey still use for most
// values. What is written, every Redis since 4.0 reads, and streams since 7.0.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "engine/rdb/allowance.h"
#include "engine/types/value.h"

namespace synchrodb::rdb {

std::string dump(const Value& value, const Step& step);

enum class Fault : std::uint8_t { kNone, kNotADump, kBadData, kTooManyGroups, kUnknownForm };
// The versions of the format that are accepted.
enum class Versions : std::uint8_t { kUpToRedis72, kAll };
// Nothing, and why, if the bytes are no dump.
std::optional<Value> restore(std::string_view dump, const Step& step, Fault& fault,
                             Versions versions = Versions::kAll);

// ---- Of streams, without type and end.
void put_stream(const Value& value, const Step& step, std::string& out);
class Input;
// `version`: 1, 2 or 3. Sets `fault` only if the stream exceeds a limit.
std::optional<Value> read_stream(Input& in, int version, Allowance& allowance, Fault& fault);

// ---- For all.
void put_length(std::uint64_t length, std::string& out);
void put_text(std::string_view text, std::string& out);
void put_big_endian(std::uint64_t value, std::string& out);
// The end of a dump that Redis reads if it knows this version of its format, or a later one.
void put_end(char version, const Step& step, std::string& out);
// What is before a sound end.
std::optional<std::string_view> without_end(std::string_view dump, const Step& step,
                                            Versions versions);

}  // namespace synchrodb::rdb
