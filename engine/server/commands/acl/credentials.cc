#include "engine/server/commands/acl/credentials.h"

#include "engine/acl/user.h"
#include "engine/server/commands/call/replies.h"

namespace synchrodb {

std::optional<Reply> parse_hello(const std::vector<std::string>& argv, HelloArguments& arguments) {
  if (argv.size() == 1) return std::nullopt;
  const Number number = parse_number(argv[1]);
  if (number.error) return Reply::error("ERR Protocol version is not an integer or out of range");
  if (number.value < 2 || number.value > 3)
    return Reply::error("NOPROTO unsupported protocol version");
  arguments.version = static_cast<int>(number.value);
  for (std::size_t i = 2; i < argv.size(); ++i) {
    const std::size_t left = argv.size() - 1 - i;
    if (is(argv[i], "AUTH") && left >= 2) {
      arguments.credentials = {argv[i + 1], argv[i + 2]};
      i += 2;
    } else if (is(argv[i], "SETNAME") && left >= 1) {
      arguments.name = &argv[++i];
    } else {
      return errors::failed("Syntax error in HELLO option '" + argv[i] + "'");
    }
  }
  return std::nullopt;
}

std::optional<Credentials> credentials_in(const std::vector<std::string>& argv, bool is_open) {
  if (is(argv[0], "HELLO")) {
    HelloArguments arguments;
    return parse_hello(argv, arguments) ? std::nullopt : arguments.credentials;
  }
  if (!is(argv[0], "AUTH")) return std::nullopt;
  if (argv.size() == 3) return Credentials{argv[1], argv[2]};
  if (argv.size() == 2 && !is_open) return Credentials{acl::kDefaultUser, argv[1]};
  return std::nullopt;
}

}  // namespace synchrodb
