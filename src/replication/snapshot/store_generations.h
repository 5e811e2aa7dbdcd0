#pragma once

#include <cstdint>
#include <string>
#include <utility>

#include "base/result.h"
#include "env/file.h"

namespace graft::replication {

// The generations of a store below DIRECTORY: gen-1, gen-2, ...; the file CURRENT names the one in use.
class StoreGenerations {
 public:
  // Creates gen-1 when there is none, removes every directory that CURRENT does not name. kCorruption: CURRENT is
  // damaged.
  static Result<StoreGenerations> open(env::FileSystem& fs, const std::string& directory);

  std::string current() const { return path(current_); }
  // Creates an empty directory for a new generation.
  Result<std::string> prepare_next();
  // Makes the prepared one current, durably.
  Status switch_to_next();
  // Removes all generations but the current one, when nobody reads them any more.
  Status remove_others();

 private:
  StoreGenerations(env::FileSystem& fs, std::string directory, uint64_t current)
      : fs_(&fs), directory_(std::move(directory)), current_(current) {}
  std::string path(uint64_t number) const;

  env::FileSystem* fs_;
  std::string directory_;
  uint64_t current_;
};

}  // namespace graft::replication
