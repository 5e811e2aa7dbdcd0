#pragma once

// The system record in which a leader tells its successors about the transactions that are open at a planned handover.
// Their new entities have ids that no commit shows yet, and later leaders must not give those ids to others.

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "graph/read/view.h"
#include "graph/write/id_allocator.h"
#include "raft/raft_node.h"

namespace graft::replication {

// Names a Leadership within the cluster. A term can have several, each with its own id allocators.
struct LeadershipId {
  raft::Term term = 0;
  uint64_t number = 0;
  bool operator==(const LeadershipId&) const = default;
};

struct HandoverRecord {
  static constexpr std::string_view kKey = "cluster/handover";
  // A transaction that holds data moves at each change of the leader, so older entries are of no use.
  static constexpr raft::Term kTermsKept = 16;

  struct GivenBlocks {
    LeadershipId leadership;
    graph::DatabaseNo database = 0;
    graph::NextBlocks next;
  };

  raft::Term term = 0;   // of the last handover
  uint64_t holders = 0;  // the number of transactions that held data at that handover
  std::vector<GivenBlocks> given;

  static HandoverRecord read(const graph::GraphView& view);  // empty if there is none
  std::string encode() const;
};

}  // namespace graft::replication
