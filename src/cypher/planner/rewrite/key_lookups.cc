#include "cypher/planner/rewrite/key_lookups.h"

#include <algorithm>
#include <set>

#include "base/work_meter.h"
#include "cypher/plan/key_lookup.h"
#include "cypher/plan/operator_traits.h"
#include "cypher/plan/plan_slots.h"
#include "cypher/plan/plan_writes.h"
#include "cypher/plan/repeatable.h"
#include "cypher/planner/join_order/seek_conditions.h"

namespace graft::cypher {
namespace {

// Reading this many entities costs about as much as one lookup.
constexpr uint64_t kFewEntities = 32;

// Reads the key of one entity from predicates.
class KeyReader {
 public:
  // found: the slots that the operator sets.
  KeyReader(Slot entity, const SlotSet& found, const std::vector<Token>& names)
      : found_(found), key_{.entity = entity} {
    if (names.size() == 1) key_.names.push_back(names[0].name);
  }

  EntityKey read(const std::vector<Expr*>& predicates) {
    WorkMeter::steps(predicates.size());
    for (const Expr* e : predicates) {
      const bool names = e->kind == ExprKind::kHasLabels || e->kind == ExprKind::kHasType;
      if (names && is_entity(e->children[0])) add_names(*e->labels);
      if (e->kind != ExprKind::kEqual) continue;
      add_property(e->children[0], e->children[1]);
      add_property(e->children[1], e->children[0]);
    }
    return std::move(key_);
  }

 private:
  bool is_entity(const Expr* e) const { return e->kind == ExprKind::kVariable && e->slot == key_.entity; }
  bool is_known(const Expr* e) const { return is_repeatable(e) && slots_of(e, found_).empty(); }

  void add_names(const LabelExpr& labels) {
    if (labels.kind == LabelExprKind::kName) key_.names.push_back(labels.name);
    if (labels.dynamic && is_known(labels.dynamic)) key_.dynamic_names.push_back(&labels);
    if (labels.kind != LabelExprKind::kAnd) return;
    for (const LabelExpr* child : labels.children) add_names(*child);
  }
  void add_property(const Expr* property, Expr* value) {
    if (property->kind == ExprKind::kProperty && is_entity(property->children[0]) && is_known(value))
      key_.properties.emplace_back(property->name, value);
  }

  const SlotSet& found_;
  EntityKey key_;
};

class LookupPlanner {
 public:
  LookupPlanner(PlanDraft* draft, const Statistics& statistics, uint64_t few)
      : draft_(*draft), statistics_(statistics), few_(few) {}

  // `repeated` says that the plan may run many times. `predicates` are the filters that its rows pass next.
  void visit(PlanNode* top, bool repeated, std::vector<Expr*> predicates = {}) {
    const PlanNode* above = nullptr;
    for (PlanNode* n = top; n != nullptr; above = n, n = n->left) {
      each_expression(*n, [&](const Expr* e) { visit_subqueries(e); });
      if (n->op == PlanOp::kFilter) {
        const std::vector<Expr*>& own = n->as<PlanFilter>().predicates;
        predicates.insert(predicates.end(), own.begin(), own.end());
        continue;
      }
      // A lookup saves little if the filter keeps most rows, and would rule out a multiway join that only counts them.
      const bool keeps_most =
          n->op == PlanOp::kExpandAll && above != nullptr && few_ > 0 && 2 * above->estimated_rows > n->estimated_rows;
      if (!predicates.empty() && !keeps_most) add_lookup(n, predicates, repeated);
      // The filter has to see the writes of the right side's later runs.
      if ((n->op != PlanOp::kApply && n->op != PlanOp::kFallback) || has_side_effects(*n->right)) predicates.clear();
      if (n->right != nullptr) visit(n->right, repeated || !has_trait(*n, OperatorTraits::kIndependent), predicates);
      predicates.clear();
    }
  }

 private:
  void visit_subqueries(const Expr* e) {
    if (e->plan != nullptr && visited_.insert(e).second) visit(e->plan, true);
    for (const Expr* child : e->children) {
      if (child != nullptr) visit_subqueries(child);
    }
  }

  void add_lookup(PlanNode* n, const std::vector<Expr*>& predicates, bool repeated) {
    KeyLookup lookup{.few = few_};
    const auto for_scan = [&](EntityKey key) {
      const bool pays = !key.dynamic_names.empty() || (repeated && !key.properties.empty());
      return pays ? std::optional(std::move(key)) : std::nullopt;
    };
    if (n->op == PlanOp::kAllNodesScan || n->op == PlanOp::kNodeByLabelScan) {
      const auto& scan = n->as<PlanNodeScan>();
      if (!scan.hinted) lookup.node = for_scan(KeyReader(scan.node, {scan.node}, scan.labels).read(predicates));
    } else if (n->op == PlanOp::kRelationshipScan) {
      const auto& scan = n->as<PlanRelationshipScan>();
      const SlotSet found = {scan.relationship, scan.from, scan.to};
      if (scan.types.size() <= 1)
        lookup.relationship = for_scan(KeyReader(scan.relationship, found, scan.types).read(predicates));
    } else if (n->op == PlanOp::kExpandAll || n->op == PlanOp::kExpandInto) {
      add_keys(n->as<PlanExpand>(), predicates, &lookup);
    }
    if (lookup.node || lookup.relationship) n->lookup = draft_.node<KeyLookup>(std::move(lookup));
  }

  void add_keys(const PlanExpand& expand, const std::vector<Expr*>& predicates, KeyLookup* lookup) const {
    SlotSet found = {expand.relationship};
    // How much a list or range leaves is found out by trying, which is cheap only for a few rows.
    const bool from_few = few_ == 0 || expand.left->estimated_rows <= static_cast<double>(few_);
    if (expand.op == PlanOp::kExpandAll) {
      found.insert(expand.to);
      EntityKey node = KeyReader(expand.to, found, {}).read(predicates);
      if (from_few) node.seek = seek_for(node, graph::EntityKind::kNode, predicates, found);
      if (node.seek != nullptr || (!node.properties.empty() && pays_in_expansion(node, graph::EntityKind::kNode)))
        lookup->node = std::move(node);
    }
    EntityKey relationship = KeyReader(expand.relationship, found, expand.types).read(predicates);
    if (from_few) relationship.seek = seek_for(relationship, graph::EntityKind::kRelationship, predicates, found);
    if (relationship.seek != nullptr || pays_in_expansion(relationship, graph::EntityKind::kRelationship))
      lookup->relationship = std::move(relationship);
  }

  // A seek by a list, or else by a range or prefix, on the last key of an index. Null: there is none.
  const PlanIndexSeek* seek_for(const EntityKey& key, graph::EntityKind entity, const std::vector<Expr*>& predicates,
                                const SlotSet& found) const {
    if (key.names.empty() || !draft_.uses(Optimisation::kIndexSeeks)) return nullptr;
    std::vector<SeekCondition> all;
    all.reserve(predicates.size());
    for (const Expr* e : predicates) all.push_back({e});
    const PlanIndexSeek* best = nullptr;
    for (const graph::IndexDefinition* on_name : graph::indexes_on(draft_.catalog(), entity, key.names)) {
      const graph::IndexDefinition& index = *on_name;
      if (index.kind != graph::IndexKind::kRange || index.state != graph::IndexState::kOnline) continue;
      PlanIndexSeek seek(entity == graph::EntityKind::kNode ? PlanOp::kNodeIndexSeek : PlanOp::kRelationshipIndexSeek);
      set_index(index, draft_.catalog(), &seek);
      const bool sought = std::ranges::all_of(seek.properties, [&](const Token& property) {
        KeyConditions conditions(all, key.entity, property.name,
                                 [&](const Expr* e) { return is_repeatable(e) && slots_of(e, found).empty(); });
        SeekKey* next = &seek.keys.emplace_back();
        return conditions.by_values(next) || (seek.keys.size() == index.keys.size() && conditions.by_bounds(next));
      });
      const SeekKind kind = seek.keys.back().kind;
      if (sought && kind != SeekKind::kEqual && (best == nullptr || (kind == SeekKind::kIn && is_selective(index))))
        best = draft_.node<PlanIndexSeek>(std::move(seek));
    }
    return best;
  }

  // An expansion with a lookup cannot be part of a multiway join. So an expansion gets a lookup only if the key is
  // likely to single out a few entities: by a selective index, or because each row brings its own value.
  bool pays_in_expansion(const EntityKey& key, graph::EntityKind entity) const {
    const auto from_row = [&](const auto& property) {
      SlotSet slots;
      collect_slots(property.second, &slots);
      return std::ranges::any_of(
          slots, [&](Slot slot) { return draft_.plan().slots[static_cast<size_t>(slot)].kind == SlotKind::kValue; });
    };
    if (!key.dynamic_names.empty() || std::ranges::any_of(key.properties, from_row)) return true;
    return !key.properties.empty() &&
           std::ranges::any_of(draft_.catalog().indexes(), [&](const graph::IndexDefinition& index) {
             return index.entity == entity && covers(key, index) && is_selective(index);
           });
  }

  bool covers(const EntityKey& key, const graph::IndexDefinition& index) const {
    if (index.kind != graph::IndexKind::kRange) return false;
    const graph::Catalog& catalog = draft_.catalog();
    const uint32_t token = index.labels_or_types[0];
    const bool nodes = index.entity == graph::EntityKind::kNode;
    return std::ranges::count(key.names, nodes ? catalog.label_name(token) : catalog.type_name(token)) > 0 &&
           std::ranges::all_of(index.keys, [&](graph::PropertyKeyId id) {
             return std::ranges::any_of(key.properties,
                                        [&](const auto& p) { return p.first == catalog.property_key_name(id); });
           });
  }

  bool is_selective(const graph::IndexDefinition& index) const {
    return index.unique || statistics_.index_entries(index.id) <= kFewEntities * statistics_.index_distinct(index.id);
  }

  PlanDraft& draft_;
  const Statistics& statistics_;
  const uint64_t few_;
  std::set<const Expr*> visited_;  // subqueries
};

}  // namespace

void add_key_lookups(PlanDraft* draft, const Statistics& statistics, const PlannerOptions& options) {
  LookupPlanner(draft, statistics, options.shake != 0 ? 0 : kFewEntities).visit(draft->plan().root, false);
}

}  // namespace graft::cypher
