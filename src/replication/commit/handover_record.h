#pragma once

// The system record in which a leader tells its successors about the transactions that are open at a planned handover.
// Their new entities have ids that no commit shows yet, and later leaders must not give those ids to others.

#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "graph/read/view.h"
#include "graph/write/id_allocator.h"
#include "graph/write/mutations.h"
#include "raft/raft_node.h"

namespace graft::replication {

// A period in which a leader gave out ids. A term can have several Leaderships, each with its own allocators, and each
// attempt to hand over ends a period.
struct IdPeriod {
  raft::Term term = 0;
  uint64_t leadership = 0;
  uint64_t handovers = 0;  // before this period
  // Whether this is the same period, or a later one of the same allocators.
  bool includes(const IdPeriod& other) const {
    return term == other.term && leadership == other.leadership && handovers >= other.handovers;
  }
};

// The number of transactions that hold data, for each database that has any.
using HolderCounts = std::map<graph::DatabaseNo, uint64_t>;
uint64_t total_of(const HolderCounts& holders);

struct HandoverRecord {
  static constexpr std::string_view kKey = "cluster/handover";
  static constexpr std::string_view kLessonsKey = "cluster/lessons";  // a record of its own: see WritePredictor
  static constexpr std::string_view kHoldersKey = "cluster/holders";
  // A transaction that holds data moves at each change of the leader, so older entries are of no use.
  static constexpr raft::Term kTermsKept = 16;

  // The ids of a period that has such an entry are all in committed blocks, or below the entry of their database.
  struct GivenBlocks {
    IdPeriod period;
    graph::DatabaseNo database = 0;
    graph::NextBlocks next;
  };

  raft::Term term = 0;   // of the last handover
  HolderCounts holders;  // at that handover
  std::vector<GivenBlocks> given;

  static HandoverRecord read(const graph::GraphView& view);  // empty if there is none
  void write(graph::GraphMutations& transaction) const;
};

}  // namespace graft::replication
