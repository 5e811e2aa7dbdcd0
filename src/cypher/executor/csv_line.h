#pragma once

// Tells the user which line of a file has made a write under LOAD CSV fail.

#include "cypher/executor/executor.h"

namespace graft::cypher {

// Appends the line to the message, if the row's values have caused the error and the row stems from LOAD CSV.
// `input` is a batch of the left side of `writer`.
void add_csv_line(const Plan& plan, const PlanNode& writer, const Batch& input, uint32_t row, QueryError* error);

template <class Write>
void write_row(const Executor& executor, const PlanNode& writer, const Batch& input, uint32_t row, const Write& write) {
  try {
    write();
  } catch (QueryError& error) {
    add_csv_line(executor.plan(), writer, input, row, &error);
    throw;
  }
}

}  // namespace graft::cypher
