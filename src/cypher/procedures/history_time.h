#pragma once

#include <chrono>
#include <cstdint>

#include "cypher/procedures/registry.h"
#include "cypher/runtime/query_context.h"

namespace graft::cypher {

// Returns the time that decides which history records have expired. The time is fixed for a whole statement, so a
// record that one procedure has listed still exists for the next procedure.
inline uint64_t history_time_us(const ProcedureCall& call) {
  return static_cast<uint64_t>(call.query.statement_time() / std::chrono::microseconds(1));
}

}  // namespace graft::cypher
