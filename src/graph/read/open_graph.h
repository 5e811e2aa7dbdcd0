#pragma once

// A transaction's working state of the graph: its writer changes it, its view reads it.

#include <memory>

#include "graph/catalog/catalog_data.h"
#include "graph/pages/layout.h"
#include "graph/read/pending_writes.h"
#include "storage/store.h"

namespace graft::graph {

struct OpenGraph {
  std::unique_ptr<storage::Fork> fork;
  Meta meta;
  std::shared_ptr<CatalogData> catalog;
  std::shared_ptr<LabelSets> label_sets;
  PendingWrites* pending = nullptr;  // the writer's
};

}  // namespace graft::graph
