#include "graph/write/databases/erasures.h"

#include <algorithm>
#include <string>

#include "graph/history/history_table.h"
#include "graph/history/history_writer.h"
#include "graph/write/change_reader.h"
#include "graph/write/databases/erasure_evidence.h"
#include "graph/write/databases/kept_changes.h"
#include "graph/write/stored_progress.h"

namespace graft::graph {
namespace {

// False also if the history no longer has all commits after `tx`.
bool has_only_created_since(const GraphView& view, TxId tx) {
  HistoryCursor history(view.reader());
  if (tx == history.state().last_tx) return true;
  if (!history.seek(tx + 1)) return false;
  CommitSummary summary;
  const auto count = [&](EventType type) { return summary.counts[static_cast<size_t>(type)]; };
  do {
    if (!open_fragment(history.fragment(), &summary)) return false;
    if (summary.events() != count(EventType::kNodeCreated) + count(EventType::kRelationshipCreated)) return false;
  } while (history.next());
  return true;
}

// A commit that changes only the schema has no event, so the cursor of an up-to-date consumer may lie before it.
std::vector<uint64_t> times_of_current_cursors(const GraphView& view, const Erasure& previous) {
  constexpr size_t kMostCommits = 1000;
  HistoryCursor history(view.reader());
  std::vector<uint64_t> times;
  TxId tx = history.state().last_tx;
  for (CommitSummary summary; times.size() < kMostCommits && history.seek(tx); --tx) {
    if (!open_fragment(history.fragment(), &summary) || summary.events() != 0) break;
    times.push_back(history.seek(tx - 1) ? history.fragment().time_us : history.state().base_time_us);
  }
  if (previous.tx == tx)
    times.insert(times.end(), previous.current_cursors_us.begin(), previous.current_cursors_us.end());
  times.resize(std::min(times.size(), kMostCommits));
  return times;
}

// The database's earlier contents count too, since replacing the content is one way to delete data.
Lineage lineage_with_earlier_contents(const GraphView& view) {
  Lineage lineage = origin_of(view, view.database()).lineage;
  for (const KeptGraph& snapshot : snapshots_of(view, view.database()))
    lineage.add(origin_of(view, snapshot.number).lineage);
  for (const KeptGraph& dropped : dropped_databases(view, database_of(view).value_or(DatabaseRecord()).name))
    lineage.add(origin_of(view, dropped.number).lineage);
  return lineage;
}

// A copy that is unchanged since its own erasure, and has the same data as `source`, holds nothing else.
bool is_erased_twin(const GraphView& records, DatabaseNo copy, const GraphView& source) {
  const storage::PageReader pages = records.version().reader_of(copy);
  return last_erasure(records, copy).value_or(Erasure()).tx == read_history_state(pages).last_tx &&
         has_same_values(GraphView(records.version().in(copy)), source);
}

// The history has no event for a stored statement that has come and gone, so the relatives themselves are examined.
// A confirmed erasure examines only those that were made from this database since `previous`. Otherwise two copies
// with different triggers would list each other without end.
bool relative_keeps_removed_statement(const GraphView& source, const Erasure& previous, bool confirmed) {
  const Erasure of_all_relatives{.lineage = previous.lineage, .required_ms = UINT64_MAX};
  return std::ranges::any_of(possible_holders(source, of_all_relatives), [&](DatabaseNo root) {
    const Origin origin = origin_of(source, root);
    return root != source.database() && !previous.concerns(origin) &&
           (!confirmed || origin.erased_ms == previous.begun_ms) &&
           has_other_statements(GraphView(source.version().in(root)), source);
  });
}

// Keeps only the times that some root still has, so that nightly erasures do not let the record grow.
void add_unconfirmed(const GraphView& records, uint64_t begun_ms, Erasure* erasure) {
  std::set<uint64_t> times{begun_ms};
  for (const DatabaseNo root : possible_holders(records, *erasure)) {
    const uint64_t erased_ms = origin_of(records, root).erased_ms;
    if (erasure->unconfirmed_ms.contains(erased_ms)) times.insert(erased_ms);
  }
  erasure->unconfirmed_ms = std::move(times);
}

Status erase_history(GraphTransaction& transaction, TxId tx) {
  if (!has_history(transaction.view().reader())) return {};
  GRAFT_TRY(check_triggers_caught_up(transaction.view(), last_commit_to_erase(transaction.view().reader(), tx)));
  std::string change_set{static_cast<char>(kChangeSetFormat), static_cast<char>(ChangeKind::kEraseHistory)};
  ByteWriter(&change_set).varint(tx);
  return transaction.replay(change_set, true);
}

}  // namespace

Erasure plan_erasure(const GraphView& source, bool confirmed, uint64_t now_ms) {
  const Erasure previous = last_erasure(source, source.database()).value_or(Erasure());
  Erasure erasure;
  erasure.lineage = lineage_with_earlier_contents(source);
  if (previous.time_ms != 0) erasure.lineage.add(previous.lineage);
  erasure.begun_ms = std::max(now_ms, newest_erasure(source) + 1);
  const bool repeats = previous.tx && has_only_created_since(source, *previous.tx) &&
                       !relative_keeps_removed_statement(source, previous, confirmed);
  erasure.kept_parameters = keeps_parameters(source);
  erasure.required_ms = repeats ? previous.required_ms : erasure.begun_ms;
  erasure.tx = read_history_state(source.reader()).last_tx;
  erasure.current_cursors_us = times_of_current_cursors(source, previous);
  return erasure;
}

Status order_erasure(GraphTransaction& transaction, const GraphView& source, Erasure planned, bool confirmed,
                     uint64_t now_ms) {
  GRAFT_TRY(erase_history(transaction, planned.tx.value_or(0)));
  const GraphView& records = transaction.view();
  const DatabaseNo database = records.database();
  const auto set = [&](std::string_view key, std::string_view value) { transaction.set_system_record(key, value); };
  const Origin origin = origin_of(records, database);
  for (auto& [other, erasure] : last_erasures(records)) {
    if (other == database) {
      if (planned.required_ms == erasure.required_ms) planned.unconfirmed_ms.merge(erasure.unconfirmed_ms);
      continue;
    }
    // An erasure that has overtaken this one could not know of this one's values.
    if (erasure.begun_ms > planned.begun_ms && planned.required_ms == planned.begun_ms)
      planned.unconfirmed_ms.insert(erasure.begun_ms);
    const bool stays_listed = !confirmed && erasure.concerns(origin) && !is_evidently_clean(records, source, erasure);
    if (stays_listed) add_unconfirmed(records, planned.begun_ms, &erasure);
    // The members wipe all their free space, which also serves the erasures of other databases.
    const auto is_wiped = [&](DatabaseNo root) {
      return (root == database && !stays_listed) || !root_exists(records, root);
    };
    if (std::erase_if(erasure.holders, is_wiped) != 0 || stays_listed) put_erasure(other, erasure, set);
  }

  KeptChanges changes(transaction);
  // Another commit that is filling a shadow of this database will fail. Its pages must be free before the wiping.
  for (const KeptGraph& shadow : all_kept(records, KeptGraph::Kind::kShadow)) {
    if (shadow.owner == database) changes.forget(shadow);
  }
  changes.put_origin(database, {origin.lineage, planned.begun_ms});
  for (const DatabaseNo root : possible_holders(records, planned)) {
    if (root != database && is_erased_twin(records, root, source))
      changes.put_origin(root, {origin_of(records, root).lineage, planned.begun_ms});
  }
  planned.time_ms = std::max({now_ms, planned.begun_ms, newest_erasure(records) + 1});
  put_erasure(database, planned, set);
  return {};
}

}  // namespace graft::graph
