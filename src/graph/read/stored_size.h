#pragma once

// The tables that count towards a database's maxSize: the graph and its names, but not history or staged parts.

#include "graph/pages/layout.h"
#include "storage/sizes.h"

namespace graft::graph {

constexpr bool is_graph_table(storage::TableId table) { return table >> kGenerationShift != 0; }

// The lane counts for about a millisecond, and never waits for the disk. So it may get only a lower bound for a large
// graph, until the store has been counted in the background after a start.
inline constexpr storage::CountBudget kCountOnLane{.nodes = 256, .may_wait_for_disk = false};

inline storage::TreeSize graph_size(const storage::PageReader& pages, storage::CountBudget budget = {}) {
  storage::TreeSize size;
  for (const storage::TableId table : pages.tables()) {
    if (is_graph_table(table)) size.add(storage::table_size(pages, table, &budget));
  }
  return size;
}

inline uint64_t catalog_bytes(const storage::PageReader& pages) {
  return pages.page(kMetaTable, kCatalogPage).size() + pages.page(kMetaTable, kLabelSetsPage).size();
}

}  // namespace graft::graph
