#pragma once

// The tables that count towards a database's maxSize: the graph and its names, but not history or staged parts.

#include "graph/pages/layout.h"

namespace graft::graph {

constexpr bool is_graph_table(storage::TableId table) { return table >> kGenerationShift != 0; }

inline uint64_t graph_bytes(const storage::PageReader& pages) {
  uint64_t bytes = 0;
  for (const storage::TableId table : pages.tables()) {
    if (is_graph_table(table)) bytes += pages.table_bytes(table);
  }
  return bytes;
}

inline uint64_t catalog_bytes(const storage::PageReader& pages) {
  return pages.page(kMetaTable, kCatalogPage).size() + pages.page(kMetaTable, kLabelSetsPage).size();
}

}  // namespace graft::graph
