#include "graph/pages/page_packer.h"

#include <utility>

#include "graph/pages/column_keys.h"
#include "graph/pages/ends.h"
#include "graph/pages/property_writer.h"

namespace graft::graph {

void PagePacker::pack(storage::Fork& fork, uint32_t generation) {
  for (const auto& [kind, no] : std::exchange(all_columns_, {})) {
    for (const PropertyKeyId key : column_keys(fork.reader(), generation, kind, no)) note_column(kind, key, no, false);
  }
  for (const auto& [column, thinned] : std::exchange(columns_, {})) {
    const auto& [kind, no, key] = column;
    PropertyWriter(fork, generation, kind, key, this).pack(no, thinned);
  }
  for (const uint64_t block : std::exchange(ends_, {})) pack_ends(fork, generation, block);
}

}  // namespace graft::graph
