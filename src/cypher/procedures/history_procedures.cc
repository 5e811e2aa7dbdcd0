// db.history and the procedures about its window.

#include <algorithm>

#include "cypher/procedures/builtin.h"
#include "cypher/procedures/history_rows.h"
#include "cypher/procedures/history_time.h"
#include "cypher/runtime/query_context.h"
#include "graph/access/access_rights.h"
#include "graph/history/event_values.h"
#include "graph/history/time_limit.h"
#include "graph/write/stored_progress.h"

namespace graft::cypher {
namespace {

using graph::EventType;
using graph::Value;

// Newest first.
class CommitRows final : public ProcedureRows {
 public:
  explicit CommitRows(const ProcedureCall& call)
      : caller_(call.caller),
        view_(unrestricted_graph(call)),
        history_(view_.reader()),
        base_(graph::readable_history(view_, history_time_us(call)).base_tx),
        next_(history_.state().last_tx) {
    const Value& before = call.arguments[0];
    if (!before.is_null())
      next_ = std::min(next_, static_cast<uint64_t>(std::max<int64_t>(before.as_integer(), 1) - 1));
  }

  bool next(Row* row) override {
    using enum EventType;
    if (next_ <= base_) return false;
    graph::CommitSummary summary;
    if (!history_.seek(next_--) || !graph::open_fragment(history_.fragment(), &summary))
      throw_error(graph::damaged_history());
    const graph::Fragment& commit = history_.fragment();
    const graph::CommitAuthor author = graph::decode_origin(summary.origin, commit.time_us).author;
    const bool shown = may_see_author(caller_, author);
    *row = {history_number(commit.tx), graph::time_value(commit.time_us), shown ? Value::string(author.user) : Value(),
            shown ? graph::metadata_value(author) : Value()};
    std::ranges::move(counts_row(summary.counts, {kNodeCreated, kNodeUpdated, kNodeDeleted, kRelationshipCreated,
                                                  kRelationshipUpdated, kRelationshipDeleted}),
                      std::back_inserter(*row));
    row->push_back(Value::boolean(!summary.schema_changes.empty()));
    row->push_back(shown ? Value::string(author.authenticated_user()) : Value());
    row->push_back(tx_or_null(author.batch.statement_id(commit.tx)));
    row->push_back(tx_or_null(author.undone_tx()));
    row->push_back(Value::boolean(std::ranges::any_of(author.undos, &graph::UndoNote::skips_triggers)));
    row->push_back(Value::boolean(!author.undos.empty() && author.undos.front().is_split));
    return true;
  }

 private:
  const ProcedureContext caller_;
  const graph::GraphView view_;  // a copy, since CALL { } IN TRANSACTIONS moves on to other versions
  graph::HistoryCursor history_;
  const graph::TxId base_;
  graph::TxId next_;
};

std::unique_ptr<ProcedureRows> history_window(const ProcedureCall& call) {
  const graph::HistoryState state = graph::readable_history(call.query.view(), history_time_us(call));
  const bool timed = state.since_us != graph::kUnknownTime && state.since_us != 0;
  return make_rows(
      {{history_number(state.base_tx), timed ? graph::time_value(state.since_us) : Value(),
        history_number(state.last_tx), call.query.view().access() == nullptr ? history_number(state.bytes) : Value()}});
}

std::unique_ptr<ProcedureRows> purge_history(const ProcedureCall& call) {
  unwrap(graph::check_triggers_caught_up(call.query.view(),
                                         graph::read_history_state(call.query.view().reader()).last_tx));
  writer_of(call).trim_history(true);
  return make_rows({});
}

}  // namespace

void add_history_procedures(ProcedureRegistry& registry) {
  std::vector<ProcedureOutput> commit =
      integer_outputs({{"txId", "INTEGER"}, {"time", "ZONED DATETIME"}, {"user", "STRING?"}, {"metadata", "MAP?"}},
                      {"nodesCreated", "nodesUpdated", "nodesDeleted", "relationshipsCreated", "relationshipsUpdated",
                       "relationshipsDeleted"});
  commit.push_back({"schemaChanged", "BOOLEAN"});
  commit.push_back({"authenticatedUser", "STRING?"});
  commit.push_back({"statementId", "INTEGER?"});
  commit.push_back({"undoneTxId", "INTEGER?"});
  commit.push_back({"triggersSkipped", "BOOLEAN"});
  commit.push_back({"undoneInPart", "BOOLEAN"});
  registry.add_reading(
      "db.history", {{"before", "INTEGER?", Value()}}, std::move(commit),
      "The commits that can be undone, newest first; with `before`, only those with lower txIds. The batches of a "
      "statement have the txId of the first batch as their statementId. undoneTxId is the commit that an undo has "
      "reversed, or the first of several. triggersSkipped says that the undo has fired no `after` trigger. "
      "undoneInPart says that it has not reversed all changes of undoneTxId.",
      [](const ProcedureCall& call) { return std::make_unique<CommitRows>(call); });
  registry.add_reading("db.history.window", {},
                       {{"earliestTxId", "INTEGER"},
                        {"earliestTime", "ZONED DATETIME?"},
                        {"lastTxId", "INTEGER"},
                        {"bytes", "INTEGER?"}},
                       "The earliest and the last state that USE ... AT can read, and the size of the history.",
                       history_window);
  registry.add({.name = "db.history.purge",
                .mode = ProcedureMode::kWrite,
                .effects = {Effect::kReadsGraph, Effect::kErasesHistory, Effect::kFreesSpace},
                .admin = true,
                .description = "Forgets the whole history: the past can no longer be read, undone or streamed.",
                .call = purge_history});
  add_difference_procedures(registry);
}

}  // namespace graft::cypher
