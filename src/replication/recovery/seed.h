#pragma once

// A seed is a data directory with a graph and its users, but without identity, members or log. A server that starts on
// it founds a new cluster: alone, or with the other founders if each has the same seed. Restore, recover and import
// make seeds. docs/internals/adr/0015-backups.md

#include <memory>
#include <optional>
#include <string>

#include "env/file.h"
#include "storage/store.h"

namespace graft::replication {

// The file `seed`. It is removed when the cluster has been founded.
struct SeedNote {
  std::string id;      // see seed_id; empty: the seed is unfinished, and no server starts on it
  bool alone = false;  // founds a cluster of one, whatever bolt_raft_init_peers lists
};
// Returns nullopt if the directory is not a seed.
Result<std::optional<SeedNote>> read_seed_note(env::FileSystem& fs, const std::string& directory);
Status write_seed_note(env::FileSystem& fs, const std::string& directory, const SeedNote& note);

// A hash of the state sums, so equal content has equal ids. Empty for a store that has never been written to.
std::string seed_id(const storage::VersionRef& version);

// Makes a seed: create, then fork and commit as often as needed, then finish. One thread at a time; the calls block.
class SeedWriter {
 public:
  // kInvalidArgument: the directory holds something other than an unfinished seed. kUnavailable: it is in use.
  static Result<std::unique_ptr<SeedWriter>> create(env::FileSystem& fs, const std::string& directory,
                                                    storage::StoreOptions options = {});
  // Removes the seed unless it is finished. No fork or version of the store may be left.
  ~SeedWriter();

  storage::Store& store() { return *store_; }
  std::unique_ptr<storage::Fork> fork() { return store_->fork(store_->applied()); }
  // Makes the fork the applied version. Moves pages from memory to the disk when there are many.
  Status commit(std::unique_ptr<storage::Fork> fork);
  // Removes a former cluster's records from the applied version, and makes that version durable. alone: see SeedNote.
  Status finish(bool alone = false);

 private:
  SeedWriter(env::FileSystem& fs, std::string directory, std::shared_ptr<void> lock)
      : fs_(fs), directory_(std::move(directory)), lock_(std::move(lock)) {}

  env::FileSystem& fs_;
  const std::string directory_;
  const std::shared_ptr<void> lock_;
  std::unique_ptr<storage::Store> store_;
  bool finished_ = false;
};

}  // namespace graft::replication
