#pragma once

#include <string>
#include <utility>

#include "cypher/runtime/query_context.h"

namespace graft::cypher {

// Holds the planning of one statement to its time and memory limits, and lets other threads end it. Parser, analysis
// and planner count their steps in WorkMeter: their time and memory can grow with the square of the text.
class Planning final : public Cancellable {
 public:
  // Not a QueryError, so that nothing in the planner catches it.
  struct Ended {
    QueryError why;
  };

  explicit Planning(ExecutionOptions limits) : context_(nullptr, nullptr, std::move(limits)) {}
  void cancel(ErrorCode why) override { context_.request_cancel(why); }
  uint64_t memory_bytes() const override { return context_.memory().reserved(); }
  const ExecutionOptions& options() const { return context_.options(); }

  // Throws Ended.
  template <class Work>
  auto run(const Work& work) {
    const QueryContext::Stretch stretch(context_);
    const WorkMeter::Scope meter(check, &context_);
    return work();
  }

 private:
  static void check(void* context) {
    auto& limits = *static_cast<QueryContext*>(context);
    try {
      limits.check();
    } catch (QueryError& error) {
      if (error.code == ErrorCode::kQueryMemory) {
        error.message = "Planning the query needs more memory than its limit of " +
                        std::to_string(limits.options().memory_budget_bytes >> 20) + " MiB (" +
                        std::string(limits.options().memory_setting) + "); pass its data as parameters, or split it";
      }
      throw Ended{std::move(error)};
    }
  }

  QueryContext context_;
};

}  // namespace graft::cypher
