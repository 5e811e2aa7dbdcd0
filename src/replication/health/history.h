#pragma once

// The cluster's event history, for operators. It is not part of the replicated state, so it grows even without a
// quorum: each member adds what it sees, and members merge their histories
// (docs/internals/adr/0016-health-and-history.md).

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"
#include "env/clock.h"
#include "raft/raft_node.h"

namespace graft::replication {

// Kinds are strings, so that an older program can relay kinds added by a newer one.
namespace event_kind {
inline constexpr char kElection[] = "election";   // duration: how long writes paused
inline constexpr char kNoLeader[] = "no_leader";  // the member has had none for some seconds
inline constexpr char kAway[] = "away";
inline constexpr char kBack[] = "back";  // duration: of the absence
inline constexpr char kStarted[] = "started";
inline constexpr char kFailed[] = "failed";
inline constexpr char kQuarantine[] = "quarantine";  // a statement has crashed the member
inline constexpr char kCrashed[] = "crashed";        // recorded at the next start
inline constexpr char kProblem[] = "problem";
inline constexpr char kResolved[] = "resolved";  // duration: of the problem
inline constexpr char kMembership[] = "membership";
inline constexpr char kSnapshot[] = "snapshot";  // duration: of the transfer
}  // namespace event_kind

struct ClusterEvent {
  env::Duration time{0};  // wall clock of the member that recorded it
  std::string kind;
  raft::MemberId member = 0;  // the member concerned
  raft::Term term = 0;
  std::optional<env::Duration> duration;
  std::string summary, detail;
  auto operator<=>(const ClusterEvent&) const = default;
};

// The newest events. Histories that were given the same events, in any order, are equal.
class History {
 public:
  static constexpr size_t kMaxEvents = 200;  // with the limits on texts, they fit into the answer to a call

  // Returns false for a duplicate or too old an event. For each election, keeps the first report that includes the
  // pause.
  bool add(ClusterEvent event);
  const std::vector<ClusterEvent>& events() const { return events_; }  // oldest first
  // The start of the member's absence, if no return is recorded.
  std::optional<env::Duration> away_since(raft::MemberId member) const;

 private:
  std::vector<ClusterEvent> events_;
};

// The same bytes go into the file and to other members.
std::string encode_history(const History& history, std::string_view cluster_id);
// kCorruption: damaged, or of another cluster.
Result<History> decode_history(std::string_view bytes, std::string_view cluster_id);

}  // namespace graft::replication
