#pragma once

// Deliberate bugs, for the test-only server and for unit tests. No shipped program includes this file.

#include <sys/prctl.h>

#include <cstdlib>
#include <string_view>

#include "cypher/expression/batch.h"
#include "cypher/functions/registry.h"
#include "cypher/plan/plan.h"
#include "cypher/query.h"

namespace graft::cypher {

[[gnu::noinline]] inline int64_t overflow_stack(const volatile int64_t* outer) {
  const volatile int64_t depth = *outer + 1;
  return depth < 0 ? 0 : overflow_stack(&depth) + depth;
}

// Does nothing for any other kind.
inline void cause_fault(std::string_view kind) {
  GRAFT_CHECK(kind != "check");
  if (kind == "slot") Batch(1).column(kNoSlot);
  if (kind == "child") PlanArgument().left->depth = 0;
  if (kind == "value") graph::Value().as_string();
  if (kind == "index") std::vector<int>().at(kind.size()) = 0;
  if (kind == "storage") check_failed("a check of the storage", "src/storage/store.cc", 1);
  if (volatile int* volatile null = nullptr; kind == "null") *null = 1;
  if (const volatile int64_t depth = 0; kind == "overflow") overflow_stack(&depth);
  if (kind == "abort") std::abort();
}

// The arguments are the kind of fault, and the beginning of the names of the threads on which the fault happens.
inline graph::Value fault_function(QueryContext&, std::span<const graph::Value> arguments) {
  char thread[16] = {};
  ::prctl(PR_GET_NAME, thread);
  if (std::string_view(thread).starts_with(arguments[1].as_string())) cause_fault(arguments[0].as_string());
  return graph::Value::integer(1);
}

inline void add_test_faults(ProcedureRegistry& registry) {
  static FunctionTable functions;
  if (functions.find("graft.test.fault") == nullptr) {
    // The function is pure, so the planner calls it if all arguments are literals. `row` can prevent that.
    functions.scalar("graft.test.fault(kind :: STRING, thread :: STRING, row :: ANY) :: INTEGER", "Test",
                     fault_function, "Causes a fault.", kPure);
  }
  registry.add_library({.functions = &functions});
  registry.add({.name = "graft.test.fault",
                .inputs = {{"kind", "STRING", {}}, {"thread", "STRING", {}}},
                .mode = ProcedureMode::kDbms,
                .effects = {Effect::kAsksMember},
                .description = "Causes a fault in a statement about the server.",
                .call = [](const ProcedureCall& call) {
                  fault_function(call.query, call.arguments);
                  return make_rows({});
                }});
}

}  // namespace graft::cypher
