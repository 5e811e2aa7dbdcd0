#pragma once

// The content of a Raft entry: change sets under a chain mark, or state sums for comparison. A change set is valid only
// on top of the version that it was made on; the mark identifies that version.

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"
#include "graph/value/ids.h"
#include "raft/raft_node.h"
#include "replication/commit/term_history.h"
#include "replication/members/format.h"
#include "storage/store.h"

namespace graft::replication {

// Names the chain's last entry that took effect. Part of the replicated state: checkpoints and snapshots carry it.
struct ChainMark {
  raft::Term term = 0;
  uint64_t number = 0;  // within the term; grows, with gaps where proposals were refused
  auto operator<=>(const ChainMark&) const = default;
};

// Metadata stored with the pages in checkpoints and snapshots: storage::CheckpointMeta::extra.
std::string encode_checkpoint_extra(const ChainMark& mark, const TermHistory& terms = {});
Result<ChainMark> decode_checkpoint_extra(std::string_view bytes);
// A checkpoint of a release before 0.9.0 knows only the term of its last entry.
TermHistory terms_of_checkpoint(const storage::CheckpointMeta& meta);

enum class PayloadKind : uint8_t { kChanges = 1, kSums = 2 };

// Who made a commit, and in which database.
struct CommitOrigin {
  std::string user;                    // empty: the cluster itself
  graft::graph::DatabaseNo graph = 0;  // always 0 before format 3
  bool operator==(const CommitOrigin&) const = default;
};

struct Envelope {
  FormatVersion format = kOldestFormat;
  PayloadKind kind = PayloadKind::kChanges;
  ChainMark mark;            // kSums: number is 0, as it takes no place in the chain
  uint64_t predecessor = 0;  // number of the entry before it in this term; 0: it is the first
  uint64_t time_us = 0;      // from format 2 on: the leader's clock when it was made, microseconds since 1970
  std::vector<std::string> change_sets;  // kChanges: one per commit, in order
  std::vector<CommitOrigin> origins;     // from format 2 on: one per change set
  std::string sums;                      // kSums: the state sums of the predecessor's version, as text

  graph::DatabaseNo database_of(size_t change_set) const { return origins.empty() ? 0 : origins[change_set].graph; }
};

std::string encode_envelope(const Envelope& envelope);
// kCorruption: not an envelope; kUnsupported: in a format that this program does not read.
Result<Envelope> decode_envelope(std::string_view bytes);
// Appends views of the change sets in an encoded envelope, up to the first malformed byte.
void find_change_sets(std::string_view bytes, std::vector<std::string_view>* change_sets);
// Reads the first byte only.
FormatVersion format_of_envelope(std::string_view bytes);

// The guard: whether the entry, committed in `entry_term`, belongs on top of `last`. Every member reaches the same
// result.
bool fits(const ChainMark& last, raft::Term entry_term, const Envelope& envelope);

}  // namespace graft::replication
