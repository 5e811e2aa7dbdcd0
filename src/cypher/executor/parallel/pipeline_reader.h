#pragma once

// Reads an operator to its end. If the operator ends a pipeline that returns few rows for its work, several threads run
// morsels ahead, and their rows are kept until they are asked for. The rows and their order are the same as with one
// thread.

#include <memory>
#include <vector>

#include "cypher/executor/parallel/morsels.h"
#include "cypher/executor/parallel/team.h"

namespace graft::cypher {

class PipelineReader {
 public:
  // plan: the plan node of the operator to read. Buffered rows keep the node's available slots.
  PipelineReader(Executor& executor, const PlanNode& plan) : executor_(executor), plan_(plan) {}

  // These two work like Operator::open() and Operator::pull().
  void open(Operator& input, const Argument& argument);
  Batch* pull();

 private:
  struct Output {
    std::vector<Batch> batches;
    bool complete = false;
  };
  void open_next_morsel();
  void run_ahead();
  Output run_morsel(size_t thread, size_t morsel, size_t max_heap_bytes);

  Executor& executor_;
  const PlanNode& plan_;
  Operator* input_ = nullptr;
  std::unique_ptr<Morsels> morsels_;  // null if the input is read on one thread
  std::unique_ptr<Team> team_;
  size_t next_morsel_ = 0;
  bool streaming_ = false;      // the input is open on a morsel
  uint64_t streamed_rows_ = 0;  // rows of the last morsel that was streamed
  bool overflowed_ = false;     // the next morsel has more rows than may be kept
  std::vector<Batch> ready_;
  size_t given_ = 0;  // batches of ready_ already returned
};

}  // namespace graft::cypher
