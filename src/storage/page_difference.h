#pragma once

#include <absl/functional/function_ref.h>

#include "storage/page_map.h"

namespace graft::storage {

struct TableOfRoot {
  PageReader root;
  TableId table = 0;
};

// Visits the numbers of the pages that two tables do not share, in ascending order. Such a page may be absent in one
// table, or have the same content in both. Reads only the map nodes that differ, and no page. Both tables must belong
// to pinned versions of one store. The work is charged to the WorkMeter.
void for_each_unshared_page(const TableOfRoot& a, const TableOfRoot& b, absl::FunctionRef<void(PageNo)> visit);

}  // namespace graft::storage
