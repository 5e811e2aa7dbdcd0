#pragma once

// Tells the histories of two logs apart. Raft identifies an entry by its index and term, which is enough as long as no
// term has two leaders. A majority that returns to older files uses terms again, so each leader also puts a random
// number into the first entry of its term. docs/internals/adr/0038-comparing-histories.md

#include <cstdint>
#include <optional>
#include <vector>

#include "base/codec.h"
#include "raft/raft_node.h"

namespace graft::replication {

struct TermStart {
  raft::Term term = 0;
  raft::LogIndex index = 0;  // of the term's first entry; in the oldest record, of the first entry that is known
  uint64_t nonce = 0;        // 0: unknown, or the leader ran a release before 0.9.0

  static TermStart of(const raft::LogEntry& first_entry);
  bool operator==(const TermStart&) const = default;
};

// The newest terms of a log, in ascending order and without gaps. Nothing is known about earlier entries.
class TermHistory {
 public:
  static constexpr size_t kMaxTerms = 1000;  // so that a history fits into a checkpoint's metadata

  void add(const TermStart& start);  // ignored unless the term is later than all others
  TermHistory up_to(raft::LogIndex index) const;
  raft::Term last_term() const { return starts_.empty() ? 0 : starts_.back().term; }
  // The start of the term that has this entry. Returns nullopt if the history begins later.
  std::optional<TermStart> start_at(raft::LogIndex index) const;

  // The first index that both histories know, and at which they name different leaders. The last term of a history
  // counts as endless, so the caller has to check that both logs reach the result.
  std::optional<raft::LogIndex> first_difference(const TermHistory& other) const;
  // The index here of the first term that had another leader in the other history.
  std::optional<raft::LogIndex> first_reused_term(const TermHistory& other) const;

  void write(ByteWriter* out) const;
  static TermHistory read(ByteReader* in);  // fails the reader if the bytes are malformed

  bool operator==(const TermHistory&) const = default;

 private:
  const TermStart& at(raft::LogIndex index) const;

  std::vector<TermStart> starts_;
};

}  // namespace graft::replication
