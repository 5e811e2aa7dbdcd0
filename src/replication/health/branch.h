#pragma once

#include <cstdint>
#include <optional>

#include "base/codec.h"
#include "env/clock.h"
#include "raft/raft_node.h"

namespace graft::replication {

// The part of a member's log from the entry at which the histories of a cluster diverge. All members report their
// branches while one of them knows of a divergence, so that each can tell the operator what a choice would lose.
// docs/internals/adr/0038-comparing-histories.md
struct Branch {
  // The first differing entry that this member has found itself. 0: it has stopped without learning the index.
  std::optional<raft::LogIndex> found = {};
  raft::LogIndex first = 0;   // the lowest index that any member has found; 0: unknown
  raft::Term term = 0;        // of the entry `first`; 0: the log does not tell
  uint64_t nonce = 0;         // of that term; 0: unknown
  bool begins_term = false;   // the entry `first` is that of an election
  bool is_committed = false;  // the entry `first` is committed here
  raft::Term last_term = 0;
  raft::LogIndex last_index = 0;
  uint64_t commits = 0;          // of clients, from `first` to the end of the log
  uint64_t unconfirmed = 0;      // those of the commits that lie beyond the commit index
  bool has_exact_count = false;  // false: the log no longer has all entries
  env::Duration since{0};        // wall clock: when the member learnt of the divergence

  void write(ByteWriter* out) const;
  static Branch read(ByteReader* in);
  bool operator==(const Branch&) const = default;
};

}  // namespace graft::replication
