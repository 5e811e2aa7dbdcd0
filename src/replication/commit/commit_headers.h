#pragma once

// Looks up the history options that the lane writes into each commit's header (ADR 0022).

#include <optional>
#include <string_view>
#include <vector>

#include "graph/history/commit_header.h"

namespace graft::replication {

// Caches the last look-up, since consecutive commits usually go to the same database.
class HistoryOptionsCache {
 public:
  // `records` is a view with the current system records. Returns nullopt if the database keeps no history because it
  // was dropped or is still being copied.
  const std::optional<graph::HistoryOptions>& of(const graph::GraphView& records, graph::DatabaseNo database);

 private:
  std::optional<std::pair<Sum128, graph::DatabaseNo>> key_;
  std::optional<graph::HistoryOptions> options_;
};

// The databases whose DatabaseRecord the change set wrote, and which still exist in `after`.
std::vector<graph::DatabaseNo> altered_databases(std::string_view change_set, const graph::GraphView& after);

}  // namespace graft::replication
