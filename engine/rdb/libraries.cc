#include "engine/rdb/libraries.h"

#include <optional>

#include "engine/rdb/dump.h"
#include "engine/rdb/input.h"

namespace synchrodb::rdb {
namespace {

constexpr std::uint8_t kLibrary = 245;
constexpr char kWithLibraries = 10;  // the version of Redis 7.0

Error unreadable(std::string why) {
  return {ErrorCode::kInvalid, "ERR " + std::move(why)};
}

}  // namespace

std::string dump_libraries(const std::vector<std::string_view>& codes, const Step& step) {
  std::string out;
  for (const std::string_view code : codes) {
    out.push_back(static_cast<char>(kLibrary));
    put_text(code, out);
  }
  put_end(kWithLibraries, step, out);
  return out;
}

Result<std::vector<std::string>> read_libraries(std::string_view dump, const Step& step,
                                                Versions versions) {
  const std::optional<std::string_view> whole = without_end(dump, step, versions);
  if (!whole) return unreadable("DUMP payload version or checksum are wrong");
  std::vector<std::string> codes;
  Allowance allowance(step);
  for (Input in(*whole, &allowance); !in.at_end();) {
    if (in.byte() != kLibrary) return unreadable("given type is not a function");
    codes.push_back(in.string());
    if (!in.ok()) return unreadable("Failed loading library payload");
  }
  return codes;
}

}  // namespace synchrodb::rdb
