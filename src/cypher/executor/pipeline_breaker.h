#pragma once

// An operator that reads all its input before it returns a row. If that is a large pipeline, each thread has its own
// instance, which reduces a morsel to a partial result; the statement's instance merges these in their order.

#include <memory>

#include "cypher/executor/operator.h"

namespace graft::cypher {

class PipelineBreaker : public Operator {
 protected:
  using Operator::Operator;

  // Uses no context, since it goes to another thread.
  struct Partial {
    virtual ~Partial() = default;
  };

  // After start(), which has to open the input.
  void read_input();
  bool reads_morsel() const { return argument().morsel != nullptr; }

  virtual void add(Batch& batch) = 0;
  virtual bool works_in_parts() const { return true; }
  // After the first morsel. Returns how many of the others make one partial result.
  virtual size_t plan_parts(size_t /*morsels*/) { return 1; }
  virtual void begin_part(const PipelineBreaker& /*statements*/) {
  }  // after start(), with the instance that has planned
  virtual std::unique_ptr<Partial> take_partial() = 0;  // of what was added since start()
  virtual void merge(Partial& partial) = 0;

 private:
  void drain();
};

}  // namespace graft::cypher
