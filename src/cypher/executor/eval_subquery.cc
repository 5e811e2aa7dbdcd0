// EXISTS { }, COUNT { }, COLLECT { }, pattern predicates and comprehensions: run a nested plan on the row.

#include "cypher/executor/executor.h"
#include "cypher/executor/neighbour_lists.h"
#include "cypher/executor/operator.h"
#include "cypher/expression/evaluators.h"
#include "cypher/functions/foreign_entities.h"
#include "cypher/functions/operators.h"
#include "cypher/plan/determinism.h"
#include "cypher/plan/plan_slots.h"
#include "cypher/runtime/held_values.h"

namespace graft::cypher {

using graph::Value;

namespace {

// The least count that is greater than n.
uint64_t count_above(int64_t n) { return n < 0 ? 0 : static_cast<uint64_t>(n) + 1; }

class Subquery final : public Evaluator {
 public:
  Subquery(Executor& executor, Compiler& compiler, const Expr& e) : executor_(executor), expression_(e), argument_(0) {
    for (Slot slot : e.arguments) {
      if (compiler.is_local(slot)) has_locals_ = true;
      locals_.push_back(compiler.is_local(slot));
    }
    if (has_locals_) argument_ = Batch(executor_.slot_count());
    may_skip_rows_ = !compiler.context().options().row_by_row && is_deterministic(*e.plan);
    once_ = may_skip_rows_ && e.arguments.empty();
  }

  // A subquery that reads nothing of the row has the same answer throughout a version.
  Value eval(const Frame& frame) override {
    if (!once_ || frame.context.transaction() != nullptr) return run(frame);
    if (answered_for_ != frame.context.graph_generation()) {
      answer_ = run(frame);
      answered_for_ = frame.context.graph_generation();
    }
    return answer_;
  }
  void only_compared_with(int64_t n) override {
    if (may_skip_rows_) enough_ = count_above(n);
  }

 private:
  Value run(const Frame& frame) {
    try {
      return run_plan(frame);
    } catch (const QueryError&) {
      plan_ = nullptr;  // further rows may follow (data_error.h), and must not meet a half-built table
      throw;
    }
  }

  Value run_plan(const Frame& frame) {
    if (plan_ == nullptr) plan_ = make_operator(executor_, *expression_.plan);
    plan_->open(argument_of(frame));
    switch (expression_.kind) {
      case ExprKind::kExists: return Value::boolean(plan_->pull() != nullptr);
      case ExprKind::kCountSubquery: return count();
      case ExprKind::kPatternExpression:
        return expression_.wants_list ? collect() : Value::boolean(plan_->pull() != nullptr);
      case ExprKind::kShortestPath: return expression_.wants_list ? collect() : first();
      default: return collect();
    }
  }

  Argument argument_of(const Frame& frame) {
    if (!has_locals_) return {frame.batch, frame.row};
    argument_.clear(expression_.arguments);
    for (size_t i = 0; i < expression_.arguments.size(); ++i) {
      Slot slot = expression_.arguments[i];
      argument_.column(slot).set(0, locals_[i] ? frame.locals[slot] : frame.batch->column(slot).get(frame.row));
    }
    argument_.size = 1;
    return {&argument_, 0};
  }

  Value count() {
    int64_t n = 0;
    while (static_cast<uint64_t>(n) < enough_) {
      Batch* batch = plan_->pull();
      if (batch == nullptr) break;
      if (expression_.slot == kNoSlot) {
        n += batch->count();
        continue;
      }
      for (uint32_t row : batch->rows()) {
        const int64_t weight = batch->column(expression_.slot).get(row).as_integer();
        if (__builtin_add_overflow(n, weight, &n))
          throw_error(ErrorCode::kArithmetic, "integer overflow: a count does not fit in 64 bits");
      }
    }
    return Value::integer(n);
  }
  Value first() {
    Batch* batch = plan_->pull();
    return batch == nullptr ? Value() : batch->column(expression_.slot).get(batch->rows()[0]);
  }
  Value collect() {
    graph::List out;
    HeldValues held;
    MemoryAccount memory(executor_.context());
    while (Batch* batch = plan_->pull()) {
      const Column& column = batch->column(expression_.slot);
      for (uint32_t row : batch->rows()) {
        memory.charge(sizeof(Value) + held.add(column.get(row)));
        out.push_back(column.get(row));
      }
    }
    Value made = make_list(std::move(out));
    executor_.context().note_long(made);
    return made;
  }

  Executor& executor_;
  const Expr& expression_;
  bool has_locals_ = false, may_skip_rows_ = false, once_ = false;
  uint64_t answered_for_ = 0;  // the graph's generation
  Value answer_;
  uint64_t enough_ = UINT64_MAX;
  std::vector<bool> locals_;
  Batch argument_;
  std::unique_ptr<Operator> plan_;
};

// COUNT { (n)-[:T]->() }: the length of a neighbour list.
class Degree final : public Evaluator {
 public:
  Degree(Executor& executor, Compiler& compiler, const PlanNode& plan, const MultiwayEdge& edge)
      : executor_(executor), plan_(plan), reader_(compiler.context(), edge), local_(compiler.is_local(edge.from)) {}

  Value eval(const Frame& frame) override {
    begin(1);
    return count(frame, frame.row);
  }
  void eval_rows(const Frame& frame, std::span<const uint32_t> rows, Column* out) override {
    begin(rows.size());
    ids_.clear();
    for (uint32_t row : rows) ids_.push_back(node_of(frame, row));
    reader_.degrees(ids_, {out->set_words(Column::Form::kIntegers, rows.size()), rows.size()}, enough_);
  }
  void only_compared_with(int64_t n) override { enough_ = count_above(n); }

 private:
  void begin(size_t rows) {
    reader_.resolve();
    executor_.add_work(rows);
    if (executor_.profiling()) executor_.counters(plan_).hits += rows;
  }
  graph::NodeId node_of(const Frame& frame, uint32_t row) const {
    const Slot slot = reader_.edge.from;
    if (!local_) return frame.batch->column(slot).node(row);
    const Value& node = frame.locals[slot];
    if (node.type() != graph::ValueType::kNode) return graph::kNoId;
    require_own(graph::entity_id(node));
    return node.as_node();
  }
  Value count(const Frame& frame, uint32_t row) const {
    return Value::integer(static_cast<int64_t>(reader_.degree(node_of(frame, row), enough_)));
  }

  Executor& executor_;
  const PlanNode& plan_;
  ListReader reader_;
  bool local_;
  uint64_t enough_ = UINT64_MAX;
  std::vector<graph::NodeId> ids_;
};

}  // namespace

EvaluatorPtr Executor::make_subquery(Compiler& compiler, const Expr& e) {
  if (const MultiwayEdge* edge = plain_degree(e)) return std::make_unique<Degree>(*this, compiler, *e.plan, *edge);
  return std::make_unique<Subquery>(*this, compiler, e);
}

}  // namespace graft::cypher
