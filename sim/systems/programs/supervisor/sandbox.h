// The namespaces in which a machine's programs run.
//
// They have process ids and terminals of their own, and only a loopback. Installed files are
// read-only and include no device. /tmp and the working directory are copy-on-write; /run, /dev/shm
// and the disk are empty.
#pragma once

#include <sys/types.h>

#include <cstdint>
#include <set>
#include <string>
#include <vector>

namespace synchrodb::supervisor {

struct SandboxOptions {
  std::uint32_t number = 0;  // of the machine
  std::uint64_t life = 0;
  int cores = 1;
  std::string hosts;       // more lines for /etc/hosts
  std::string nameserver;  // empty: none
  std::string directory;
  std::string data_folder;  // empty: none
  // Mount points in the namespaces of another process, which programs may write to.
  std::vector<std::string> shared;
  pid_t shared_by = 0;
};

struct Sandbox {
  dev_t disk = 0;
  // The devices of all files that programs can make, the disk included.
  std::set<dev_t> writable;
};

// Returns in a child process, which is process 1 of the new namespaces. When it ends, the kernel
// kills all programs. The caller waits for it and exits.
Sandbox enter_sandbox(const SandboxOptions& options);
// Once the disk holds its files, this mounts kDataFolder at the path that the options name.
void mount_data_folder(const SandboxOptions& options);

}  // namespace synchrodb::supervisor
