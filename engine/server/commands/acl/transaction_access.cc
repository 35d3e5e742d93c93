#include "engine/server/commands/acl/transaction_access.h"

#include <map>
#include <memory>
#include <utility>

#include "engine/acl/script_permissions.h"
#include "engine/server/commands/acl/credentials.h"
#include "engine/server/commands/call/replies.h"

namespace synchrodb {
namespace {

// By the position of the first data command that each holds for.
using QueuedLogins = std::map<std::size_t, acl::Login>;

QueuedLogins queued_logins(CommandState& commands, ServerContext& context,
                           const ClientState& client) {
  QueuedLogins logins;
  for (const QueuedCommands::Queued& queued : client.queued.all()) {
    const std::optional<Credentials> given = credentials_in(queued.argv, commands.is_open());
    if (!given) continue;
    if (std::optional<acl::Login> login = context.log_in(given->user, given->password))
      logins.insert_or_assign(queued.log_commands, *std::move(login));
  }
  // The users may have changed while a later login was parked.
  for (auto& [position, login] : logins) {
    const acl::UserRef user = context.users().find(login);
    login.user = user != nullptr ? user : std::make_shared<const acl::User>();
  }
  return logins;
}

}  // namespace

std::optional<Reply> authorize_transaction(CommandState& commands, ServerContext& context,
                                           ClientState& client) {
  const QueuedLogins logins = queued_logins(commands, context, client);
  if (commands.needs_password(client)) return errors::no_auth();
  if (logins.empty() && !client.login.is_restricted()) return std::nullopt;

  const acl::Login* login = &client.login;
  acl::ScriptPermissionsWriter permissions;
  std::map<std::size_t, Reply> refusals;
  std::vector<std::size_t> dropped;
  for (std::size_t i = 0; i < client.session.queued(); ++i) {
    if (const auto changed = logins.find(i); changed != logins.end()) login = &changed->second;
    const std::vector<std::string>& argv = client.session.queue()[i];
    const CommandSpec& command = *find_command(argv[0]);
    if (const std::optional<acl::Denial> denial = commands.check(client, *login, command, argv)) {
      // The client could not foresee that its own user would lose a permission, and without a
      // condition the other commands would run unconditionally.
      if (login == &client.login || command.has(kCondition)) return acl::error_for(*denial);
      refusals.emplace(i, acl::error_in_transaction(*denial));
      dropped.push_back(i);
    } else if (runs_script(command) && !logins.empty()) {
      permissions.add_script(login->user->permissions);
    } else {
      permissions.add_other_command();
    }
  }
  if (logins.empty()) return std::nullopt;
  client.session.revise_queue(dropped, std::move(permissions).take());
  client.queued.refuse(std::move(refusals));
  return std::nullopt;
}

}  // namespace synchrodb
