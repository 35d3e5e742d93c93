// As server.c.
#include <netinet/in.h>

#include <array>
#include <cstdio>
#include <map>
#include <mutex>
#include <shared_mutex>
#include <string>
#include <thread>

class Store {
 public:
  explicit Store(std::string defect) : defect_(std::move(defect)) {}

  [[gnu::noinline]] long add(long amount) {
    if (defect_ == "lost-update") {
      const std::shared_lock reading(lock_);
      return counts_.at("count") += amount;
    }
    const std::unique_lock writing(lock_);
    return counts_.at("count") += amount;
  }
  long count() {
    const std::shared_lock reading(lock_);
    return counts_.at("count");
  }
  std::string value() {
    const std::shared_lock reading(lock_);
    return value_;
  }
  [[gnu::noinline]] bool swap(const std::string& expected, const std::string& next) {
    if (value() != expected) return false;
    const std::unique_lock writing(lock_);
    if (defect_ != "check-then-act" && value_ != expected) return false;
    value_ = next;
    return true;
  }

 private:
  std::string defect_;
  std::shared_mutex lock_;
  std::map<std::string, long> counts_{{"count", 0}};
  std::string value_ = "-";
};

void serve(Store& store, int connection) {
  std::FILE* requests = fdopen(connection, "r");
  std::array<char, 64> word{}, first{}, second{};
  while (std::fscanf(requests, "%63s %63s %63s", word.data(), first.data(), second.data()) == 3) {
    const std::string verb = word.data();
    const std::string reply = verb == "add"     ? std::to_string(store.add(std::stol(first.data())))
                              : verb == "count" ? std::to_string(store.count())
                              : verb == "value" ? store.value()
                                                : std::to_string(store.swap(first.data(), second.data()));
    dprintf(connection, "%s\n", reply.c_str());
  }
  std::fclose(requests);
}

int main(int, char** arguments) {
  Store store(arguments[2]);
  const sockaddr_in address{AF_INET, htons(std::stoi(arguments[1]))};
  const int listener = socket(AF_INET, SOCK_STREAM, 0);
  if (bind(listener, reinterpret_cast<const sockaddr*>(&address), sizeof address) ||
      listen(listener, 64)) {
    return 1;
  }
  for (;;) std::thread(serve, std::ref(store), accept(listener, nullptr, nullptr)).detach();
}
