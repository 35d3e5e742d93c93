// The codes of an RDB file.
//
//   file    = magic version { record } 255 crc64:8       "REDIS0014" or "VALKEY080"
//   record  = opcode operands | [expiry] [hints] form key value
//
// Redis and Valkey give the forms above 21 different meanings.
#pragma once

#include <cstdint>

namespace synchrodb::rdb_file {

enum class Dialect : std::uint8_t { kRedis, kValkey };

enum class Opcode : std::uint8_t {
  kRamIdleTime = 107,  // in Redis Enterprise with flash storage
  kKeyMetadata = 243,  // in Redis; in Valkey a slot import that is under way
  kSlotSizes = 244,
  kLibrary = 245,
  kModuleData = 247,
  kIdleTime = 248,
  kFrequency = 249,
  kProperty = 250,
  kTableSizes = 251,
  kExpiryMs = 252,
  kExpirySeconds = 253,
  kDatabase = 254,
  kEnd = 255,
};

enum class Form : std::uint8_t {
  kString = 0,
  kList = 1,
  kSet = 2,
  kScoresAsText = 3,
  kHash = 4,
  kScores = 5,
  kModule = 7,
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
  kStream3 = 21,                  // the last of Redis 7.2
  kValkeyExpiringHash = 22,       // in Redis: kExpiringHash of the candidates for release 7.4
  kEarlyExpiringPackedHash = 23,  // this and the following are Redis' alone
  kExpiringHash = 24,
  kExpiringPackedHash = 25,
  kStream4 = 26,
  kStream5 = 27,
  kArray = 28,
};

}  // namespace synchrodb::rdb_file
