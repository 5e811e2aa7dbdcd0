#pragma once

// The neighbours of a node. A read takes them straight from the pages. A write copies them first, since a run is only
// valid until the next mutation of the view. With both directions, a self-loop is returned once.

#include <algorithm>
#include <utility>
#include <vector>

#include "cypher/functions/entities.h"
#include "cypher/parser/ast.h"
#include "graph/read/neighbour_batch.h"
#include "graph/read/view.h"

namespace graft::cypher {

class TypeList {
 public:
  explicit TypeList(const std::vector<Token>& types);
  // False: none of the types exists yet, so there is nothing to find.
  bool resolve(QueryContext& context);
  std::span<const graph::TypeId> ids() const { return ids_; }

 private:
  std::vector<LateToken> tokens_;
  std::vector<graph::TypeId> ids_;
};

class Neighbours {
 public:
  Neighbours(QueryContext& context, graph::Direction direction) : context_(context), direction_(direction) {}

  void open(graph::NodeId node, const TypeList& types);
  void open(graph::NodeId node, graph::NeighbourBatch& lists, size_t i) {  // the node is the batch's number i
    lists.open(i, &cursor_);
    begin(node);
  }
  // Appends up to `most` more neighbours (relationships may be null). Returns their number; 0 at the end.
  uint32_t next(uint32_t most, std::vector<uint64_t>* nodes, std::vector<uint64_t>* relationships);
  // The same into arrays. Fewer than `most` only at the end.
  uint32_t take(uint32_t most, uint64_t* nodes, uint64_t* relationships) {
    uint32_t given = 0;
    while (given < most && (position_ < run_.count || next_run())) {
      uint64_t* const more_relationships = relationships == nullptr ? nullptr : relationships + given;
      given += run_.wide ? copy<uint64_t>(most - given, nodes + given, more_relationships)
                         : copy<uint32_t>(most - given, nodes + given, more_relationships);
    }
    return given;
  }

 private:
  void begin(graph::NodeId node) {
    node_ = node;
    position_ = run_.count = 0;
    copied_ = false;
    if (context_.transaction() != nullptr) copy_runs();
  }
  bool next_run() {
    position_ = run_.count = 0;  // at its end, the cursor does not change the run
    return !copied_ && cursor_.next(&run_);
  }
  template <class Id>
  uint32_t copy(uint32_t most, uint64_t* nodes, uint64_t* relationships) {
    const bool skip_loops = direction_ == graph::Direction::kBoth && run_.direction == graph::Direction::kIncoming;
    const graph::NodeId skipped = skip_loops ? node_ : graph::kNoId;
    const auto* run_nodes = reinterpret_cast<const Id*>(run_.neighbours);
    const auto* run_relationships = reinterpret_cast<const Id*>(run_.relationships);
    const uint32_t first = run_.first_relationship, end = position_ + std::min(most, run_.count - position_);
    uint32_t given = 0;
    for (uint32_t i = std::exchange(position_, end); i < end; ++i) {
      nodes[given] = run_nodes[i];
      if (relationships != nullptr)
        relationships[given] = run_relationships != nullptr ? run_relationships[i] : first + i;
      given += run_nodes[i] != skipped ? 1 : 0;
    }
    return given;
  }
  void copy_runs();

  QueryContext& context_;
  graph::Direction direction_;
  graph::NodeId node_ = graph::kNoId;
  graph::NeighbourCursor cursor_;
  graph::NeighbourRun run_;
  uint32_t position_ = 0;
  bool copied_ = false;
  std::vector<uint64_t> copied_nodes_, copied_relationships_;
};

}  // namespace graft::cypher
