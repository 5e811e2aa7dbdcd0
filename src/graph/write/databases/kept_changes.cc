#include "graph/write/databases/kept_changes.h"

#include <algorithm>
#include <limits>

#include <fmt/format.h>

#include "graph/access/denials.h"
#include "graph/erasure/erasure_records.h"
#include "graph/history/commit_header.h"
#include "graph/read/stored_format.h"
#include "graph/write/databases/database_changes.h"
#include "graph/write/maintenance/expiry.h"
#include "graph/write/mutations.h"
#include "graph/write/stored_progress.h"

namespace graft::graph {

std::optional<uint64_t> purge_time_ms(const DatabaseRecord& database, uint64_t now_ms) {
  constexpr uint64_t kLongestSeconds = 100'000'000'000;  // the result stays a valid datetime
  const HistoryOptions history = history_options(database.options);
  if (database.copying || !history.keeps_records()) return std::nullopt;
  return now_ms + std::min(history.keep_seconds, kLongestSeconds) * 1000;
}

Status check_family_size(const GraphView& view, DatabaseNo source) {
  if (view.version().in(source).family().size() < kMaxFamily) return {};
  return Error{
      ErrorCode::kDatabaseFull,
      fmt::format("This database shares its data with {} copies, snapshots and dropped databases, which is the "
                  "limit. Drop some with DESTROY DATA, or PURGE those in SHOW DROPPED DATABASES.",
                  kMaxFamily)};
}

KeptChanges::KeptChanges(GraphMutations& transaction)
    : KeptChanges(transaction.view().everything(), [&transaction](std::string_view key, std::string_view value) {
        transaction.set_system_record(key, value);
      }) {}

Result<DatabaseNo> KeptChanges::new_number() {
  DatabaseCounts counts = database_counts(records_);
  if (counts.last_number == std::numeric_limits<DatabaseNo>::max() - 1)
    return Error{ErrorCode::kDatabaseFull, "This cluster has used up its numbers for databases."};
  ++counts.last_number;
  set_(kDatabaseCountsKey, encode_database_counts(counts));
  return counts.last_number;
}

void KeptChanges::put(const KeptGraph& kept) {
  set_(kept_key(kept), encode_kept(kept));
  set_(kept_number_key(kept.number), kept_key(kept));
}

void KeptChanges::put_dropped(DatabaseNo number, DatabaseRecord database, const Dropping& dropping,
                              uint64_t expires_ms) {
  const std::vector<KeptGraph> earlier = dropped_databases(records_, database.name);
  const size_t most = may_write_format(records_, kFormatWithManyDropped) ? kDroppedPerName : kDroppedPerNameInFormat4;
  for (size_t i = 0; i + most <= earlier.size(); ++i) purge(earlier[i]);
  const bool lives_on = dropping.replaces_content || database.number != number;
  database.number = number;
  // Make this drop sort last, even if the previous one was in the same millisecond or on a leader with a fast clock.
  const uint64_t made_ms = std::max(dropping.time_ms, earlier.empty() ? 0 : earlier.back().made_ms + 1);
  const bool earlier_state = lives_on && may_write_format(records_, kFormatWithManyDropped);
  put({.number = number,
       .owner = earlier_state ? kEarlierState : 0,
       .name = database.name,
       .user = dropping.user,
       .made_ms = made_ms,
       .expires_ms = expires_ms,
       .database = database});
  if (const Denials denials = denials_of(records_, database.name); !denials.empty())
    set_(kept_denials_key(number), encode_denials(denials));
}

void KeptChanges::forget(const KeptGraph& kept) {
  set_(kept_key(kept), "");
  set_(kept_number_key(kept.number), "");
  if (const std::string key = kept_denials_key(kept.number); !records_.system_record(key).empty()) set_(key, "");
}

void KeptChanges::purge(const KeptGraph& kept) {
  purge_snapshots(kept.number);
  remove_origin(kept.number, origin_of(records_, kept.number));
  forget(kept);
}

void KeptChanges::purge_snapshots(DatabaseNo owner) {
  for (const KeptGraph& snapshot : snapshots_of(records_, owner)) purge(snapshot);
}

void KeptChanges::put_origin(DatabaseNo root, const Origin& origin) {
  if (may_write_format(records_, kFormatWithOrigins)) set_(origin_key(root), encode_origin(origin));
}

void KeptChanges::remove_origin(DatabaseNo root, const Origin& origin) {
  if (!may_write_format(records_, kFormatWithOrigins)) return;
  set_(origin_key(root), "");
  for (auto& [database, erasure] : last_erasures(records_)) {
    // One freed holder is enough for the report, and keeps the record small.
    if (!erasure.concerns(origin) || has_freed_holder(records_, erasure)) continue;
    erasure.holders.insert(root);
    put_erasure(database, erasure, set_);
  }
}

Status restore_snapshot(GraphMutations& transaction, const KeptGraph& snapshot, const Dropping& dropping) {
  const GraphView& view = transaction.view().everything();
  const std::optional<DatabaseRecord> database = database_by_number(view, snapshot.owner);
  if (!database) return dropped_database();
  const std::optional<uint64_t> expires_ms =
      holds_anything(view) ? purge_time_ms(*database, dropping.time_ms) : std::nullopt;
  if (!expires_ms) transaction.read_whole_graph();  // the old graph is not kept, so a concurrent write would be lost

  KeptChanges changes(transaction);
  GRAFT_TRY_ASSIGN(const DatabaseNo replaced, changes.new_number());
  // The exchange would leave the backlogs of the present triggers behind, whereas a copy keeps them.
  DatabaseNo dropped = replaced;
  if (expires_ms && has_background_statements(view.catalog_data())) {
    GRAFT_TRY_ASSIGN(dropped, changes.new_number());
    GRAFT_TRY(transaction.copy_graph(database->number, dropped));
    changes.inherit_origin(database->number, dropped);
  }
  GRAFT_TRY(transaction.copy_graph(snapshot.number, replaced));
  GRAFT_TRY(transaction.exchange_graph(replaced, GraphExchange::kRestore));
  GRAFT_TRY(pause_background_statements(transaction, true));
  changes.inherit_origin(database->number, replaced);
  changes.inherit_origin(snapshot.number, database->number);
  if (expires_ms) changes.put_dropped(dropped, *database, dropping, *expires_ms);
  if (!expires_ms || dropped != replaced) {
    const KeptGraph unwanted{.kind = KeptGraph::Kind::kShadow, .number = replaced};
    changes.put(unwanted);
    changes.purge(unwanted);
  }
  GRAFT_TRY(check_max_size(view, database->options, database->name));
  // The database keeps its name, and with it its denials.
  return open_database(transaction, *database, DatabaseDescription::of_copy(view, database->options, {}, ""));
}

}  // namespace graft::graph
