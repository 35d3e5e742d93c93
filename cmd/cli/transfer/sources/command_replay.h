// Executes the commands of append-only files in this process, with the engine's own handlers, so
// that their result can be imported and verified like a snapshot.
//
// Only the keys that the commands name are loaded from the base; the others stay in their file. As
// in a Redis that loads, no key expires meanwhile: a later command may prolong it.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <unordered_set>

#include "cmd/cli/transfer/spool.h"
#include "engine/keyspace/databases.h"
#include "engine/keyspace/key_statistics.h"

namespace synchrodb::cli::transfer {

class CommandReplay {
 public:
  // The steps come in this order. First, every command is previewed.
  void preview(Words command);

  // Whether a key of the base must be loaded, in whichever database it is.
  bool needs(const std::string& name) const { return needs_all_ || named_.contains(name); }
  void load(const rdb_file::Key& key, const rdb_file::Pace& pace);
  void load(const rdb_file::Library& library);

  // Each file starts in database 0.
  void begin_file() { database_ = 0; }
  void execute(Words command);

  // Adds the loaded keys and the libraries as they are in the end, and frees them.
  void finish(Spool& spool, const rdb_file::Pace& pace);
  // Where the keys of a database of the base are in the end; nothing if they were flushed.
  std::optional<std::uint64_t> final_database(std::uint64_t database) const;
  // The commands whose effect is unknown, each with the reason.
  const std::map<std::string, std::string>& refused() const { return refused_; }

 private:
  Reply run(std::uint64_t database, Words command);
  void execute_with_keys(const std::string& name, Words command);
  void execute_function(Words command);
  void flush(std::optional<std::uint64_t> database);
  void swap(std::uint64_t one, std::uint64_t other);

  std::unordered_set<std::string> named_;
  bool needs_all_ = false;
  Databases keys_;
  KeyStatistics statistics_;
  std::uint64_t database_ = 0;
  std::uint64_t executed_ = 0;
  std::int64_t last_delivery_ms_ = 1;
  std::map<KeyName, std::string> obstacles_;
  std::map<std::string, std::string> libraries_;  // code by name
  // For each database that was swapped or flushed, the database of the base whose keys it has.
  std::map<std::uint64_t, std::optional<std::uint64_t>> origins_;
  bool flushed_all_ = false;
  std::map<std::string, std::string> refused_;
};

}  // namespace synchrodb::cli::transfer
