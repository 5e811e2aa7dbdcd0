#pragma once

// An operator that reads all its input before it returns a row. If the input is a large pipeline, each thread has its
// own instance, which reduces a morsel to a partial result; the statement's instance merges the partial results in
// morsel order. When memory gets short, the statement's instance reads the remaining morsels alone, and is the only one
// to spill.

#include <memory>

#include "cypher/executor/operator.h"
#include "cypher/executor/parallel/morsels.h"
#include "cypher/executor/spill/spill_gauge.h"

namespace graft::cypher {

class PipelineBreaker : public Operator {
 protected:
  PipelineBreaker(Executor& executor, const PlanNode& plan) : Operator(executor, plan), gauge_(context()) {}

  // A partial result must not refer to a QueryContext, because it is handed to another thread.
  struct Partial {
    virtual ~Partial() = default;
    uint32_t count = 0;  // the number of rows or groups in this partial result
  };

  // Consumes the whole input. start() must have opened the input before.
  void read_input();
  void take(const Batch& batch, std::span<const uint32_t> rows);  // adds the rows, and spills if need be
  bool reads_morsel() const { return argument().morsel != nullptr; }
  bool has_spilled() const { return spilled_; }  // since read_input() began

  virtual void add(const Batch& batch, std::span<const uint32_t> rows) = 0;
  virtual void spill() = 0;  // memory is short. No merge() follows
  virtual bool works_in_parts() const { return true; }
  // Called after the first morsel. Returns how many of the remaining morsels go into each partial result.
  virtual size_t plan_parts(size_t /*morsels*/) { return 1; }
  virtual void begin_part(const PipelineBreaker& /*statements*/) {
  }  // called after start(), with the instance on which plan_parts() ran
  virtual std::unique_ptr<Partial> take_partial() = 0;  // the result for the rows added since start()
  virtual void merge(Partial& partial) = 0;

  SpillGauge gauge_;

 private:
  void drain();
  size_t read_in_parts(const Morsels& morsels);
  std::unique_ptr<Partial> read_part(const Morsels& morsels, size_t first, size_t end);

  bool spilled_ = false;
};

}  // namespace graft::cypher
