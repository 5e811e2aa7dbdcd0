#include "graph/pages/page_packer.h"

#include <utility>

#include "graph/pages/column_keys.h"
#include "graph/pages/ends.h"
#include "graph/pages/property_writer.h"
#include "graph/pages/text_packing.h"

namespace graft::graph {

void PagePacker::pack(storage::Fork& fork, uint32_t generation) {
  for (const auto& [kind, no] : std::exchange(all_columns_, {})) {
    for (const PropertyKeyId key : column_keys(fork.reader(), generation, kind, no)) note_column(kind, key, no, false);
  }
  // In proportion to the fork's own work: a training takes about as long as filling two column pages with texts.
  constexpr uint64_t kBytesPerTraining = 64 << 10, kFreeLongValueBytes = 256 << 10;
  PackingBudget budget{1 + fork.bytes_made() / kBytesPerTraining, kFreeLongValueBytes + fork.bytes_made(),
                       !fork.reader().is_cold()};
  // A census reads other pages than the fork's own, and must not make a commit wait for the disk.
  if (frees_symbol_tables && !fork.reader().is_cold()) budget.census = PackingBudget::Census::kAlongside;
  for (const auto& [column, thinned] : std::exchange(columns_, {})) {
    const auto& [kind, no, key] = column;
    if (forms == ValueForms::kCompactTexts) pack_texts(fork, {generation, kind, key}, no, &budget);
    PropertyWriter(fork, generation, kind, key, this).pack(no, thinned);
  }
  for (const uint64_t block : std::exchange(ends_, {})) pack_ends(fork, generation, block);
}

}  // namespace graft::graph
