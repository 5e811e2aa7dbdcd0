#pragma once

// Reads an operator to its end. Where that is a pipeline that returns few rows for its work, several threads run
// morsels ahead, and their rows are kept until they are asked for. The rows and their order are the operator's.

#include <memory>
#include <vector>

#include "cypher/executor/morsels.h"
#include "cypher/executor/team.h"

namespace graft::cypher {

class PipelineReader {
 public:
  // plan: that of the operator. Its available slots are kept.
  PipelineReader(Executor& executor, const PlanNode& plan) : executor_(executor), plan_(plan) {}

  // As those of Operator.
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
  std::unique_ptr<Morsels> morsels_;  // null: the input is read as it is
  std::unique_ptr<Team> team_;
  size_t next_morsel_ = 0;
  bool streaming_ = false;      // the input is open on a morsel
  uint64_t streamed_rows_ = 0;  // of the last such morsel
  bool overflowed_ = false;     // the next morsel has more rows than may be kept
  std::vector<Batch> ready_;
  size_t given_ = 0;  // of ready_
};

}  // namespace graft::cypher
