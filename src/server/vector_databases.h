#pragma once

#include <algorithm>
#include <set>
#include <vector>

#include "graph/access/kept_graphs.h"
#include "graph/read/view.h"

namespace graft::server {

// Tracks which databases have vector indexes, for the index builder. Each call examines only the databases that have
// changed. Not thread-safe.
class VectorDatabases {
 public:
  // Returns views of database 0 and of every other database that has a vector index.
  std::vector<graph::GraphView> views(const storage::VersionRef& newest) {
    for (const graph::DatabaseNo database : newest.changed_roots(&seen_)) {
      const graph::GraphView view(newest.in(database));
      if (!graph::is_kept(view, database) && !view.catalog().indexes_of_kind(graph::IndexKind::kVector).empty())
        databases_.insert(database);
      else databases_.erase(database);
    }
    std::vector<graph::GraphView> all;
    all.reserve(databases_.size());
    for (const graph::DatabaseNo database : databases_) all.emplace_back(newest.in(database));
    if (graph::is_kept(all.front(), 0)) all.front() = graph::GraphView(newest.in(kNoGraph));
    return all;
  }

 private:
  static constexpr graph::DatabaseNo kNoGraph = ~graph::DatabaseNo{0};  // no database has this number

  storage::RootMap seen_;
  std::set<graph::DatabaseNo> databases_ = {0};
};

}  // namespace graft::server
