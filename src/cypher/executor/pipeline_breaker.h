#pragma once

// An operator that reads all its input before it returns a row. If that is a large pipeline, each thread has its own
// instance, which reduces a morsel to a partial result; the statement's instance merges these in their order.
// When memory gets short, that instance reads the remaining morsels alone, and only it spills.

#include <memory>

#include "cypher/executor/morsels.h"
#include "cypher/executor/operator.h"
#include "cypher/executor/spill_gauge.h"

namespace graft::cypher {

class PipelineBreaker : public Operator {
 protected:
  PipelineBreaker(Executor& executor, const PlanNode& plan) : Operator(executor, plan), gauge_(context()) {}

  // Uses no context, since it goes to another thread.
  struct Partial {
    virtual ~Partial() = default;
    uint32_t count = 0;  // its rows or groups
  };

  // After start(), which has to open the input.
  void read_input();
  bool reads_morsel() const { return argument().morsel != nullptr; }
  bool has_spilled() const { return spilled_; }  // since read_input() began

  virtual void add(const Batch& batch, std::span<const uint32_t> rows) = 0;
  virtual void spill() = 0;  // memory is short. No merge() follows
  virtual bool works_in_parts() const { return true; }
  // After the first morsel. Returns how many of the others make one partial result.
  virtual size_t plan_parts(size_t /*morsels*/) { return 1; }
  virtual void begin_part(const PipelineBreaker& /*statements*/) {
  }  // after start(), with the instance that has planned
  virtual std::unique_ptr<Partial> take_partial() = 0;  // of what was added since start()
  virtual void merge(Partial& partial) = 0;

  SpillGauge gauge_;

 private:
  void take(const Batch& batch);
  void drain();
  size_t read_in_parts(const Morsels& morsels);
  std::unique_ptr<Partial> read_part(const Morsels& morsels, size_t first, size_t end);

  bool spilled_ = false;
};

}  // namespace graft::cypher
