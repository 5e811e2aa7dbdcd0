#include "cypher/planner/join_order/key_use.h"

#include <algorithm>

#include "base/work_meter.h"
#include "cypher/functions/registry.h"

namespace graft::cypher {
namespace {

class KeyUse {
 public:
  KeyUse(const OrderKey& key, const QueryGraph& g) : key_(*key.access), carriers_(g.introduced) {
    for (const Slot node : g.nodes) carriers_.erase(node);
    carriers_.insert(key.slot);
  }

  bool is_in(const Clause& clause) {
    WorkMeter::steps(1);
    switch (clause.kind) {
      case ClauseKind::kMatch: return is_in(static_cast<const MatchClause&>(clause).where);
      case ClauseKind::kUnwind: return is_in(static_cast<const UnwindClause&>(clause).list);
      case ClauseKind::kWith:
      case ClauseKind::kReturn: return is_in_items(static_cast<const ProjectionClause&>(clause));
      case ClauseKind::kSet:
        return std::ranges::any_of(static_cast<const SetClause&>(clause).items,
                                   [this](const SetItem& item) { return is_in(item.value); });
      case ClauseKind::kRemove:
      case ClauseKind::kDelete:
      case ClauseKind::kFinish: return false;
      default: return true;
    }
  }

 private:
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
      return key_.kind == ExprKind::kProperty && e->name == key_.name;
    if (e->function != nullptr && e->function->aggregate == AggregateKind::kCount) return false;
    return is_carrier(e) || e->pattern != nullptr || e->query != nullptr ||
           std::ranges::any_of(e->children, [this](const Expr* child) { return is_in(child); });
  }

  const Expr& key_;   // a property, or id()
  SlotSet carriers_;  // the key's entity under each of its names, and the paths and relationships that may lead to it
};

}  // namespace

bool may_pass_on(const OrderKey& key, const QueryGraph& g, std::span<Clause* const> following) {
  KeyUse use(key, g);
  return following.empty() || std::ranges::any_of(following, [&](const Clause* clause) { return use.is_in(*clause); });
}

}  // namespace graft::cypher
