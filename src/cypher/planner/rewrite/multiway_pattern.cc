#include "cypher/planner/rewrite/multiway_pattern.h"

#include <algorithm>

#include "cypher/plan/repeatable.h"

namespace graft::cypher {
namespace {

bool two_variables(const Expr* e) {
  return e->children.size() == 2 && e->children[0] && e->children[1] && e->children[0]->kind == ExprKind::kVariable &&
         e->children[1]->kind == ExprKind::kVariable;
}

class Taker {
 public:
  explicit Taker(MultiwayPattern* out) : out_(*out) {}

  bool take(PlanNode* top, bool with_scan) {
    PlanNode* n = top;
    for (; is_chain_operator(*n); n = n->left) chain_.push_back(n);
    note_sure(*n);
    // Filters below the first expansion belong to the input
    while (!with_scan && !chain_.empty() && chain_.back()->op != PlanOp::kExpandAll) {
      n = chain_.back();
      chain_.pop_back();
    }
    out_.bottom = n;
    out_.input = n->available;
    if (with_scan && !take_scan(*n)) return false;
    std::reverse(chain_.begin(), chain_.end());
    for (PlanNode* op : chain_) {
      out_.rows = std::max(out_.rows, op->estimated_rows);
      if (!take_operator(*op)) return false;
    }
    return std::all_of(unsorted_.begin(), unsorted_.end(), [&](Expr* e) { return take_predicate(e); }) && settle();
  }

 private:
  // Nodes of the input that are never null.
  void note_sure(const PlanNode& bottom) {
    const PlanNode& leaf = (bottom.op == PlanOp::kApply || bottom.op == PlanOp::kCartesianProduct) && bottom.right
                               ? *bottom.right
                               : bottom;
    switch (leaf.op) {
      case PlanOp::kAllNodesScan:
      case PlanOp::kNodeByLabelScan:
      case PlanOp::kUnionNodeByLabelsScan: sure_ = {leaf.as<PlanNodeScan>().node}; return;
      case PlanOp::kNodeIndexSeek:
      case PlanOp::kNodeIndexScan: sure_ = {leaf.as<PlanIndexSeek>().entity}; return;
      case PlanOp::kNodeByIdSeek: sure_ = {leaf.as<PlanIdSeek>().entity}; return;
      case PlanOp::kRelationshipScan:
        sure_ = {leaf.as<PlanRelationshipScan>().from, leaf.as<PlanRelationshipScan>().to};
        return;
      default: return;
    }
  }

  bool take_scan(const PlanNode& bottom) {
    if (bottom.lookup != nullptr) return false;
    if (bottom.op == PlanOp::kAllNodesScan || bottom.op == PlanOp::kNodeByLabelScan) {
      const auto& scan = bottom.as<PlanNodeScan>();
      if (scan.hinted) return false;
      out_.nodes.push_back(scan.node);
      if (!scan.labels.empty()) out_.labels[scan.node] = scan.labels;
    } else if (bottom.op == PlanOp::kRelationshipScan) {
      const auto& scan = bottom.as<PlanRelationshipScan>();
      if (scan.from == kNoSlot || scan.to == kNoSlot || scan.from == scan.to) return false;
      out_.nodes = {scan.from, scan.to};
      PatternEdge edge;
      edge.from = scan.from;
      edge.to = scan.to;
      edge.slot = scan.relationship;
      edge.direction = scan.directed ? graph::Direction::kOutgoing : graph::Direction::kBoth;
      edge.types = scan.types;
      out_.edges.push_back(std::move(edge));
      unique_.emplace_back();
    } else {
      return false;
    }
    out_.bottom = nullptr;
    std::erase_if(out_.input, [&](Slot slot) { return out_.binds(slot); });
    return true;
  }

  bool is_sure_node(Slot slot) const {
    return out_.binds_node(slot) || std::find(sure_.begin(), sure_.end(), slot) != sure_.end();
  }

  bool take_operator(const PlanNode& op) {
    if (op.op == PlanOp::kFilter) {
      const auto& list = op.as<PlanFilter>().predicates;
      unsorted_.insert(unsorted_.end(), list.begin(), list.end());
      return true;
    }
    if (op.op == PlanOp::kSemiApply || op.op == PlanOp::kAntiSemiApply) {
      const auto& into = op.right->as<PlanExpand>();
      out_.tests.push_back({into.from, into.to, into.direction, into.types, op.op == PlanOp::kAntiSemiApply});
      return true;
    }
    const auto& expand = op.as<PlanExpand>();
    PatternEdge edge;
    edge.from = expand.from;
    edge.to = expand.to;
    edge.slot = expand.relationship;
    edge.direction = expand.direction;
    edge.types = expand.types;
    unique_.push_back(expand.unique_with);
    if (op.op == PlanOp::kExpandAll) out_.nodes.push_back(expand.to);
    out_.edges.push_back(std::move(edge));
    return true;
  }

  bool take_predicate(Expr* e) {
    if (e->kind == ExprKind::kRecheck && e->plan == nullptr) {
      out_.rechecked.insert(out_.rechecked.end(), e->children.begin(), e->children.end());
      return true;
    }
    if (!is_repeatable(e)) return false;
    if (e->kind == ExprKind::kUniqueRelationships) {
      for (const Expr* child : e->children) {
        if (child->kind != ExprKind::kVariable) return false;
      }
      uniques_.push_back(e);
      return true;
    }
    const bool label = e->kind == ExprKind::kHasLabels && e->labels->kind == LabelExprKind::kName &&
                       e->children[0]->kind == ExprKind::kVariable;
    if (label && out_.binds_node(e->children[0]->slot)) {
      out_.labels[e->children[0]->slot].push_back({e->labels->name, graph::kNoToken});
      return true;
    }
    const Expr* different = e->kind == ExprKind::kNotEqual                                          ? e
                            : e->kind == ExprKind::kNot && e->children[0]->kind == ExprKind::kEqual ? e->children[0]
                                                                                                    : nullptr;
    if (different && two_variables(different)) {
      const Slot a = different->children[0]->slot, b = different->children[1]->slot;
      if (a != b && is_sure_node(a) && is_sure_node(b) && (out_.binds_node(a) || out_.binds_node(b))) {
        out_.differs.emplace_back(a, b);
        return true;
      }
    }
    PatternPredicate predicate{e, {}};
    collect_slots(e, &predicate.needs);
    out_.predicates.push_back(std::move(predicate));
    return true;
  }

  int edge_of(Slot slot) const {
    for (size_t i = 0; i < out_.edges.size(); ++i) {
      if (out_.edges[i].slot == slot && slot != kNoSlot) return static_cast<int>(i);
    }
    return -1;
  }

  void must_differ(int edge, Slot slot) {
    PatternEdge& e = out_.edges[static_cast<size_t>(edge)];
    const int other = edge_of(slot);
    if (other < 0) {
      e.unique_slots.push_back(slot);
    } else if (!implied(e, out_.edges[static_cast<size_t>(other)])) {
      e.unique_with.push_back(other);
      out_.edges[static_cast<size_t>(other)].unique_with.push_back(edge);
    }
  }

  // Edges x--y and x--z cannot be one relationship if y and z are different nodes.
  bool implied(const PatternEdge& a, const PatternEdge& b) const {
    for (const auto& [shared, y] : {std::pair(a.from, a.to), std::pair(a.to, a.from)}) {
      const Slot z = b.from == shared ? b.to : b.to == shared ? b.from : kNoSlot;
      if (z == kNoSlot) continue;
      for (const auto& [one, two] : out_.differs) {
        if ((one == y && two == z) || (one == z && two == y)) return true;
      }
    }
    return false;
  }

  static constexpr size_t kMaxEdges = 100;  // every pair is compared

  bool settle() {
    if (out_.edges.size() > kMaxEdges) return false;
    for (size_t i = 0; i < unique_.size(); ++i) {
      for (Slot slot : unique_[i]) must_differ(static_cast<int>(i), slot);
    }
    for (const Expr* e :
         uniques_) {  // the first must differ from each of the others: that is how the planner creates them
      const int edge = edge_of(e->children[0]->slot);
      if (edge < 0) return false;
      for (size_t i = 1; i < e->children.size(); ++i) must_differ(edge, e->children[i]->slot);
    }
    // Every part must be connected to a node of the chain
    for (const PatternEdge& e : out_.edges) {
      if (!out_.binds_node(e.from) && !out_.binds_node(e.to)) return false;
    }
    for (const PatternTest& t : out_.tests) {
      if (!out_.binds_node(t.from) && !out_.binds_node(t.to)) return false;
    }
    return std::all_of(out_.predicates.begin(), out_.predicates.end(), [&](const PatternPredicate& p) {
      return std::any_of(p.needs.begin(), p.needs.end(), [&](Slot slot) { return out_.binds(slot); });
    });
  }

  MultiwayPattern& out_;
  std::vector<PlanNode*> chain_;
  std::vector<Slot> sure_;
  std::vector<Expr*> unsorted_, uniques_;
  std::vector<std::vector<Slot>> unique_;
};

// Whether the pattern is a single relationship between two bound nodes.
bool is_plain_test(const PlanNode& apply) {
  const PlanNode* right = apply.right;
  if (right->op != PlanOp::kExpandInto || right->left->op != PlanOp::kArgument) return false;
  const auto& into = right->as<PlanExpand>();
  return into.unique_with.empty() && into.from != into.to;
}

}  // namespace

bool MultiwayPattern::binds_node(Slot slot) const { return std::find(nodes.begin(), nodes.end(), slot) != nodes.end(); }

bool MultiwayPattern::binds(Slot slot) const {
  return binds_node(slot) ||
         std::any_of(edges.begin(), edges.end(), [&](const PatternEdge& e) { return e.slot == slot; });
}

bool is_chain_operator(const PlanNode& node) {
  if (node.lookup != nullptr) return false;
  switch (node.op) {
    case PlanOp::kExpandAll:
    case PlanOp::kFilter: return true;
    case PlanOp::kExpandInto: return node.as<PlanExpand>().from != node.as<PlanExpand>().to;
    case PlanOp::kSemiApply:
    case PlanOp::kAntiSemiApply: return is_plain_test(node);
    default: return false;
  }
}

bool take_pattern_apart(PlanNode* top, bool with_scan, MultiwayPattern* out) { return Taker(out).take(top, with_scan); }

}  // namespace graft::cypher
