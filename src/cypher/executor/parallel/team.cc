#include "cypher/executor/parallel/team.h"

#include <absl/cleanup/cleanup.h>

#include "env/memory_shortage.h"

namespace graft::cypher {

// A brief run, on a thread that must not block, ends before a helper could start. Only one thread may read a
// transaction's state.
env::Processors* Team::processors_of(const QueryContext& context) {
  return context.options().brief || !context.reads_one_version() ? nullptr : context.options().processors;
}

Team::Team(Executor& statement, const PlanNode& plan)
    : statement_(statement), plan_(plan), begun_(statement.context().monotonic()) {
  const env::Processors* processors = processors_of(statement.context());
  members_.resize(processors == nullptr ? 1 : processors->threads_per_loop());
}

Operator& Team::operator_of(size_t thread) {
  std::unique_ptr<Operator>& root = members_[thread].root;
  if (root == nullptr) root = make_operator(executor_of(thread), plan_);
  return *root;
}

void Team::run(size_t items, const std::function<void(size_t, size_t)>& produce,
               const std::function<bool(size_t)>& consume) {
  std::vector<std::vector<OperatorCounters>> counters(statement_.profiling() ? items : 0);
  // No turn may end while helpers run.
  const Executor::Turn turn = statement_.turn();
  statement_.turn().end = UINT64_MAX;
  const absl::Cleanup resume_turn = [&] { statement_.turn() = turn; };
  bool interrupted = false;
  env::ParallelLoop loop;
  loop.items = items;
  loop.begun = begun_;
  loop.produce = [&](size_t thread, size_t item) {
    run_item(thread, [&] { produce(thread, item); }, counters.empty() ? nullptr : &counters[item]);
  };
  loop.consume = [&](size_t item) {
    if (!consume(item)) return false;
    if (!counters.empty()) statement_.add_counters(counters[item]);
    return true;
  };
  loop.prepare = [&](size_t thread) {
    if (members_[thread].executor == nullptr) members_[thread].executor = std::make_unique<Executor>(&statement_);
  };
  loop.poll = [&] { statement_.context().check(); };
  loop.interrupt = [&] {
    interrupted = true;
    for (const Member& member : members_) {
      if (member.executor != nullptr) member.executor->context().request_cancel(ErrorCode::kCancelled);
    }
  };
  env::Processors::run(processors_of(statement_.context()), loop);
  if (interrupted) members_ = std::vector<Member>(members_.size());  // a cancelled context stays cancelled
}

void Team::run_item(size_t thread, const std::function<void()>& work, std::vector<OperatorCounters>* counters) {
  Executor& executor = executor_of(thread);
  if (counters != nullptr) executor.swap_counters(counters);
  const absl::Cleanup take_counters = [&] {
    if (counters != nullptr) executor.swap_counters(counters);
  };
  const OperatorTimer timer(executor, plan_);
  if (thread == 0) return work();
  const env::Expendable expendable;
  const QueryContext::Stretch stretch(executor.context());
  work();
}

}  // namespace graft::cypher
