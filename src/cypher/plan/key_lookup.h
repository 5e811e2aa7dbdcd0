#pragma once

// The labels and property values that the filter above a scan or an expansion demands of an entity. The operator may
// use this key to skip entities, and decides for each row: only then are dynamic labels, the degree of a node and the
// number of runs known. The filter stays, so the operator may also return entities that do not have the key.

#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "cypher/plan/plan.h"

namespace graft::cypher {

struct EntityKey {
  Slot entity = kNoSlot;
  std::vector<std::string> names;                         // the labels or the type that the entity must have
  std::vector<const LabelExpr*> dynamic_names;            // $(...), $all(...), $any(...)
  std::vector<std::pair<std::string, Expr*>> properties;  // each equals a value that is known before the entity
  const PlanIndexSeek* seek = nullptr;  // finds the entity by a list, range or prefix; not part of the plan tree
};

struct KeyLookup {
  std::optional<EntityKey> node, relationship;
  uint64_t few = 0;  // up to this many entities are read without a lookup. Tests set 0 to force lookups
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
