#pragma once

// What the filter above a scan or an expansion demands of the entities that it finds. The operator may use that to
// skip entities, and decides for each row: only then are dynamic labels, the degree of a node and the number of runs
// known. The filter stays, so the operator may also return entities that do not have the key.

#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "cypher/plan/plan.h"

namespace graft::cypher {

struct EntityKey {
  Slot entity = kNoSlot;
  std::vector<std::string> names;                         // labels, or the type: it has all of them
  std::vector<const LabelExpr*> dynamic_names;            // $(...), $all(...), $any(...)
  std::vector<std::pair<std::string, Expr*>> properties;  // each equals a value that is known before the entity
  const PlanIndexSeek* seek = nullptr;  // finds it by a list, range or prefix; no operator of the plan
};

struct KeyLookup {
  std::optional<EntityKey> node, relationship;
  uint64_t few = 0;  // so many entities are simply read. 0, in tests: keys are used at any cost
};

// Calls visit(Expr*) for each expression that the lookup evaluates.
template <class Visit>
void each_lookup_expression(const KeyLookup& lookup, Visit&& visit) {
  for (const std::optional<EntityKey>* key : {&lookup.node, &lookup.relationship}) {
    if (!key->has_value()) continue;
    for (const LabelExpr* name : (*key)->dynamic_names) visit(name->dynamic);
    for (const auto& property : (*key)->properties) visit(property.second);
    if ((*key)->seek == nullptr) continue;
    for (const SeekKey& sought : (*key)->seek->keys) each_seek_expression(sought, visit);
  }
}

}  // namespace graft::cypher
