#include "cypher/planner/rewrite/multiway_rewriter.h"

#include <algorithm>
#include <tuple>

#include "cypher/plan/determinism.h"
#include "cypher/plan/failure.h"
#include "cypher/plan/plan_slots.h"
#include "cypher/planner/rewrite/deferred_errors.h"
#include "cypher/planner/rewrite/plan_cost.h"

namespace graft::cypher {

PlanLink* hash_join_below(PlanLink* link) {
  PlanLink* bottom = link;
  while (is_chain_operator(**bottom)) bottom = &(*bottom)->left;
  if ((*bottom)->op != PlanOp::kNodeHashJoin || !(*bottom)->as<PlanHashJoin>().instead) return nullptr;
  for (PlanLink* top = link; top != bottom; top = &(*top)->left) {
    if (*top == (*bottom)->as<PlanHashJoin>().top) return top;
  }
  return bottom;
}

const PlanHashJoin* hash_join_of(const PlanNode* top) {
  while (top->op != PlanOp::kNodeHashJoin) top = top->left;
  return &top->as<PlanHashJoin>();
}

namespace {

constexpr double kStepCost = 0.15;   // relative to passing a row on between operators
constexpr double kNegligible = 500;  // rows or steps: below this, any plan is cheap
// Intersections and counts limit the damage of hubs that the estimates miss. Where such hubs are likely, a chain has to
// seem cheaper by this factor.
constexpr double kClearlyCheaper = 2;

void mark_read(const SlotSet& needed, MultiwayPattern* p) {
  for (PatternEdge& e : p->edges) {
    e.read = needed.contains(e.slot);
    for (const PatternPredicate& predicate : p->predicates) e.read |= predicate.needs.contains(e.slot);
  }
}

// Whether the join has no constraint to check at its first node.
bool starts_free(const MultiwayPattern& p, Slot start) {
  const auto both = [&](Slot a, Slot b) {
    return (a == start && !p.binds_node(b)) || (b == start && !p.binds_node(a));
  };
  return std::none_of(p.edges.begin(), p.edges.end(), [&](const PatternEdge& e) { return both(e.from, e.to); }) &&
         std::none_of(p.differs.begin(), p.differs.end(), [&](const auto& d) { return both(d.first, d.second); }) &&
         std::none_of(p.tests.begin(), p.tests.end(), [&](const PatternTest& t) { return both(t.from, t.to); });
}

// Whether a node is related to two of the input's. Either may be a hub, whatever the estimates say.
bool has_common_neighbour(const MultiwayPattern& p) {
  std::map<Slot, Slot> first;  // by node of the pattern
  return std::ranges::any_of(p.edges, [&](const PatternEdge& e) {
    const auto [node, input] = p.binds_node(e.to) ? std::pair(e.to, e.from) : std::pair(e.from, e.to);
    return !p.binds_node(input) && first.try_emplace(node, input).first->second != input;
  });
}

// Whether the chain can still run once a join has replaced it: no rewrite changes an input of this form.
bool can_be_listed_again(const MultiwayPattern& p) {
  const PlanNode* leaf = p.bottom;
  if (leaf == nullptr) return true;
  while (leaf->op == PlanOp::kFilter) leaf = leaf->left;
  return leaf->left == nullptr && is_deterministic(*p.bottom);
}

}  // namespace

// The join evaluates predicates on other rows than the chain. Returns the slots that are needed with its recheck.
SlotSet MultiwayRewriter::defer_errors_of(MultiwayPattern* p, bool counts, SlotSet needed) {
  for (PatternPredicate& predicate : p->predicates) {
    if (predicate.expression->defers_errors || !may_fail(*predicate.expression, draft_.plan().slots)) continue;
    predicate.expression = draft_.node<Expr>(*predicate.expression);
    predicate.expression->defers_errors = true;
    p->rechecked.push_back(predicate.expression);
  }
  if (!counts || !can_be_listed_again(*p)) {
    for (const Expr* e : p->rechecked) collect_slots(e, &needed);
  }
  return needed;
}

// Orders all nodes from `start` on so that each has an edge to an earlier one. Nodes that close cycles come first, then
// needed ones, then those that leave the fewest rows.
std::vector<Slot> MultiwayRewriter::nodes_from(const MultiwayPattern& p, Slot start, const SlotSet& needed) const {
  std::vector<Slot> out;
  if (start != kNoSlot) out.push_back(start);
  const auto bound = [&](Slot node) { return !p.binds_node(node) || std::ranges::count(out, node) > 0; };
  std::map<std::pair<Slot, const PatternEdge*>, double> growths;
  while (out.size() < p.nodes.size()) {
    Slot best = kNoSlot;
    std::tuple<int, bool, double> best_rank = {0, true, 0};
    for (Slot node : p.nodes) {
      if (bound(node)) continue;
      int edges = 0;
      double growth = kAnyCost;
      for (const PatternEdge& e : p.edges) {
        if (!(e.from == node && bound(e.to)) && !(e.to == node && bound(e.from))) continue;
        const auto [known, fresh] = growths.try_emplace({node, &e});
        if (fresh) known->second = growth_to(p, e, node, estimates_);
        growth = std::min(growth, known->second);
        ++edges;
      }
      if (const std::tuple rank = {edges, needed.contains(node), -growth}; rank > best_rank) {
        best = node;
        best_rank = rank;
      }
    }
    if (best == kNoSlot) return {};
    out.push_back(best);
  }
  return out;
}

// Compares the chain with joins that go on from its input, and with joins from a scan of each of its nodes.
std::optional<double> MultiwayRewriter::count(PlanLink* link, const SlotSet& needed, Slot* weight, double less_than) {
  if (!draft_.uses(Optimisation::kMultiwayJoins)) return std::nullopt;
  const MultiwayPattern* best = nullptr;
  SlotSet read, best_read;
  MultiwayOrder best_order;
  // If a statement has met far more nodes than expected, average degrees say little about those nodes either.
  const double chain = (estimates_.refuted() ? kClearlyCheaper : 1) * cost_of_pattern(**link);
  MultiwayCost best_cost{std::min(less_than / kStepCost, chain + kNegligible)};
  const auto consider = [&](const MultiwayPattern& p, Slot start) {
    MultiwayOrder order = order_multiway(p, nodes_from(p, start, read), read);
    if (std::ranges::count(order.bound, false) == 0) return;
    const MultiwayCost cost = cost_of_multiway(p, order, read, estimates_);
    if (cost.steps >= best_cost.steps) return;
    best = &p;
    best_read = read;
    best_order = std::move(order);
    best_cost = cost;
  };
  MultiwayPattern as_it_is, with_scan;
  constexpr size_t kMaxNodes = 40;
  if (take_pattern_apart(*link, false, &as_it_is) && as_it_is.nodes.size() <= kMaxNodes) {
    read = defer_errors_of(&as_it_is, true, needed);
    mark_read(read, &as_it_is);
    consider(as_it_is, kNoSlot);
  }
  if (take_pattern_apart(*link, true, &with_scan) && with_scan.nodes.size() <= kMaxNodes) {
    read = defer_errors_of(&with_scan, true, needed);
    mark_read(read, &with_scan);
    for (Slot start : with_scan.nodes) {
      if (starts_free(with_scan, start)) consider(with_scan, start);
    }
  }
  if (best == nullptr) return std::nullopt;
  *weight = draft_.new_slot(SlotKind::kValue);
  emit(link, *best, best_order, best_read, best_cost.rows, *weight);
  return best_cost.steps;
}

// The scan from which a join without a bottom starts, and the filters on its node.
PlanNode* MultiwayRewriter::start_of(MultiwayPattern* p, Slot start) {
  std::vector<std::string> labels = scan_labels(*p, start, estimates_);
  PlanNodeScan* scan = draft_.node<PlanNodeScan>(labels.empty() ? PlanOp::kAllNodesScan : PlanOp::kNodeByLabelScan);
  scan->node = start;
  std::vector<Expr*> predicates;
  if (!labels.empty()) {
    std::ranges::stable_sort(labels, {}, [&](const std::string& label) { return estimates_.nodes_with({label}); });
    scan->labels = {draft_.label_token(labels[0])};
    for (size_t i = 1; i < labels.size(); ++i) {
      Expr* has = make_expr(ExprKind::kHasLabels, {variable_of(start, draft_.arena())}, draft_.arena());
      has->labels = draft_.arena()->make<LabelExpr>();
      has->labels->name = labels[i];
      predicates.push_back(has);
    }
  }
  std::vector<Slot> available = p->input;
  available.push_back(start);
  std::sort(available.begin(), available.end());
  PlanLink top;
  draft_.replace(&top, scan, nullptr, available, estimates_.nodes_with(labels));
  for (const PatternPredicate& predicate : p->predicates) {
    const bool here = std::none_of(predicate.needs.begin(), predicate.needs.end(),
                                   [&](Slot slot) { return slot != start && p->binds(slot); });
    if (here) predicates.push_back(predicate.expression);
  }
  if (predicates.empty()) return top;
  PlanFilter* filter = draft_.node<PlanFilter>();
  const double rows = top->estimated_rows * estimates_.selectivity(predicates);
  filter->predicates = std::move(predicates);
  PlanNode* left = top;
  draft_.replace(&top, filter, left, available, rows);
  return top;
}

void MultiwayRewriter::emit(PlanLink* link, MultiwayPattern pattern, const MultiwayOrder& order, const SlotSet& needed,
                            double rows, Slot weight) {
  std::vector<Slot> available = (*link)->available;
  PlanNode* bottom = pattern.bottom ? pattern.bottom : start_of(&pattern, order.nodes[0]);
  for (auto& [node, labels] : pattern.labels) {
    for (Token& t : labels) t = draft_.label_token(t.name);
  }
  PlanMultiwayJoin* join = draft_.node<PlanMultiwayJoin>();
  build_multiway(pattern, order, needed, join);
  join->weight = weight;
  if (weight != kNoSlot) available.push_back(weight);
  // A later clause of the chain may have ended the scope of what the recheck reads
  SlotSet slots(available.begin(), available.end());
  const bool lists = weight != kNoSlot && can_be_listed_again(pattern);
  for (const Expr* e : lists ? std::vector<Expr*>() : pattern.rechecked) collect_slots(e, &slots);
  PlanNode* chain = *link;
  draft_.replace(link, join, bottom, {slots.begin(), slots.end()}, std::max(1.0, rows));
  if (pattern.rechecked.empty()) return;
  if (!lists) return add_recheck(link, pattern.rechecked, nullptr, &draft_);
  add_recheck(link, {}, chain, &draft_);
  SlotSet reads;
  add_reads_of_tree(chain, &reads);
  std::erase_if(reads, [&](Slot slot) { return pattern.binds(slot); });
  (*link)->as<PlanFilter>().predicates[0]->arguments.assign(reads.begin(), reads.end());
}

// The alternative to a hash join is also considered.
void MultiwayRewriter::intersect(PlanLink* link, const SlotSet& needed) {
  if (!draft_.uses(Optimisation::kMultiwayJoins)) return;
  PlanLink* join_link = hash_join_below(link);
  PlanNode* join = join_link ? join_link->get() : nullptr;
  const double cost = join ? hash_join_of(join)->cost : kAnyCost;
  if (join) *join_link = hash_join_of(join)->instead;
  if (!intersect_chain(link, needed, cost) && join) *join_link = join;
}

bool MultiwayRewriter::intersect_chain(PlanLink* link, const SlotSet& needed, double less_than) {
  MultiwayPattern p;
  if (!is_chain_operator(**link) || !take_pattern_apart(*link, false, &p) || p.edges.size() <= p.nodes.size() ||
      p.nodes.size() > 40 || (p.rows < kNegligible && !has_common_neighbour(p)))
    return false;
  // A row per match is needed: every node is bound and nothing is counted
  const SlotSet read = defer_errors_of(&p, false, needed);
  SlotSet all = read;
  all.insert(p.nodes.begin(), p.nodes.end());
  mark_read(read, &p);
  const MultiwayOrder order = order_multiway(p, nodes_from(p, kNoSlot, all), all);
  if (order.nodes.empty()) return false;
  const double steps = cost_of_multiway(p, order, all, estimates_).steps;
  if (steps * kStepCost >= less_than ||
      (steps > kClearlyCheaper * cost_of_pattern(**link) + kNegligible && !has_common_neighbour(p)))
    return false;
  emit(link, p, order, read, (*link)->estimated_rows, kNoSlot);
  return true;
}

}  // namespace graft::cypher
