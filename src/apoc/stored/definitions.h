#pragma once

// The parts that the procedures for triggers, jobs and named routines share. Everything here throws QueryError.

#include <string>
#include <vector>

#include "apoc/procedures/definition.h"
#include "cypher/query.h"
#include "graph/write/stored_progress.h"

namespace graft::cypher::apoc {

using graph::StoredStatement;
using graph::StoredStatementPtr;

inline constexpr std::string_view kCustomNamespace = "custom";

void add_trigger_procedures(ProcedureRegistry& registry);
void add_job_procedures(ProcedureRegistry& registry);
void add_custom_procedures(ProcedureRegistry& registry);
void add_definition_import(ProcedureRegistry& registry);

// Makes the form of a procedure that names its database. The form calls `body` without that argument.
ProcedureFunction in_named_database(size_t input, ProcedureFunction body);

bool administers_database(const ProcedureCall& call);
void require_database_administrator(const ProcedureCall& call);

// A definition that belongs to the caller, and is not stored yet.
StoredStatement new_definition(const ProcedureCall& call, StoredStatement::Kind kind, std::string_view name,
                               std::string_view text);
// Refuses a text that reads other graphs, which no stored statement can.
std::shared_ptr<const PreparedQuery> prepare_stored_text(const ProcedureCall& call, const std::string& text);
// Plans the text without running it, and returns its columns. Refuses a text that no procedure may run.
std::vector<std::string> check_stored_text(const ProcedureCall& call, const std::string& text, QueryType allowed);
// Whether two definitions run the same statement on the same occasions.
bool does_the_same(const StoredStatement& a, const StoredStatement& b);
// Stores a trigger or job as active, with this progress but without an error.
void activate(const ProcedureCall& call, StoredStatement* statement, graph::StoredProgress progress);

// Gives a trigger or job to the user whom the call's second argument names, and keeps its state and progress.
void change_owner(const ProcedureCall& call, StoredStatement statement);

std::vector<StoredStatementPtr> definitions_of(const ProcedureCall& call, StoredStatement::Kind kind);
// Finds the definition that the call's first argument names. Returns null if there is none.
StoredStatementPtr named_definition(const ProcedureCall& call, StoredStatement::Kind kind);

// The columns that the listings of triggers and jobs have beyond APOC's.
inline constexpr const char* kStatusColumns = "owner :: STRING, state :: STRING, error :: STRING";
Row with_status(const ProcedureCall& call, const StoredStatement& statement, Row row);

}  // namespace graft::cypher::apoc
