#include "engine/acl/user_commands.h"

#include "consensus/defects.h"
#include "engine/acl/user_table.h"

namespace synchrodb::acl {
namespace {

Reply read_users(const ReadContext& context, Args args) {
  if (args[1] == std::to_string(context.users->digest())) return Reply::nil();
  return Reply::bulk(context.users->encode());
}

// The arguments of a change follow its name and its author.
using Change = Reply (*)(WriteContext&, Args);

Reply replace_record(WriteContext& context, std::string_view name, std::string_view old,
                     std::string_view record) {
  UserTable& users = *context.users;
  if (users.find(name) != old) return Reply::integer(0);
  const std::size_t others = users.bytes() - (old.empty() ? 0 : name.size() + old.size());
  if (others + name.size() + record.size() > UserTable::kMaxBytes)
    return Reply::error("ERR the rules of all users together may take at most 1 MiB");
  users.set(name, record);
  context.announce();
  return Reply::integer(1);
}

Reply set_user(WriteContext& context, Args args) {
  return replace_record(context, args[0], args[1], args[2]);
}

Reply set_settings(WriteContext& context, Args args) {
  return replace_record(context, kSettingsRecord, args[0], args[1]);
}

Reply delete_users(WriteContext& context, Args args) {
  std::int64_t deleted = 0;
  for (const std::string_view name : args) {
    context.step();
    if (name == kSettingsRecord || context.users->find(name).empty()) continue;
    context.users->set(name, "");
    ++deleted;
  }
  context.announce();
  return Reply::integer(deleted);
}

template <Change change>
Reply with_author(WriteContext& context, Args args) {
  if (context.users->find(args[1]) != args[2] && !defect(Defect::kDeletedAdminReturns))
    return Reply::nil();
  return change(context, args.subspan(3));
}

template <Change change>
Reply without_author(WriteContext& context, Args args) {
  if (context.feature_level >= kUserChangesLevel) return Reply::nil();
  return change(context, args.subspan(1));
}

constexpr CommandSpec kUserRows[] = {
    command_row(CommandGroup::kServer, kReadUsers, 2, kRead, {}, &read_users, kUsersLevel, "digest",
                "Returns the table of users, unless it has this digest.", "", "O(N)"),
    command_row(CommandGroup::kServer, kSetUser, 4, kWrite, {}, &without_author<&set_user>,
                kUsersLevel, "name old new", "Replaces a user's record.", "", "O(log(N))"),
    command_row(CommandGroup::kServer, kDeleteUsers, -2, kWrite, {}, &without_author<&delete_users>,
                kUsersLevel, "name [name ...]", "Deletes users.", "", "O(log(N)) for each name"),
    command_row(CommandGroup::kServer, kSetUserAs, 6, kWrite, {}, &with_author<&set_user>,
                kUserChangesLevel, "author record name old new",
                "Replaces a user's record, if the author's is unchanged.", "", "O(log(N))"),
    command_row(CommandGroup::kServer, kDeleteUsersAs, -4, kWrite, {}, &with_author<&delete_users>,
                kUserChangesLevel, "author record name [name ...]",
                "Deletes users, if the author's record is unchanged.", "",
                "O(log(N)) for each name"),
    command_row(CommandGroup::kServer, kSetSettingsAs, 5, kWrite, {}, &with_author<&set_settings>,
                kSettingsLevel, "author record old new",
                "Replaces the cluster's settings, if the author's record is unchanged.", "",
                "O(log(N))"),
};

}  // namespace

CommandRows user_rows() {
  return kUserRows;
}

}  // namespace synchrodb::acl
