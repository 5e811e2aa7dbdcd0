#pragma once

#include <chrono>
#include <cstdint>

#include "cypher/procedures/registry.h"
#include "cypher/runtime/query_context.h"

namespace graft::cypher {

// The time by which records of the history expire. It stands still during a statement, so that what one procedure has
// listed is there for the next.
inline uint64_t history_time_us(const ProcedureCall& call) {
  return static_cast<uint64_t>(call.query.statement_time() / std::chrono::microseconds(1));
}

}  // namespace graft::cypher
