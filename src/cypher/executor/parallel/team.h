#pragma once

// The threads that work for one operator of a statement. Helpers have executors of their own, under the statement's
// limits and rights; thread 0 is the statement's own.

#include <functional>
#include <memory>
#include <vector>

#include "cypher/executor/executor.h"

namespace graft::cypher {

class Team {
 public:
  // plan: the node to which PROFILE attributes any time of the helpers that no other operator accounts for.
  Team(Executor& statement, const PlanNode& plan);
  static env::Processors* processors_of(const QueryContext& context);  // null: no helper may work for the statement
  size_t size() const { return members_.size(); }

  // An env::ParallelLoop. PROFILE counts only the work on items that consume() accepts.
  void run(size_t items, const std::function<void(size_t thread, size_t item)>& produce,
           const std::function<bool(size_t item)>& consume);

  // Returns the executor that produce() must use on the given thread.
  Executor& executor_of(size_t thread) { return thread == 0 ? statement_ : *members_[thread].executor; }
  Operator& operator_of(size_t thread);  // the thread's own instance of the plan's operator

 private:
  struct Member {
    std::unique_ptr<Executor> executor;
    std::unique_ptr<Operator> root;
  };
  void run_item(size_t thread, const std::function<void()>& work, std::vector<OperatorCounters>* counters);

  Executor& statement_;
  const PlanNode& plan_;
  const env::Duration begun_;
  std::vector<Member> members_;
};

}  // namespace graft::cypher
