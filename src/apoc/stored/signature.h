#pragma once

#include <string>
#include <vector>

#include "cypher/runtime/query_context.h"
#include "graph/catalog/stored_statement.h"

namespace graft::cypher::apoc {

// The signature that a user gives to apoc.custom. Types have the spelling of SHOW PROCEDURES.
struct CustomSignature {
  std::string name;  // without the namespace
  std::vector<graph::StoredStatement::Field> inputs, outputs;
};

// Reads "name(a :: TYPE, b = 1 :: TYPE) :: (c :: TYPE)". A procedure's result may be VOID, and a function's result is
// one type. Evaluates the defaults. Throws QueryError.
CustomSignature parse_custom_signature(QueryContext& context, std::string_view text, bool is_function);

}  // namespace graft::cypher::apoc
