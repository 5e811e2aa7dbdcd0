#include "sim/checkers/progress.h"

#include <algorithm>

#include <fmt/format.h>

namespace graft::sim {

std::optional<std::string> check_progress(size_t statements, const Completion& completion,
                                          Duration reservation_timeout) {
  // In a longer attempt the client may have seemed silent to a server, whose clock may be fast.
  const auto is_brief = [&](Duration attempt) { return attempt < reservation_timeout * 4 / 5; };
  const auto conflicts = std::ranges::count_if(completion.conflicts, is_brief);
  // A new leader does not know of the earlier attempts.
  const bool starved =
      statements == 1 ? conflicts > 0 : completion.conflicts.size() >= kMaxConflicts && !completion.leader_changed;
  if (!starved) return std::nullopt;
  return fmt::format("a transaction of {} statements got {} conflicts, the last attempt on {}", statements, conflicts,
                     completion.server);
}

}  // namespace graft::sim
