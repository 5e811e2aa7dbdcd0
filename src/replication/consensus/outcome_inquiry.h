#pragma once

// Finds out what became of the commits that were in flight when this member lost its leadership. Usually its own log
// tells within milliseconds. It does not while its disk hangs or the new leader cannot reach it, so the member asks
// that leader where the old term ended. Programs that do not know the question give no answer. Raft role.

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
  // For CallKind::kOutcome. Empty: this member does not know yet.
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
