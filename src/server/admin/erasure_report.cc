#include "server/admin/erasure_report.h"

#include <fmt/format.h>

#include "graph/access/kept_graphs.h"
#include "graph/catalog/stored_statement.h"
#include "graph/erasure/erasure_records.h"

namespace graft::server {
namespace {

struct ErasurePlace {
  std::string kind, name;
  std::string remedy;  // empty: the values have been erased there
};

// The members must have finished the cluster's newest erasure, which may be the one that cleans a copy.
std::vector<ErasurePlace> places_on_members(const replication::ReplicaStatus& status, uint64_t newest_erasure) {
  std::vector<ErasurePlace> places;
  for (const replication::MemberSpeed& member : status.speeds) {
    const char* remedy =
        "Wait, and call db.erasure.status(). Older transactions, running backups and the log archive delay the member.";
    if (status.absence(member.id) != nullptr) remedy = "Bring the member back, or remove it and destroy its disk.";
    const bool has_finished = member.profile.erasure >= newest_erasure;
    places.push_back({"member", std::to_string(member.id), has_finished ? "" : remedy});
    if (!has_finished || member.profile.leftovers.empty()) continue;
    places.push_back({"folder", fmt::format("{}: {}", member.id, member.profile.leftovers),
                      fmt::format("Delete {} in the data directory of node {}.", member.profile.leftovers, member.id)});
  }
  return places;
}

ErasurePlace place_of_database(const graph::GraphView& view, const graph::DatabaseRecord& database) {
  if (database.number == view.database())
    return {"database", database.name, "An older snapshot has been restored. Delete the data again, and erase again."};
  const char* first = database.copying                       ? "Wait until the database is complete, or drop it. "
                      : graph::check_writable(database).ok() ? ""
                                                             : "Make the database online and writable. ";
  return {"copy", database.name,
          fmt::format("{}Delete the data there too, and confirm that with db.erasure.run(300, true) in that database.",
                      first)};
}

ErasurePlace place_of_root(const graph::GraphView& view, graph::DatabaseNo root) {
  if (const auto database = graph::database_by_number(view, root)) return place_of_database(view, *database);
  const std::optional<graph::KeptGraph> kept = graph::kept_graph(view, root);
  if (!kept) return {"copy", std::to_string(root), "This member cannot read its records. Ask another member."};
  if (kept->kind == graph::KeptGraph::Kind::kDropped)
    return {"dropped database", kept->name,
            fmt::format("PURGE DATABASE `{}` ID {}, and erase again.", kept->name, root)};
  if (const auto owner = graph::database_by_number(view, kept->owner))
    return {"snapshot", owner->name + "@" + kept->name, "Drop it with db.snapshot.drop, and erase again."};
  return place_of_root(view, kept->owner);  // the snapshot of a dropped database goes with that database
}

// The parameters that the erasure has kept stay in the files even after their statement has finished or was removed.
void add_kept_parameters(const graph::GraphView& view, std::vector<ErasurePlace>* places) {
  std::set<std::string> titles;
  for (const graph::StoredStatementPtr& statement : view.catalog_data().stored_statements()) {
    if (!statement->parameters.empty()) titles.insert(statement->title());
  }
  for (const std::string& title : titles)
    places->push_back({"parameters", title, "If its parameters hold the data, remove it, and erase again."});
  if (titles.empty()) places->push_back({"parameters", "of a former job or trigger", "Erase again."});
}

}  // namespace

std::vector<std::vector<graph::Value>> erasure_report(const graph::GraphView& view,
                                                      const replication::ReplicaStatus& status) {
  using graph::Value;
  const std::optional<graph::Erasure> erasure = graph::last_erasure(view, view.database());
  if (!erasure || !graph::database_of(view)) return {};
  const uint64_t newest = graph::newest_erasure(view);
  std::vector<ErasurePlace> places = places_on_members(status, newest);

  graph::Lineage lineage = erasure->lineage;
  lineage.add(graph::origin_of(view, view.database()).lineage);
  std::set<std::pair<std::string, std::string>> listed;
  for (const graph::DatabaseNo root : graph::possible_holders(view, *erasure)) {
    ErasurePlace place = place_of_root(view, root);
    if (!listed.emplace(place.name, place.remedy).second) continue;
    if (!graph::origin_of(view, root).lineage.is_known_to_overlap(lineage))
      place.remedy += " It is listed because no record shows that its data is unrelated.";
    places.push_back(std::move(place));
  }
  if (erasure->kept_parameters) add_kept_parameters(view, &places);
  if (graph::has_freed_holder(view, *erasure))
    places.push_back(
        {"free space", "of a removed snapshot or database", "Erase again, in this or any other database."});

  // A backup has the values for as long as any copy or snapshot has them, and a later erasure may have ended that.
  const Value time = Value::date_time({static_cast<int64_t>(newest / 1000 + 1), 0, 0, ""});
  places.push_back(
      {"backups", "begun before " + graph::to_text(time),
       "When all other places are erased, make a backup into a new repository. Destroy the older backups, log "
       "archives and exports, and the disks of former members."});
  std::vector<std::vector<Value>> rows;
  rows.reserve(places.size());
  for (const auto& [kind, name, remedy] : places)
    rows.push_back({Value::string(kind), Value::string(name), Value::boolean(remedy.empty()),
                    remedy.empty() ? Value() : Value::string(remedy)});
  return rows;
}

}  // namespace graft::server
