#pragma once

#include <algorithm>
#include <set>
#include <vector>

#include "graph/read/view.h"

namespace graft::server {

// The databases whose vector indexes the builder looks after. Only those that have changed are examined again. One
// role.
class VectorDatabases {
 public:
  // Database 0, and the others that have a vector index.
  std::vector<graph::GraphView> views(const storage::VersionRef& newest) {
    for (const graph::DatabaseNo database : newest.changed_roots(&seen_)) {
      const graph::GraphView view(newest.in(database));
      if (!view.catalog().indexes_of_kind(graph::IndexKind::kVector).empty()) databases_.insert(database);
      else databases_.erase(database);
    }
    std::vector<graph::GraphView> all;
    all.reserve(databases_.size());
    for (const graph::DatabaseNo database : databases_) all.emplace_back(newest.in(database));
    return all;
  }

 private:
  storage::RootMap seen_;
  std::set<graph::DatabaseNo> databases_ = {0};
};

}  // namespace graft::server
