#include "cypher/planner/index_candidates.h"

#include <algorithm>
#include <functional>
#include <set>

#include "base/work_meter.h"
#include "cypher/expression/mentions.h"
#include "cypher/plan/expression_traits.h"
#include "cypher/plan/plan_slots.h"
#include "cypher/plan/repeatable.h"
#include "cypher/planner/join_order/seek_conditions.h"

namespace graft::cypher {
namespace {

constexpr size_t kMaxCandidateKeys = 8, kMaxCandidateConditions = 32, kMaxCandidateNameBytes = 256;
constexpr size_t kCandidateAncestors = 8;  // further operators above a scan are not looked at

bool is_property_of(const Expr* e, Slot entity) {
  return e->kind == ExprKind::kProperty && e->children[0]->kind == ExprKind::kVariable &&
         e->children[0]->slot == entity && e->name.size() <= kMaxCandidateNameBytes;
}

void collect_keys_of(const Expr* e, Slot entity, std::set<std::string>* keys) {
  if (e == nullptr || keys->size() >= kMaxCandidateKeys) return;
  WorkMeter::steps(1);
  if (is_property_of(e, entity)) keys->insert(e->name);
  for (const Expr* child : e->children) collect_keys_of(child, entity, keys);
}

// Adds the keys of each chain such as n.a or n.a.b.c in the expression.
void collect_key_paths(const Expr* e, Slot entity, std::set<std::vector<std::string>>* paths) {
  if (e == nullptr || paths->size() >= kMaxCandidateKeys) return;
  WorkMeter::steps(1);
  std::vector<std::string> path;
  const Expr* subject = e;
  for (; subject->kind == ExprKind::kProperty && subject->name.size() <= kMaxCandidateNameBytes &&
         path.size() < kMaxCandidateKeys;
       subject = subject->children[0])
    path.insert(path.begin(), subject->name);
  if (!path.empty() && subject->kind == ExprKind::kVariable && subject->slot == entity) paths->insert(std::move(path));
  for (const Expr* child : e->children) collect_key_paths(child, entity, paths);
}

// Describes how the rows of an operator that finds entities are used by the operators above.
class RowsAbove {
 public:
  // path: from some ancestor down to that operator.
  explicit RowsAbove(const std::vector<PlanNode*>& path) : path_(path), at_(path.size() - 1) {
    for (; PlanNode* next = parent(); --at_) {
      if (next->op == PlanOp::kApply && next->right == path_[at_]) continue;
      if (next->op != PlanOp::kFilter) break;
      last_ = next;
      for (const Expr* e : next->as<PlanFilter>().predicates)
        if (e->kind != ExprKind::kRecheck && conditions_.size() < kMaxCandidateConditions) conditions_.push_back({e});
    }
  }

  PlanNode* last() const { return last_; }  // the last operator examined; its output is the rows that are kept

  std::string label_of(Slot node) const {
    for (const SeekCondition& c : conditions_)
      if (is_label_test(c.expression) && c.expression->children[0]->slot == node) return c.expression->labels->name;
    return {};
  }

  // found: the slots that are not known before the entity is.
  void read_filters(Slot entity, const SlotSet& found, IndexCandidate* out) const {
    std::set<std::string> keys;
    for (const SeekCondition& c : conditions_) collect_keys_of(c.expression, entity, &keys);
    std::set<const Expr*> used;
    for (const std::string& name : keys) {
      KeyConditions key(conditions_, entity, name,
                        [&](const Expr* e) { return is_repeatable(e) && slots_of(e, found).empty(); });
      if (!take(key, name, out)) continue;
      for (const SeekCondition& c : key.used()) used.insert(c.expression);
    }
    out->other_conditions = std::ranges::any_of(conditions_, [&](const SeekCondition& c) {
      return !is_label_test(c.expression) && !used.contains(c.expression);
    });
  }

  // A filter that an index on the items of a list, or on an inner key, could serve.
  void read_inner_filter(Slot entity, const SlotSet& found, IndexCandidate* out) const {
    std::set<std::vector<std::string>> paths;
    for (const SeekCondition& c : conditions_) collect_key_paths(c.expression, entity, &paths);
    const auto known = [&](const Expr* e) { return is_repeatable(e) && slots_of(e, found).empty(); };
    for (const std::vector<std::string>& path : paths) {
      KeyConditions conditions(conditions_, entity, path[0], known, {path.begin() + 1, path.end()});
      SeekKey key;
      Arena arena;
      if (conditions.by_items(&key, &arena)) out->kind = graph::IndexKind::kItems;
      else if (path.size() > 1 && (conditions.by_values(&key) || conditions.by_bounds(&key)))
        out->kind = graph::IndexKind::kInnerKey;
      else continue;
      out->equal_keys = path;
      const auto tests = std::ranges::count_if(conditions_, std::not_fn(is_label_test), &SeekCondition::expression);
      out->other_conditions = tests > std::ssize(conditions.used());
      return;
    }
  }

  // A join by value. Its smaller side would drive the seeks.
  void read_join(Slot entity, IndexCandidate* out) {
    if (parent() == nullptr || parent()->op != PlanOp::kValueHashJoin || parent()->keeps_for >= 0) return;
    auto* join = &parent()->as<PlanHashJoin>();
    const bool left = join->left == path_[at_];
    const Expr* key = left ? join->left_key : join->right_key;
    if (!is_property_of(key, entity) ||
        path_.back()->estimated_rows < (left ? join->right : join->left)->estimated_rows)
      return;
    out->equal_keys.insert(std::ranges::upper_bound(out->equal_keys, key->name), key->name);
    out->equal_keys.erase(std::ranges::unique(out->equal_keys).begin(), out->equal_keys.end());
    last_ = join;
  }

  // ORDER BY with a LIMIT.
  void read_order(Slot entity, IndexCandidate* out) {
    std::vector<SlotExpr> items;
    for (; parent() != nullptr && parent()->op == PlanOp::kProjection; --at_) {
      const std::vector<SlotExpr>& own = parent()->as<PlanProjection>().items;
      items.insert(items.end(), own.begin(), own.end());
    }
    if (parent() == nullptr || parent()->op != PlanOp::kTop || out->kind != graph::IndexKind::kRange) return;
    const std::vector<SortKey>& order = parent()->as<PlanSort>().keys;
    const auto first = order.empty() ? items.end() : std::ranges::find(items, order[0].slot, &SlotExpr::slot);
    if (first == items.end() || !is_property_of(first->expression, entity)) return;
    const std::string& key = first->expression->name;
    if ((!out->last_key.empty() && out->last_key != key) || std::ranges::count(out->equal_keys, key) > 0) return;
    out->last_key = key;
    last_ = parent();
  }

 private:
  PlanNode* parent() const { return at_ == 0 ? nullptr : path_[at_ - 1]; }

  static bool take(KeyConditions& conditions, const std::string& name, IndexCandidate* out) {
    SeekKey key;
    if (conditions.by_values(&key)) {
      out->equal_keys.push_back(name);
      return true;
    }
    if (!out->last_key.empty()) return false;
    if (conditions.by_bounds(&key)) out->kind = graph::IndexKind::kRange;
    else if (conditions.by_substring(&key)) out->kind = graph::IndexKind::kText;
    else if (conditions.by_area(&key)) out->kind = graph::IndexKind::kPoint;
    else if (!conditions.by_existence(&key)) return false;
    out->last_key = name;
    return true;
  }

  const std::vector<PlanNode*>& path_;
  size_t at_;  // in path_: the highest that has been read
  PlanNode* last_ = nullptr;
  std::vector<SeekCondition> conditions_;
};

class CandidateMarker {
 public:
  explicit CandidateMarker(Plan* plan) : plan_(*plan) {}

  void visit(PlanNode* top, std::vector<PlanNode*> path) {
    for (PlanNode* n = top; n != nullptr; n = n->left) {
      if (path.size() > kCandidateAncestors) path.erase(path.begin());
      path.push_back(n);
      each_expression(*n, [&](const Expr* e) { visit_subqueries(e); });
      mark(path);
      if (n->right != nullptr) visit(n->right, path);
    }
  }

 private:
  void visit_subqueries(const Expr* e) {
    if (e == nullptr || e->kind == ExprKind::kRecheck) return;
    if (e->plan != nullptr && visited_.insert(e).second) visit(e->plan, {});
    for (const Expr* child : e->children) visit_subqueries(child);
  }

  void mark(const std::vector<PlanNode*>& path) {
    using graph::EntityKind;
    const PlanNode& n = *path.back();
    if (n.op == PlanOp::kNodeByLabelScan) {
      const auto& scan = n.as<PlanNodeScan>();
      if (!scan.hinted) mark(path, scan.node, {scan.node}, {EntityKind::kNode, scan.labels[0].name});
    } else if (n.op == PlanOp::kRelationshipScan) {
      const auto& scan = n.as<PlanRelationshipScan>();
      if (scan.types.size() != 1) return;
      mark(path, scan.relationship, {scan.relationship, scan.from, scan.to},
           {EntityKind::kRelationship, scan.types[0].name});
    } else if (SlotSet found; n.op == PlanOp::kExpandAll && walks_from_whole_scan(&n, &found)) {
      const auto& expand = n.as<PlanExpand>();
      mark(path, expand.to, found, {EntityKind::kNode, RowsAbove(path).label_of(expand.to)});
      if (expand.types.size() == 1)
        mark(path, expand.relationship, found, {EntityKind::kRelationship, expand.types[0].name});
    }
  }

  // With an index the pattern would be entered at its other end.
  static bool walks_from_whole_scan(const PlanNode* n, SlotSet* found) {
    for (size_t steps = 0; steps < kCandidateAncestors; ++steps, n = n->left) {
      if (n->op == PlanOp::kExpandAll) {
        const auto* expand = &n->as<PlanExpand>();
        found->insert({expand->from, expand->relationship, expand->to});
      } else if (n->op != PlanOp::kFilter || !std::ranges::all_of(n->as<PlanFilter>().predicates, is_label_test)) {
        return n->op == PlanOp::kNodeByLabelScan || n->op == PlanOp::kAllNodesScan;
      }
    }
    return false;
  }

  void mark(const std::vector<PlanNode*>& path, Slot entity, const SlotSet& found, IndexCandidate candidate) {
    const size_t name_bytes = candidate.label_or_type.size();
    if (entity == kNoSlot || name_bytes == 0 || name_bytes > kMaxCandidateNameBytes || path.back()->scans_for >= 0)
      return;
    RowsAbove above(path);
    above.read_filters(entity, found, &candidate);
    if (path.back()->left == nullptr) {
      above.read_join(entity, &candidate);
      above.read_order(entity, &candidate);
    }
    // Only range indexes have several keys.
    if (!candidate.equal_keys.empty() && candidate.kind != graph::IndexKind::kRange) {
      candidate.kind = graph::IndexKind::kRange;
      candidate.last_key.clear();
      candidate.other_conditions = true;
    }
    if (candidate.equal_keys.empty() && candidate.last_key.empty()) above.read_inner_filter(entity, found, &candidate);
    if ((candidate.equal_keys.empty() && candidate.last_key.empty()) || above.last()->keeps_for >= 0) return;
    path.back()->scans_for = above.last()->keeps_for = static_cast<int>(plan_.index_candidates.size());
    plan_.index_candidates.push_back(std::move(candidate));
  }

  Plan& plan_;
  std::set<const Expr*> visited_;  // subqueries
};

}  // namespace

void mark_index_candidates(Plan* plan) { CandidateMarker(plan).visit(plan->root, {}); }

}  // namespace graft::cypher
