#pragma once

// Turns a bug in the query engine into an error of the statement. That is safe because a read holds only immutable
// pages, and a write holds a fork that is dropped.

#include <cstdint>
#include <exception>
#include <new>

#include "base/error.h"
#include "env/crash/running_statement.h"

namespace graft::cypher {

// From now on, a check that fails in the engine's code, on a thread that runs a statement, throws instead of aborting.
// The exception is no QueryError, so no clause or procedure can swallow it. Only servers call this function: tests and
// fuzzers must not overlook a bug.
void contain_failed_checks();

// Logs and counts an unexpected exception of the running statement, and returns the error for the client.
Error internal_error(const std::exception& exception);
uint64_t internal_error_count();  // in this process

// Marks the thread with the statement, and runs `work`, which returns a Result. An unexpected exception becomes an
// internal error. Lack of memory is left to the caller's env::expendable.
template <class Work>
auto run_contained(const env::StatementIdentity& statement, const Work& work) -> decltype(work()) {
  const env::RunningStatement running(statement);
  try {
    return work();
  } catch (const std::bad_alloc&) {
    throw;
  } catch (const std::exception& exception) {
    return internal_error(exception);
  }
}

}  // namespace graft::cypher
