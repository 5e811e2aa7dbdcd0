// The previews of db.undo, db.undo.statement and db.undo.commits.

#include "cypher/procedures/history_rows.h"
#include "cypher/procedures/history_selection.h"
#include "cypher/procedures/history_time.h"
#include "graph/catalog/catalog_data.h"
#include "graph/history/event_values.h"

namespace graft::cypher {
namespace {

using graph::UndoStep;
using graph::Value;

// Reads the commits twice: first for the conflicting changes, then for all other changes.
class UndoPreviewRows final : public ProcedureRows {
 public:
  UndoPreviewRows(const ProcedureCall& call, UndoForm form)
      : view_(whole_graph(call)),
        request_(undo_request(call, form)),
        memory_bytes_(call.query.options().memory_budget_bytes),
        shows_states_(call.yielded == nullptr || (*call.yielded)[kNow] || (*call.yielded)[kThen]) {
    begin_pass();
  }

  bool next(Row* row) override {
    graph::Event event;
    while (next_event(&event))
      if (step_ && step_->plan.has_work(event) && describe(*step_, event, row)) return true;
    return false;
  }

 private:
  static constexpr size_t kNow = 3, kThen = 4;  // columns

  void begin_pass() {
    undo_ = std::make_unique<graph::SelectionUndo>(view_, request_.selected, graph::SelectionUndo::Purpose::kPreview,
                                                   request_.on_conflict, memory_bytes_);
  }

  bool next_event(graph::Event* event) {
    while (!step_ || !events_ || !unwrap(step_->plan.next(&*events_, event))) {
      step_.reset();
      events_.reset();
      if (undo_->next_commit() != 0) step_ = unwrap(undo_->plan(view_));
      if (!step_) {
        if (!std::exchange(lists_conflicts_, false)) return false;
        begin_pass();
      } else if (!lists_conflicts_ || step_->verdict.conflict) {
        events_ = step_->plan.events();
      }
    }
    return true;
  }

  // Returns false if the event has no row in this pass. An update that is split has a row in each pass.
  bool describe(const UndoStep& step, const graph::Event& event, Row* row) const {
    const std::optional<graph::UndoConflict> conflict =
        step.verdict.conflict ? step.plan.conflict(event) : std::nullopt;
    if (lists_conflicts_ && !conflict) return false;
    const graph::Event* reversed = &event;
    if (conflict && !lists_conflicts_) {
      if (step.outcome != UndoStep::Outcome::kSplit) return false;
      const std::optional<graph::Event>& rest = step.verdict.remainders.at(event.entity);
      if (!rest) return false;
      reversed = &*rest;
    }
    static constexpr std::string_view kActions[] = {"delete", "revert", "restore"};
    static constexpr std::string_view kOutcomes[] = {"undo", "fail", "skip", "split"};
    const bool is_kept = !conflict && step.outcome == UndoStep::Outcome::kSkip;
    const auto [now, then] = states(step.plan, *reversed);
    *row = {Value::string(is_kept ? "keep" : kActions[static_cast<size_t>(event.operation)]),
            entity_kind_value(event.entity),
            Value::string(graph::element_id_of(view_, event.entity)),
            now,
            then,
            conflict && lists_conflicts_ ? Value::string(conflict->message) : Value(),
            conflict && lists_conflicts_ ? tx_or_null(conflict->tx) : Value(),
            history_number(step.plan.tx()),
            Value::string(kOutcomes[static_cast<size_t>(step.outcome)])};
    return true;
  }

  // Returns the entity before and after the event is undone.
  std::pair<Value, Value> states(const graph::UndoPlan& plan, const graph::Event& event) const {
    if (!shows_states_) return {};
    graph::EntityState state = plan.state().entity_state(view_, event.entity);
    Value now = graph::state_value(view_.catalog_data(), view_.database(), event.entity.kind(), state);
    state.rewind(event);
    return {std::move(now), graph::state_value(view_.catalog_data(), view_.database(), event.entity.kind(), state)};
  }

  const graph::GraphView view_;
  const UndoRequest request_;
  const uint64_t memory_bytes_;
  const bool shows_states_;
  std::unique_ptr<graph::SelectionUndo> undo_;
  std::optional<UndoStep> step_;
  std::optional<graph::EventCursor> events_;  // of step_; absent if the step has no row in this pass
  bool lists_conflicts_ = true;               // the first pass
};

}  // namespace

void add_undo_previews(ProcedureRegistry& registry) {
  std::vector<ProcedureOutput> outputs = {
      {"action", "STRING"}, {"entity", "STRING"},    {"elementId", "STRING"},     {"now", "MAP?"},
      {"then", "MAP?"},     {"conflict", "STRING?"}, {"conflictTxId", "INTEGER?"}};
  const auto add = [&](UndoForm form, const char* description) {
    registry.add_reading(undo_procedure_name(form) + ".preview", undo_inputs(form), outputs, description,
                         [form](const ProcedureCall& call) { return std::make_unique<UndoPreviewRows>(call, form); });
  };
  add(UndoForm::kCommit, "What db.undo would do to each node and relationship, conflicts first. Changes nothing.");
  outputs.push_back({"txId", "INTEGER"});
  add(UndoForm::kStatement,
      "What db.undo.statement would do in each batch that is left, conflicts first. Changes nothing.");
  outputs.push_back({"outcome", "STRING"});
  add(UndoForm::kSelection,
      "What db.undo.commits would do in each commit that is left, conflicts first. `outcome` concerns the whole "
      "commit, and is undo, fail, skip or split. Changes nothing.");
}

}  // namespace graft::cypher
