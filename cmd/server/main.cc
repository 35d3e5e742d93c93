// synchrodb-server: one node of a cluster. `restore` and `recover`: work on its data folder.
#include <unistd.h>

#include <optional>
#include <string>
#include <vector>

#include "engine/version.h"
#include "net/config/command_line.h"
#include "net/log/terminal.h"
#include "net/offline/words.h"
#include "net/server/allocator.h"
#include "net/server/server.h"

int main(int argc, char** argv) {
  using namespace synchrodb::net;
  free_large_blocks_lazily();
  std::vector<std::string> environment;
  for (char** variable = environ; *variable != nullptr; ++variable) {
    environment.emplace_back(*variable);
  }
  const std::vector<std::string> arguments(argv + 1, argv + argc);
  if (const std::optional<int> done = run_word(arguments, environment, synchrodb::kVersion))
    return *done;
  synchrodb::Result<Invocation> invocation =
      read_invocation(arguments, environment, synchrodb::kVersion);
  if (!invocation) {
    complain("synchrodb-server", invocation.error().message);
    return 2;
  }
  if (!invocation.value().print.empty()) {
    return print_out("synchrodb-server", invocation.value().print);
  }
  return run_server(
      {invocation.value().options, invocation.value().config_file, invocation.value().notes});
}
