#pragma once

// Determines the outcome of the commits that were in flight when this member lost leadership. Usually the member's own
// log shows the outcome within milliseconds, but not if its disk hangs or the new leader cannot reach it. The member
// then asks the new leader where the old term ended. Runs on the raft role.

#include <string>
#include <string_view>

#include "replication/commit/chain.h"
#include "replication/peers/peer_directory.h"

namespace graft::replication {

class OutcomeInquiry {
 public:
  OutcomeInquiry(Chain& chain, const StatusBoard& board, const PeerDirectory& directory, const env::Clock& clock)
      : chain_(chain), board_(board), directory_(directory), clock_(clock) {}

  void on_tick();
  // Handles a CallKind::kOutcome request. Returns an empty string if this member does not know the outcome yet.
  std::string answer(std::string_view request) const;

 private:
  void take_answer(raft::Term term, std::string_view answer);

  Chain& chain_;
  const StatusBoard& board_;
  const PeerDirectory& directory_;
  const env::Clock& clock_;
  bool asking_ = false;
  env::Duration next_question_{0};
};

}  // namespace graft::replication
