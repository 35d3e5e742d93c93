// A value as the bytes that Redis' DUMP gives and RESTORE takes, so that data moves between the
// two. engine/rdb_file/restore.h reads them.
//
//   dump = type:1 value version:2 crc64:8
//
// Every Redis since 4.0 reads what is written; streams since 7.0, and expiring fields since 7.4.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "engine/rdb/allowance.h"
#include "engine/types/value.h"

namespace synchrodb::rdb {

// Leaves out the fields of a hash that have expired by `now_ms`.
std::string dump(const Value& value, const Step& step, std::int64_t now_ms = 0);

// The versions of the format that are accepted.
enum class Versions : std::uint8_t { kUpToRedis72, kAll };
inline constexpr char kVersionOfRedis72 = 11;
inline constexpr char kVersionOfRedis74 = 12;
inline constexpr char kVersionOfValkey9 = 80;

// A stream, without type and end.
void put_stream(const Value& value, const Step& step, std::string& out);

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
