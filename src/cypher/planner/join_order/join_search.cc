#include "cypher/planner/join_order/join_search.h"

#include <algorithm>
#include <bit>
#include <cmath>
#include <map>

#include "base/check.h"
#include "cypher/planner/join_order/hints.h"

namespace graft::cypher {

namespace {

constexpr double kFewest = 0.01;        // rows; an empty set may not stay empty
constexpr double kIntoCost = 3;         // of finding the relationships between two nodes; passing a row on costs 1
constexpr double kPathSearchCost = 50;  // a shortest path

bool is_node_label(const Expr* e) {
  std::vector<std::string> names;
  return e->kind == ExprKind::kHasLabels && e->children[0]->kind == ExprKind::kVariable &&
         plain_alternatives(e->labels, &names);
}

bool binds_any_of(const GraphEdge& e, const SlotSet& slots) {
  return slots.contains(e.slot) ||
         std::any_of(e.binds.begin(), e.binds.end(), [&](Slot s) { return slots.contains(s); });
}

}  // namespace

// In tests: multiplies the cost by a random factor between a millionth and a million.
double JoinInputs::shaken(double cost, uint64_t salt) const {
  if (shake == 0) return cost;
  uint64_t x = (salt + 1) * 0x9E3779B97F4A7C15u + shake * 0xD1B54A32D192ED03u;
  x ^= x >> 31;
  x *= 0xBF58476D1CE4E5B9u;
  x ^= x >> 29;
  return (cost + 1) * std::pow(10.0, static_cast<double>(x % 1'000) / 1'000 * 12 - 6);
}

bool JoinSearch::Way::better_than(const Way& other, double runs) const {
  if (other.kind == kNone) return true;
  const int here = std::popcount(hints), there = std::popcount(other.hints);
  return here != there ? here > there : cost + (conflict_cost - other.conflict_cost) / runs < other.cost;
}

JoinSearch::JoinSearch(const JoinInputs& inputs, const QueryGraph& g, const MatchState& start, const JoinPart& part)
    : inputs_(inputs), g_(g), start_(start), edges_(part.edges), nodes_(part.nodes) {
  GRAFT_CHECK(edges_.size() < 32 && nodes_.size() <= 32);  // a bit each in a Set
  for (size_t i = 0; i < nodes_.size(); ++i) {
    if (start.bound.contains(nodes_[i])) bound_ |= 1u << i;
  }
  for (size_t i = 0; i < edges_.size(); ++i) {
    const GraphEdge& e = g.edges[static_cast<size_t>(edges_[i])];
    const Set ends = 1u << position(e.from) | 1u << position(e.to);
    bool fixed = e.bound || (ends & bound_) != 0;
    step_needs_.push_back(0);
    for (Slot slot : read_by_steps(e)) {
      fixed |= start.bound.contains(slot);
      if (const int at = position(slot); at >= 0 && e.kind != EdgeKind::kSelected) step_needs_.back() |= 1u << at;
    }
    if (fixed) fixed_ |= 1u << i;
  }
  table_.rows = start.rows;
  lone_.lone = true;
  estimate_nodes();
  find_leaves(&table_);
  for (size_t i = 0; i < edges_.size(); ++i) estimate_edge(i);
  take_predicates();
  for (size_t i = 0; i < nodes_.size() && inputs.estimates.has_samples(); ++i) estimate_skew(i);
}

int JoinSearch::position(Slot node) const {
  const auto at = std::find(nodes_.begin(), nodes_.end(), node);
  return at == nodes_.end() ? -1 : static_cast<int>(at - nodes_.begin());
}

// ---- Estimates ----------------------------------------------------------------------------------------------------

void JoinSearch::estimate_nodes() {
  node_rows_.assign(nodes_.size(), 1);
  correlated_share_.assign(nodes_.size(), 1);
  for (size_t i = 0; i < nodes_.size(); ++i) {
    if ((bound_ >> i & 1) != 0) continue;
    std::vector<LeafChoice> leaves;
    inputs_.paths.node_leaves(g_, nodes_[i], start_, &leaves);
    std::vector<int> own;  // predicates about this node alone
    for (size_t p = 0; p < g_.predicates.size(); ++p) {
      SlotSet needs = g_.predicates[p].needs;
      std::erase_if(needs, [&](Slot slot) { return start_.bound.contains(slot); });
      if (!start_.predicate_done[p] && needs == SlotSet{nodes_[i]} && !is_node_label(g_.predicates[p].expression))
        own.push_back(static_cast<int>(p));
    }
    const auto share_without = [&](const std::vector<int>& solved) {
      std::vector<Expr*> rest;
      for (int p : own) {
        if (std::ranges::count(solved, p) == 0) rest.push_back(g_.predicates[static_cast<size_t>(p)].expression);
      }
      return inputs_.estimates.selectivity(rest);
    };
    // The labels include those implied by its relationships
    double fewest = inputs_.estimates.nodes_with(inputs_.estimates.labels_of(g_, nodes_[i])) * share_without({});
    for (LeafChoice& leaf : leaves) {
      leaf.solved.insert(leaf.solved.end(), leaf.narrowed_by.begin(), leaf.narrowed_by.end());
      fewest = std::min(fewest, leaf.rows * share_without(leaf.solved));
    }
    node_rows_[i] = std::max(fewest, kFewest);
    for (const int p : own) {
      const GraphPredicate& predicate = g_.predicates[static_cast<size_t>(p)];
      if (predicate.needs.size() > 1)
        correlated_share_[i] *= std::max(1e-9, inputs_.estimates.selectivity({predicate.expression}));
    }
  }
  for (int edge : edges_) {  // a bound relationship determines its ends
    const GraphEdge& e = g_.edges[static_cast<size_t>(edge)];
    if (e.bound)
      node_rows_[static_cast<size_t>(position(e.from))] = node_rows_[static_cast<size_t>(position(e.to))] = 1;
  }
}

// The average number of relationships between a node at one end and a node at the other: the share of all pairs that
// remains.
void JoinSearch::estimate_edge(size_t i) {
  const GraphEdge& e = g_.edges[static_cast<size_t>(edges_[i])];
  degrees_.push_back({inputs_.estimates.steps_from(g_, e, false), inputs_.estimates.steps_from(g_, e, true)});
  edge_factor_.push_back(inputs_.estimates.expand_rows(g_, e, false, true));
}

// Skew changes the rows of each set that has both of two edges, as a predicate on those edges would.
void JoinSearch::estimate_skew(size_t node) {
  const auto edge = [&](size_t i) -> const GraphEdge& { return g_.edges[static_cast<size_t>(edges_[i])]; };
  std::optional<size_t> previous;
  for (size_t i = 0; i < edges_.size(); ++i) {
    if (edge(i).from != nodes_[node] && edge(i).to != nodes_[node]) continue;
    if (previous)
      predicates_.push_back(
          {0, 1u << *previous | 1u << i, inputs_.estimates.skew_factor(g_, edge(*previous), edge(i), nodes_[node])});
    previous = i;
  }
}

void JoinSearch::take_predicates() {
  std::map<std::pair<Set, Set>, std::vector<Expr*>> groups;  // by the nodes and edges that they read
  for (size_t p = 0; p < g_.predicates.size(); ++p) {
    if (start_.predicate_done[p]) continue;
    Predicate predicate;
    bool here = true;
    for (Slot slot : g_.predicates[p].needs) {
      if (start_.bound.contains(slot)) continue;
      const int node = position(slot);
      Set edges = 0;
      for (size_t i = 0; i < edges_.size(); ++i) {
        const GraphEdge& e = g_.edges[static_cast<size_t>(edges_[i])];
        if (e.slot == slot || std::find(e.binds.begin(), e.binds.end(), slot) != e.binds.end()) edges |= 1u << i;
      }
      here &= node >= 0 || edges != 0;
      if (node >= 0) predicate.nodes |= 1u << node;
      predicate.edges |= edges;
    }
    if (!here || (predicate.edges == 0 && std::popcount(predicate.nodes) < 2)) continue;
    groups[{predicate.nodes, predicate.edges}].push_back(g_.predicates[p].expression);
  }
  for (const auto& [reads, group] : groups)
    predicates_.push_back({reads.first, reads.second, inputs_.estimates.selectivity(group)});
}

JoinSearch::Set JoinSearch::nodes_of(Set edges) const {
  Set out = 0;
  for (size_t i = 0; i < edges_.size(); ++i) {
    if ((edges >> i & 1) == 0) continue;
    const GraphEdge& e = g_.edges[static_cast<size_t>(edges_[i])];
    out |= 1u << position(e.from) | 1u << position(e.to);
  }
  return out;
}

// For one of the rows so far.
double JoinSearch::rows_of(Set edges, Set nodes) const {
  double out = 1;
  for (size_t i = 0; i < nodes_.size(); ++i) out *= (nodes >> i & 1) != 0 ? node_rows_[i] : 1;
  for (size_t i = 0; i < edges_.size(); ++i) out *= (edges >> i & 1) != 0 ? edge_factor_[i] : 1;
  for (const Predicate& p : predicates_) {
    if ((p.nodes & ~nodes) == 0 && (p.edges & ~edges) == 0) out *= p.selectivity;
  }
  return std::max(out, 1e-6);
}

// ---- Ways ---------------------------------------------------------------------------------------------------------

// For a row whose key fails, a seek's fallback cannot follow a path back to the earlier clauses, so it returns every
// entity, and each of them starts a search. If an earlier clause singles out a node, that node is the safe start.
bool JoinSearch::would_fail_dearly(const LeafChoice& leaf) const {
  const auto is_path = [&](int edge) { return g_.edges[static_cast<size_t>(edge)].kind != EdgeKind::kSimple; };
  if (!leaf.may_fail || std::ranges::none_of(edges_, is_path)) return false;
  const auto is_singled_out = [&](Slot node) {
    const int at = position(node);
    return at >= 0 && node != leaf.node && node_rows_[static_cast<size_t>(at)] <= kKeyRows;
  };
  return std::ranges::any_of(leaf.narrowed_by, [&](int predicate) {
    return std::ranges::any_of(g_.predicates[static_cast<size_t>(predicate)].guard, is_singled_out);
  });
}

// The best way to enter the part at each of its nodes and relationships.
void JoinSearch::find_leaves(Table* table) {
  MatchState state = start_;
  state.alone = start_.alone || table->lone;
  if (table->lone) state.bound.clear();
  for (LeafChoice& leaf : inputs_.paths.leaves(g_, state)) {
    const bool ours =
        leaf.edge >= 0 ? std::find(edges_.begin(), edges_.end(), leaf.edge) != edges_.end() : position(leaf.node) >= 0;
    if (!ours || would_fail_dearly(leaf)) continue;
    leaf.hints = hints_followed(leaf, g_, inputs_.goal.hints, inputs_.catalog);
    table->leaves.push_back(std::move(leaf));
  }
}

void JoinSearch::consider(Way* best, Way way, uint64_t salt) const {
  way.cost = inputs_.shaken(way.cost, salt);
  if (way.better_than(*best, start_.runs)) *best = way;
}

// Of equal costs the narrower scan wins. A relationship scan also looks up two ends, unless their labels can be proved.
// It makes up for that if properties are read: it finds them in order, while an expansion jumps among them.
double JoinSearch::leaf_cost(const LeafChoice& leaf) const {
  if (leaf.op != PlanOp::kRelationshipScan) return leaf.cost + (leaf.op == PlanOp::kAllNodesScan ? 0.2 : 0);
  const bool in_order = inputs_.estimates.fixed_graph() && g_.edges[static_cast<size_t>(leaf.edge)].read;
  return in_order ? leaf.cost : 1.5 * leaf.cost;
}

void JoinSearch::fill(Table* table, bool joins) {
  table->sets.assign(size_t{1} << edges_.size(), Way());
  table->nodes.assign(nodes_.size(), Way());
  table->set_rows.resize(table->sets.size());
  for (Set set = 0; set < table->sets.size(); ++set)
    table->set_rows[set] = rows_of(set, nodes_of(set) | (table->lone ? 0 : bound_));
  if (!table->lone && bound_ != 0) {
    table->sets[0].kind = Way::kStart;
    table->sets[0].nodes = bound_;
  }
  for (const int edge : edges_) {
    if (!table->lone && g_.edges[static_cast<size_t>(edge)].bound) table->sets[0].kind = Way::kStart;
  }
  const bool anchored = table->sets[0].kind == Way::kStart;
  for (size_t i = 0; i < table->leaves.size() && !anchored; ++i) {
    const LeafChoice& leaf = table->leaves[i];
    Way way;
    way.kind = Way::kLeaf;
    way.leaf = static_cast<int>(i);
    way.hints = leaf.hints;
    way.cost = table->rows * leaf_cost(leaf);
    way.conflict_cost = inputs_.shake == 0 ? leaf.conflict_cost : 0;
    if (leaf.edge < 0) {
      const int node = position(leaf.node);
      if ((bound_ >> node & 1) != 0) continue;
      way.nodes = 1u << node;
      consider(&table->nodes[static_cast<size_t>(node)], way, i);
      continue;
    }
    const auto edge = static_cast<size_t>(std::find(edges_.begin(), edges_.end(), leaf.edge) - edges_.begin());
    if ((fixed_ >> edge & 1) != 0) continue;
    way.nodes = nodes_of(1u << edge);
    consider(&table->sets[size_t{1} << edge], way, i);
  }
  for (Set set = 1; set < table->sets.size(); ++set) {
    for (size_t edge = 0; edge < edges_.size(); ++edge) {
      if ((set >> edge & 1) == 0 || (table->lone && (fixed_ >> edge & 1) != 0)) continue;
      const Set before = set & ~(1u << edge);
      if (table->sets[before].kind != Way::kNone) expand(table, set, edge, table->sets[before], before, -1);
      for (size_t node = 0; before == 0 && node < nodes_.size(); ++node) {
        if (table->nodes[node].kind != Way::kNone)
          expand(table, set, edge, table->nodes[node], 0, static_cast<int>(node));
      }
    }
    if (joins && (edges_.size() <= kExactEdges || table->sets[set].kind != Way::kNone)) join(table, set);
  }
}

// Considers one more relationship, from a bound node.
void JoinSearch::expand(Table* table, Set set, size_t edge, const Way& before, Set before_set, int before_node) {
  const GraphEdge& e = g_.edges[static_cast<size_t>(edges_[edge])];
  const Set from = 1u << position(e.from), to = 1u << position(e.to);
  const bool has_from = (before.nodes & from) != 0, has_to = (before.nodes & to) != 0;
  if ((step_needs_[edge] & ~before.nodes) != 0) return;
  for (size_t other = 0; other < edges_.size() && !e.needs.empty(); ++other) {
    if ((before_set >> other & 1) == 0 && binds_any_of(g_.edges[static_cast<size_t>(edges_[other])], e.needs)) return;
  }
  if (e.bound ? table->lone : e.needs_both_ends ? !has_from || !has_to : !has_from && !has_to) return;
  const double rows = table->rows * rows_of(before_set, before.nodes),
               after = table->rows * rows_of(set, before.nodes | from | to);
  for (const bool reversed : {false, true}) {
    if (reversed && (e.bound || e.needs_both_ends || from == to)) continue;
    if (!e.bound && !(reversed ? has_to : has_from)) continue;
    Way way = before;
    way.kind = Way::kExpand;
    way.edge = edges_[edge];
    way.reversed = reversed;
    way.left = before_set;
    way.left_node = before_node;
    way.nodes = before.nodes | from | to;
    double step = 1;
    if (e.needs_both_ends) {
      step = kPathSearchCost;
    } else if (!e.bound) {
      step = e.kind == EdgeKind::kSimple && has_from && has_to
                 ? kIntoCost
                 : 1 + std::max(degrees_[edge][reversed ? 1 : 0], e.kind == EdgeKind::kSimple ? after / rows : 0);
    }
    way.cost += rows * step + 0.1 * after;
    consider(&table->sets[set], way, uint64_t{set} << 8 | edge << 2 | (reversed ? 1 : 0));
  }
}

void JoinSearch::join(Table* table, Set set) {
  for (Set right = (set - 1) & set; right != 0; right = (right - 1) & set) {
    if ((right & fixed_) == 0) consider_join(table, set, set & ~right, right, -1);
  }
  for (size_t node = 0; node < nodes_.size(); ++node) {  // found separately because of a hint
    if ((bound_ >> node & 1) == 0) consider_join(table, set, set, 0, static_cast<int>(node));
  }
}

void JoinSearch::consider_join(Table* table, Set set, Set left, Set right, int right_node) {
  const Table& others = has_lone_ ? lone_ : *table;
  const Way& here = table->sets[left];
  const Way& there = right_node < 0 ? others.sets[right] : others.nodes[static_cast<size_t>(right_node)];
  if (here.kind == Way::kNone || there.kind == Way::kNone || here.kind == Way::kStart) return;
  if (right_node >= 0 && (there.hints & ~here.hints) == 0) return;
  const Set shared = here.nodes & there.nodes;
  if (shared == 0 || (there.nodes & bound_) != 0) return;
  Way way;
  way.kind = Way::kJoin;
  way.nodes = here.nodes | there.nodes;
  way.left = left;
  way.right = right;
  way.right_node = right_node;
  if (right_node >= 0) way.under = std::make_shared<const Way>(here);
  way.hints = here.hints | there.hints;
  way.conflict_cost = std::max(here.conflict_cost, there.conflict_cost);
  for (size_t i = 0; inputs_.goal.hints != nullptr && i < std::min(inputs_.goal.hints->size(), kMaxHints); ++i) {
    const Hint& hint = (*inputs_.goal.hints)[i];
    const bool all =
        hint.kind == Hint::kJoin && std::all_of(hint.variables.begin(), hint.variables.end(), [&](const Expr* v) {
          const int at = position(v->slot);
          return at >= 0 && (shared >> at & 1) != 0;
        });
    if (all) way.hints |= 1u << i;
  }
  double unfiltered = 1;  // the right side cannot apply predicates on earlier variables
  for (size_t i = 0; i < nodes_.size(); ++i)
    unfiltered /= ((there.nodes & ~shared) >> i & 1) != 0 ? correlated_share_[i] : 1;
  const double rows_left = table->rows * table->set_rows[left],
               rows_right = unfiltered * (right_node < 0 ? others.set_rows[right] : rows_of(0, there.nodes));
  const double fewer = std::min(rows_left, rows_right), more = std::max(rows_left, rows_right);
  if (fewer > kMaxBuilt) return;
  way.cost = here.cost + there.cost + kBuildCost * fewer + kProbeCost * more +
             kJoinedCost * unfiltered * table->rows * table->set_rows[set];
  consider(&table->sets[set], way, uint64_t{1} << 40 | uint64_t{set} << 20 | right);
}

// ---- The result ---------------------------------------------------------------------------------------------------

const JoinSearch::Way& JoinSearch::last(const Table& table) const {
  return edges_.empty() ? table.nodes[0] : table.sets.back();
}

void JoinSearch::steps(const Table& table, Set set, const Way& way, std::vector<MatchStep>* out) const {
  if (way.kind == Way::kStart) return;
  MatchStep step;
  if (way.kind == Way::kLeaf) {
    step.leaf = table.leaves[static_cast<size_t>(way.leaf)];
    return out->push_back(std::move(step));
  }
  const Way& here = way.under != nullptr ? *way.under : way_of(table, way.left, way.left_node);
  steps(table, way.left, here, out);
  step.cost = way.cost;
  step.rows = table.rows * rows_of(set, way.nodes);
  if (way.kind == Way::kExpand) {
    step.kind = MatchStep::kExpand;
    step.edge = way.edge;
    step.reversed = way.reversed;
    return out->push_back(std::move(step));
  }
  const Table& others = has_lone_ ? lone_ : table;
  const Way& there = way_of(others, way.right, way.right_node);
  step.kind = MatchStep::kJoin;
  steps(others, way.right, there, &step.right);
  for (size_t i = 0; i < nodes_.size(); ++i) {
    if ((here.nodes & there.nodes) >> i & 1) step.on.push_back(nodes_[i]);
  }
  step.build_right = rows_of(way.right, there.nodes) < table.rows * rows_of(way.left, here.nodes);
  out->push_back(std::move(step));
}

bool JoinSearch::run(MatchState* state) {
  const bool hinted = inputs_.goal.hints != nullptr && !inputs_.goal.hints->empty();
  const bool joins = inputs_.hash_joins && edges_.size() > (hinted ? 0 : 1) && (!inputs_.goal.few_rows || hinted);
  has_lone_ = joins && !start_.bound.empty();
  if (has_lone_) {
    find_leaves(&lone_);
    fill(&lone_, true);
  }
  fill(&table_, joins);
  const Way way = last(table_);
  if (way.kind == Way::kNone) return false;
  std::vector<MatchStep> chosen;
  const Set all = static_cast<Set>(table_.sets.size() - 1);
  steps(table_, all, way, &chosen);
  // The steps up to the last join, as a chain of expansions
  Set joined = all;
  for (Way at = way; at.kind == Way::kExpand; at = table_.sets[joined]) joined = at.left_node >= 0 ? 0 : at.left;
  if (!edges_.empty() && joined != 0 && table_.sets[joined].kind == Way::kJoin && way.hints == 0) {
    fill(&table_, false);
    const auto at =
        std::find_if(chosen.rbegin(), chosen.rend(), [](const MatchStep& s) { return s.kind == MatchStep::kJoin; });
    at->instead_from = state->steps.size();
    at->cost = way.cost;  // to be compared with a multiway join of everything
    if (table_.sets[joined].kind != Way::kNone) steps(table_, joined, table_.sets[joined], &at->instead);
  }
  finish(chosen, way, state);
  return true;
}

void JoinSearch::finish(const std::vector<MatchStep>& chosen, const Way& way, MatchState* state) const {
  state->steps.insert(state->steps.end(), chosen.begin(), chosen.end());
  state->bound.insert(nodes_.begin(), nodes_.end());
  for (int edge : edges_) {
    const GraphEdge& e = g_.edges[static_cast<size_t>(edge)];
    state->bound.insert(e.slot);
    state->bound.insert(e.binds.begin(), e.binds.end());
    state->edge_done[static_cast<size_t>(edge)] = true;
  }
  for (size_t p = 0; p < g_.predicates.size(); ++p) {
    const SlotSet& needs = g_.predicates[p].needs;
    if (std::all_of(needs.begin(), needs.end(), [&](Slot slot) { return state->bound.contains(slot); }))
      state->predicate_done[p] = true;
  }
  state->rows = std::max(1e-6, start_.rows * rows_of(static_cast<Set>((size_t{1} << edges_.size()) - 1), way.nodes));
  state->cost += way.cost;
  state->conflict_cost = way.conflict_cost;
  state->hints |= way.hints;
}

}  // namespace graft::cypher
