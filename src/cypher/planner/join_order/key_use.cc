#include "cypher/planner/join_order/key_use.h"

#include <algorithm>

#include "base/work_meter.h"
#include "cypher/functions/registry.h"

namespace graft::cypher {
namespace {

class KeyUse {
 public:
  KeyUse(const OrderKey& key, const QueryGraph& g) : key_(key.access), carriers_(g.introduced) {
    for (size_t depth = key.path().size(); depth > 1; --depth) key_ = key_->children[0];
    for (const Slot node : g.nodes) carriers_.erase(node);
    carriers_.insert(key.slot);
  }

  bool is_in(const Clause& clause) {
    WorkMeter::steps(1);
    switch (clause.kind) {
      case ClauseKind::kMatch: return is_in(clause.as<MatchClause>().where);
      case ClauseKind::kUnwind: return is_in(clause.as<UnwindClause>().list);
      case ClauseKind::kWith:
      case ClauseKind::kReturn: return is_in_items(clause.as<ProjectionClause>());
      case ClauseKind::kSet: return is_in_any(clause.as<SetClause>().items);
      case ClauseKind::kCreate:
      case ClauseKind::kInsert: return is_in_any(clause.as<CreateClause>().patterns);
      case ClauseKind::kMerge: {
        const auto& merge = clause.as<MergeClause>();
        return is_in(merge.pattern) || is_in_any(merge.on_create) || is_in_any(merge.on_match);
      }
      case ClauseKind::kForeach: {
        const auto& foreach = clause.as<ForeachClause>();
        return is_in(foreach.list) || is_in_any(foreach.body);
      }
      case ClauseKind::kCallProcedure: return is_in_any(clause.as<CallProcedureClause>().arguments);
      case ClauseKind::kPart: return is_in_any(clause.as<PartClause>().arguments);
      case ClauseKind::kCallSubquery: return is_in_any(clause.as<CallSubqueryClause>().query->parts);
      case ClauseKind::kRemove:
      case ClauseKind::kDelete:
      case ClauseKind::kFinish: return false;
      default: return true;
    }
  }

 private:
  bool is_in_any(const auto& parts) {
    return std::ranges::any_of(parts, [this](const auto& part) { return is_in(part); });
  }
  bool is_in(const Clause* clause) { return is_in(*clause); }
  bool is_in(const SingleQuery* query) { return is_in_any(query->clauses); }
  bool is_in(const SetItem& item) const { return is_in(item.value); }
  bool is_in(const PathPattern* path) { return is_in_any(path->parts); }
  bool is_in(const PatternPart* part) const {
    return is_in(part->node != nullptr ? part->node->properties : part->relationship->properties);
  }

  bool is_carrier(const Expr* e) const { return e->kind == ExprKind::kVariable && carriers_.contains(e->slot); }

  bool is_in_items(const ProjectionClause& c) {
    for (const ProjectionItem& item : c.items) {
      if (c.kind == ClauseKind::kWith && is_carrier(item.expression)) carriers_.insert(item.slot);
      else if (is_in(item.expression)) return true;
    }
    return false;
  }

  bool is_in(const Expr* e) const {
    if (e == nullptr) return false;
    WorkMeter::steps(1);
    if (e->kind == ExprKind::kProperty && is_carrier(e->children[0]))
      return key_ == nullptr || (key_->kind == ExprKind::kProperty && e->name == key_->name);
    if (e->function != nullptr && (e->function->name == "id" || e->function->name == "elementId") &&
        is_carrier(e->children[0]))
      return key_ == nullptr || key_->kind != ExprKind::kProperty;
    if (e->function != nullptr && e->function->aggregate == AggregateKind::kCount) return false;
    return is_carrier(e) || e->pattern != nullptr || e->query != nullptr ||
           std::ranges::any_of(e->children, [this](const Expr* child) { return is_in(child); });
  }

  const Expr* key_;   // a property or id(), or null for the value itself
  SlotSet carriers_;  // the key's entity under each of its names, and the paths and relationships that may lead to it
};

}  // namespace

bool may_pass_on(const OrderKey& key, const QueryGraph& g, std::span<Clause* const> following) {
  KeyUse use(key, g);
  return following.empty() || std::ranges::any_of(following, [&](const Clause* clause) { return use.is_in(*clause); });
}

SlotSet slots_read_by(std::span<Clause* const> clauses) {
  SingleQuery part;
  part.clauses.assign(clauses.begin(), clauses.end());
  Query query;
  query.parts = {&part};
  SlotSet slots;
  collect_slots(&query, &slots);
  return slots;
}

}  // namespace graft::cypher
