#pragma once

#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "replication/health/history.h"
#include "replication/members/problems.h"

namespace graft::replication {

// Turns the starts and ends of one member's problems into events. Not thread-safe.
class ProblemEvents {
 public:
  // A problem that comes and goes must not push the elections out of the history.
  static constexpr int kMaxStartsPerHour = 4;

  explicit ProblemEvents(raft::MemberId self) : self_(self) {}

  // Returns the events for the changes since the last call.
  std::vector<ClusterEvent> observe(const std::vector<Problem>& problems, env::Duration wall);

 private:
  struct Recorded {
    std::optional<ClusterEvent> start;  // until the end is recorded
    env::Duration hour_began{0};
    int starts = 0;  // in that hour
  };

  const raft::MemberId self_;
  std::map<std::pair<std::string, std::string>, Recorded> recorded_;  // by kind and subject
};

}  // namespace graft::replication
