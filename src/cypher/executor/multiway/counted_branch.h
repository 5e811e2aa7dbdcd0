#pragma once

// Counts the matches of a branch of a multiway join: see plan/multiway_join.h.

#include <algorithm>
#include <memory>
#include <span>
#include <vector>

#include "cypher/executor/multiway/step_constraints.h"
#include "cypher/executor/operator.h"

namespace graft::cypher {

// Predicates about one node alone, evaluated once for each node.
class NodeFilter {
 public:
  NodeFilter(Executor& executor, const MultiwayStep& step);
  void start(const std::vector<ListReader>& edges, SharedStates* shared);
  bool empty() const { return labels_.empty() && predicate_.empty(); }
  bool holds(graph::NodeId node);
  void test(std::span<const graph::NodeId> nodes, uint64_t* holds);  // 1 or 0 for each

 private:
  void evaluate(std::span<const graph::NodeId> nodes);

  Executor& executor_;
  const MultiwayStep& step_;
  StepLabels labels_;
  Predicate predicate_;
  Batch batch_;
  std::vector<uint32_t> rows_;
  NodeCounts known_;
};

// Neighbours of several nodes, the owners, whose matches are counted together.
struct PendingNeighbours {
  struct Run {
    uint32_t owner;  // its place among the owners
    graph::TypeId type;
    bool outgoing;
  };
  void clear() {
    runs.clear();
    size = 0;
  }

  std::vector<Run> runs;
  // By neighbour; the first `size` count.
  size_t size = 0;
  std::vector<graph::NodeId> nodes;
  std::vector<uint32_t> run_of;
};

// A node of a branch and all below it.
class BranchNode {
 public:
  BranchNode(Executor& executor, const CountedBranch& branch);
  void start(SharedStates* shared);  // shared: null outside a morsel
  // The number of matches below `from`, ignoring uniqueness with relationships above it.
  uint64_t total(graph::NodeId from);
  // The same for many nodes, whose lists are fetched and whose neighbours are filtered together.
  void totals(std::span<const graph::NodeId> from, uint64_t* out);
  // The number of matches in which this node is `node`, reached over `over`. 0: its filters refuse it.
  uint64_t weight(graph::NodeId node, const Walked& over);
  // Independent of the relationship that led to the node. Only if !sees_relationship().
  uint64_t weight(graph::NodeId node);
  // Adds the weight of each pending neighbour to the sum of its owner, and clears them.
  void add_weights(PendingNeighbours* pending, std::span<const graph::NodeId> owners, uint64_t* sums);
  bool sees_relationship() const { return sees_relationship_; }
  bool plain() const { return children_.empty() && filter_.empty(); }  // every neighbour counts as 1
  std::vector<ListReader>& edges() { return edges_; }

 private:
  void count_degrees(std::span<const graph::NodeId> nodes);
  void count_matches(std::span<const graph::NodeId> nodes);
  void add_pending(const graph::NeighbourRun& run, uint32_t owner, graph::NodeId from);
  void subtract_ways_back(BranchNode& child, const PendingNeighbours& pending, std::span<const graph::NodeId> owners);
  void multiply(PendingNeighbours* pending);
  uint64_t below(graph::NodeId node, const Walked* over);
  uint64_t less(uint64_t total, graph::NodeId parent, const Walked& over);

  QueryContext& context_;
  const CountedBranch& branch_;
  std::vector<ListReader> edges_;
  NodeFilter filter_;
  std::vector<std::unique_ptr<BranchNode>> children_;
  bool sees_relationship_ = false;
  NodeCounts totals_;
  std::vector<uint64_t> sums_;  // by owner
  PendingNeighbours pending_;
  std::vector<uint64_t> products_, factors_;  // by pending neighbour
};

class MultiwayLevel;

// A whole branch, from its edges to bound nodes down.
class BranchRoot {
 public:
  BranchRoot(Executor& executor, const CountedBranch& branch, uint64_t* work);  // work: as for NeighbourSet
  void start(SharedStates* shared);
  uint64_t count(const MultiwayBindings& bindings);
  // The sum of count() over all candidates of the last step, each weighted by its `times`. Only if sums_over().
  bool sums_over(Slot last) const;
  uint64_t sum_over(const MultiwayLevel& level, MultiwayBindings* bindings);
  // The bound node whose total() count() starts from; kNoSlot: there is none.
  Slot hangs_from() const;
  // Whether count() is that total, in a join without steps.
  bool depends_on_one_node() const;
  void totals(std::span<const graph::NodeId> from, uint64_t* out) { node_.totals(from, out); }

 private:
  uint64_t sum_shared(const MultiwayLevel& level, MultiwayBindings* bindings);
  uint64_t sum_hanging(const MultiwayLevel& level, MultiwayBindings* bindings);
  void find_last_nodes(const MultiwayLevel& level);
  void prefetch_lists(size_t candidate);

  uint64_t subtract_refused(const MultiwayBindings& bindings);
  uint64_t refused_in_list(graph::NodeId from, const MultiwayBindings& bindings);
  uint64_t matches_at(size_t differs, graph::NodeId from, graph::NodeId node);

  void begin_listing();
  void list(const MultiwayBindings& bindings);
  void list_run(const graph::NeighbourRun& run, const MultiwayBindings& bindings);
  void weigh_listed();

  uint64_t intersection(const MultiwayBindings& bindings);
  void begin_intersection(const MultiwayBindings& bindings);
  uint64_t shared(graph::NodeId node, const MultiwayBindings& bindings);
  uint64_t exact_ways(size_t edge, graph::NodeId node, const MultiwayBindings& bindings);
  void collect_walked(const MultiwayEdge& edge, const MultiwayBindings& bindings, std::vector<Walked>* out) const;
  void find_specials(const MultiwayBindings& bindings);
  bool special(graph::NodeId node) const {
    return all_special_ || std::find(specials_.begin(), specials_.end(), node) != specials_.end();
  }
  bool is_forbidden(graph::RelationshipId id) const {
    for (const Walked& r : forbidden_) {
      if (r.id == id) return true;
    }
    return false;
  }

  QueryContext& context_;
  const CountedBranch& branch_;
  BranchNode node_;
  StepSets sets_;
  StepFilter correlated_;
  const bool subtracts_;                    // there is one edge, and only few of its neighbours can be refused
  std::vector<NeighbourSet> differs_sets_;  // the nodes from which that edge leads to each of `differs`
  std::vector<Walked> forbidden_;
  std::vector<graph::RelationshipId> chosen_, between_;
  std::vector<graph::NodeId> specials_, last_nodes_;
  NodeMarks done_;  // special nodes
  std::vector<uint64_t> degrees_;
  bool unique_ = false, own_conflicts_ = false, all_special_ = false;
  // Of list(): each call adds an owner.
  PendingNeighbours listed_;
  std::vector<graph::RelationshipId> listed_over_;
  std::vector<graph::NodeId> owners_;
  std::vector<uint64_t> sums_;
};

}  // namespace graft::cypher
