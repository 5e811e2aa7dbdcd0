#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "raft/log_file.h"
#include "replication/commit/term_history.h"

namespace graft::replication {

// The history of a member's whole log, as the member tells it to the others. The history stays true while the log
// grows, so a message with it may be delayed for any time.
struct LogHistory {
  TermHistory terms;
  raft::LogIndex commit = 0;   // later entries may still be replaced, unless the member leads
  raft::Term leader_term = 0;  // the term in which the member leads; 0: it does not

  // Continues the terms that the state has up to `applied` with those of the log. Returns nullopt if the log is being
  // replaced. Any role.
  static std::optional<LogHistory> of(TermHistory applied_terms, raft::LogIndex applied, const raft::LogFile& log);

  // Whether both have committed different entries at one index. Raft alone never leads to that.
  bool contradicts(const LogHistory& other) const { return first_contradiction(other).has_value(); }
  std::optional<raft::LogIndex> first_contradiction(const LogHistory& other) const;
  // The first entry that this log would lose, or wrongly keep, if it followed that leader.
  std::optional<raft::LogIndex> first_entry_lacking_in(const LogHistory& leader) const;

  // The bytes are no valid Raft message, so they can travel among those.
  std::string encode() const;
  static std::optional<LogHistory> decode(std::string_view bytes);  // nullopt: any other message
};

}  // namespace graft::replication
