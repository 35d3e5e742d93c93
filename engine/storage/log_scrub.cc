// scrub_log(): follows the chain of batches as recovery does (log_recovery.h), but holds only one
// turn's bytes, and allows for a writer.
#include <algorithm>
#include <map>
#include <memory>
#include <ranges>
#include <utility>

#include "engine/storage/file_scrub.h"
#include "engine/storage/records.h"
#include "engine/storage/segment_scan.h"

namespace synchrodb::storage {
namespace {

// What one segment's file holds.
struct ScrubbedSegment {
  std::string damage = {};            // empty: none
  std::uint64_t first_watermark = 0;  // this and the next are 0 if it has no whole batch
  std::uint64_t last_sequence = 0;
};

class SegmentScrub {
 public:
  SegmentScrub(File& file, std::uint64_t segment, const ScrubPace& pace)
      : sectors_(file, pace),
        segment_(segment),
        count_(static_cast<std::uint32_t>(
            std::min<std::uint64_t>(file.size() / kSector, UINT32_MAX))) {}

  Result<ScrubbedSegment> run() {
    ScrubbedSegment found{check_header()};
    std::uint32_t end = kSegmentHeaderSectors;
    while (const std::optional<SectorHeader> batch = whole_batch_at(end)) {
      if (end == kSegmentHeaderSectors) found.first_watermark = batch->watermark;
      found.last_sequence = batch->sequence;
      end += static_cast<std::uint32_t>(sectors_for(batch->length));
    }
    if (found.damage.empty()) found.damage = check_rest(end);
    if (sectors_.failure()) return *sectors_.failure();
    return found;
  }

  // The record that ends the first batch names the oldest segment of the log. 0: it is not there.
  std::uint64_t head() {
    constexpr std::size_t kHeadRecord = kRecordHeader + kPositionBody;
    const JudgedSector first = judge(kSegmentHeaderSectors);
    const std::uint64_t length = first.header.length;
    if (first.verdict != SectorVerdict::kNew || length < kHeadRecord) return 0;
    const std::uint64_t from = length - kHeadRecord;
    std::string payload;
    for (std::uint64_t i = from / kSectorPayload; i < sectors_for(length); ++i) {
      const auto number = static_cast<std::uint32_t>(kSegmentHeaderSectors + i);
      if (judge(number).verdict != SectorVerdict::kNew) return 0;
      payload += sectors_.at(number).substr(sizeof(SectorHeader));
    }
    const ParsedBatch last = parse_records(payload.substr(from % kSectorPayload, kHeadRecord));
    const bool is_head = last.records.size() == 1 && last.records[0].type == RecordType::kHead;
    return is_head ? last.records[0].index.value : 0;
  }

 private:
  static std::string damaged_at(std::uint64_t sector) {
    return "is damaged at byte " + std::to_string(sector * kSector);
  }

  JudgedSector judge(std::uint32_t number) {
    return judge_sector(sectors_.at(number), segment_, number);
  }

  // A header that is blank, or that of the file's earlier life, is yet to be written.
  std::string check_header() {
    const std::optional<SegmentHeader> header = decode_segment_header(sectors_.at(0), segment_);
    if (count_ < std::max(header ? header->sectors : 0, kFewestSegmentSectors))
      return "is too short";
    return !header && judge(0).verdict == SectorVerdict::kRotten ? damaged_at(0) : "";
  }

  std::optional<SectorHeader> whole_batch_at(std::uint32_t first) {
    if (first >= count_) return std::nullopt;
    const SectorHeader header = judge(first).header;
    if (sectors_for(header.length) > count_ - first) return std::nullopt;
    for (std::uint32_t i = 0; i < sectors_for(header.length); ++i) {
      const JudgedSector one = judge(first + i);
      if (one.verdict != SectorVerdict::kNew || one.header.position != i ||
          one.header.sequence != header.sequence)
        return std::nullopt;
    }
    return header;
  }

  // The batch at `end` may be torn, or be written right now. But it was synced before any later one
  // began, so once a later one is seen, a fresh read must find it whole.
  std::string check_rest(std::uint32_t end) {
    for (std::uint32_t number = end; number < count_; ++number) {
      const JudgedSector one = judge(number);
      if (one.verdict == SectorVerdict::kRotten) return damaged_at(number);
      if (one.verdict != SectorVerdict::kNew || number - one.header.position <= end) continue;
      sectors_.forget();
      return whole_batch_at(end) ? "" : damaged_at(end);
    }
    return "";
  }

  SectorReader sectors_;
  std::uint64_t segment_;
  std::uint32_t count_;
};

struct LogExtent {
  std::vector<std::uint64_t> segments = {};  // all files, ascending
  std::uint64_t head = 0;                    // those below it are dead; 0: no segment tells
};

// If no listed segment names a head, the writer may have left all of them behind meanwhile.
Result<LogExtent> find_log_extent(Disk& disk, const ScrubPace& pace) {
  for (LogExtent extent;;) {
    const Result<std::vector<std::string>> names = disk.list();
    if (!names) return names.error();
    const std::vector<std::uint64_t> before = std::exchange(extent.segments, {});
    for (const std::string& name : names.value()) {
      if (const auto number = parse_segment_name(name)) extent.segments.push_back(*number);
    }
    if (extent.segments == before) return extent;
    for (const std::uint64_t segment : std::views::reverse(extent.segments)) {
      const auto file = disk.open(segment_name(segment), Disk::Mode::kMustExist);
      if (!file && file.error().code != ErrorCode::kNotFound) return file.error();
      if (file) extent.head = SegmentScrub(*file.value(), segment, pace).head();
      if (extent.head != 0) return extent;
    }
  }
}

Result<ScrubbedSegment> scrub_segment(Disk& disk, std::uint64_t segment, const ScrubPace& pace) {
  const auto file = disk.open(segment_name(segment), Disk::Mode::kMustExist);
  if (file) return SegmentScrub(*file.value(), segment, pace).run();
  if (file.error().code != ErrorCode::kNotFound) return file.error();
  return ScrubbedSegment{"is missing"};
}

// Each suspicion is filed under the oldest segment that it rests on.
Result<std::map<std::uint64_t, FileDamage>> suspect_segments(Disk& disk, LogExtent extent,
                                                             const ScrubPace& pace) {
  std::erase_if(extent.segments, [&](std::uint64_t segment) { return segment <= extent.head; });
  if (extent.head != 0) extent.segments.insert(extent.segments.begin(), extent.head);
  std::map<std::uint64_t, FileDamage> suspects;
  std::uint64_t previous = 0;  // the segment with the last whole batch; 0: the chain starts anew
  std::uint64_t last_sequence = 0;
  for (const std::uint64_t segment : extent.segments) {
    const Result<ScrubbedSegment> scrubbed = scrub_segment(disk, segment, pace);
    if (!scrubbed) return scrubbed.error();
    const ScrubbedSegment& found = scrubbed.value();
    if (previous != 0 && found.first_watermark > last_sequence) {
      suspects[previous] = {segment_name(previous),
                            previous + 1 == segment
                                ? "lacks its last writes"
                                : "is not followed by the file with the next writes"};
    }
    if (!found.damage.empty()) {
      suspects[segment] = {segment_name(segment), found.damage};
      previous = 0;
    } else if (found.last_sequence != 0 || segment == extent.head) {
      previous = segment;
      last_sequence = found.last_sequence;
    }
  }
  return suspects;
}

}  // namespace

// A segment is removed or reused only once a newer head is on the disk. So a suspicion holds if its
// segment is still part of the log afterwards.
ScrubResult scrub_log(Disk& disk, const ScrubPace& pace) {
  const Result<LogExtent> before = find_log_extent(disk, pace);
  if (!before) return before.error();
  const auto suspects = suspect_segments(disk, before.value(), pace);
  if (!suspects) return suspects.error();
  std::vector<FileDamage> damaged;
  if (suspects.value().empty()) {
    if (before.value().head == 0) damaged.push_back({"wal-*", "is missing, or has lost its start"});
    return damaged;
  }
  const Result<LogExtent> after = find_log_extent(disk, pace);
  if (!after) return after.error();
  for (const auto& [segment, damage] : suspects.value()) {
    if (segment >= after.value().head) damaged.push_back(damage);
  }
  return damaged;
}

}  // namespace synchrodb::storage
