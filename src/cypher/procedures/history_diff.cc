// db.diff and db.history.entity.

#include <fmt/format.h>

#include "base/utf8.h"
#include "cypher/functions/moment_text.h"
#include "cypher/procedures/history_rows.h"
#include "cypher/procedures/history_time.h"
#include "graph/access/kept_graphs.h"
#include "graph/history/difference.h"
#include "graph/history/entity_history.h"
#include "graph/history/event_values.h"
#include "graph/history/moment.h"
#include "graph/history/time_limit.h"
#include "graph/value/element_id.h"

namespace graft::cypher {
namespace {

using graph::Value;

// The history does not describe a transaction's own changes, so the past is derived from the version without them.
graph::GraphView committed_graph(const ProcedureCall& call) {
  const graph::GraphView& view = whole_graph(call);
  call.query.refuse_briefly();  // on the lane, that version would also lack other clients' latest commits
  return graph::GraphView(view.version().in(view.database()));
}

// Null is the present.
graph::DatabaseState state_named(const ProcedureCall& call, const graph::GraphView& present, Value moment) {
  if (moment.is_null()) return {std::nullopt, graph::read_history_state(present.reader()).last_tx};
  if (moment.type() == graph::ValueType::kString) {
    if (const auto snapshot = graph::find_snapshot(present, present.database(), moment.as_string()))
      return {graph::GraphView(present.version().in(snapshot->number))};
    moment = unwrap(parse_moment(moment.as_string()));
  }
  // The transaction's own view knows whether the transaction has ended the window.
  return {std::nullopt, unwrap(graph::commit_at(call.query.view(), moment, history_time_us(call)))};
}

Value kind_of_change(const graph::EntityDifference& difference) {
  if (difference.before.is_null()) return Value::string("created");
  return Value::string(difference.after.is_null() ? "deleted" : "changed");
}

class DifferenceRows final : public ProcedureRows {
 public:
  explicit DifferenceRows(const ProcedureCall& call) : present_(committed_graph(call)) {
    if (call.arguments[0].is_null())
      throw_error(ErrorCode::kArgument, "db.diff needs a moment or the name of a snapshot for `from`, but got null.");
    difference_ =
        unwrap(graph::Difference::make(present_, state_named(call, present_, call.arguments[0]),
                                       state_named(call, present_, call.arguments[1]), call.query.memory().budget()));
  }

  bool next(Row* row) override {
    graph::EntityDifference found;
    if (!unwrap(difference_->next(&found))) return false;
    *row = {kind_of_change(found), entity_kind_value(found.entity),
            Value::string(graph::element_id_of(present_, found.entity)), found.before, found.after};
    return true;
  }

 private:
  const graph::GraphView present_;
  std::unique_ptr<graph::Difference> difference_;
};

graph::EntityRef entity_named(const graph::GraphView& view, std::string_view element_id) {
  if (const auto id = graph::parse_element_id(view.database(), element_id, false)) return graph::EntityRef::node(*id);
  if (const auto id = graph::parse_element_id(view.database(), element_id, true))
    return graph::EntityRef::relationship(*id);
  throw_error(ErrorCode::kArgument,
              fmt::format("'{}' is no element id of this database: give the result of elementId().",
                          abbreviated(element_id, 80)));
}

class RevisionRows final : public ProcedureRows {
 public:
  RevisionRows(const ProcedureCall& call, const graph::GraphView& present)
      : caller_(call.caller),
        history_(present, entity_named(present, call.arguments[0].as_string()),
                 graph::readable_history(call.query.view(), history_time_us(call)).base_tx) {}

  bool next(Row* row) override {
    graph::EntityRevision revision;
    if (!unwrap(history_.next(&revision))) return false;
    const graph::CommitAuthor& author = revision.author;
    const bool shown = may_see_author(caller_, author);
    *row = {history_number(revision.tx),
            graph::time_value(revision.time_us),
            shown ? Value::string(author.user) : Value(),
            shown ? graph::metadata_value(author) : Value(),
            kind_of_change(revision.difference),
            revision.difference.before,
            revision.difference.after,
            shown ? Value::string(author.authenticated_user()) : Value(),
            tx_or_null(author.undone_tx())};
    return true;
  }

 private:
  const ProcedureContext caller_;
  graph::EntityHistory history_;
};

}  // namespace

void add_difference_procedures(ProcedureRegistry& registry) {
  registry.add_reading(
      "db.diff", {{"from", "ANY", {}}, {"to", "ANY", Value()}},
      {{"change", "STRING"}, {"entity", "STRING"}, {"elementId", "STRING"}, {"before", "MAP?"}, {"after", "MAP?"}},
      "The nodes and relationships that differ between two moments or snapshots. `change` is created, changed or "
      "deleted. Without `to`, the second state is the present.",
      [](const ProcedureCall& call) { return std::make_unique<DifferenceRows>(call); });
  registry.add_reading(
      "db.history.entity", {{"elementId", "STRING", {}}},
      {{"txId", "INTEGER"},
       {"time", "ZONED DATETIME"},
       {"user", "STRING?"},
       {"metadata", "MAP?"},
       {"change", "STRING"},
       {"before", "MAP?"},
       {"after", "MAP?"},
       {"authenticatedUser", "STRING?"},
       {"undoneTxId", "INTEGER?"}},
      "The commits in the history that changed one node or relationship, newest first, also after its deletion.",
      [](const ProcedureCall& call) { return std::make_unique<RevisionRows>(call, committed_graph(call)); });
}

}  // namespace graft::cypher
