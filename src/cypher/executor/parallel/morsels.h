#pragma once

// Morsel-driven parallelism (Leis et al., 2014). A pipeline is a scan and the operators above it that treat each row by
// itself. Its scan is cut into ranges of ids, the morsels. Each thread has its own operators, and opens them once for
// each morsel that it takes.
//
// M1 The cuts depend only on plan and graph, and results are merged in morsel order. So rows, their order, float sums
//    and each expression's first error are the same with any number of threads. When memory gets short, one thread
//    goes on alone, and float sums may differ in their last digits.
// M2 The statement's own thread runs the first morsel before any other begins. It builds the tables of joins then.

#include <map>
#include <memory>
#include <optional>
#include <vector>

#include "base/mutex.h"
#include "cypher/expression/batch.h"
#include "cypher/plan/plan.h"

namespace graft::cypher {

class Executor;

// The state that the threads of one pipeline share, keyed by the part of the plan that owns the state. Thread-safe.
class SharedStates {
 public:
  // make() may take long, and may run pipelines of its own; other threads wait meanwhile.
  template <class T, class Make>
  std::shared_ptr<T> get(const void* owner, const Make& make) {
    std::optional<MutexLock> lock;
    if (is_concurrent_) lock.emplace(mutex_);
    std::shared_ptr<void>& state = states_[owner];
    if (state == nullptr) state = make();
    return std::static_pointer_cast<T>(state);
  }
  // While no helper runs, no lock is taken: a turn may end inside make(), and go on on another thread.
  void set_concurrent(bool is_concurrent) { is_concurrent_ = is_concurrent; }

 private:
  bool is_concurrent_ = true;
  Mutex mutex_;
  std::map<const void*, std::shared_ptr<void>> states_;
};

struct Morsel {
  graph::IdRange ids;
  SharedStates* shared = nullptr;
};

class Morsels {
 public:
  // The number of morsels into which to cut the pipeline that ends in `top`. Returns 1 for a small input, or if `top`
  // ends no pipeline.
  static uint64_t worth(Executor& executor, const PlanNode& top);
  // Whether any pipeline of the plan is large enough for several morsels of the default size.
  static bool any_in(const PlanNode& root, const graph::GraphView& view);
  // Returns null unless the pipeline is large enough for several morsels and runs only once in the statement.
  static std::unique_ptr<Morsels> of(Executor& executor, const PlanNode& top, const Argument& argument);

  size_t size() const { return morsels_.size(); }
  SharedStates& shared() { return shared_; }
  Argument argument(size_t i) const { return {argument_.batch, argument_.row, &morsels_[i]}; }

 private:
  Argument argument_;
  SharedStates shared_;
  std::vector<Morsel> morsels_;
};

// Whether other threads may evaluate the operator's expressions, and would get the same values.
bool has_pure_expressions(const PlanNode& node);

}  // namespace graft::cypher
