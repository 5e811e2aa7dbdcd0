#pragma once

// GRAFT_CHECK(condition) states an invariant; it stays on in every build. Bad input is never a CHECK: it is a Result
// (below Cypher) or a QueryError (in Cypher). A failed check aborts the process, except that a server turns a failed
// check of the query engine into an error of the statement (cypher/runtime/internal_error.h).

namespace graft {

[[noreturn, gnu::cold]] void check_failed(const char* condition, const char* file, int line);

}  // namespace graft

#define GRAFT_CHECK(condition) \
  (__builtin_expect(!!(condition), 1) ? void(0) : ::graft::check_failed(#condition, __FILE__, __LINE__))
