#include "apoc/procedures/definition.h"

#include <cmath>

#include "cypher/functions/stored_values.h"
#include "cypher/procedures/entity_changes.h"
#include "cypher/runtime/nested_statement.h"
#include "graph/value/json_text.h"

namespace graft::cypher::apoc {
namespace {

Value default_value(std::string_view text) {
  if (text.starts_with('\'')) return Value::string(text.substr(1, text.size() - 2));
  return text == "NaN" ? Value::floating(NAN) : graph::read_json(text, {}).value();
}

ProcedureInfo declared_by(std::string_view signature) {
  const std::vector<std::string_view> parts = split_text(signature, "(");
  const auto fields = [](std::string_view part) { return split_text(part.substr(0, part.find(')')), ", "); };
  ProcedureInfo info{.name = "apoc." + std::string(parts[0])};
  for (size_t part = 1; part < parts.size(); ++part) {
    for (const std::string_view field : fields(parts[part])) {
      const std::vector<std::string_view> typed = split_text(field, " :: "), named = split_text(typed[0], " = ");
      GRAFT_CHECK(typed.size() == 2);
      const std::string name(named[0]), type(typed[1]);
      if (part == 2) info.outputs.push_back({name, type});
      else info.inputs.push_back({name, type, {}});
      if (named.size() == 2) info.inputs.back().default_value = default_value(named[1]);
    }
  }
  return info;
}

}  // namespace

ProcedureFunction failing_as(std::string procedure, ProcedureFunction body) {
  return [procedure = std::move(procedure), body = std::move(body)](const ProcedureCall& call) {
    try {
      return body(call);
    } catch (QueryError& error) {
      throw as_call_failure(std::move(error), "procedure", procedure);
    }
  };
}

void add_procedures(ProcedureRegistry& registry, std::initializer_list<Procedure> procedures) {
  for (const Procedure& procedure : procedures) {
    const auto has = [&](int trait) { return (procedure.traits & trait) == trait; };
    ProcedureInfo info = declared_by(procedure.signature);
    if (has(kWrites)) info.mode = has(kChangesSchema) ? ProcedureMode::kSchema : ProcedureMode::kWrite;
    info.takes_long = has(kTakesLong);
    info.runs_batches = has(kRunsBatches);
    info.eager = has(kWritesEagerly);
    if (has(kAdministers)) info.effects.add({Effect::kWritesGraph, Effect::kChangesDatabases});
    if (has(kExports)) info.effects.add({Effect::kWritesFiles});
    info.database_input = procedure.database_input;
    info.description = procedure.description;
    info.call = failing_as(info.name, [body = procedure.call, takes_long = info.takes_long](const ProcedureCall& call) {
      if (takes_long) call.query.refuse_briefly();
      return body(call);
    });
    registry.add(std::move(info));
  }
}

std::vector<Row> rows_of(QueryContext& context, std::string_view statement, const Row& arguments, QueryType allowed) {
  Map parameters;
  for (const Value& argument : arguments) parameters.emplace_back(std::to_string(parameters.size()), argument);
  const auto nested = start_nested(context, statement, std::move(parameters), allowed);
  std::vector<Row> rows;
  for (Row row; nested->next(&row);) rows.push_back(row);
  return rows;
}

Rows delegate(const ProcedureCall& call, std::string_view procedure, Row arguments) {
  const ProcedureInfo* other = call.query.options().procedures->find(procedure);
  GRAFT_CHECK(other != nullptr);
  return other->call({call.caller, call.query, check_arguments(*other, std::move(arguments)), call.batches});
}

Rows row_for_each(QueryContext& context, const Value& list) {
  std::vector<Row> rows;
  for (const Value& item : items_of(list)) {
    context.tick();
    rows.push_back({item});
  }
  return make_rows(std::move(rows));
}

Value node_list(std::span<const graph::NodeId> ids) {
  List nodes(ids.size());
  std::ranges::transform(ids, nodes.begin(), Value::node);
  return Value::list(std::move(nodes));
}

Value relationship_list(std::span<const graph::RelationshipId> ids) {
  List relationships(ids.size());
  std::ranges::transform(ids, relationships.begin(), Value::relationship);
  return Value::list(std::move(relationships));
}

graph::NodeId create_node(const ProcedureCall& call, const Value& labels, const Value& properties) {
  call.query.tick();
  const std::vector<graph::LabelId> ids = make_labels(call, labels);
  return unwrap(writer_of(call).create_node(ids, to_properties(call.query, properties)));
}

graph::RelationshipId create_relationship(const ProcedureCall& call, graph::NodeId start, std::string_view type,
                                          graph::NodeId end, const Value& properties) {
  if (type.empty()) throw_error(ErrorCode::kArgument, "A relationship type cannot be an empty string");
  for (const graph::NodeId node : {start, end}) nodes_in(call, Value::node(node));  // throws unless it is stored
  graph::GraphMutations& transaction = writer_of(call);
  const graph::PropertyList stored = to_properties(call.query, properties);
  return unwrap(transaction.create_relationship(transaction.type(type), start, end, stored));
}

Value violation_of(const ProcedureCall& call, const std::function<void()>& work) {
  graph::GraphMutations& transaction = writer_of(call);
  const auto savepoint = transaction.savepoint();
  try {
    work();
    return {};
  } catch (const QueryError& error) {
    if (error.code != ErrorCode::kConstraintViolation) throw;
    transaction.rollback_to(savepoint);
    call.query.set_ground(call.query.ground());  // clears the statement's caches of graph data
    return Value::string(error.message);
  }
}

}  // namespace graft::cypher::apoc
