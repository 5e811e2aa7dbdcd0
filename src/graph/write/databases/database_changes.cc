#include "graph/write/databases/database_changes.h"

#include <fmt/format.h>
#include <algorithm>

#include "base/check.h"
#include "graph/access/access_records.h"
#include "graph/catalog/catalog_data.h"
#include "graph/erasure/erasure_records.h"
#include "graph/pages/receipt_table.h"
#include "graph/read/stored_size.h"

namespace graft::graph {
namespace {

void mark_linearizable(GraphMutations& transaction, DatabaseNo number, bool is_linearizable) {
  const std::string key = fmt::format("{}{}", kLinearizableReadsPrefix, number);
  if (is_linearizable == transaction.view().everything().system_record(key).empty())
    transaction.set_system_record(key, is_linearizable ? "1" : "");
}

// The commit frees the database's pages unless the graph is kept for UNDROP. Even an empty graph is kept, because a
// concurrent write may commit before the drop.
void erase_database_number(GraphMutations& transaction, const DatabaseRecord& database, const Dropping* dropping) {
  const GraphView& view = transaction.view().everything();
  const DatabaseNo number = database.number;
  auto expires_ms = dropping != nullptr ? purge_time_ms(database, dropping->time_ms) : std::nullopt;
  if (dropping != nullptr && dropping->is_replaced) {
    for (const KeptGraph& snapshot : snapshots_of(view, number))
      expires_ms =
          expires_ms == 0 || snapshot.expires_ms == 0 ? 0 : std::max(expires_ms.value_or(0), snapshot.expires_ms);
  }
  KeptChanges changes(transaction);
  if (expires_ms) {
    changes.put_dropped(number, database, *dropping, *expires_ms);
  } else {
    changes.purge_snapshots(number);
    Origin origin = origin_of(view, number);
    origin.lineage.add(database.name);  // the name's record may be gone already
    changes.remove_origin(number, origin);
  }
  mark_linearizable(transaction, number, false);
  transaction.set_system_record(database_number_key(number), number == 0 ? kDroppedRecord : "");
  DatabaseCounts counts = database_counts(transaction.view());
  --counts.databases;
  transaction.set_system_record(kDatabaseCountsKey, encode_database_counts(counts));
}

// Also removes the privileges that name the database, so that a later database of that name does not inherit them.
void erase_database_name(GraphMutations& transaction, const std::string& name, bool keeps_denials,
                         absl::FunctionRef<void()> check) {
  transaction.set_system_record(database_key(name), name == kDefaultDatabase ? kDroppedRecord : "");
  for (auto& [role_name, role] : all_roles(transaction.view())) {
    check();
    const auto goes = [&](const Privilege& p) { return p.database == name && !(keeps_denials && p.deny); };
    if (std::erase_if(role.privileges, goes) > 0) transaction.set_system_record(role_key(role_name), encode_role(role));
  }
}

void erase_unfinished_name(GraphMutations& transaction, const DatabaseRecord& unfinished) {
  GRAFT_CHECK(unfinished.copying);
  for (const auto& [alias, target] : all_aliases(transaction.view()))
    if (target == unfinished.name) erase_alias(transaction, alias);
  erase_database_name(transaction, unfinished.name, false, [] {});
}

}  // namespace

void put_database(GraphMutations& transaction, const DatabaseRecord& database) {
  transaction.set_system_record(database_key(database.name), encode_database(database));
  mark_linearizable(transaction, database.number, database.options.linearizable_reads);
}

Status open_database(GraphMutations& transaction, DatabaseRecord database, const DatabaseDescription& description) {
  GRAFT_TRY(inherit_denials(
      transaction.view().everything(), description.denials, description.source, database.name,
      [&](std::string_view key, std::string_view value) { transaction.set_system_record(key, value); }));
  database.options = description.options;
  database.copying = false;
  put_database(transaction, database);
  return {};
}

Status check_max_size(const GraphView& content, const DatabaseOptions& options, const std::string& name) {
  if (!options.max_bytes ||
      graph_size(content.reader(), kCountOnLane).data_bytes + catalog_bytes(content.reader()) <= *options.max_bytes)
    return {};
  return Error{ErrorCode::kDatabaseFull,
               fmt::format("The data is larger than the maxSize of the database '{}', so nothing has changed. Raise "
                           "the limit in OPTIONS, or with ALTER DATABASE.",
                           name)};
}

void erase_alias(GraphMutations& transaction, std::string_view alias) {
  const std::string key = alias_key(alias);
  transaction.set_system_record(key, key == alias_key(kDefaultAlias) ? kDroppedRecord : "");
  if (const std::string properties = alias_properties_key(alias); !transaction.view().system_record(properties).empty())
    transaction.set_system_record(properties, "");
}

bool holds_anything(const GraphView& graph) {
  const CatalogData& catalog = graph.catalog_data();
  return graph.meta().node_count != 0 || !catalog.constraints().empty() || !catalog.schemas().empty() ||
         !catalog.stored_statements().empty() ||
         std::ranges::any_of(catalog.indexes(), [](const auto& index) { return index.kind != IndexKind::kLookup; });
}

void erase_database(GraphMutations& transaction, const DatabaseRecord& database, const Dropping* dropping,
                    absl::FunctionRef<void()> check) {
  erase_database_number(transaction, database, dropping);  // first, because it keeps the denials
  erase_database_name(transaction, database.name, dropping != nullptr && dropping->is_replaced, check);
  if (dropping != nullptr) return;
  // A predecessor that was dropped as a whole is another database, and can still be undropped.
  std::vector<KeptGraph> earlier = dropped_databases(transaction.view().everything(), database.name);
  for (; !earlier.empty() && earlier.back().owner == kEarlierState; earlier.pop_back())
    KeptChanges(transaction).purge(earlier.back());
}

bool holds_no_values(const GraphView& graph) {
  return graph.meta().node_count == 0 && graph.catalog_data().stored_statements().empty() &&
         !ReceiptReader(graph.reader(), graph.meta()).next();
}

Origin fresh_origin(const GraphView& records) { return {{}, newest_erasure(records)}; }

Status undrop_database(GraphMutations& transaction, const KeptGraph& dropped, const std::string& name) {
  const GraphView& records = transaction.view().everything();
  Denials denials = decode_denials(records.system_record(kept_denials_key(dropped.number))).value_or(Denials());
  if (dropped.owner == kEarlierState) denials.append_range(denials_of(records, dropped.name));
  KeptChanges changes(transaction);
  changes.inherit_origin(dropped.number, dropped.number);  // keeps the former name in the lineage
  changes.forget(dropped);
  DatabaseRecord database = dropped.database;
  database.name = name;
  ++database.undrops;
  const GraphView content(transaction.view().version().in(database.number));
  GRAFT_TRY(open_database(transaction, database,
                          DatabaseDescription::of_copy(content, database.options, std::move(denials), dropped.name)));
  transaction.set_system_record(database_number_key(database.number), name);
  DatabaseCounts counts = database_counts(transaction.view());
  ++counts.databases;
  transaction.set_system_record(kDatabaseCountsKey, encode_database_counts(counts));
  return {};
}

void erase_unfinished_database(GraphMutations& transaction, const DatabaseRecord& unfinished) {
  erase_unfinished_name(transaction, unfinished);
  erase_database_number(transaction, unfinished, nullptr);
}

// Database numbers only increase, so a higher number means a later creation.
Result<std::optional<DatabaseRecord>> database_to_replace(const GraphView& view, const DatabaseRecord& unfinished,
                                                          const std::string& name) {
  std::optional<DatabaseRecord> database = find_database(view, name);
  if (!database || (database->number < unfinished.number && !alias_target(view, name))) return database;
  return Error{ErrorCode::kDatabaseExists,
               fmt::format("The name '{}' has meanwhile been given to another database or alias, which stays as it is. "
                           "Start again to replace that one.",
                           name)};
}

Status finish_database(GraphMutations& transaction, const DatabaseRecord& unfinished, DatabaseRecord opened,
                       const DatabaseDescription& description, const GraphView& content, const Dropping& dropping) {
  GRAFT_TRY(check_max_size(content, description.options, opened.name));
  opened.number = unfinished.number;
  opened.undrops = 0;
  if (opened.name == unfinished.name) return open_database(transaction, std::move(opened), description);
  if (const std::optional<DatabaseRecord> replaced = find_database(transaction.view(), opened.name)) {
    GRAFT_CHECK(replaced->name == opened.name);
    KeptChanges changes(transaction);
    for (KeptGraph& snapshot : snapshots_of(transaction.view().everything(), replaced->number)) {
      changes.forget(snapshot);
      snapshot.owner = unfinished.number;
      changes.put(snapshot);
    }
    Dropping replacing = dropping;
    replacing.replaces_content = true;
    erase_database_number(transaction, *replaced, &replacing);
  }
  erase_unfinished_name(transaction, unfinished);
  transaction.set_system_record(database_number_key(opened.number), opened.name);
  return open_database(transaction, std::move(opened), description);
}

}  // namespace graft::graph
