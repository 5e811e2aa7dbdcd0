#pragma once

// Physical operators, one per plan node, created when their parent first asks for rows. They are pull-based: open()
// sets the argument row (once per left row on the right side of an Apply), pull() returns batches until the end.

#include <absl/cleanup/cleanup.h>

#include <algorithm>
#include <memory>
#include <vector>

#include "cypher/expression/batch.h"
#include "cypher/expression/evaluator.h"
#include "cypher/plan/plan.h"

namespace graft::cypher {

class Executor;

class Operator {
 public:
  Operator(Executor& executor, const PlanNode& plan);
  virtual ~Operator() = default;
  Operator(const Operator&) = delete;
  Operator& operator=(const Operator&) = delete;

  // Starts over. The argument's batch must not change until the next open().
  void open(const Argument& argument);
  // The next rows, at least one. Null at the end; then only open() is allowed.
  Batch* pull();

 protected:
  virtual void start() = 0;
  virtual Batch* next() = 0;

  QueryContext& context() const;
  Operator& left();
  Operator& right();
  const Argument& argument() const { return argument_; }
  // A dropped input is created again when it is needed.
  void drop_left() { left_ = nullptr; }
  void drop_right() { right_ = nullptr; }
  EvaluatorPtr compile_expression(const Expr* expression, std::vector<Slot> locals = {}) const;
  Frame frame(const Batch& batch, uint32_t row = 0) const;
  Frame argument_frame() const { return frame(*argument_.batch, argument_.row); }
  Batch make_batch() const;
  // PlanNode::available without these slots.
  std::vector<Slot> slots_but(std::initializer_list<Slot> own) const;
  std::vector<Slot> slots_but(const std::vector<Slot>& own) const;
  void hit(uint64_t n = 1);  // counts database accesses for PROFILE

  Executor& executor_;
  const PlanNode& plan_node_;

 private:
  std::unique_ptr<Operator> left_, right_;
  Argument argument_;
  bool open_ = false;  // opened, and not at its end
};

// How many rows a leaf reads next: few at first, so that a point query or a small LIMIT costs little.
class BatchGrowth {
 public:
  // Where each row may start a subquery, a page should not read many more rows than it needs.
  enum Pace : uint8_t { kFast, kSlow };
  explicit BatchGrowth(Pace pace = kFast) : pace_(pace) {}

  void reset(const Argument& argument = {}) { rows_ = argument.morsel == nullptr ? 16 : kBatchRows; }
  void start_with_one_row() { rows_ = 1; }
  uint32_t next() {
    return std::exchange(rows_, std::min(pace_ == kFast ? 4 * rows_ : rows_ + rows_ / 4 + 1, kBatchRows));
  }

 private:
  Pace pace_;
  uint32_t rows_ = 16;
};

// Limits the number of rows for which expressions are evaluated at once. Long values make it smaller, so that fewer of
// them are held together.
class Portions {
 public:
  explicit Portions(QueryContext& context) : context_(context) {}

  // Calls each(first, count) until all rows are done. If `each` evaluates its expressions on `batch` before it changes
  // anything, pass that batch: a portion in which long values follow short ones then starts over with fewer rows.
  template <class F>
  void run(size_t rows, F&& each, const Batch* batch = nullptr) {
    for (size_t at = 0; at < rows;) at += run_one(at, rows - at, each, batch);
  }
  // One portion of the remaining rows. Returns its size.
  template <class F>
  size_t run_one(size_t first, size_t left, F&& each, const Batch* batch = nullptr) {
    const size_t count = std::min(size_, left);
    const uint64_t before = context_.long_bytes();
    const QueryContext::Portion outer =
        std::exchange(context_.portion(), {count > 1 ? batch : nullptr, before + 2 * kMaxBytes});
    const absl::Cleanup over = [&] { context_.portion() = outer; };
    try {
      each(first, count);
    } catch (const QueryContext::Portion::TooLarge&) {
      size_ = 1;
      return run_one(first, left, each, batch);
    }
    const uint64_t made = context_.long_bytes() - before;
    const size_t fit = made == 0 ? kMaxBatchRows : kMaxBytes * count / made;
    size_ = std::clamp<size_t>(fit, 1, std::min<size_t>(size_ * 2, kMaxBatchRows));
    if (made > kMaxBytes) context_.check();
    return count;
  }

 private:
  static constexpr size_t kMaxBytes = size_t{8} << 20;
  QueryContext& context_;
  size_t size_ = 64;  // grows while values are short
};

// The slots that only one side of a join has. Both sides have those of the argument.
std::vector<Slot> slots_only_in(const std::vector<Slot>& wanted, const std::vector<Slot>& others);

std::unique_ptr<Operator> make_operator(Executor& executor, const PlanNode& plan);

}  // namespace graft::cypher
