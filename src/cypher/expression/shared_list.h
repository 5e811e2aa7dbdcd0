#pragma once

// Lets an evaluator prepare a list once for a batch, also if the list comes from an earlier clause.

#include <algorithm>
#include <span>

#include "cypher/expression/evaluator.h"

namespace graft::cypher {

// The list that a constant or a variable holds in all of these rows, or null if there is no such list.
inline const graph::Value* shared_list(const Evaluator& operand, const Frame& frame, std::span<const uint32_t> rows) {
  const auto is_list = [](const graph::Value& value) { return value.type() == graph::ValueType::kList; };
  if (const graph::Value* constant = operand.constant()) return is_list(*constant) ? constant : nullptr;
  if (operand.plain_slot() == kNoSlot || rows.empty()) return nullptr;
  const Column& column = frame.batch->column(operand.plain_slot());
  if (column.form() != Column::Form::kValues || rows.back() >= column.size()) return nullptr;
  const graph::Value& first = column.values()[rows.front()];
  const auto is_copy = [&](uint32_t row) { return column.values()[row].address() == first.address(); };
  return is_list(first) && first.address() != nullptr && std::ranges::all_of(rows, is_copy) ? &first : nullptr;
}

}  // namespace graft::cypher
