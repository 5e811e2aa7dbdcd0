#include "cypher/executor/expand_output.h"

#include <algorithm>

namespace graft::cypher {

std::vector<Slot> slots_kept(const PlanExpand& expand, std::initializer_list<Slot> own) {
  std::vector<Slot> slots = expand.predicates.empty() ? expand.available : expand.left->available;
  std::erase_if(slots, [&](Slot slot) { return std::find(own.begin(), own.end(), slot) != own.end(); });
  return slots;
}

void select_optional(std::span<const uint32_t> null_rows, const Predicate& predicate, const Frame& frame, bool* matched,
                     Batch* out) {
  std::vector<uint32_t> candidates;
  size_t next_null = 0;
  for (uint32_t i = 0; i < out->size; ++i) {
    if (next_null < null_rows.size() && null_rows[next_null] == i) {
      ++next_null;
    } else {
      candidates.push_back(i);
    }
  }
  if (!predicate.empty()) predicate.filter(frame, &candidates);
  std::vector<uint32_t> selected;
  size_t c = 0;
  for (uint32_t null_row : null_rows) {
    for (; c < candidates.size() && candidates[c] < null_row; ++c, *matched = true) selected.push_back(candidates[c]);
    if (!*matched) selected.push_back(null_row);
    *matched = false;
  }
  for (; c < candidates.size(); ++c, *matched = true) selected.push_back(candidates[c]);
  if (selected.size() < out->size) out->select(selected);
}

}  // namespace graft::cypher
