#pragma once

#include <functional>
#include <optional>
#include <string>

#include "replication/members/status_board.h"
#include "replication/peers/peer_directory.h"
#include "replication/peers/peer_starts.h"
#include "replication/recovery/reinstatement.h"

namespace graft::replication {

// A voter's part in another member's reinstatement. Raft role.
class ReinstatementAnswers {
 public:
  // A recently heard member may be restarting, so another process may not replace it yet.
  static constexpr env::Duration kSilence = std::chrono::seconds(5);

  // Fills in this member's own promises, as far as it knows them.
  using TellPromises = std::function<void(const LogHistory& asker, ReinstateAnswer*)>;

  ReinstatementAnswers(const StatusBoard& board, const PeerDirectory& directory, PeerStarts& starts,
                       PeerTransport& transport, TellPromises promises, env::RoleHandle raft_role,
                       env::RoleHandle log_role)
      : board_(board),
        directory_(directory),
        starts_(starts),
        transport_(transport),
        promises_(std::move(promises)),
        role_(std::move(raft_role)),
        log_role_(std::move(log_role)) {}

  void answer(const Member& from, const std::string& request, Respond respond);

 private:
  // The reason for withholding the promises, or nullopt if there is none.
  std::optional<ReinstateAnswer> objection(const ReinstateRequest& request) const;
  void tell_promises(const LogHistory& asker, const Respond& respond) const;

  const StatusBoard& board_;
  const PeerDirectory& directory_;
  PeerStarts& starts_;
  PeerTransport& transport_;
  const TellPromises promises_;
  env::RoleHandle role_;
  env::RoleHandle log_role_;
};

}  // namespace graft::replication
