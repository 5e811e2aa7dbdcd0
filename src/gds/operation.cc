#include "gds/operation.h"

#include <fmt/format.h>

#include <cmath>

#include "base/check.h"
#include "cypher/runtime/nested_statement.h"
#include "cypher/runtime/other_members.h"
#include "graph/value/made_entities.h"

namespace graft::cypher::gds {
namespace {

constexpr std::string_view kHolds = "holds";  // an operation with a row if the member has the projection
constexpr std::string_view kRunHere = "gds.internal.runHere";

const Operations& all_operations();

class RemoteRows {
 public:
  // limit: 0 for none.
  RemoteRows(const Call& call, uint64_t member, env::Duration limit)
      : query_(call.query), member_(member), limit_(limit), begun_(query_.monotonic()) {
    rows_ = query_.options().other_members->run(
        member, query_.options().database, fmt::format("CALL {}($operation, $arguments)", kRunHere),
        {{"operation", Value::string(call.procedure.name)}, {"arguments", Value::list(call.arguments)}});
  }

  uint64_t member() const { return member_; }

  Result<bool> next(Row* row) {
    constexpr env::Duration kCheckEvery = std::chrono::milliseconds(5);
    while (at_ == part_.list_size()) {
      query_.check();
      graph::List record;
      GRAFT_TRY_ASSIGN(const MemberRows::Step step, rows_->next(&record, kCheckEvery));
      if (step == MemberRows::Step::kEnd) return false;
      if (step == MemberRows::Step::kRow) {
        if (record.size() != 1 || record[0].type() != ValueType::kList) return malformed();
        part_ = record[0];
        at_ = 0;
      } else if (limit_ != env::Duration(0) && query_.monotonic() - begun_ > limit_) {
        return Error{ErrorCode::kUnavailable, "it takes too long"};
      }
    }
    const Value& item = part_.items()[at_++];
    if (item.type() != ValueType::kList) return malformed();
    *row = item.as_list();
    return true;
  }

 private:
  static Error malformed() { return {ErrorCode::kProcedureCallFailed, "its answer is malformed"}; }

  QueryContext& query_;
  const uint64_t member_;
  const env::Duration limit_, begun_;
  std::unique_ptr<MemberRows> rows_;
  Value part_ = Value::list({});
  size_t at_ = 0;
};

// Runs a short operation on all other members at once. Returns remarks about those that did not answer.
std::string ask_others(const Call& call, const std::function<void(uint64_t member, Row)>& take) {
  constexpr env::Duration kPatience = std::chrono::seconds(10);
  const OtherMembers* members = call.query.options().other_members;
  if (members == nullptr) return {};
  std::vector<RemoteRows> answers;
  for (const uint64_t member : members->ids()) answers.emplace_back(call, member, kPatience);
  std::string silent;
  for (RemoteRows& answer : answers) {
    while (true) {
      Row row;
      const Result<bool> more = answer.next(&row);
      if (!more.ok()) silent += fmt::format(" Node {} could not be asked: {}.", answer.member(), more.error().message);
      if (!more.ok() || !*more) break;
      row.resize(call.procedure.outputs.size());
      take(answer.member(), std::move(row));
    }
  }
  return silent;
}

struct Whereabouts {
  std::optional<uint64_t> member;
  std::string silent;
};

Whereabouts find_elsewhere(QueryContext& query, const std::string& name) {
  Whereabouts found;
  const Call holds{query, all_operations().find(kHolds)->second.info, {Value::string(name)}};
  found.silent = ask_others(holds, [&](uint64_t member, const Row&) { found.member = found.member.value_or(member); });
  return found;
}

RowSource run_at_graph(const Operation& operation, const Call& call, const Value& graph) {
  if (graph.type() != ValueType::kString) return operation.run(call);
  const std::string name(graph.as_string());
  if (Projections(call.query).find(name) != nullptr) return operation.run(call);
  const Whereabouts found = find_elsewhere(call.query, name);
  if (!found.member) refuse_unknown(call.query, name, found.silent);
  const auto remote = std::make_shared<RemoteRows>(call, *found.member, env::Duration(0));
  return [remote, name](Row* row) {
    const Result<bool> more = remote->next(row);
    if (more.ok() || more.error().code != ErrorCode::kUnavailable) return unwrap(more);
    // Not an error that drivers retry: the projection is probably lost, and part of a write may be done.
    refuse(fmt::format("Node {}, which has the projection `{}`, has stopped answering: {}.", remote->member(), name,
                       more.error().message));
  };
}

RowSource run_in_place(const Operation& operation, const Call& call) {
  if (operation.place == Place::kHere) return operation.run(call);
  if (operation.place == Place::kAtGraph) return run_at_graph(operation, call, call.arguments[0]);
  if (operation.place == Place::kAtSource) {
    require_free_name(call.query, call.graph_name());
    return run_at_graph(operation, call, call.arguments[1]);
  }
  std::vector<Row> rows = all_rows(operation.run(call));
  const std::string silent = ask_others(call, [&](uint64_t, Row row) { rows.push_back(std::move(row)); });
  return operation.combine == nullptr ? rows_from(std::move(rows)) : operation.combine(call, rows, silent);
}

// Errors of the input reach the client as GDS's do.
auto as_procedure(std::string_view name, const auto& work) {
  try {
    return work();
  } catch (QueryError& error) {
    throw as_call_failure(std::move(error), "procedure", name);
  }
}

class SourcedRows final : public ProcedureRows {
 public:
  SourcedRows(std::string_view name, size_t width, RowSource rows)
      : name_(name), width_(width), rows_(std::move(rows)) {}
  bool next(Row* row) override {
    if (!as_procedure(name_, [&] { return rows_(row); })) return false;
    row->resize(width_);
    return true;
  }

 private:
  const std::string_view name_;
  const size_t width_;
  const RowSource rows_;
};

// Implements gds.internal.runHere, by which one member runs an operation on another. Rows are sent in parts.
std::unique_ptr<ProcedureRows> run_here(const ProcedureCall& outer) {
  constexpr size_t kPartBytes = size_t{64} << 10;
  outer.query.refuse_briefly();
  const auto found = all_operations().find(outer.arguments[0].as_string());
  if (found == all_operations().end() || found->second.place == Place::kHere)
    throw_error(ErrorCode::kProcedureCallFailed, "There is no such operation: " + graph::to_text(outer.arguments[0]));
  const Operation& operation = found->second;
  if (operation.listed) require_executable(operation.info, outer.caller);
  RowSource rows = as_procedure(operation.info.name, [&] {
    const Value arguments = with_ids_for_nodes(outer.arguments[1]);
    return operation.run({outer.query, operation.info, check_arguments(operation.info, arguments.as_list())});
  });
  return std::make_unique<SourcedRows>(operation.info.name, 1, [rows = std::move(rows), more = true](Row* out) mutable {
    graph::List part;
    for (size_t bytes = 0; more && bytes < kPartBytes;) {
      QueryContext::tick();
      Row row;
      more = rows(&row);
      if (!more) break;
      for (const Value& value : row) bytes += sizeof(Value) + value.heap_bytes();
      part.push_back(Value::list(std::move(row)));
    }
    if (part.empty()) return false;
    *out = {Value::list(std::move(part))};
    return true;
  });
}

const Operations& all_operations() {
  static const Operations* const all = [] {
    auto* made = new Operations();
    add_catalog_operations(made);
    add_content_operations(made);
    add_subgraph_operations(made);
    add_generate_operation(made);
    add_learning_operations(made);
    add_algorithm_operations(made);
    const auto holds = [](const Call& call) {
      return Projections(call.query).find(call.graph_name()) == nullptr ? rows_from({}) : call.row({});
    };
    add_operation(made, std::string(kHolds), {graph_input()}, {{"held", "ANY"}}, "", Place::kEverywhere, holds).listed =
        false;
    return made;
  }();
  return *all;
}

}  // namespace

void add_procedures(ProcedureRegistry& registry) {
  for (const auto& entry : all_operations()) {
    const Operation& operation = entry.second;
    GRAFT_CHECK(!operation.takes_entities || operation.place == Place::kHere);
    if (!operation.listed) continue;
    ProcedureInfo info = operation.info;
    info.call = [&operation](const ProcedureCall& call) -> std::unique_ptr<ProcedureRows> {
      RowSource rows = as_procedure(operation.info.name, [&] {
        RowSource first = perform(call.query, operation.info.name, call.arguments, call.yielded);
        return operation.finish == nullptr ? first : operation.finish(call, operation.info, std::move(first));
      });
      return std::make_unique<SourcedRows>(operation.info.name, operation.info.outputs.size(), std::move(rows));
    };
    registry.add(std::move(info));
  }
  registry.add_reading(std::string(kRunHere), {{"operation", "STRING", {}}, {"arguments", "LIST<ANY>", {}}},
                       {{"rows", "LIST<ANY>"}}, "Members call it on one another to reach a projection.", run_here);
}

RowSource perform(QueryContext& query, std::string_view name, std::vector<Value> arguments,
                  const std::vector<bool>* yielded) {
  query.refuse_briefly();
  const Operation& operation = all_operations().find(name)->second;
  for (Value& argument : arguments) {
    if (!operation.takes_entities) argument = with_ids_for_nodes(argument);
  }
  if (operation.changes_projection && arguments[0].type() == ValueType::kList) {
    std::vector<Row> rows;
    for (const std::string& graph_name : names_in(arguments[0], "graphName")) {
      arguments[0] = Value::string(graph_name);
      for (Row& row : all_rows(perform(query, name, arguments, yielded))) rows.push_back(std::move(row));
    }
    return rows_from(std::move(rows));
  }
  const Call call{query, operation.info, std::move(arguments), yielded};
  if (!operation.changes_projection) return run_in_place(operation, call);
  if (const auto earlier = repeated_effect(query, name, call.graph_name())) return rows_from(earlier->rows);
  Effect effect{std::string(name), call.graph_name(), Projections(query).find(call.graph_name())};
  effect.rows = all_rows(run_in_place(operation, call));
  record_effect(query, effect);
  return rows_from(std::move(effect.rows));
}

bool exists_anywhere(QueryContext& query, const std::string& name) {
  query.refuse_briefly();
  return Projections(query).find(name) != nullptr || find_elsewhere(query, name).member.has_value();
}

void require_free_name(QueryContext& query, const std::string& name) {
  if (name.empty()) refuse("`graphName` must not be empty.");
  if (exists_anywhere(query, name)) refuse_existing(name);
}

Value with_ids_for_nodes(const Value& value) {
  constexpr uint32_t kDeepest = 16;
  QueryContext::tick();
  if (value.depth() > kDeepest) refuse("An argument is nested too deeply.");
  if (value.type() == ValueType::kRelationship || value.type() == ValueType::kPath)
    refuse(fmt::format("An argument cannot hold a {}.", graph::type_name(value.type())));
  if (value.type() == ValueType::kNode) return count_value(graph::entity_id(value));
  if (value.type() == ValueType::kList) {
    graph::List items;
    for (const Value& item : value.items()) items.push_back(with_ids_for_nodes(item));
    return Value::list(std::move(items));
  }
  if (value.type() != ValueType::kMap) return value;
  graph::Map entries;
  for (const auto& [key, item] : value.as_map()) entries.emplace_back(key, with_ids_for_nodes(item));
  return Value::map(std::move(entries));
}

std::string Call::graph_name() const {
  const Value& name = arguments[0];
  if (name.type() != ValueType::kString)
    refuse(fmt::format("{} needs the name of a projection, but was given {}.", procedure.name, graph::to_text(name)));
  return std::string(name.as_string());
}

RowSource rows_from(std::vector<Row> rows) {
  return [listed = std::shared_ptr(make_rows(std::move(rows)))](Row* row) { return listed->next(row); };
}

std::vector<Row> all_rows(const RowSource& rows) {
  std::vector<Row> all;
  for (Row row; rows(&row);) all.push_back(row);
  return all;
}

Row row_by_name(const graph::Map& values, const std::vector<ProcedureOutput>& outputs) {
  Row row;
  for (const ProcedureOutput& output : outputs) {
    const auto found = std::ranges::find(values, output.name, &graph::Map::value_type::first);
    row.push_back(found == values.end() ? Value() : found->second);
  }
  return row;
}

std::vector<ProcedureOutput> columns(std::string_view signature) {
  constexpr std::string_view kBetween = ", ", kTyped = " :: ";
  std::vector<ProcedureOutput> outputs;
  while (!signature.empty()) {
    const std::string_view one = signature.substr(0, signature.find(kBetween));
    signature.remove_prefix(std::min(signature.size(), one.size() + kBetween.size()));
    const size_t type = one.find(kTyped);
    outputs.push_back({std::string(one.substr(0, type)),
                       type == std::string_view::npos ? "INTEGER" : std::string(one.substr(type + kTyped.size()))});
  }
  return outputs;
}

Operation& add_operation(Operations* all, std::string name, std::vector<ProcedureInput> inputs,
                         std::vector<ProcedureOutput> outputs, std::string description, Place place,
                         std::function<RowSource(const Call&)> run) {
  Operation& operation = (*all)[name];
  operation.info.name = std::move(name);
  operation.info.inputs = std::move(inputs);
  operation.info.outputs = std::move(outputs);
  operation.info.description = std::move(description);
  operation.info.takes_long = true;
  operation.place = place;
  operation.run = std::move(run);
  return operation;
}

std::vector<ProcedureOutput> estimate_columns() {
  return columns(
      "requiredMemory :: STRING, treeView :: STRING, mapView :: MAP, bytesMin, bytesMax, nodeCount, "
      "relationshipCount, heapPercentageMin :: FLOAT, heapPercentageMax :: FLOAT");
}

RowSource estimate_row(const Call& call, uint64_t nodes, uint64_t relationships, uint64_t bytes) {
  const std::string size = readable_size(bytes);
  const auto budget = static_cast<double>(call.query.options().memory_budget_bytes);
  const Value percentage = Value::floating(std::ceil(1000 * static_cast<double>(bytes) / budget) / 10);
  const Value parts = Value::map({{"name", Value::string(call.procedure.name)},
                                  {"memoryUsage", Value::string(size)},
                                  {"components", Value::list({})}});
  return rows_from({{Value::string(size), Value::string(fmt::format("{}: {}\n", call.procedure.name, size)), parts,
                     count_value(bytes), count_value(bytes), count_value(nodes), count_value(relationships), percentage,
                     percentage}});
}

}  // namespace graft::cypher::gds
