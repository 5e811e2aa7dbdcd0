#include "cypher/planner/rewrite/plan_cost.h"

#include <algorithm>

#include "cypher/plan/expression_traits.h"

namespace graft::cypher {
namespace {

constexpr double kFilterSteps = 2;    // reading a neighbour's properties; those of a scan lie in order, and cost 1
constexpr double kRowSteps = 1;       // putting a row into a batch
constexpr double kResultSteps = 3;    // handling a row in the operators above the pattern
constexpr double kListSteps = 4;      // fetching one list by itself; an expansion fetches many together
constexpr double kBranchSteps = 2;    // asking a counted branch
constexpr double kOpeningSteps = 8;   // starting an operator again for another row
constexpr double kColumnsSteps = 32;  // evaluating predicates over columns, however short

std::vector<std::string> token_names(const std::vector<Token>& tokens) {
  std::vector<std::string> out;
  out.reserve(tokens.size());
  for (const Token& t : tokens) out.push_back(t.name);
  return out;
}

double cost_of_operators(const PlanNode* n) {
  double cost = 0;
  for (; is_chain_operator(*n); n = n->left) {
    const double in = n->left->estimated_rows;
    if (n->op == PlanOp::kExpandAll) {
      cost += in + n->estimated_rows * (1 + kRowSteps);
    } else if (n->op != PlanOp::kFilter) {
      cost += in * (1 + kFilterSteps);
    } else if (!std::ranges::all_of(n->as<PlanFilter>().predicates, is_label_test)) {
      cost += in * (n->left->left == nullptr ? 1 : kFilterSteps);
    }
  }
  if (n->op != PlanOp::kNodeHashJoin) return cost + n->estimated_rows;
  return cost + cost_of_operators(n->left) + cost_of_operators(n->right) +
         kResultSteps * (n->left->estimated_rows + n->right->estimated_rows) + kRowSteps * n->estimated_rows;
}

double neighbours_of(Slot from, Slot to, const std::vector<Token>& types, graph::Direction direction,
                     const CardinalityEstimator& estimates, double* listed) {
  const std::vector<std::string> names = token_names(types);
  *listed = estimates.average_degree(estimates.labels_of(from), names, direction);
  return *listed * estimates.share_between(estimates.labels_of(from), names, direction, estimates.labels_of(to));
}

class MultiwayCoster {
 public:
  MultiwayCoster(const MultiwayPattern& p, const MultiwayOrder& order, const CardinalityEstimator& estimates)
      : p_(p), order_(order), estimates_(estimates), nodes_(order.nodes.size() + 1) {
    for (const PatternEdge& e : p.edges) add_edge(e);
    for (const PatternTest& t : p.tests) link(t.from, t.to, t.types, t.direction, false);
    add_predicates();
    for (size_t i = nodes_.size(); i-- > 1;) add_branch(i);
  }

  MultiwayCost run(const SlotSet& needed) {
    size_t i = 1;
    if (p_.bottom != nullptr) {
      out_.steps = cost_of_operators(p_.bottom);
      bind(0, p_.bottom->estimated_rows);
    } else {
      out_.steps =
          estimates_.nodes_with(scan_labels(p_, order_.nodes[0], estimates_)) * (nodes_[1].predicates.empty() ? 1 : 2);
      bind(i++, population(1));
    }
    out_.rows = rows_;
    for (; i < nodes_.size(); ++i) {
      const Node& node = nodes_[i];
      for (const auto& [from, listed] : node.marked) out_.steps += nodes_[from].reached * listed;
      if (!is_bound(i)) {
        count(i);
        continue;
      }
      // A step filters one list at a time, so its cache misses do not overlap.
      out_.steps += rows_ * (kListSteps + (1 + node.listed) * (node.predicates.empty() ? 1 : kOpeningSteps));
      bind(i, rows_ * node.growth);
      if (node.read || needed.contains(order_.nodes[i - 1])) out_.rows = rows_;
    }
    out_.steps += kResultSteps * out_.rows;
    return out_;
  }

 private:
  // Place 0 is the input, place i + 1 the order's node i.
  struct Node {
    size_t from = 0;    // the latest node with an edge to this one; the join walks that node's list
    double listed = 0;  // the length of that list
    std::vector<std::pair<size_t, double>> marked;  // the other lists
    std::vector<Expr*> predicates;
    bool linked = false, read = false, unique = false, has_branch = false;
    bool correlated = false;  // the node is only counted, and a predicate reads more than the node
    double share = 1;         // the selectivity of the predicates
    double growth = 1;        // matches for each incoming row
    double below = 1;         // matches of the branches on this node
    double reached = 1;       // how often the node is bound or visited

    double steps_each() const { return predicates.empty() ? 1 : 1 + kFilterSteps; }
  };

  size_t place(Slot node) const {
    const auto at = std::ranges::find(order_.nodes, node);
    return at == order_.nodes.end() ? 0 : static_cast<size_t>(at - order_.nodes.begin()) + 1;
  }
  bool is_bound(size_t i) const { return i == 0 || order_.bound[i - 1]; }
  double population(size_t i) const {
    return estimates_.nodes_with(estimates_.labels_of(order_.nodes[i - 1])) * nodes_[i].share;
  }

  Node& link(Slot from, Slot to, const std::vector<Token>& types, graph::Direction direction, bool edge) {
    if (place(from) > place(to)) {
      std::swap(from, to);
      direction = graph::reversed(direction);
    }
    Node& node = nodes_[place(to)];
    std::pair<size_t, double> list = {place(from), 0};
    const double found = neighbours_of(from, to, types, direction, estimates_, &list.second);
    if (edge)
      node.growth *= node.linked ? found / std::max(1.0, estimates_.nodes_with(estimates_.labels_of(to))) : found;
    if (edge && (!node.linked || list.first >= node.from)) {
      std::swap(list.first, node.from);
      std::swap(list.second, node.listed);
    }
    if (!edge || std::exchange(node.linked, true)) node.marked.push_back(list);
    return node;
  }

  void add_edge(const PatternEdge& e) {
    Node& node = link(e.from, e.to, e.types, e.direction, true);
    node.growth *= estimates_.hub_factor(e.slot, place(e.from) > place(e.to) ? e.from : e.to);
    node.read |= e.read;
    node.unique |= !e.unique_with.empty();
  }

  void add_predicates() {
    for (const PatternPredicate& predicate : p_.predicates) {
      size_t at = 0;
      for (const size_t read : positions_read(p_, order_.nodes, predicate)) {
        if (is_bound(at)) at = read + 1;  // the last, or the one that is counted
      }
      nodes_[at].correlated |= !is_bound(at) && predicate.needs != SlotSet{order_.nodes[at - 1]};
      nodes_[at].predicates.push_back(predicate.expression);
    }
    for (Node& node : nodes_) {
      node.share = estimates_.selectivity(node.predicates);
      node.growth *= node.share;
    }
  }

  void add_branch(size_t i) {
    const Node& node = nodes_[i];
    if (is_bound(i) || !node.marked.empty() || node.correlated) return;
    Node& parent = nodes_[node.from];
    parent.has_branch = true;
    parent.below *= is_bound(node.from) ? std::min(1.0, node.growth * node.below) : node.growth * node.below;
  }

  // A node whose branches have no match ends the row.
  void bind(size_t i, double rows) {
    nodes_[i].reached = rows;
    rows_ = rows * nodes_[i].below;
  }

  void count(size_t i) {
    Node& node = nodes_[i];
    double lists = rows_;
    if (node.correlated) {  // the lists of a step's candidates are filtered together
      const bool after_step = node.from > (p_.bottom == nullptr ? 1 : 0);
      out_.steps += lists * (kOpeningSteps + kRowSteps * node.listed);
      out_.steps += kColumnsSteps * (after_step ? nodes_[nodes_[node.from].from].reached : lists);
    } else if (node.marked.empty()) {  // the count is remembered for the node above
      const double asked = nodes_[node.from].reached;
      out_.steps += is_bound(node.from) ? kBranchSteps * (node.unique ? std::max(asked, rows_) : asked) : asked;
      lists = node.from == 0 ? asked : std::min(asked, population(node.from));
    } else {
      out_.steps += lists;
    }
    const bool by_degree = node.marked.empty() && node.predicates.empty() && !node.has_branch;
    if (!by_degree) out_.steps += lists * node.listed * node.steps_each();
    node.reached = lists * node.growth;
  }

  const MultiwayPattern& p_;
  const MultiwayOrder& order_;
  const CardinalityEstimator& estimates_;
  std::vector<Node> nodes_;
  double rows_ = 0;  // after the steps so far
  MultiwayCost out_;
};

}  // namespace

double cost_of_pattern(const PlanNode& top) { return cost_of_operators(&top) + kResultSteps * top.estimated_rows; }

double cost_of_first_row(const PlanNode& top) {
  double opening = 0;
  for (const PlanNode* n = &top; n != nullptr; n = n->left) opening += kOpeningSteps;
  // Rows come in batches, so the chain produces more than just the first row.
  return opening + cost_of_operators(&top) * std::clamp(1 / std::max(top.estimated_rows, 1.0), 0.25, 1.0);
}

MultiwayCost cost_of_multiway(const MultiwayPattern& pattern, const MultiwayOrder& order, const SlotSet& needed,
                              const CardinalityEstimator& estimates) {
  return MultiwayCoster(pattern, order, estimates).run(needed);
}

double growth_to(const MultiwayPattern& pattern, const PatternEdge& edge, Slot node,
                 const CardinalityEstimator& estimates) {
  std::vector<Expr*> filters;
  for (const PatternPredicate& p : pattern.predicates) {
    if (p.needs == SlotSet{node} || p.needs == SlotSet{edge.slot}) filters.push_back(p.expression);
  }
  const bool forward = edge.to == node;
  double listed = 0;
  return neighbours_of(forward ? edge.from : edge.to, node, edge.types,
                       forward ? edge.direction : graph::reversed(edge.direction), estimates, &listed) *
         estimates.selectivity(filters);
}

std::vector<std::string> scan_labels(const MultiwayPattern& pattern, Slot node, const CardinalityEstimator& estimates) {
  if (const auto own = pattern.labels.find(node); own != pattern.labels.end()) return token_names(own->second);
  for (const std::string& label : estimates.labels_of(node)) {
    for (const PatternEdge& e : pattern.edges) {
      if ((e.from == node && estimates.proves_label(label, e.types, e.direction, true)) ||
          (e.to == node && estimates.proves_label(label, e.types, graph::reversed(e.direction), true)))
        return {label};
    }
  }
  return {};
}

}  // namespace graft::cypher
