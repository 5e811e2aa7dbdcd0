#include "cypher/procedures/graph_part.h"

#include <algorithm>
#include <map>

#include <fmt/format.h>

#include "cypher/functions/foreign_entities.h"
#include "cypher/procedures/entity_export.h"
#include "cypher/procedures/part_profile.h"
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
                              part.imports[i].substr(1)));
    }
    options.parameters.emplace(options.parameters.begin(), part.imports[i], imports[i]);
  }
  return context.options().nested->start_part(context, part.text, other != nullptr ? *other->view : context.view(),
                                              std::move(options));
}

class PartRows final : public ProcedureRows {
 public:
  PartRows(QueryContext& context, const GraphPart& part, PartState& state, std::span<const graph::Value> imports)
      : context_(context),
        state_(state),
        graph_(state.graph),
        run_(start_graph_part(context, part, graph_.get(), imports)),
        entities_(context, graph_ == nullptr
                               ? std::nullopt
                               : std::optional(graph::ForeignGraph{graph_->view, graph_->options.moment})),
        profiles_(part.mode == QueryMode::kProfile) {
    if (!std::ranges::equal(run_.columns, part.procedure.outputs, {}, {}, &ProcedureOutput::name))
      throw_error(ErrorCode::kSemantic, "A subquery has other columns in its own database: begin with CYPHER 25.");
    if (state.running) state.profile.add(*std::exchange(state.running, std::nullopt));
    if (!std::exchange(state.has_run, true)) pass_on_notifications();
  }

  bool next(std::vector<graph::Value>* row) override {
    while (position_ == batch_.values.size()) {
      if (done_) return false;
      pull();
    }
    row->resize(batch_.columns);
    for (graph::Value& value : *row) value = entities_.exported(batch_.values[position_++], batch_.made_entities);
    return true;
  }

 private:
  void pass_on_notifications() const {
    const ExecutionOptions& options = context_.options();
    if (options.server == nullptr) return;
    for (Notification notification : run_.notifications) {
      notification.position.reset();  // which lies in the part's own text
      options.server->warn(options.transaction_number, std::move(notification));
    }
  }

  // The statement frees the rows, so run_within() moves their memory from the part's account to the statement's.
  void pull() {
    constexpr size_t kMostRows = 1024;
    Execution& execution = *run_.execution;
    position_ = 0;
    batch_ = {};
    const auto take_rows = [&]() -> Status {
      GRAFT_TRY_ASSIGN(batch_, execution.next(wanted_, &done_));
      return {};
    };
    Status status;
    context_.run_stoppable([&] { status = execution.run_within(take_rows); },
                           [&] { execution.cancel(ErrorCode::kCancelled); });
    unwrap(status);
    if (profiles_) state_.running = execution.profile();
    wanted_ = std::min(4 * wanted_, kMostRows);
  }

  QueryContext& context_;
  PartState& state_;
  const std::shared_ptr<const OpenedGraph> graph_;
  const NestedStatements::Part run_;
  EntityExport entities_;
  const bool profiles_;
  RowBatch batch_;
  size_t position_ = 0;
  size_t wanted_ = 16;  // grows, because a LIMIT outside may need only the first rows
  bool done_ = false;
};

}  // namespace

std::unique_ptr<ProcedureRows> call_part(const GraphPart& part, const ProcedureCall& call) {
  std::span<const graph::Value> arguments = call.arguments;
  UsedDatabase used = part.graph;
  if (used.is_computed) {
    if (arguments[0].type() != graph::ValueType::kString) throw_type("String as the name of a graph", arguments[0]);
    used.name = arguments[0].as_string();
    arguments = arguments.subspan(1);
  }
  PartState& state = state_of_part(call.query, part);
  if (std::string name = unwrap(used_name(used, call.query.options().parameters));
      !state.has_run || name != state.name) {
    state.graph = open_part_graph(call.query, name);
    state.name = std::move(name);
  }
  return std::make_unique<PartRows>(call.query, part, state, arguments);
}

uint64_t describe_part(QueryContext& context, const GraphPart& part, int64_t* next_id, PlanDescription* description) {
  const PartState& state = state_of_part(context, part);
  PartProfile profile = state.profile;
  if (state.running) profile.add(*state.running);
  if (part.mode == QueryMode::kExplain) {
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
