#include "engine/commands/table/named_values.h"

#include "engine/commands/handlers.h"
#include "engine/commands/table/command_table.h"
#include "engine/types/hash.h"

namespace synchrodb {
namespace {

const Value* live_value(const ReadContext& context, std::string_view key, Type type) {
  const Record* record = context.keys.find(KeyRef(key));
  const bool there = record != nullptr && suits(record, type) && !context.expired(*record);
  return there ? &record->value : nullptr;
}

template <class SizeOf>
std::size_t sum_in_turns(WorkBudget* budget, Args names, SizeOf size_of) {
  constexpr std::size_t kAtOnce = 64;
  std::size_t bytes = 0;
  for (std::size_t i = 0; i < names.size(); ++i) {
    if (budget != nullptr && (i + 1) % kAtOnce == 0) budget->worked_here(kAtOnce);
    bytes += size_of(names[i]);
  }
  return bytes;
}

}  // namespace

std::optional<std::size_t> bytes_of_named_values(const ReadContext& context, Args args) {
  const CommandSpec* command = find_command(args[0]);
  if (command == nullptr || !command->accepts(args.size())) return std::nullopt;
  if (command->read == &commands::get || command->read == &commands::mget) {
    return sum_in_turns(context.budget, args.subspan(1), [&](std::string_view key) {
      const Value* value = live_value(context, key, Type::kString);
      return value != nullptr ? value->text().size() : 0;
    });
  }
  if (command->read != &commands::hmget) return std::nullopt;
  const Value* fields = live_value(context, args[1], Type::kHash);
  if (fields == nullptr) return 0;
  return sum_in_turns(context.budget, args.subspan(2), [&](std::string_view field) {
    return hash::find(*fields, field).value_or("").size();
  });
}

}  // namespace synchrodb
