// The operator Use, which runs a GraphPart for each of its input rows.

#include <algorithm>
#include <map>

#include <fmt/format.h>

#include "cypher/executor/executor.h"
#include "cypher/executor/operators.h"
#include "cypher/functions/foreign_entities.h"
#include "cypher/parts/entity_export.h"
#include "cypher/parts/part_profile.h"
#include "cypher/procedures/used_database.h"
#include "cypher/runtime/nested_statement.h"
#include "cypher/runtime/other_graphs.h"
#include "graph/access/database_records.h"

namespace graft::cypher {
namespace {

// What a statement keeps between the runs of one part.
struct PartState {
  std::string name;                          // of the last run's graph, which the next row mostly reads again
  std::shared_ptr<const OpenedGraph> graph;  // null: the statement's own
  bool has_run = false;
  PartProfile profile;                     // of the earlier runs
  std::optional<PlanDescription> running;  // the last run's profile so far
};
using PartStates = std::map<const GraphPart*, PartState>;

PartState& state_of_part(QueryContext& context, const GraphPart& part) {
  if (context.library_states().get<PartStates>() == nullptr)
    context.library_states().set(std::make_shared<PartStates>());
  return (*context.library_states().get<PartStates>())[&part];
}

// Returns null for the statement's own graph.
std::shared_ptr<const OpenedGraph> open_part_graph(QueryContext& context, const std::string& name) {
  const ExecutionOptions& options = context.options();
  if (names_graph(context.view(), name, context.view().database(), options.moment)) {
    if (options.composite == options.database) unwrap(graph::check_has_graph({.name = name, .composite = true}));
    return nullptr;
  }
  if (options.other_graphs == nullptr || options.nesting > 0) throw_error(not_own_graph(name));
  context.refuse_briefly();
  return std::make_shared<OpenedGraph>(unwrap(options.other_graphs->open(name, context.transaction_time())));
}

// The limits and rights of the part's database, with the statement's parameters, times and deadline.
ExecutionOptions options_of_part(QueryContext& context, const OpenedGraph* other) {
  const ExecutionOptions& outer = context.options();
  ExecutionOptions options = other != nullptr ? other->options : outer;
  if (other != nullptr) options.parameters = outer.parameters;
  else static_cast<StateBetweenRuns&>(options) = {.report = outer.report};
  options.procedure_context.transaction = nullptr;
  options.batches = nullptr;
  options.clock = outer.clock;
  options.random = outer.random;
  options.transaction_time = outer.transaction_time;
  options.statement_time = context.statement_time();
  options.transaction_number = outer.transaction_number;
  options.nesting = outer.nesting + 1;
  if (other == nullptr) options.timeout = env::Duration(0);
  const env::Duration left = std::max(context.deadline() - context.monotonic(), env::Duration(1));
  if (context.deadline() != env::Duration(0) && (options.timeout == env::Duration(0) || left < options.timeout)) {
    options.timeout = left;
    options.timeout_code = outer.timeout_code;
    options.timeout_setting = outer.timeout_setting;
  }
  return options;
}

NestedStatements::Part start_graph_part(QueryContext& context, const GraphPart& part, const OpenedGraph* other,
                                        std::span<const graph::Value> imports) {
  require_room_for_nested(context, part.text);
  ExecutionOptions options = options_of_part(context, other);
  const auto is_not_stored = [](uint64_t id) { return (id >> graph::kGraphTagShift) != 0; };
  for (size_t i = 0; i < imports.size(); ++i) {
    if (holds_entity(imports[i], other == nullptr ? +is_not_stored : nullptr)) {
      throw_error(ErrorCode::kSemantic,
                  fmt::format("`{}` holds a node, relationship or path, which a subquery on another graph cannot "
                              "import. Import its key or its elementId() instead.",
                              part.imports[i].variable));
    }
    options.parameters.emplace(options.parameters.begin(), part.imports[i].parameter, imports[i]);
  }
  return context.options().nested->start_part(context, part, other != nullptr ? *other->view : context.view(),
                                              std::move(options));
}

// One run of a part.
class PartRun {
 public:
  PartRun(QueryContext& context, const GraphPart& part, PartState& state, std::span<const graph::Value> imports)
      : context_(context),
        state_(state),
        graph_(state.graph),
        run_(start_graph_part(context, part, graph_.get(), imports)),
        entities_(context, graph_ == nullptr
                               ? std::nullopt
                               : std::optional(graph::ForeignGraph{graph_->view, graph_->options.moment})),
        profiles_(part.statement.mode == QueryMode::kProfile) {
    if (run_.columns != part.columns)
      throw_error(ErrorCode::kSemantic, "A subquery has other columns in its own database: begin with CYPHER 25.");
    if (state.running) state.profile.add(*std::exchange(state.running, std::nullopt));
    if (!std::exchange(state.has_run, true)) pass_on_notifications();
  }

  bool done() const { return done_; }

  // The next rows, perhaps none, with the ids that their entities have in the statement around the part.
  RowBatch pull() {
    Execution& execution = *run_.execution;
    RowBatch batch;
    const auto take_rows = [&]() -> Status {
      GRAFT_TRY_ASSIGN(batch, execution.next(growth_.next(), &done_));
      return {};
    };
    // The statement frees the rows, so run_within() moves their memory from the part's account to the statement's.
    Status status;
    context_.run_stoppable([&] { status = execution.run_within(take_rows); },
                           [&] { execution.cancel(ErrorCode::kCancelled); });
    unwrap(status);
    if (profiles_) state_.running = execution.profile();
    for (graph::Value& value : batch.values) value = entities_.exported(value, batch.made_entities);
    return batch;
  }

 private:
  void pass_on_notifications() const {
    const ExecutionOptions& options = context_.options();
    if (options.server == nullptr) return;
    for (Notification notification : run_.notifications) {
      notification.position.reset();  // the server reports a warning of a run without one
      options.server->warn(options.transaction_number, std::move(notification));
    }
  }

  QueryContext& context_;
  PartState& state_;
  const std::shared_ptr<const OpenedGraph> graph_;
  const NestedStatements::Part run_;
  EntityExport entities_;
  const bool profiles_;
  BatchGrowth growth_;  // a LIMIT outside may need only the first rows
  bool done_ = false;
};

class UseOperator final : public Operator {
 public:
  UseOperator(Executor& executor, const PlanNode& plan)
      : Operator(executor, plan), use_(plan.as<PlanGraphPart>()), out_(make_batch()), keep_(slots_but(use_.slots)) {
    for (const Expr* e : use_.arguments) arguments_.push_back(compile_expression(e));
  }

 private:
  void start() override {
    left().open(argument());
    in_ = nullptr;
    run_.reset();
  }

  Batch* next() override {
    while (true) {
      if (run_ && run_->done()) run_.reset();
      if (!run_ && !start_run()) return nullptr;
      const RowBatch rows = run_->pull();
      if (rows.values.empty()) continue;
      out_.clear_all();
      for (size_t i = 0; i < rows.values.size(); ++i)
        out_.column(use_.slots[i % rows.columns]).set(static_cast<uint32_t>(i / rows.columns), rows.values[i]);
      out_.append(*in_, std::vector<uint32_t>(rows.rows(), in_->rows()[position_]), keep_);
      return &out_;
    }
  }

  // Starts the part for the next input row. Returns false if there is none.
  bool start_run() {
    if (in_ == nullptr || ++position_ == in_->count()) {
      in_ = left().pull();
      position_ = 0;
      if (in_ == nullptr) return false;
    }
    std::vector<graph::Value> values;
    for (const EvaluatorPtr& e : arguments_) values.push_back(e->eval(frame(*in_, in_->rows()[position_])));
    context().check();
    for (const graph::Value& value : values) context().reads(value.heap_bytes());
    hit();
    std::span<const graph::Value> imports = values;
    UsedDatabase used = use_.part->graph;
    if (used.is_computed) {
      if (values[0].type() != graph::ValueType::kString) throw_type("String as the name of a graph", values[0]);
      used.name = values[0].as_string();
      imports = imports.subspan(1);
    }
    PartState& state = state_of_part(context(), *use_.part);
    if (std::string name = unwrap(used_name(used, context().options().parameters));
        !state.has_run || name != state.name) {
      state.graph = open_part_graph(context(), name);
      state.name = std::move(name);
    }
    run_.emplace(context(), *use_.part, state, imports);
    return true;
  }

  const PlanGraphPart& use_;
  Batch out_;
  const std::vector<Slot> keep_;
  std::vector<EvaluatorPtr> arguments_;
  Batch* in_ = nullptr;
  uint32_t position_ = 0;  // of the input row that run_ belongs to
  std::optional<PartRun> run_;
};

}  // namespace

OperatorPtr make_use(Executor& executor, const PlanNode& plan) { return std::make_unique<UseOperator>(executor, plan); }

uint64_t describe_part(QueryContext& context, const GraphPart& part, int64_t* next_id, PlanDescription* description) {
  const PartState& state = state_of_part(context, part);
  PartProfile profile = state.profile;
  if (state.running) profile.add(*state.running);
  if (part.statement.mode == QueryMode::kExplain) {
    // Without a name, the part is planned in the statement's own database.
    const Result<std::string> name = used_name(part.graph, context.options().parameters);
    const auto other = name.ok() && !part.graph.is_computed ? open_part_graph(context, *name) : nullptr;
    profile.add(start_graph_part(context, part, other.get(), {}).execution->profile());
  }
  if (const std::optional<PlanDescription>& plan = profile.first_plan())
    renumber_operators(&description->children.emplace_back(*plan), next_id);
  return profile.other_hits();
}

}  // namespace graft::cypher
