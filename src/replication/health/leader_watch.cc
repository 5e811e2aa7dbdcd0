#include "replication/health/leader_watch.h"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include "env/duration_text.h"

namespace graft::replication {

// Members vote within the election timeout only when their leader asks for it.
void LeaderWatch::on_raft_state(raft::Term term, raft::MemberId leader, env::Duration now) {
  if (current_ == established_) handed_over_ = term == established_.term + 1 && silence(now) < election_timeout_ / 2;
  current_ = {term, leader};
}

void LeaderWatch::on_contact(raft::MemberId from, env::Duration at) {
  if (from != leader()) return;
  contact_ = std::max(contact_, at);
  outage_ = false;
}

std::optional<ClusterEvent> LeaderWatch::on_applied(raft::Term term, env::Duration now) {
  if (current_.leader == 0 || term != current_.term || term == established_.term) return std::nullopt;
  ClusterEvent event{{}, event_kind::kElection, current_.leader, term, std::nullopt, election_summary(), ""};
  if (established_.leader != 0) {
    event.duration = silence(now);
    event.detail = "writes paused for " + env::duration_text(silence(now));
  }
  established_ = current_;
  contact_ = now;
  outage_ = false;
  return event;
}

std::string LeaderWatch::election_summary() const {
  const raft::MemberId before = established_.leader, next = current_.leader;
  if (before == 0) return fmt::format("node {} leads", next);
  if (outage_) return fmt::format("node {} was elected after a time without a majority", next);
  if (before == next) return fmt::format("node {} was elected again", next);
  if (handed_over_) return fmt::format("node {} handed leadership over to node {}", before, next);
  return fmt::format("node {} was elected after node {} stopped answering", next, before);
}

std::optional<ClusterEvent> LeaderWatch::check_outage(env::Duration now) {
  if (current_.leader != 0 || now < judged_from_ || silence(now) < kOutageAfter + election_timeout_)
    return std::nullopt;
  if (std::exchange(outage_, true)) return std::nullopt;
  return ClusterEvent{{},
                      event_kind::kNoLeader,
                      self_,
                      current_.term,
                      std::nullopt,
                      fmt::format("node {} has no leader and takes no writes", self_),
                      ""};
}

}  // namespace graft::replication
