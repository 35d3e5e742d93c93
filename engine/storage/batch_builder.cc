#include "engine/storage/batch_builder.h"

#include <algorithm>

namespace synchrodb::storage {
namespace {

// An ordinary batch is smaller; the memory of a larger one is given back.
constexpr std::size_t kKeptBytes = std::size_t{4} << 20;
constexpr std::size_t kBytesBetweenPauses = std::size_t{64} << 10;

}  // namespace

void BatchBuilder::clear() {
  if (sectors_.capacity() > kKeptBytes) sectors_ = std::string();
  sectors_.clear();
  length_ = 0;
}

void BatchBuilder::reserve(std::uint64_t length) {
  const std::size_t needed = sectors_for(length) * kSector;
  if (needed <= sectors_.capacity()) return;
  std::string larger;
  larger.reserve(std::max(needed + needed / 8, 2 * sectors_.capacity()));
  while (larger.size() < sectors_.size()) {
    if (!larger.empty()) pause_();
    larger.append(sectors_, larger.size(), kBytesBetweenPauses);
  }
  sectors_ = std::move(larger);
}

// As many as `length` bytes need, up to the next pause: to clear them one by one takes far longer.
void BatchBuilder::add_sectors(std::size_t length) {
  const std::size_t since_pause = sectors_.size() % kBytesBetweenPauses;
  if (!sectors_.empty() && since_pause == 0) pause_();
  const std::size_t added =
      std::min<std::size_t>(sectors_for(length) * kSector, kBytesBetweenPauses - since_pause);
  sectors_.resize(sectors_.size() + added, '\0');
}

void BatchBuilder::append(const char* bytes, std::size_t length) {
  reserve(length_ + length);
  while (length > 0) {
    const std::size_t filled = length_ % kSectorPayload;
    const std::size_t sector = length_ / kSectorPayload * kSector;
    if (sector == sectors_.size()) add_sectors(length);
    const std::size_t part = std::min(length, kSectorPayload - filled);
    // Not memcpy, which gcc turns into a slow `rep movsq` because it knows a bound of the size.
    std::memmove(&sectors_[sector + kSector - kSectorPayload + filled], bytes, part);
    bytes += part;
    length -= part;
    length_ += part;
  }
}

void BatchBuilder::record(RecordType type, GroupId group, std::string_view fixed,
                          std::string_view payload) {
  char header[kRecordHeader];
  put(header + 4, static_cast<std::uint32_t>(fixed.size() + payload.size()));
  put(header + 8, group.value);
  header[16] = static_cast<char>(type);
  std::uint32_t crc = crc32c(0, header + 4, kRecordHeader - 4);
  crc = crc32c(crc32c(crc, fixed), payload);
  put(header, crc);
  append(header, sizeof header);
  append(fixed.data(), fixed.size());
  append(payload.data(), payload.size());
}

void BatchBuilder::entry(GroupId group, const Entry& entry, Term previous) {
  char fixed[kEntryFixed];
  put(fixed, entry.term().value);
  put(fixed + 8, entry.index().value);
  put(fixed + 16, previous.value);
  put(fixed + 24, entry.written().earliest.ns);
  put(fixed + 32, entry.written().latest.ns);
  fixed[40] = static_cast<char>(entry.kind());
  fixed[41] = entry.written().synchronised ? 1 : 0;
  record(RecordType::kEntry, group, {fixed, sizeof fixed}, entry.payload());
}

void BatchBuilder::position(RecordType type, GroupId group, Index index, Term term) {
  char body[kPositionBody];
  put(body, index.value);
  put(body + 8, term.value);
  record(type, group, {body, sizeof body}, {});
}

void BatchBuilder::pad_to_leave(std::size_t free) {
  static constexpr char kZeros[kSectorPayload] = {};
  const std::size_t left = kSectorPayload - length_ % kSectorPayload;
  if (left >= kRecordHeader + free) {
    record(RecordType::kPadding, GroupId{}, {kZeros, left - kRecordHeader - free}, {});
  }
}

std::string_view BatchBuilder::seal(std::uint64_t segment, std::uint32_t first_sector,
                                    std::uint64_t sequence, std::uint64_t watermark) {
  if (sectors_.empty()) add_sectors(1);
  const auto count = static_cast<std::uint32_t>(sectors_.size() / kSector);
  for (std::uint32_t i = 0; i < count; ++i) {
    if (i > 0 && i * kSector % kBytesBetweenPauses == 0) pause_();
    char* sector = sectors_.data() + i * kSector;
    SectorHeader header{
        0, first_sector + i, segment, sequence, watermark, i, static_cast<std::uint32_t>(length_)};
    std::memcpy(sector, &header, sizeof header);
    put(sector, crc32c(0, sector + 4, kSector - 4));
  }
  return sectors_;
}

}  // namespace synchrodb::storage
