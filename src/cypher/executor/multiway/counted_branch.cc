#include "cypher/executor/multiway/counted_branch.h"

#include <algorithm>
#include <array>
#include <numeric>

#include "base/check.h"
#include "base/error_detail.h"
#include "cypher/executor/executor.h"

namespace graft::cypher {

using graph::NodeId;

void throw_too_many_matches() {
  throw_error({ErrorCode::kArithmetic, "integer overflow: a count of matches does not fit in 64 bits",
               ErrorDetail::kNumberOutOfRange});
}

namespace {

NodeCounts::Options counts_of(const QueryContext& context, SharedStates* shared, const void* owner) {
  constexpr uint64_t kShareOfMemory = 16;
  graph::DenseIds ids(context.view(), graph::EntityKind::kNode);
  const bool fits = ids.size() * NodeCounts::kBytesPerId <= context.memory().budget() / kShareOfMemory;
  return {fits ? std::move(ids) : graph::DenseIds(), shared, owner};
}

}  // namespace

NodeFilter::NodeFilter(Executor& executor, const MultiwayStep& step)
    : executor_(executor),
      step_(step),
      labels_(step),
      predicate_(&executor, executor.context(), step.predicates),
      batch_(executor.slot_count()) {}

void NodeFilter::start(const std::vector<ListReader>& edges, SharedStates* shared) {
  labels_.resolve(executor_.context(), edges);
  known_.start(counts_of(executor_.context(), shared, &step_.predicates));
}

bool NodeFilter::holds(NodeId node) {
  uint64_t known = known_.find(node);
  if (known == NodeCounts::kUnknown) test({&node, 1}, &known);
  return known != 0;
}

void NodeFilter::test(std::span<const NodeId> nodes, uint64_t* holds) {
  known_.look_up(nodes, holds, [this](std::span<const NodeId> unknown) {
    for (size_t at = 0; at < unknown.size(); at += kBatchRows)
      evaluate(unknown.subspan(at, std::min<size_t>(kBatchRows, unknown.size() - at)));
  });
}

void NodeFilter::evaluate(std::span<const NodeId> nodes) {
  QueryContext& context = executor_.context();
  std::ranges::copy(nodes, batch_.column(step_.node).set_words(Column::Form::kNodes, nodes.size()));
  batch_.size = static_cast<uint32_t>(nodes.size());
  rows_.clear();
  for (uint32_t row = 0; row < batch_.size; ++row) {
    if (labels_.have(context.view(), nodes[row])) rows_.push_back(row);
  }
  predicate_.filter(Frame{context, &batch_, 0, executor_.locals()}, &rows_);
  rows_.push_back(batch_.size);
  for (uint32_t row = 0, next = 0; row < batch_.size; ++row) {
    const uint32_t holds = rows_[next] == row ? 1 : 0;
    known_.put(nodes[row], holds);
    next += holds;
  }
}

BranchNode::BranchNode(Executor& executor, const CountedBranch& branch)
    : context_(executor.context()),
      branch_(branch),
      edges_(read_lists(context_, branch.step.edges)),
      filter_(executor, branch.step) {
  GRAFT_CHECK(!branch.step.edges.empty());
  for (const CountedBranch& child : branch.children) {
    children_.push_back(std::make_unique<BranchNode>(executor, child));
    sees_relationship_ |= child.unique_above;
  }
}

void BranchNode::start(SharedStates* shared) {
  for (ListReader& e : edges_) e.resolve();
  filter_.start(edges_, shared);
  totals_.start(counts_of(context_, shared, &branch_));
  for (auto& child : children_) child->start(shared);
}

uint64_t BranchNode::total(NodeId from) {
  uint64_t known = totals_.find(from);
  if (known == NodeCounts::kUnknown) totals({&from, 1}, &known);
  return known;
}

void BranchNode::totals(std::span<const NodeId> from, uint64_t* out) {
  totals_.look_up(from, out, [this](std::span<const NodeId> unknown) {
    if (plain() && !branch_.no_loop) count_degrees(unknown);
    else count_matches(unknown);
  });
}

void BranchNode::count_degrees(std::span<const NodeId> nodes) {
  const auto count = [this](std::span<const NodeId> ids) {
    sums_.resize(ids.size());
    edges_[0].degrees(ids, sums_);
    for (size_t i = 0; i < ids.size(); ++i) totals_.put(ids[i], sums_[i]);
  };
  const graph::GraphView& view = context_.view();
  if (!totals_.is_crowded() || !view.is_version() || view.restriction() != nullptr) return count(nodes);
  std::array<NodeId, 256> range{};
  for (const NodeId node : nodes) {
    if (totals_.find(node) != NodeCounts::kUnknown) continue;
    QueryContext::tick();
    std::iota(range.begin(), range.end(), node - node % range.size());
    count(range);
  }
}

void BranchNode::count_matches(std::span<const NodeId> nodes) {
  sums_.assign(nodes.size(), 0);
  pending_.clear();
  graph::NeighbourBatch lists;
  lists.start(context_.view(), nodes, edges_[0].edge.direction, edges_[0].ids());
  graph::NeighbourCursor cursor;
  graph::NeighbourRun run;
  for (uint32_t owner = 0; owner < nodes.size() && edges_[0].known; ++owner) {
    lists.open(owner, &cursor);
    while (cursor.next(&run)) {
      add_pending(run, owner, nodes[owner]);
      if (pending_.size >= kBatchRows) add_weights(&pending_, nodes, sums_.data());
    }
  }
  add_weights(&pending_, nodes, sums_.data());
  for (size_t i = 0; i < nodes.size(); ++i) totals_.put(nodes[i], sums_[i]);
}

inline void BranchNode::add_pending(const graph::NeighbourRun& run, uint32_t owner, NodeId from) {
  if (pending_.nodes.size() < pending_.size + run.count) {
    pending_.nodes.resize(2 * (pending_.size + run.count));
    pending_.run_of.resize(pending_.nodes.size());
  }
  const bool outgoing = run.direction == graph::Direction::kOutgoing;
  const bool skip_loops = branch_.no_loop || (!outgoing && edges_[0].edge.direction == graph::Direction::kBoth);
  const NodeId skipped = skip_loops ? from : graph::kNoId;
  const auto number = static_cast<uint32_t>(pending_.runs.size());
  pending_.runs.push_back({owner, run.type, outgoing});
  size_t end = pending_.size;
  for (uint32_t i = 0; i < run.count; ++i) {
    const NodeId node = run.neighbour(i);
    pending_.nodes[end] = node;
    pending_.run_of[end] = number;
    end += node != skipped ? 1 : 0;
  }
  pending_.size = end;
}

void BranchNode::add_weights(PendingNeighbours* pending, std::span<const NodeId> owners, uint64_t* sums) {
  context_.check();
  products_.assign(pending->size, 1);
  factors_.resize(pending->size);
  if (!filter_.empty()) {
    filter_.test({pending->nodes.data(), pending->size}, factors_.data());
    multiply(pending);
  }
  for (const auto& child : children_) {
    child->totals({pending->nodes.data(), pending->size}, factors_.data());
    if (child->branch_.unique_above) subtract_ways_back(*child, *pending, owners);
    multiply(pending);
  }
  for (size_t i = 0; i < pending->size; ++i) {
    uint64_t& sum = sums[pending->runs[pending->run_of[i]].owner];
    sum = checked_sum(sum, products_[i]);
  }
  pending->clear();
}

// Which relationship of the run it was does not matter, only its type and ends.
void BranchNode::subtract_ways_back(BranchNode& child, const PendingNeighbours& pending,
                                    std::span<const NodeId> owners) {
  const graph::Direction onward = child.edges_[0].edge.direction;
  // A leaf without a filter loses exactly the way back, if that has one of its types.
  const std::span<const graph::TypeId> types = child.edges_[0].ids();
  const bool loses_one = child.plain() && child.edges_[0].known && !child.branch_.no_loop;
  for (size_t i = 0; i < pending.size; ++i) {
    const PendingNeighbours::Run& run = pending.runs[pending.run_of[i]];
    const NodeId from = owners[run.owner], node = pending.nodes[i];
    if (from != node && onward == (run.outgoing ? graph::Direction::kOutgoing : graph::Direction::kIncoming)) continue;
    if (loses_one) {
      factors_[i] -= types.empty() || std::ranges::count(types, run.type) > 0 ? 1 : 0;
      continue;
    }
    factors_[i] = child.less(factors_[i], node, {0, run.type, run.outgoing ? from : node, run.outgoing ? node : from});
  }
}

// Drops the neighbours without a match, so that nothing more is evaluated for them.
void BranchNode::multiply(PendingNeighbours* pending) {
  const size_t size = pending->size;
  size_t kept = 0;
  for (size_t i = 0; i < size; ++i) {
    pending->nodes[kept] = pending->nodes[i];
    pending->run_of[kept] = pending->run_of[i];
    products_[kept] = checked_product(products_[i], factors_[i]);
    kept += factors_[i] != 0 ? 1 : 0;
  }
  pending->size = kept;
}

uint64_t BranchNode::weight(NodeId node, const Walked& over) {
  if (!filter_.empty() && !filter_.holds(node)) return 0;
  return below(node, &over);
}

uint64_t BranchNode::weight(NodeId node) {
  if (!filter_.empty() && !filter_.holds(node)) return 0;
  return below(node, nullptr);
}

uint64_t BranchNode::below(NodeId node, const Walked* over) {
  uint64_t out = 1;
  for (auto& child : children_) {
    uint64_t matches = child->total(node);
    if (child->branch_.unique_above) matches = child->less(matches, node, *over);
    if (matches == 0) return 0;
    out = checked_product(out, matches);
  }
  return out;
}

// total(parent) without the match that goes back over `over`.
uint64_t BranchNode::less(uint64_t total, NodeId parent, const Walked& over) {
  if (!edges_[0].leads_over(parent, over)) return total;
  const NodeId node = over.start == parent ? over.end : over.start;
  if (branch_.no_loop && node == parent) return total;
  return total - weight(node, over);
}

}  // namespace graft::cypher
