#pragma once

// Defines procedures by their signatures, and helps to build them on other procedures and on Cypher statements.
// Everything here throws QueryError.

#include <initializer_list>
#include <string>

#include "apoc/functions/helpers.h"
#include "apoc/procedures/support.h"

namespace graft::cypher::apoc {

using Rows = std::unique_ptr<ProcedureRows>;

enum ProcedureTrait : uint8_t {
  kWrites = 1,
  kTakesLong = 2,
  kRunsBatches = 4 | kWrites | kTakesLong,
  kChangesSchema = 8 | kWrites,
  kWritesEagerly = 16 | kWrites,
  kAdministers = 32 | kWrites,  // is audited, and cannot be hidden in a text that another procedure runs
  kExports = 64 | kTakesLong,
};

struct Procedure {
  // Omits the prefix "apoc.": "name(a :: NODE, b = '' :: STRING) :: (c :: MAP)". A default cannot contain ", ".
  std::string signature;
  ProcedureFunction call;
  std::string description;
  int traits = 0;
  std::optional<size_t> database_input = std::nullopt;  // see ProcedureInfo
};
void add_procedures(ProcedureRegistry& registry, std::initializer_list<Procedure> procedures);
// Wraps `body` so that errors caused by arguments or data get the status ProcedureCallFailed, as in APOC.
// add_procedures() already applies this wrapper.
ProcedureFunction failing_as(std::string procedure, ProcedureFunction body);

// All rows of a statement, which gets the arguments as $0, $1 and so on.
std::vector<Row> rows_of(QueryContext& context, std::string_view statement, const Row& arguments = {},
                         QueryType allowed = QueryType::kRead);
// Calls another procedure as a part of this one, so that the user needs no privilege for the other one.
Rows delegate(const ProcedureCall& call, std::string_view procedure, Row arguments);

Rows row_for_each(QueryContext& context, const Value& list);
Value node_list(std::span<const graph::NodeId> ids);
Value relationship_list(std::span<const graph::RelationshipId> ids);
graph::NodeId create_node(const ProcedureCall& call, const Value& labels, const Value& properties);
graph::RelationshipId create_relationship(const ProcedureCall& call, graph::NodeId start, std::string_view type,
                                          graph::NodeId end, const Value& properties = Value::map({}));
// Runs `work` after setting a savepoint. If `work` violates a constraint, rolls back to the savepoint and returns the
// error message. Otherwise returns null.
Value violation_of(const ProcedureCall& call, const std::function<void()>& work);

// Each function registers a family of procedures that uses the definitions above.
void add_rewiring_procedures(ProcedureRegistry& registry);
void add_bulk_procedures(ProcedureRegistry& registry);
void add_route_procedures(ProcedureRegistry& registry);
void add_lookup_procedures(ProcedureRegistry& registry);
void add_virtual_graph_procedures(ProcedureRegistry& registry);
void add_grouping_procedure(ProcedureRegistry& registry);
void add_document_procedures(ProcedureRegistry& registry);
void add_export_procedures(ProcedureRegistry& registry);
void add_arrow_procedures(ProcedureRegistry& registry);
void add_log_procedure(ProcedureRegistry& registry);
void add_warmup_procedure(ProcedureRegistry& registry);
void add_import_procedures(ProcedureRegistry& registry);
void add_xml_procedures(ProcedureRegistry& registry);

}  // namespace graft::cypher::apoc
