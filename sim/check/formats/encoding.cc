#include "sim/check/formats/encoding.h"

#include <algorithm>

namespace synchrodb::check {
namespace {

using namespace std::string_view_literals;

struct Packing {
  std::string_view mark;
  std::string_view name;
  std::string_view unpack;
};

constexpr Packing kPackings[] = {
    {"\x1f\x8b"sv, "gzip", "gzip -dc"},
    {"\x28\xb5\x2f\xfd"sv, "zstd", "zstd -dc"},
    {"\xfd\x37zXZ\0"sv, "xz", "xz -dc"},
    {"BZh"sv, "bzip2", "bzip2 -dc"},
    {"\x04\x22\x4d\x18"sv, "lz4", "lz4 -dc"},
    {"PK\x03\x04"sv, "zip", "unzip -p"},
    {"7z\xbc\xaf\x27\x1c"sv, "7-Zip", "7z x -so"},
};

// Without a mark: every other byte of Latin letters is zero.
bool looks_wide(std::string_view bytes, std::size_t zero) {
  const std::size_t size = std::min<std::size_t>(bytes.size(), 8) & ~std::size_t{1};
  for (std::size_t i = 0; i < size; ++i) {
    if ((bytes[i] == 0) != (i % 2 == zero)) return false;
  }
  return size >= 4;
}

std::string wide(std::string_view name) {
  return "the text is in " + std::string(name) +
         ", as some editors and PowerShell's > save it; save it as UTF-8 (such as with iconv -f " +
         std::string(name) + " -t UTF-8)";
}

}  // namespace

std::string why_not_text(std::string_view bytes) {
  for (const Packing& packing : kPackings) {
    if (!bytes.starts_with(packing.mark)) continue;
    return "the history is compressed (" + std::string(packing.name) +
           "); unpack it first, such as with " + std::string(packing.unpack);
  }
  if (bytes.starts_with("\xff\xfe\0\0"sv) || bytes.starts_with("\0\0\xfe\xff"sv)) {
    return wide("UTF-32");
  }
  if (bytes.starts_with("\xff\xfe"sv) || bytes.starts_with("\xfe\xff"sv)) return wide("UTF-16");
  if (looks_wide(bytes, 1)) return wide("UTF-16LE");
  if (looks_wide(bytes, 0)) return wide("UTF-16BE");
  if (bytes.starts_with('\0')) return "the history begins with a zero byte: it is not text";
  return "";
}

}  // namespace synchrodb::check
