#pragma once

// Whether the row has the relationship in one of these slots, which hold relationships or lists of them.

#include <span>

#include "cypher/expression/batch.h"
#include "graph/value/made_entities.h"

namespace graft::cypher {

inline bool is_walked(const Batch& batch, uint32_t row, std::span<const Slot> slots, graph::RelationshipId id) {
  for (Slot slot : slots) {
    const Column& column = batch.column(slot);
    if (column.form() == Column::Form::kRelationships) {
      if (column.relationship(row) == id) return true;
      continue;
    }
    graph::Value v = column.get(row);
    if (v.type() == graph::ValueType::kRelationship && graph::entity_id(v) == id) return true;
    if (v.type() != graph::ValueType::kList) continue;
    for (const graph::Value& item : v.as_list()) {
      if (item.type() == graph::ValueType::kRelationship && graph::entity_id(item) == id) return true;
    }
  }
  return false;
}

}  // namespace graft::cypher
