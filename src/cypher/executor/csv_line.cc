#include "cypher/executor/csv_line.h"

#include <algorithm>

#include "cypher/expression/data_error.h"

namespace graft::cypher {
namespace {

// The slot with the line of the last LOAD CSV whose line is among `available`, or kNoSlot.
Slot csv_line_slot(const PlanNode* top, const std::vector<Slot>& available) {
  for (const PlanNode* node = top; node != nullptr; node = node->left) {
    if (const Slot inner = csv_line_slot(node->right, available); inner != kNoSlot) return inner;
    if (node->op != PlanOp::kLoadCsv) continue;
    const Slot slot = node->as<PlanLoadCsv>().line_slot;
    if (std::ranges::find(available, slot) != available.end()) return slot;
  }
  return kNoSlot;
}

}  // namespace

void add_csv_line(const Plan& plan, const PlanNode& writer, const Batch& input, uint32_t row, QueryError* error) {
  if (!is_data_error(error->code) && error->code != ErrorCode::kConstraintViolation) return;
  const Slot slot = csv_line_slot(plan.root, writer.left->available);
  if (slot == kNoSlot) return;
  const graph::Value line = input.column(slot).get(row);
  if (line.type() == graph::ValueType::kInteger)
    error->message += " (at line " + std::to_string(line.as_integer()) + " of the CSV file)";
}

}  // namespace graft::cypher
