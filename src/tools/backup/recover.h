#pragma once

#include <optional>
#include <string>

#include "env/file.h"

namespace graft::tools {

struct RecoverOptions {
  // The former members refuse writes once they reach the new cluster. By default only a member that has stopped over
  // lost writes fences them, because they are known to be alive.
  std::optional<bool> fence = {};
  uint64_t before = 0;  // the first log entry to give up; 0: none
  bool accept_loss =
      false;  // without it, a recovery with `before` only prints the commits that it would lose, and fails
};

// Turns a stopped member's data directory into the seed of a new cluster of one, and returns a report for the operator.
//
// The seed is built in before-recovery-N/new while the member's files stay as they are. Then the directory is marked as
// an unfinished seed, the member's files move to before-recovery-N, and the seed takes their place. After a crash the
// directory is either still the member's, or no server starts on it and another call completes the work.
Result<std::string> recover_member(env::FileSystem& fs, const std::string& directory, const RecoverOptions& options);

}  // namespace graft::tools
