#pragma once

// Counts the matches of a branch of a multiway join: see plan/multiway_join.h.

#include <algorithm>
#include <memory>
#include <span>
#include <vector>

#include "cypher/executor/neighbour_lists.h"
#include "cypher/executor/operator.h"

namespace graft::cypher {

[[noreturn]] void throw_too_many_matches();
inline uint64_t checked_product(uint64_t a, uint64_t b) {
  uint64_t out = 0;
  if (__builtin_mul_overflow(a, b, &out) || out > INT64_MAX) throw_too_many_matches();
  return out;
}
inline uint64_t checked_sum(uint64_t a, uint64_t b) {
  uint64_t out = 0;
  if (__builtin_add_overflow(a, b, &out) || out > INT64_MAX) throw_too_many_matches();
  return out;
}

// The join's bindings so far: nodes by slot, relationships by edge.
struct MultiwayBindings {
  std::vector<graph::NodeId> nodes;
  std::vector<graph::RelationshipId> relationships;  // by slot, those that are read
  std::vector<Walked> walked;
  Batch* in = nullptr;
  uint32_t row = 0;
  graph::NodeId node(Slot slot) const { return nodes[static_cast<size_t>(slot)]; }
};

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
  bool sees_relationship() const { return sees_relationship_; }
  bool plain() const { return children_.empty() && filter_.empty(); }  // every neighbour counts as 1
  std::vector<ListReader>& edges() { return edges_; }

 private:
  // A run of neighbours whose matches are being counted.
  struct PendingRun {
    uint32_t owner;  // the place of its node among those that are counted
    graph::TypeId type;
    bool outgoing;
  };

  void count_degrees(std::span<const graph::NodeId> nodes);
  void count_matches(std::span<const graph::NodeId> nodes);
  void add_pending(const graph::NeighbourRun& run, uint32_t owner, graph::NodeId from);
  void count_pending(std::span<const graph::NodeId> owners);
  void subtract_ways_back(BranchNode& child, std::span<const graph::NodeId> owners);
  void multiply_pending();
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
  std::vector<PendingRun> runs_;
  // By pending neighbour; the first pending_ count.
  size_t pending_ = 0;
  std::vector<graph::NodeId> neighbours_;
  std::vector<uint32_t> run_of_;
  std::vector<uint64_t> products_, factors_;
};

class MultiwayLevel;

// A whole branch, from its edges to bound nodes down.
class BranchRoot {
 public:
  BranchRoot(Executor& executor, const CountedBranch& branch);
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
  uint64_t sum_strangers(const MultiwayLevel& level, const MultiwayBindings& bindings);
  bool mark_others(const MultiwayBindings& bindings);
  void find_last_nodes(const MultiwayLevel& level);
  uint64_t shared(graph::NodeId node, uint64_t ways, bool simple, const MultiwayBindings& bindings);

  uint64_t hanging(const MultiwayBindings& bindings);
  uint64_t tested(const MultiwayBindings& bindings, graph::NodeId from);
  uint64_t intersection(const MultiwayBindings& bindings);
  uint64_t probe_each(size_t walked, const MultiwayBindings& bindings);
  uint64_t match(graph::NodeId node, uint64_t ways, const MultiwayBindings& bindings);
  uint64_t exact_ways(size_t edge, graph::NodeId node, const MultiwayBindings& bindings);
  bool refused(graph::NodeId node, const MultiwayBindings& bindings);
  void collect_walked(const MultiwayEdge& edge, const MultiwayBindings& bindings, std::vector<Walked>* out) const;
  void find_specials(const MultiwayBindings& bindings);
  bool special(graph::NodeId node) const {
    return all_special_ || std::find(specials_.begin(), specials_.end(), node) != specials_.end();
  }
  uint64_t ways_to(size_t differs, graph::NodeId from, graph::NodeId node);

  QueryContext& context_;
  const CountedBranch& branch_;
  BranchNode node_;
  std::vector<ListReader> tests_;
  std::vector<NodeMarks> marks_, test_marks_, differs_marks_;
  std::vector<graph::NodeId> differs_last_;
  std::vector<Walked> forbidden_;
  std::vector<graph::RelationshipId> chosen_, between_;
  std::vector<graph::NodeId> specials_, done_, last_nodes_;
  std::vector<uint64_t> degrees_;
  bool unique_ = false, own_conflicts_ = false, all_special_ = false;
};

}  // namespace graft::cypher
