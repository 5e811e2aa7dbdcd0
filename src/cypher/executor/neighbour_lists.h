#pragma once

// Neighbour lists for multiway joins and degrees: read straight from the pages, in loops that the compiler can inline.

#include <memory>
#include <span>
#include <vector>

#include "cypher/executor/aggregate/node_counts.h"
#include "cypher/plan/multiway_join.h"
#include "cypher/search/neighbours.h"

namespace graft::cypher {

// A relationship that was used on the way to a node.
struct Walked {
  graph::RelationshipId id = graph::kNoId;
  graph::TypeId type = graph::kNoToken;
  graph::NodeId start = graph::kNoId, end = graph::kNoId;
};

// Calls visit(run, neighbour, position in the run) for each neighbour. A self-loop appears once.
template <class Visit>
void visit_neighbours(const graph::GraphView& view, graph::NodeId node, graph::Direction direction,
                      std::span<const graph::TypeId> types, Visit&& visit) {
  graph::NeighbourCursor cursor;
  graph::NeighbourRun run;
  view.expand(node, direction, types, &cursor);
  const auto each = [&](const auto* ids) {
    const bool skip_loops = direction == graph::Direction::kBoth && run.direction == graph::Direction::kIncoming;
    for (uint32_t i = 0; i < run.count; ++i) {
      if (skip_loops && ids[i] == node) continue;
      visit(run, graph::NodeId{ids[i]}, i);
    }
  };
  while (cursor.next(&run)) {
    if (run.wide) {
      each(reinterpret_cast<const uint64_t*>(run.neighbours));
    } else {
      each(reinterpret_cast<const uint32_t*>(run.neighbours));
    }
  }
}

inline Walked walked_of(const graph::NeighbourRun& run, graph::NodeId node, graph::NodeId neighbour, uint32_t i) {
  const bool outgoing = run.direction == graph::Direction::kOutgoing;
  return {run.relationship(i), run.type, outgoing ? node : neighbour, outgoing ? neighbour : node};
}

// Reads the neighbour lists of an edge.
struct ListReader {
  ListReader(QueryContext& c, const MultiwayEdge& e) : context(c), edge(e), types(e.types) {}
  // Call before each run: new type names may exist by now.
  void resolve() { known = types.resolve(context); }
  std::span<const graph::TypeId> ids() const { return types.ids(); }
  const graph::GraphView& view() const { return context.view(); }

  // visit(run, neighbour, i)
  template <class Visit>
  void each(graph::NodeId from, Visit&& visit) const {
    if (known && from != graph::kNoId) visit_neighbours(view(), from, edge.direction, ids(), visit);
  }
  // A self-loop counts once. enough: a degree of at least this many may be reported as any such number.
  uint64_t degree(graph::NodeId from, uint64_t enough = UINT64_MAX) const;
  void degrees(std::span<const graph::NodeId> from, std::span<uint64_t> out, uint64_t enough = UINT64_MAX) const;
  // The entries that reading the list passes: at least degree(), and found quickly.
  uint64_t length(graph::NodeId from, graph::Direction direction) const {
    return known && from != graph::kNoId ? view().everything().degree(from, direction, ids()) : 0;
  }
  // The same, but a length of at most `few` may be reported as any greater number up to that.
  uint64_t rough_length(graph::NodeId from, uint64_t few) const {
    if (!known || from == graph::kNoId || !view().is_version()) return length(from, edge.direction);
    const uint64_t of_all_types = view().everything().degree(from, edge.direction, {});  // needs no look at the list
    return of_all_types <= few ? of_all_types : length(from, edge.direction);
  }
  // Whether the list of `from` has this relationship.
  bool leads_over(graph::NodeId from, const Walked& r) const;
  // The relationships between the two nodes, in the edge's direction.
  void between(graph::NodeId from, graph::NodeId to, std::vector<graph::RelationshipId>* out) const;

  QueryContext& context;
  const MultiwayEdge& edge;
  TypeList types;
  bool known = false;

 private:
  uint64_t loops(graph::NodeId node) const;
  uint64_t visible_degree(graph::NodeId from, uint64_t enough) const;

  // Degrees in a restricted view are counted, and many rows may ask for that of one hub. Twice the count, plus 1 if it
  // is complete.
  mutable NodeCounts counted_;
  mutable uint64_t counted_in_ = 0;  // the graph's generation
};

std::vector<ListReader> read_lists(QueryContext& context, const std::vector<MultiwayEdge>& edges);

// The labels that a step requires, without those that all neighbours by its edges have anyway.
class StepLabels {
 public:
  explicit StepLabels(const MultiwayStep& step);
  void resolve(QueryContext& context, const std::vector<ListReader>& edges);
  bool empty() const { return ids_.empty() && possible_; }
  bool have(const graph::GraphView& view, graph::NodeId node) const {
    if (!possible_) return false;
    for (graph::LabelId label : ids_) {
      if (!view.has_label(node, label)) return false;
    }
    return true;
  }

 private:
  std::vector<LateToken> labels_;
  std::vector<graph::LabelId> ids_;
  bool possible_ = true;
};

}  // namespace graft::cypher
