#include "sim/checkers/unchanged.h"

#include <algorithm>
#include <set>

#include <fmt/format.h>

#include "graph/access/database_records.h"
#include "graph/access/kept_graphs.h"
#include "graph/catalog/catalog_data.h"
#include "graph/write/maintenance/expiry.h"
#include "graph/write/stored_progress.h"
#include "sim/checkers/roots.h"

namespace graft::sim {
namespace {

// System records that are not compared. The records of kept graphs are summarised with their roots, and even a failed
// copy uses up a database number. A repacking and a handover need no client.
constexpr std::string_view kOtherRecords[] = {"database-dropped/", "database-snapshot/", "database-shadow/",
                                              "database-kept/",    "database-origin/",   "database-counts",
                                              "cluster/handover",  "cluster/lessons",    "cluster/member/",
                                              "cluster/removed/",  "cluster/repack/",    "cluster/holders"};

std::string graph_summary(const graph::GraphView& view) {
  const graph::CatalogData& catalog = view.catalog_data();
  std::string text;
  for (const auto& index : catalog.indexes()) text += fmt::format("index {}; ", index.name);
  for (const auto& constraint : catalog.constraints()) text += fmt::format("constraint {}; ", constraint.name);
  for (const auto& schema : catalog.schemas()) {
    text += fmt::format("schema {}:", schema.label_or_type);
    for (const auto& field : schema.fields) text += fmt::format(" {} {};", field.name, field.type);
  }
  for (const auto& stored : catalog.stored_statements())
    text += fmt::format("{} {}; ", stored->title(), stored->revision);
  // Expiry, jobs and `after` triggers change the data without a client.
  if (!graph::expiry_rules(catalog).empty() || graph::has_background_statements(catalog)) return text;
  const graph::StateSums all = graph::state_sums(view);
  return text + graph::StateSums{.nodes = all.nodes, .properties = all.properties, .relationships = all.relationships}
                    .to_string();
}

}  // namespace

StateSummary::StateSummary(const graph::GraphView& view) {
  for (const auto& [key, value] : view.system_records("")) {
    if (std::ranges::none_of(kOtherRecords, [&key = key](std::string_view other) { return key.starts_with(other); }))
      parts_["the record " + key] = value;
  }
  // An empty database gets its root with its first page, which may be a part of a large commit that then fails.
  std::set<graph::DatabaseNo> roots;
  for (const graph::DatabaseNo root : whole_roots(view)) roots.insert(root);
  for (const graph::DatabaseRecord& database : graph::all_databases(view)) roots.insert(database.number);
  for (const graph::DatabaseNo root : roots) {
    const graph::GraphView own(view.version().in(root));
    const std::optional<graph::KeptGraph> kept = graph::kept_graph(view, root);
    const std::string part = fmt::format("root {}{}", root, kept ? ", kept as " + kept->name : "");
    parts_[part] = graph_summary(own);
    if (kept) passing_.insert(part);
    else if (!graph::schema_tasks(own.catalog()).empty()) at_rest_ = false;
  }
}

std::optional<std::string> StateSummary::change_in(const StateSummary& later) const {
  for (const auto& [part, value] : later.parts_) {
    const auto before = parts_.find(part);
    if (before == parts_.end()) return part + " is new";
    if (before->second != value) return fmt::format("{} was {}, and is {}", part, before->second, value);
  }
  for (const auto& [part, value] : parts_) {
    if (!later.parts_.contains(part) && !passing_.contains(part)) return part + " is gone";
  }
  return std::nullopt;
}

}  // namespace graft::sim
