#include "engine/command_table/named_values.h"

#include "engine/command_table/command_table.h"

namespace synchrodb {

std::optional<std::size_t> bytes_of_named_values(const ReadContext& context, Args args) {
  const CommandSpec* command = find_command(args[0]);
  if (command == nullptr || command->hooks.named_bytes == nullptr ||
      !command->accepts(args.size())) {
    return std::nullopt;
  }
  return command->hooks.named_bytes(context, args);
}

}  // namespace synchrodb
