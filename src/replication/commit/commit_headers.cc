#include "replication/commit/commit_headers.h"

#include "graph/write/change_reader.h"

namespace graft::replication {

const std::optional<graph::HistoryOptions>& HistoryOptionsCache::of(const graph::GraphView& records,
                                                                    graph::DatabaseNo database) {
  const std::pair key(records.system_sum(), database);
  if (std::exchange(key_, key) == key) return options_;
  const std::optional<graph::DatabaseRecord> record = graph::database_by_number(records, database);
  options_ = record && !record->copying ? std::optional(graph::history_options(record->options)) : std::nullopt;
  return options_;
}

std::vector<graph::DatabaseNo> altered_databases(std::string_view change_set, const graph::GraphView& after) {
  const std::string prefix = graph::database_key("");
  std::vector<graph::DatabaseNo> databases;
  graph::ChangeReader reader(change_set);
  for (graph::Change change; reader.next(&change);) {
    const auto* record = std::get_if<graph::change::SystemRecord>(&change);
    if (record == nullptr || !record->key.starts_with(prefix)) continue;
    if (const auto database = graph::find_database(after, record->key.substr(prefix.size())))
      databases.push_back(database->number);
  }
  return databases;
}

}  // namespace graft::replication
