#include "engine/acl/user_commands.h"

#include "engine/acl/user_table.h"

namespace synchrodb::acl {
namespace {

Reply read_users(const ReadContext& context, Args args) {
  if (args[1] == std::to_string(context.users->digest())) return Reply::nil();
  return Reply::bulk(context.users->encode());
}

Reply set_user(WriteContext& context, Args args) {
  UserTable& users = *context.users;
  const std::string_view name = args[1];
  if (users.find(name) != args[2]) return Reply::integer(0);
  const std::size_t others = users.bytes() - (args[2].empty() ? 0 : name.size() + args[2].size());
  if (others + name.size() + args[3].size() > UserTable::kMaxBytes)
    return Reply::error("ERR the rules of all users together may take at most 1 MiB");
  users.set(name, args[3]);
  context.announce();
  return Reply::integer(1);
}

Reply delete_users(WriteContext& context, Args args) {
  std::int64_t deleted = 0;
  for (const std::string_view name : args.subspan(1)) {
    context.step();
    if (context.users->find(name).empty()) continue;
    context.users->set(name, "");
    ++deleted;
  }
  context.announce();
  return Reply::integer(deleted);
}

constexpr CommandSpec kUserRows[] = {
    command_row(CommandGroup::kServer, kReadUsers, 2, kRead, {}, &read_users, kUsersLevel, "digest",
                "Returns the table of users, unless it has this digest.", "", "O(N)"),
    command_row(CommandGroup::kServer, kSetUser, 4, kWrite, {}, &set_user, kUsersLevel,
                "name old new", "Replaces a user's record.", "", "O(log(N))"),
    command_row(CommandGroup::kServer, kDeleteUsers, -2, kWrite, {}, &delete_users, kUsersLevel,
                "name [name ...]", "Deletes users.", "", "O(log(N)) for each name"),
};

}  // namespace

CommandRows user_rows() {
  return kUserRows;
}

}  // namespace synchrodb::acl
