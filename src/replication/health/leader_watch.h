#pragma once

#include <optional>

#include "replication/health/history.h"

namespace graft::replication {

// Measures the gaps between leaders, as one member sees them: from the last sign of one leader until an entry of the
// next is applied. Times are monotonic. The events that it returns have no timestamp yet.
class LeaderWatch {
 public:
  static constexpr env::Duration kOutageAfter = std::chrono::seconds(3);
  static constexpr env::Duration kFindLeaderTime = std::chrono::seconds(1);

  LeaderWatch(raft::MemberId self, env::Duration election_timeout, env::Duration now)
      : self_(self), election_timeout_(election_timeout), contact_(now) {}

  void on_raft_state(raft::Term term, raft::MemberId leader, env::Duration now);
  // A Raft message has arrived. If `from` is this member, it had heard from a majority at that time.
  void on_contact(raft::MemberId from, env::Duration at);
  // An entry of this term is applied. Returns the election that this completes.
  std::optional<ClusterEvent> on_applied(raft::Term term, env::Duration now);
  // This member is starting, healing or being filled. Afterwards it needs a moment to learn who leads.
  void on_out_of_service(env::Duration now) { judged_from_ = now + kFindLeaderTime; }
  // Returns an event, once, when there has been no leader for several seconds.
  std::optional<ClusterEvent> check_outage(env::Duration now);

  // The leader whose term has taken effect here; 0: none.
  raft::MemberId leader() const { return current_ == established_ ? current_.leader : 0; }
  raft::Term term() const { return current_.term; }
  env::Duration silence(env::Duration now) const { return now - contact_; }

 private:
  struct Reign {
    raft::Term term = 0;
    raft::MemberId leader = 0;
    bool operator==(const Reign&) const = default;
  };
  std::string election_summary() const;

  const raft::MemberId self_;
  const env::Duration election_timeout_;
  Reign current_, established_;
  env::Duration judged_from_{0};
  env::Duration contact_;     // with the established leader
  bool handed_over_ = false;  // the next term began while that leader was still heard
  bool outage_ = false;       // has been reported
};

}  // namespace graft::replication
