#include "cypher/executor/executor.h"
#include "cypher/executor/operators.h"
#include "cypher/functions/operators.h"

namespace graft::cypher {

using graph::Value;
using graph::ValueType;

namespace {

class Unwind final : public Operator {
 public:
  Unwind(Executor& executor, const PlanNode& plan)
      : Operator(executor, plan),
        unwind_(plan.as<PlanUnwind>()),
        out_(make_batch()),
        keep_(slots_but({unwind_.slot})),
        list_(compile_expression(unwind_.list)) {}

 private:
  void start() override {
    left().open(argument());
    in_ = nullptr;
    growth_.reset();
  }

  Batch* next() override {
    while (true) {
      if (in_ == nullptr) {
        in_ = left().pull();
        if (in_ == nullptr) return nullptr;
        position_ = 0;
        open_ = false;
      }
      fill();
      if (out_.size > 0) return &out_;
    }
  }

  void fill() {
    context().check();
    out_.clear_all();
    sources_.clear();
    Column& column = out_.column(unwind_.slot);
    uint32_t capacity = growth_.next();
    auto rows = in_->rows();
    while (position_ < rows.size() && sources_.size() < capacity) {
      if (!open_) open_row(rows[position_]);
      for (; item_ < count_ && sources_.size() < capacity; ++item_) {
        column.set(static_cast<uint32_t>(sources_.size()), item());
        sources_.push_back(rows[position_]);
      }
      if (item_ < count_) break;
      open_ = false;
      ++position_;
    }
    out_.append(*in_, sources_, keep_);
    if (position_ == rows.size()) in_ = nullptr;
  }

  void open_row(uint32_t row) {
    context().tick();
    item_ = 0;
    open_ = true;
    value_ = bytes_as_list(context(), list_->eval(frame(*in_, row)));
    count_ = value_.is_null() ? 0 : value_.type() == ValueType::kList ? value_.list_size() : 1;
  }

  Value item() const { return value_.type() == ValueType::kList ? value_.list_item(item_) : value_; }

  const PlanUnwind& unwind_;
  Batch out_;
  std::vector<Slot> keep_;
  EvaluatorPtr list_;
  Batch* in_ = nullptr;
  uint32_t position_ = 0;
  bool open_ = false;
  Value value_;
  uint64_t item_ = 0, count_ = 0;
  std::vector<uint32_t> sources_;
  BatchGrowth growth_;
};

}  // namespace

OperatorPtr make_unwind(Executor& executor, const PlanNode& plan) { return std::make_unique<Unwind>(executor, plan); }

}  // namespace graft::cypher
