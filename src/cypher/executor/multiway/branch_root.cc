// The root of a counted branch: its edges to bound nodes, and the constraints that involve them.

#include <algorithm>
#include <utility>

#include "base/check.h"
#include "cypher/executor/executor.h"
#include "cypher/executor/multiway/counted_branch.h"
#include "cypher/executor/multiway/multiway_level.h"
#include "cypher/executor/walked.h"
#include "cypher/functions/foreign_entities.h"

namespace graft::cypher {

using graph::NodeId;

BranchRoot::BranchRoot(Executor& executor, const CountedBranch& branch, uint64_t* work)
    : context_(executor.context()),
      branch_(branch),
      node_(executor, branch),
      sets_(context_, branch.step, node_.edges(), work),
      correlated_(executor, branch.step, branch.correlated),
      subtracts_(branch.step.edges.size() == 1 && branch.correlated.empty() &&
                 std::ranges::all_of(branch.step.tests, &MultiwayEdge::negated)) {
  GRAFT_CHECK(branch.correlated.empty() || branch.step.edges.size() == 1);
  for (size_t i = 0; i < branch.step.differs.size(); ++i) differs_sets_.emplace_back(node_.edges()[0], work, true);
  for (const MultiwayEdge& e : branch.step.edges) {
    unique_ |= !e.unique_with.empty() || !e.unique_slots.empty();
    for (const MultiwayEdge& other : branch.step.edges) {
      own_conflicts_ |= std::find(e.unique_with.begin(), e.unique_with.end(), other.id) != e.unique_with.end();
    }
  }
}

void BranchRoot::start(SharedStates* shared) {
  node_.start(shared);
  sets_.start();
  for (NeighbourSet& set : differs_sets_) set.forget();
}

Slot BranchRoot::hangs_from() const { return subtracts_ ? branch_.step.edges[0].from : kNoSlot; }

bool BranchRoot::depends_on_one_node() const {
  return subtracts_ && sets_.refuses_none() && branch_.step.edges[0].unique_slots.empty();
}

uint64_t BranchRoot::count(const MultiwayBindings& bindings) {
  context_.tick();
  if (subtracts_) return subtract_refused(bindings);
  if (branch_.step.edges.size() > 1) return intersection(bindings);
  begin_listing();
  list(bindings);
  weigh_listed();
  return sums_[0];
}

// Collects the relationships that the edge must not use again.
void BranchRoot::collect_walked(const MultiwayEdge& edge, const MultiwayBindings& bindings,
                                std::vector<Walked>* out) const {
  out->clear();
  const auto add = [&](const Walked& r) {
    const bool there = std::any_of(out->begin(), out->end(), [&](const Walked& other) { return other.id == r.id; });
    if (r.id != graph::kNoId && !there) out->push_back(r);
  };
  for (int other : edge.unique_with) add(bindings.walked[static_cast<size_t>(other)]);
  const auto add_value = [&](const graph::Value& v) {
    if (v.type() != graph::ValueType::kRelationship) return;
    require_own(v.word());
    const graph::RelationshipRecord record = context_.view().relationship(v.as_relationship());
    add({v.as_relationship(), record.type, record.start, record.end});
  };
  for (Slot slot : edge.unique_slots) {
    const graph::Value v = bindings.in->column(slot).get(bindings.row);
    add_value(v);
    if (v.type() != graph::ValueType::kList) continue;
    for (const graph::Value& item : v.as_list()) add_value(item);
  }
}

// ---- One edge, and few refused neighbours -------------------------------------------------------------------------

// All matches, minus those over forbidden relationships, at the nodes of `differs`, and at those of each negated test.
uint64_t BranchRoot::subtract_refused(const MultiwayBindings& bindings) {
  const MultiwayStep& step = branch_.step;
  const ListReader& edge = node_.edges()[0];
  const NodeId from = bindings.node(edge.edge.from);
  uint64_t out = node_.total(from);
  if (out == 0) return 0;
  if (unique_) collect_walked(edge.edge, bindings, &forbidden_);
  for (const Walked& r : forbidden_) {
    if (edge.leads_over(from, r)) out -= node_.weight(r.start == from ? r.end : r.start, r);
  }
  sets_.open(bindings);
  constexpr uint64_t kShort = NeighbourSet::kSearchCost;
  if (!step.tests.empty() && edge.rough_length(from, kShort) <= kShort) return out - refused_in_list(from, bindings);
  for (size_t i = 0; i < step.differs.size(); ++i) {
    const NodeId node = bindings.node(step.differs[i]);
    const auto earlier = std::span(step.differs).first(i);
    if (std::ranges::none_of(earlier, [&](Slot slot) { return bindings.node(slot) == node; }))
      out -= matches_at(i, from, node);
  }
  for (size_t i = 0; i < step.tests.size(); ++i) {
    sets_.of_test(i).meet(edge, from, [&](NodeId node, const Walked& over) {
      if (!is_forbidden(over.id) && !sets_.refuses(node, bindings, i)) out -= node_.weight(node, over);
    });
  }
  return out;
}

// Reads a short list once, for all constraints.
uint64_t BranchRoot::refused_in_list(NodeId from, const MultiwayBindings& bindings) {
  for (size_t i = 0; i < branch_.step.tests.size(); ++i) sets_.of_test(i).expect(1);
  uint64_t out = 0;
  node_.edges()[0].each(from, [&](const graph::NeighbourRun& run, NodeId node, uint32_t i) {
    if (sets_.refuses(node, bindings) && !is_forbidden(run.relationship(i))) [[unlikely]]
      out += node_.weight(node, walked_of(run, from, node, i));
  });
  return out;
}

// Those at the node of one of `differs`, over relationships that are not forbidden.
uint64_t BranchRoot::matches_at(size_t differs, NodeId from, NodeId node) {
  if (!node_.sees_relationship() && forbidden_.empty()) {
    differs_sets_[differs].open(node);
    const uint64_t ways = differs_sets_[differs].count(from);
    return ways == 0 ? 0 : ways * node_.weight(node);
  }
  uint64_t out = 0;
  node_.edges()[0].between(from, node, &between_);
  for (const graph::RelationshipId id : between_) {
    if (is_forbidden(id)) continue;
    const graph::RelationshipRecord record = context_.view().relationship(id);
    out += node_.weight(node, {id, record.type, record.start, record.end});
  }
  return out;
}

// ---- One edge, and any constraints: the neighbours are listed, then filtered and weighed in columns ---------------

void BranchRoot::begin_listing() {
  listed_.nodes.resize(kBatchRows);
  listed_.run_of.resize(kBatchRows);
  listed_over_.resize(kBatchRows);
  listed_.clear();
  correlated_.clear();
  owners_.clear();
  sums_.clear();
}

void BranchRoot::list(const MultiwayBindings& bindings) {
  const ListReader& edge = node_.edges()[0];
  const NodeId from = bindings.node(edge.edge.from);
  owners_.push_back(from);
  sums_.push_back(0);
  if (from == graph::kNoId || !edge.known) return;
  if (unique_) collect_walked(edge.edge, bindings, &forbidden_);
  sets_.open(bindings);
  if (NeighbourSet* required = sets_.smallest()) {
    required->meet(edge, from, [&](NodeId node, const Walked& over) {
      list_run({.type = over.type,
                .direction = over.start == from ? graph::Direction::kOutgoing : graph::Direction::kIncoming,
                .count = 1,
                .wide = true,
                .neighbours = reinterpret_cast<const char*>(&node),
                .relationships = reinterpret_cast<const char*>(&over.id)},
               bindings);
    });
  } else {
    graph::NeighbourCursor cursor;
    graph::NeighbourRun run;
    edge.view().expand(from, edge.edge.direction, edge.ids(), &cursor);
    while (cursor.next(&run)) list_run(run, bindings);
  }
  correlated_.extend(bindings, static_cast<uint32_t>(listed_.size));
}

// Of the last owner.
void BranchRoot::list_run(const graph::NeighbourRun& run, const MultiwayBindings& bindings) {
  const bool outgoing = run.direction == graph::Direction::kOutgoing, free = sets_.refuses_none();
  const bool skips_loops = !outgoing && branch_.step.edges[0].direction == graph::Direction::kBoth;
  const NodeId skipped = skips_loops ? owners_.back() : graph::kNoId;
  NodeId* const nodes = listed_.nodes.data();
  graph::RelationshipId* const over = listed_over_.data();
  for (uint32_t i = 0; i < run.count;) {
    QueryContext::tick();
    const size_t first = listed_.size, end = std::min<size_t>(run.count, i + kBatchRows - first);
    size_t size = first;
    for (; i < end; ++i) {
      const NodeId node = nodes[size] = run.neighbour(i);
      const graph::RelationshipId id = over[size] = run.relationship(i);
      size += node != skipped && !is_forbidden(id) && (free || !sets_.refuses(node, bindings)) ? 1 : 0;
    }
    if (size == first) continue;
    std::fill_n(&listed_.run_of[first], size - first, static_cast<uint32_t>(listed_.runs.size()));
    listed_.runs.push_back({static_cast<uint32_t>(owners_.size() - 1), run.type, outgoing});
    listed_.size = size;
    if (size < kBatchRows) continue;
    correlated_.extend(bindings, kBatchRows);
    weigh_listed();
  }
}

void BranchRoot::weigh_listed() {
  if (listed_.size == 0) return;
  if (!correlated_.empty()) {
    const MultiwayEdge& edge = branch_.step.edges[0];
    std::copy_n(listed_.nodes.data(), listed_.size, correlated_.nodes());
    if (edge.relationship != kNoSlot) std::copy_n(listed_over_.data(), listed_.size, correlated_.relationships(edge));
    size_t kept = 0;
    for (const uint32_t row : correlated_.filter()) {
      listed_.nodes[kept] = listed_.nodes[row];
      listed_.run_of[kept++] = listed_.run_of[row];
    }
    listed_.size = kept;
  }
  correlated_.clear();
  node_.add_weights(&listed_, owners_, sums_.data());
}

// ---- Several edges: the common neighbours of the bound nodes ------------------------------------------------------

uint64_t BranchRoot::intersection(const MultiwayBindings& bindings) {
  sets_.open(bindings);
  begin_intersection(bindings);
  uint64_t out = 0;
  sets_.each_neighbour(bindings, [&](NodeId node, const Walked&) { out = checked_sum(out, shared(node, bindings)); });
  return out;
}

void BranchRoot::begin_intersection(const MultiwayBindings& bindings) {
  if (!unique_) return;
  done_.clear();
  find_specials(bindings);
}

// A relationship can appear twice only between two bound nodes, or if two edges leave the same node in one direction.
void BranchRoot::find_specials(const MultiwayBindings& bindings) {
  specials_.clear();
  all_special_ = false;
  const std::vector<MultiwayEdge>& edges = branch_.step.edges;
  for (size_t i = 0; i < edges.size(); ++i) {
    all_special_ |= !edges[i].unique_slots.empty();
    const NodeId from = bindings.node(edges[i].from);
    specials_.push_back(from);
    for (size_t j = 0; own_conflicts_ && j < i; ++j) {
      const bool opposite =
          edges[i].direction != edges[j].direction && edges[i].direction == reversed(edges[j].direction);
      all_special_ |= bindings.node(edges[j].from) == from && !opposite;
    }
    for (int other : edges[i].unique_with) {
      const Walked& r = bindings.walked[static_cast<size_t>(other)];
      if (r.id == graph::kNoId) continue;
      for (NodeId end : {r.start, r.end}) {
        if (std::find(specials_.begin(), specials_.end(), end) == specials_.end()) specials_.push_back(end);
      }
    }
  }
}

// The matches over one relationship of the last edge.
uint64_t BranchRoot::shared(NodeId node, const MultiwayBindings& bindings) {
  uint64_t ways = sets_.ways(node);
  if (ways == 0 || sets_.refuses(node, bindings)) return 0;
  const uint64_t weight = node_.plain() ? 1 : node_.weight(node);
  if (weight == 0) return 0;
  if (unique_ && special(node)) {  // counted whole, with all its relationships, at its first appearance
    if (done_.count(node) > 0) return 0;
    done_.add(node);
    chosen_.clear();
    ways = exact_ways(0, node, bindings);
  }
  return checked_product(ways, weight);
}

// In how many ways `edge` and the edges after it can reach the node without using a relationship twice.
uint64_t BranchRoot::exact_ways(size_t edge, NodeId node, const MultiwayBindings& bindings) {
  if (edge == node_.edges().size()) return 1;
  const ListReader& reader = node_.edges()[edge];
  std::vector<graph::RelationshipId> candidates;
  reader.between(bindings.node(reader.edge.from), node, &candidates);
  std::vector<Walked> forbidden;
  collect_walked(reader.edge, bindings, &forbidden);
  uint64_t out = 0;
  for (graph::RelationshipId id : candidates) {
    if (std::any_of(forbidden.begin(), forbidden.end(), [&](const Walked& r) { return r.id == id; })) continue;
    bool taken = false;
    for (size_t i = 0; i < edge && !taken; ++i) {
      const std::vector<int>& with = reader.edge.unique_with;
      taken = chosen_[i] == id && std::find(with.begin(), with.end(), node_.edges()[i].edge.id) != with.end();
    }
    if (taken) continue;
    chosen_.push_back(id);
    out += exact_ways(edge + 1, node, bindings);
    chosen_.pop_back();
  }
  return out;
}

// ---- All candidates of a step at once -----------------------------------------------------------------------------

// Of several edges, only the last may lead to the step's node: the neighbours by the others are marked once.
bool BranchRoot::sums_over(Slot last) const {
  const MultiwayStep& step = branch_.step;
  if (step.edges.size() == 1) return true;
  const auto from_last = [&](const MultiwayEdge& e) { return e.from == last; };
  return step.tests.empty() && from_last(step.edges.back()) &&
         std::none_of(step.edges.begin(), step.edges.end() - 1, from_last);
}

uint64_t BranchRoot::sum_over(const MultiwayLevel& level, MultiwayBindings* bindings) {
  if (level.candidates().empty()) return 0;
  const uint64_t out = branch_.step.edges.size() == 1 ? sum_hanging(level, bindings) : sum_shared(level, bindings);
  level.unbind(bindings);
  return out;
}

void BranchRoot::find_last_nodes(const MultiwayLevel& level) {
  last_nodes_.clear();
  for (const MultiwayLevel::Candidate& c : level.candidates()) last_nodes_.push_back(c.node);
}

void BranchRoot::prefetch_lists(size_t candidate) {
  constexpr size_t kAtOnce = graph::GraphView::kPrefetchNodes, kFewest = 8;
  if (candidate % kAtOnce != 0 || last_nodes_.size() - candidate < kFewest) return;
  context_.view().prefetch_adjacency(std::span(last_nodes_).subspan(candidate), branch_.step.edges.back().direction);
}

uint64_t BranchRoot::sum_hanging(const MultiwayLevel& level, MultiwayBindings* bindings) {
  const std::vector<MultiwayLevel::Candidate>& candidates = level.candidates();
  const bool reads_their_lists =
      branch_.step.edges[0].from == level.node() && (!subtracts_ || !branch_.step.tests.empty());
  if (reads_their_lists) find_last_nodes(level);
  if (!subtracts_) begin_listing();
  uint64_t out = 0;
  for (size_t c = 0; c < candidates.size(); ++c) {
    context_.tick();
    if (reads_their_lists) prefetch_lists(c);
    level.bind(c, bindings);
    if (subtracts_) out = checked_sum(out, checked_product(candidates[c].times, subtract_refused(*bindings)));
    else list(*bindings);
  }
  if (subtracts_) return out;
  weigh_listed();
  for (size_t c = 0; c < candidates.size(); ++c) out = checked_sum(out, checked_product(candidates[c].times, sums_[c]));
  return out;
}

// Most candidates share no neighbour with the other bound nodes, and are not even bound.
uint64_t BranchRoot::sum_shared(const MultiwayLevel& level, MultiwayBindings* bindings) {
  const ListReader& walked = node_.edges().back();
  sets_.open(*bindings);
  NeighbourSet& others = *sets_.smallest();
  if (others.size() == 0 || !walked.known) return 0;
  find_last_nodes(level);
  degrees_.resize(last_nodes_.size());
  walked.view().everything().degrees(last_nodes_, walked.edge.direction, {}, degrees_);
  const bool marked = others.expect(last_nodes_.size());
  const uint64_t few = NeighbourSet::kSearchCost * others.size();
  uint64_t out = 0;
  for (size_t c = 0; c < last_nodes_.size(); ++c) {
    context_.tick();
    prefetch_lists(c);
    uint64_t sum = 0;
    if (!marked || degrees_[c] > few) [[unlikely]] {  // one of them is a hub
      level.bind(c, bindings);
      sum = intersection(*bindings);
    } else {
      bool bound = !unique_ && sets_.refuses_none();
      others.scan(walked, last_nodes_[c], [&](NodeId node, const Walked&) {
        if (!std::exchange(bound, true)) {
          level.bind(c, bindings);
          begin_intersection(*bindings);
        }
        sum = checked_sum(sum, shared(node, *bindings));
      });
    }
    if (sum > 0) out = checked_sum(out, checked_product(level.candidates()[c].times, sum));
  }
  return out;
}

}  // namespace graft::cypher
