// A name server for tests, by LD_PRELOAD. It knows the names that end in ".test", and asks nobody.
// The file $NAME_SERVER says how it answers: "MILLISECONDS ADDRESS", where the address may also be
// "down" or "unknown", or several addresses with commas.
#include <dlfcn.h>
#include <netdb.h>

#include <chrono>
#include <cstdlib>
#include <fstream>
#include <sstream>
#include <string>
#include <string_view>
#include <thread>

extern "C" int look_up(const char* name, const char* service, const addrinfo* hints,
                       addrinfo** found) __asm__("getaddrinfo")
    __attribute__((visibility("default")));

int look_up(const char* name, const char* service, const addrinfo* hints, addrinfo** found) {
  const auto real = reinterpret_cast<decltype(&look_up)>(dlsym(RTLD_NEXT, "getaddrinfo"));
  const char* const file = std::getenv("NAME_SERVER");
  if (file == nullptr || name == nullptr || !std::string_view(name).ends_with(".test")) {
    return real(name, service, hints, found);
  }
  int delay_ms = 0;
  std::string answer = "down";
  std::ifstream(file) >> delay_ms >> answer;
  std::this_thread::sleep_for(std::chrono::milliseconds(delay_ms));
  if (answer == "down") return EAI_AGAIN;
  if (answer == "unknown") return EAI_NONAME;
  std::istringstream addresses(answer);
  for (std::string address; std::getline(addresses, address, ',');) {
    if (const int status = real(address.c_str(), service, hints, found); status != 0) return status;
    while (*found != nullptr) found = &(*found)->ai_next;
  }
  return 0;
}
