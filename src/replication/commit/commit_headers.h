#pragma once

// The lane's part in the databases' histories (ADR 0022): the options that go into the headers of commits.

#include <optional>
#include <string_view>
#include <vector>

#include "graph/history/commit_header.h"

namespace graft::replication {

// Remembers the last answer, since most commits go to the same database as the one before.
class HistoryOptionsCache {
 public:
  // records: a view with the current system records. Nothing: the database has no history, being dropped or a copy in
  // progress.
  const std::optional<graph::HistoryOptions>& of(const graph::GraphView& records, graph::DatabaseNo database);

 private:
  std::optional<std::pair<Sum128, graph::DatabaseNo>> key_;
  std::optional<graph::HistoryOptions> options_;
};

// The databases whose records a change set wrote, and which exist after it.
std::vector<graph::DatabaseNo> altered_databases(std::string_view change_set, const graph::GraphView& after);

}  // namespace graft::replication
