// db.history and db.undo.

#include <algorithm>

#include <fmt/format.h>

#include "cypher/access/database_editor.h"
#include "cypher/procedures/builtin.h"
#include "cypher/procedures/history_time.h"
#include "cypher/runtime/query_context.h"
#include "graph/access/access_rights.h"
#include "graph/catalog/catalog_data.h"
#include "graph/history/event_values.h"
#include "graph/history/time_limit.h"
#include "graph/write/stored_progress.h"
#include "graph/write/undo.h"

namespace graft::cypher {
namespace {

using graph::EventType;
using graph::Operation;
using graph::Value;

Value history_number(uint64_t n) { return Value::integer(static_cast<int64_t>(n)); }

Row counts_row(const graph::EventCounts& counts, std::initializer_list<EventType> types) {
  Row row;
  for (const EventType type : types) row.push_back(history_number(counts[static_cast<size_t>(type)]));
  return row;
}

// Counts, conflicts and old values would all reveal data that the user's read privileges hide.
const graph::GraphView& whole_graph(const ProcedureCall& call) {
  const graph::GraphView& view = call.query.view();
  if (view.access() == nullptr) return view;
  throw_error(ErrorCode::kForbidden, "The history is only for users who may read the whole graph.");
}

// Newest first.
class CommitRows final : public ProcedureRows {
 public:
  explicit CommitRows(const ProcedureCall& call)
      : caller_(call.caller),
        view_(whole_graph(call)),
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
    const bool shown = caller_.rights == nullptr || is_caller(author.user, author.identity_hash) ||
                       is_caller(author.impersonator, author.impersonator_hash) ||
                       caller_.rights->allows(graph::PrivilegeAction::kShowTransaction, author.user);
    *row = {history_number(commit.tx), graph::time_value(commit.time_us), shown ? Value::string(author.user) : Value(),
            shown ? graph::metadata_value(author) : Value()};
    std::ranges::move(counts_row(summary.counts, {kNodeCreated, kNodeUpdated, kNodeDeleted, kRelationshipCreated,
                                                  kRelationshipUpdated, kRelationshipDeleted}),
                      std::back_inserter(*row));
    row->push_back(Value::boolean(!summary.schema_changes.empty()));
    row->push_back(shown ? Value::string(author.authenticated_user()) : Value());
    return true;
  }

 private:
  bool is_caller(const std::string& name, uint64_t identity_hash) const {
    return identity_hash == 0 ? name == caller_.user : identity_hash == checksum64(caller_.rights->identity());
  }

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

graph::UndoPlan undo_plan(const ProcedureCall& call, const graph::GraphView& view) {
  const int64_t tx = call.arguments[0].as_integer();
  if (!graph::has_history(view.reader())) require_format(call.query, graph::kFormatWithDatabases, "The history");
  return unwrap(graph::UndoPlan::make(view, static_cast<graph::TxId>(tx), history_time_us(call)));
}

// The usual remedy for a lack of memory is batches, but one undo cannot be split.
graph::EventCounts apply_undo(const ProcedureCall& call) {
  try {
    return unwrap(undo_plan(call, whole_graph(call)).apply(writer_of(call), call.query.options().change_bytes));
  } catch (const QueryError& error) {
    if (error.code != ErrorCode::kQueryMemory || writer_of(call).is_huge()) throw;
    throw_error(error.code,
                fmt::format("Undoing commit {} needs more memory than the {} MiB of a query (query_memory_mb, or the "
                            "database's queryMemory). Undo one commit in each transaction; if that is too much, raise "
                            "the limit or restore a backup.",
                            call.arguments[0].as_integer(), call.query.options().memory_budget_bytes >> 20));
  }
}

std::unique_ptr<ProcedureRows> undo_commit(const ProcedureCall& call) {
  using enum EventType;
  const size_t position = writer_of(call).change_position();
  const graph::EventCounts undone = apply_undo(call);
  writer_of(call).mark_as_undo(position);
  return make_rows({counts_row(undone, {kNodeDeleted, kNodeUpdated, kNodeCreated, kRelationshipDeleted,
                                        kRelationshipUpdated, kRelationshipCreated})});
}

// Reads the commit twice: first for the conflicting changes, then for all other changes.
class UndoPreviewRows final : public ProcedureRows {
 public:
  explicit UndoPreviewRows(const ProcedureCall& call)
      : view_(whole_graph(call)), plan_(undo_plan(call, view_)), events_(plan_.events()) {}

  bool next(Row* row) override {
    static constexpr std::string_view kActions[] = {"delete", "revert", "restore"};
    graph::Event event;
    while (next_event(&event)) {
      const std::optional<graph::UndoConflict> conflict = plan_.conflict(event);
      if (!plan_.has_work(event) || conflict.has_value() != conflicts_) continue;
      const bool exists = graph::exists(view_, event.entity);
      const bool will_exist =
          event.operation == Operation::kDelete || (event.operation == Operation::kUpdate && exists);
      *row = {Value::string(kActions[static_cast<size_t>(event.operation)]),
              Value::string(event.entity.is_node() ? "node" : "relationship"),
              Value::string(graph::element_id_of(view_, event.entity)),
              exists ? state(event.entity, graph::Event()) : Value(),
              will_exist ? state(event.entity, event) : Value(),
              conflict ? Value::string(conflict->message) : Value(),
              conflict && conflict->tx != 0 ? history_number(conflict->tx) : Value()};
      return true;
    }
    return false;
  }

 private:
  bool next_event(graph::Event* event) {
    if (unwrap(plan_.next(&events_, event))) return true;
    if (!std::exchange(conflicts_, false)) return false;
    events_ = plan_.events();
    return unwrap(plan_.next(&events_, event));
  }

  // Returns the entity's current state with the event undone.
  Value state(graph::EntityRef entity, const graph::Event& undone) const {
    const graph::Catalog& catalog = view_.catalog_data();
    graph::PropertyList properties = graph::properties_of(view_, entity);
    std::erase_if(properties, [&](const auto& p) { return graph::find_property(undone.before, p.first) != nullptr; });
    properties.insert(properties.end(), undone.before.begin(), undone.before.end());
    graph::Map entries{{"properties", graph::properties_value(catalog, properties)}};
    if (entity.is_node()) {
      const auto labels = graph::changed_labels(view_.labels(entity.id()), undone.labels_added, undone.labels_removed);
      entries.emplace_back("labels", graph::labels_value(catalog, labels));
      return Value::map(std::move(entries));
    }
    const graph::RelationshipRecord r =
        undone.operation == Operation::kDelete ? undone.relationship : view_.relationship(entity.id());
    if (r.type == graph::kNoToken) return Value::map(std::move(entries));  // deleted since, which is a conflict
    entries.emplace_back("type", Value::string(catalog.type_name(r.type)));
    entries.emplace_back("start", Value::string(graph::element_id_of(view_, graph::EntityRef::node(r.start))));
    entries.emplace_back("end", Value::string(graph::element_id_of(view_, graph::EntityRef::node(r.end))));
    return Value::map(std::move(entries));
  }

  const graph::GraphView view_;
  const graph::UndoPlan plan_;
  graph::EventCursor events_;
  bool conflicts_ = true;  // the first pass
};

std::vector<ProcedureOutput> integer_outputs(std::vector<ProcedureOutput> outputs,
                                             std::initializer_list<const char*> names) {
  for (const char* name : names) outputs.push_back({name, "INTEGER"});
  return outputs;
}

}  // namespace

void add_history_procedures(ProcedureRegistry& registry) {
  std::vector<ProcedureOutput> commit =
      integer_outputs({{"txId", "INTEGER"}, {"time", "ZONED DATETIME"}, {"user", "STRING?"}, {"metadata", "MAP?"}},
                      {"nodesCreated", "nodesUpdated", "nodesDeleted", "relationshipsCreated", "relationshipsUpdated",
                       "relationshipsDeleted"});
  commit.push_back({"schemaChanged", "BOOLEAN"});
  commit.push_back({"authenticatedUser", "STRING?"});
  registry.add_reading("db.history", {{"before", "INTEGER?", Value()}}, std::move(commit),
                       "The commits that can be undone, newest first; with `before`, only those with lower txIds.",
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
  registry.add(
      {.name = "db.undo",
       .inputs = {{"txId", "INTEGER", {}}},
       .outputs = integer_outputs({}, {"nodesRestored", "nodesReverted", "nodesDeleted", "relationshipsRestored",
                                       "relationshipsReverted", "relationshipsDeleted"}),
       .mode = ProcedureMode::kWrite,
       .takes_long = true,
       .description = "Reverses a commit's changes of nodes and relationships, or names the later commit that "
                      "is in the way.",
       .call = undo_commit});
  registry.add_reading("db.undo.preview", {{"txId", "INTEGER", {}}},
                       {{"action", "STRING"},
                        {"entity", "STRING"},
                        {"elementId", "STRING"},
                        {"now", "MAP?"},
                        {"then", "MAP?"},
                        {"conflict", "STRING?"},
                        {"conflictTxId", "INTEGER?"}},
                       "What db.undo would do to each node and relationship, conflicts first. Changes nothing.",
                       [](const ProcedureCall& call) { return std::make_unique<UndoPreviewRows>(call); });
}

}  // namespace graft::cypher
