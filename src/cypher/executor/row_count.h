#pragma once

#include "base/error_detail.h"
#include "cypher/expression/evaluator.h"

namespace graft::cypher {

// The count of a LIMIT or SKIP. Throws Neo4j's error for anything but a non-negative integer.
inline uint64_t row_count(Evaluator& expression, const Frame& frame, std::string_view clause) {
  graph::Value v = expression.eval(frame);
  if (v.type() == graph::ValueType::kInteger && v.as_integer() >= 0) return static_cast<uint64_t>(v.as_integer());
  throw_error({v.type() == graph::ValueType::kInteger || v.type() == graph::ValueType::kFloat ? ErrorCode::kSyntax
                                                                                              : ErrorCode::kArgument,
               "Invalid input. '" + graph::to_text(v) + "' is not a valid value for " + std::string(clause) +
                   ". Must be a non-negative integer.",
               ErrorDetail::kNegativeCount});
}

}  // namespace graft::cypher
