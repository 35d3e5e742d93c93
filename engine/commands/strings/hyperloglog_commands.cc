// PFADD PFCOUNT PFMERGE
#include <optional>
#include <utility>

#include "engine/commands/strings/rows.h"
#include "engine/requests/errors.h"
#include "engine/types/hyperloglog.h"

namespace synchrodb::commands {
namespace {

// What the key holds: an empty one if it is absent. Null on success, else the error to answer with.
std::optional<Reply> load(const Record* record, HyperLogLog& into) {
  if (record == nullptr) return std::nullopt;
  if (!suits(record, Type::kString)) return errors::wrong_type();
  std::optional<HyperLogLog> found = HyperLogLog::read(record->value.text());
  if (!found) {
    return Reply::error("WRONGTYPE Key is not a valid HyperLogLog string value.");
  }
  into = *std::move(found);
  return std::nullopt;
}

// Reading one costs as much as so many keys.
constexpr std::size_t kUnitsEach = 64;

// Adds the first elements in place, while that is possible, and takes them off `elements`. True:
// the value has changed.
bool add_in_place(WriteContext& context, Record& record, Args& elements) {
  // Each costs a pass over the sparse form.
  constexpr std::size_t kMostElements = 4;
  if (!record.value.is_text() || elements.size() > kMostElements) return false;
  bool changed = false;
  for (; !elements.empty(); elements = elements.subspan(1)) {
    const auto patch = HyperLogLog::patch_for(record.value.text(), elements[0]);
    if (!patch) break;
    context.step();
    if (patch->bytes.empty()) continue;
    context.keys.overwrite(record, patch->offset, patch->bytes, context.version);
    changed = true;
  }
  return changed;
}

Reply pfadd(WriteContext& context, Args args) {
  const KeyRef key(args[1]);
  Record* const record = context.find(key);
  Args elements = args.subspan(2);
  bool changed = record == nullptr || add_in_place(context, *record, elements);
  if (!elements.empty() || args.size() == 2) {
    HyperLogLog counted;
    if (auto error = load(record, counted)) return std::move(*error);
    for (const std::string_view element : elements) {
      context.step();
      if (counted.add(element)) changed = true;
    }
    if (changed)
      context.put(key, counted.bytes(), record != nullptr ? record->expiry_ms : kNoExpiry);
  }
  if (changed) context.tell(EventClass::kString, "pfadd", args[1]);
  return Reply::integer(changed ? 1 : 0);
}

Reply pfcount(const ReadContext& context, Args args) {
  std::optional<HyperLogLog> all;
  for (const std::string_view key : args.subspan(1)) {
    const Record* source = context.find(key);
    if (source == nullptr) continue;
    if (context.budget != nullptr) context.budget->worked(kUnitsEach);
    if (args.size() == 2 && source->value.is_text()) {
      const auto count = HyperLogLog::count_in(source->value.text());
      if (count) return Reply::integer(static_cast<std::int64_t>(*count));
    }
    HyperLogLog one;
    if (auto error = load(source, one)) return std::move(*error);
    if (all) one.merge(*all);
    all = std::move(one);
  }
  return Reply::integer(all ? static_cast<std::int64_t>(all->count()) : 0);
}

Reply pfmerge(WriteContext& context, Args args) {
  HyperLogLog all;
  for (const std::string_view key : args.subspan(1)) {
    const Record* source = context.find(KeyRef(key));
    if (source == nullptr) continue;
    if (context.budget != nullptr) context.budget->worked(kUnitsEach);
    HyperLogLog one;
    if (auto error = load(source, one)) return std::move(*error);
    all.merge(one);
  }
  const KeyRef target(args[1]);
  const Record* record = context.find(target);
  context.put(target, all.bytes(), record != nullptr ? record->expiry_ms : kNoExpiry);
  context.tell(EventClass::kString, "pfadd", args[1]);
  return Reply::ok();
}

constexpr CommandSpec kHyperloglogRows[] = {
    command_row(CommandGroup::kHyperLogLog, "pfadd", -2, kWrite | kFast | kDenyOom,
                {key_at(1, "RW insert")}, &pfadd, 1, "key [element [element ...]]",
                "Adds elements to a HyperLogLog key. Creates the key if it doesn't exist.", "2.8.9",
                "O(1) to add every element."),
    command_row(
        CommandGroup::kHyperLogLog, "pfcount", -2, kRead, {keys_from(1, "RW access")}, &pfcount, 1,
        "key [key ...]",
        "Returns the approximated cardinality of the set(s) observed by the HyperLogLog key(s).",
        "2.8.9",
        "O(1) with a very small average constant time when called with a single key. O(N) with N "
        "being the number of keys, and much bigger constant times, when called with multiple "
        "keys."),
    command_row(CommandGroup::kHyperLogLog, "pfmerge", -2, kWrite | kDenyOom | kAmplifies,
                {key_at(1, "RW access insert"), keys_from(2, "RO access")}, &pfmerge, 1,
                "destkey [sourcekey [sourcekey ...]]",
                "Merges one or more HyperLogLog values into a single key.", "2.8.9",
                "O(N) to merge N HyperLogLogs, but with high constant times."),
};

}  // namespace

CommandRows hyperloglog_rows() {
  return kHyperloglogRows;
}

}  // namespace synchrodb::commands
