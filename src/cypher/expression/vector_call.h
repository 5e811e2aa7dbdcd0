#pragma once

// Runs a function's vector kernel (functions/vector_kernel.h) for the rows of a batch. Properties are read in place,
// and other arguments from their values.

#include <array>
#include <span>
#include <vector>

#include "cypher/expression/evaluator.h"
#include "cypher/functions/registry.h"
#include "cypher/functions/vector_kernel.h"

namespace graft::cypher {

class VectorCall {
 public:
  // The function and the arguments outlive this object.
  VectorCall(const FunctionInfo& function, std::span<const EvaluatorPtr> arguments);

  // Evaluates each argument at most once, unless it is a plain property. Returns false if the kernel cannot compute the
  // rows. columns[i] then has the values of argument i, unless that argument is a constant.
  bool run(const Frame& frame, std::span<const uint32_t> rows, std::span<Column> columns, Column* out);

 private:
  struct Argument {
    bool is_in_place = true;  // until a batch has held another kind of value
    std::vector<graph::NumberArray> numbers;
    graph::Value converted;  // owns the numbers of the one list that was not packed
  };
  bool may_read_in_place(const QueryContext& context, size_t index) const;
  bool collect_numbers(size_t index, const Column& column, size_t rows);
  bool has_accepted_types(size_t index) const;
  bool run_kernel_on(QueryContext& context, std::span<const Column> columns, size_t rows, Column* out);
  bool compute(QueryContext& context, const VectorRows& all);

  const FunctionInfo& function_;
  const std::span<const EvaluatorPtr> arguments_;
  size_t vector_count_ = 0;  // the vectors are the first one or two arguments
  std::array<Argument, 2> vectors_;
  uint64_t bytes_compared_ = 0;
};

}  // namespace graft::cypher
