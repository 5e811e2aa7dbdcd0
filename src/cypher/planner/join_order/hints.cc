#include "cypher/planner/join_order/hints.h"

#include <algorithm>

namespace graft::cypher {

uint32_t hints_followed(const LeafChoice& leaf, const QueryGraph& g, const std::vector<Hint>* hints,
                        const graph::Catalog& catalog) {
  uint32_t followed = 0;
  if (hints == nullptr) return followed;
  for (const LeafChoice& branch : leaf.either) followed |= hints_followed(branch, g, hints, catalog);
  for (size_t i = 0; i < std::min(hints->size(), kMaxHints); ++i) {
    const Hint& hint = (*hints)[i];
    if (hint.kind == Hint::kJoin) continue;
    const Slot slot = hint.variables[0]->slot;
    const bool node = leaf.edge < 0 && leaf.node == slot,
               relationship = leaf.edge >= 0 && g.edges[static_cast<size_t>(leaf.edge)].slot == slot;
    if (!node && !relationship) continue;
    bool fits = false;
    if (hint.kind == Hint::kScan) {
      const std::vector<std::string> wanted = {hint.label};
      fits = node ? leaf.op == PlanOp::kNodeByLabelScan && leaf.labels == wanted
                  : leaf.op == PlanOp::kRelationshipScan && g.edges[static_cast<size_t>(leaf.edge)].types == wanted;
    } else if (leaf.index != nullptr) {
      const uint32_t token = leaf.index->labels_or_types[0];
      fits = (node ? catalog.label_name(token) : catalog.type_name(token)) == hint.label &&
             leaf.index->keys.size() == hint.keys.size();
      for (size_t k = 0; fits && k < hint.keys.size(); ++k)
        fits = catalog.property_key_name(leaf.index->keys[k]) == hint.keys[k];
    }
    if (fits) followed |= 1u << i;
  }
  return followed;
}

void note_missed_joins(const std::vector<Hint>* hints, uint32_t followed, std::vector<Notification>* out) {
  for (size_t i = 0; hints != nullptr && i < std::min(hints->size(), kMaxHints); ++i) {
    const Hint& hint = (*hints)[i];
    if (hint.kind != Hint::kJoin || (followed >> i & 1) != 0) continue;
    std::string names;
    for (const Expr* variable : hint.variables) names += (names.empty() ? "" : ", ") + variable->name;
    Notification n{"Neo.ClientNotification.Statement.JoinHintUnfulfillableWarning",
                   "The database was unable to plan a hinted join.",
                   "The hinted join was not planned. This could happen because no generated plan contained the join "
                   "key, please try using a different join key or restructure your query. (hinted join key identifier" +
                       std::string(hint.variables.size() == 1 ? " is: " : "s are: ") + names + ")",
                   "WARNING",
                   "HINT",
                   std::nullopt,
                   "01N30",
                   ""};
    n.gql_description = "warn: join hint unfulfillable. Unable to create a plan with `JOIN ON " + names +
                        "`. Try to change the join key(s) or restructure your query.";
    out->push_back(std::move(n));
  }
}

}  // namespace graft::cypher
