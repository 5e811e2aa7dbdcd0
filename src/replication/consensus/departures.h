#pragma once

// Lets a member's clients turn to other members before that member is removed, as at a stop.
//
// The remover asks the member again and again (CallKind::kLeave) until the removal has ended, and the member stays out
// of service only for as long as it is asked. A removal that fails, or whose leader dies, therefore needs no message
// that takes the departure back. Raft role.

#include <atomic>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "env/clock.h"
#include "replication/commit/requests.h"
#include "replication/members/status_board.h"
#include "replication/peers/peer_directory.h"

namespace graft::replication {

struct RemovalRequest {
  raft::MemberId id = 0;
  bool force = false;  // see Replica::remove_member for both
  Requester::Interruption interruption = nullptr;

  Status check_wanted() const;  // fails once the caller's statement has ended
};

class Departures {
 public:
  using Done = std::function<void(Status)>;                  // any role
  using Drain = std::function<void(std::function<void()>)>;  // see ReplicaOptions::drain_clients

  Departures(Drain drain, StatusBoard& board, const PeerDirectory& directory, const env::Clock& clock)
      : drain_(std::move(drain)), board_(board), directory_(directory), clock_(clock) {}

  // Calls `remove` when the member's clients have left, and passes its outcome to `done`. The member may be this one.
  // A member that is away, or whose release does not know the request, is removed at once. The wait ends with the
  // caller's statement.
  void begin(RemovalRequest request, std::function<void(Done)> remove, Done done);
  std::string answer();  // handles CallKind::kLeave
  void on_tick();
  void abandon(const Error& error);  // fails the removals that still wait

 private:
  struct Removal {
    RemovalRequest request;
    std::function<void(Done)> remove;  // null once it has been called
    Done done;
    env::Duration deadline{0}, next_request{0};
    bool has_answered = false, has_left = false;
    std::atomic<bool> has_ended{false};
  };
  void ask(const std::shared_ptr<Removal>& removal);

  const Drain drain_;
  StatusBoard& board_;
  const PeerDirectory& directory_;
  const env::Clock& clock_;
  std::vector<std::shared_ptr<Removal>> removals_;

  // This member's own departure.
  std::shared_ptr<std::atomic<bool>> is_drained_;  // null while nobody asks this member to leave
  env::Duration returns_at_{0};
};

}  // namespace graft::replication
