#pragma once

// Follows up a divergence of histories, whether this member or another one has found it. The watch describes this
// member's branch for the operator, and tells a stopped member when the divergence has ended. Raft role.
// docs/internals/adr/0038-comparing-histories.md

#include <functional>
#include <optional>
#include <string_view>
#include <vector>

#include "env/role_handle.h"
#include "replication/health/member_health.h"
#include "replication/recovery/history_comparison.h"

namespace graft::replication {

class DivergenceWatch {
 public:
  // ended: the leader has the whole log of this stopped member. Called at most once.
  DivergenceWatch(const HistoryComparison& histories, const raft::LogFile& log, const StatusBoard& board,
                  const env::Clock& clock, env::RoleHandle raft_role, env::RoleHandle background,
                  std::function<void()> ended)
      : histories_(histories),
        log_(log),
        board_(board),
        clock_(clock),
        role_(std::move(raft_role)),
        background_(std::move(background)),
        ended_(std::move(ended)) {}

  // This member has stopped serving. `cause` comes from HistoryComparison, perhaps by way of the file `diverged`.
  void on_stopped(std::string_view cause) { stopped_at_ = HistoryComparison::first_entry_named_in(cause); }
  // Call periodically. Returns nullopt while no divergence is known, or the branch has not been measured yet.
  std::optional<Branch> review(const std::vector<MemberHealth>& members);

 private:
  struct Count {  // of clients' commits in the entries [first, next)
    raft::LogIndex first = 0, next = 0;
    uint64_t commits = 0;
    bool is_exact = true;
  };
  static Count count_up_to(const raft::LogFile& log, raft::LogIndex last, Count count);
  std::optional<raft::LogIndex> own_finding(const std::vector<MemberHealth>& members) const;
  bool has_agreeing_leader(const std::vector<MemberHealth>& members) const;
  void measure(raft::LogIndex first);

  const HistoryComparison& histories_;
  const raft::LogFile& log_;
  const StatusBoard& board_;
  const env::Clock& clock_;
  env::RoleHandle role_, background_;
  std::function<void()> ended_;

  std::optional<raft::LogIndex> stopped_at_;  // see Branch::found
  std::optional<Branch> branch_;
  Count committed_;  // only committed entries are sure to stay, so later ones are counted anew each time
  bool is_measuring_ = false;
};

}  // namespace graft::replication
