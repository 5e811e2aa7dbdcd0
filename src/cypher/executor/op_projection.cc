#include "cypher/executor/executor.h"
#include "cypher/executor/operators.h"

namespace graft::cypher {

namespace {

// Computes columns. If their values are long, a batch is returned in several portions.
class Projection final : public Operator {
 public:
  Projection(Executor& executor, const PlanNode& plan) : Operator(executor, plan), portions_(context()) {
    for (const SlotExpr& item : plan.as<PlanProjection>().items) {
      items_.emplace_back(item.slot, compile_expression(item.expression));
      if (!context().options().brief) note_properties(item.expression);  // brief runs expect no disk waits
    }
  }

 private:
  void start() override {
    left().open(argument());
    batch_ = nullptr;
  }

  Batch* next() override {
    if (batch_ == nullptr) {
      batch_ = left().pull();
      if (batch_ == nullptr) return nullptr;
      given_ = 0;
      all_.clear();
      if (properties_.size() > 1) prefetch(std::exchange(properties_, {}));
    }
    Batch* batch = batch_;
    const size_t rows = all_.empty() ? batch->count() : all_.size();
    given_ += portions_.run_one(
        given_, rows - given_,
        [&](size_t first, size_t count) {
          if (count < rows) choose(batch, first, count);
          project(batch);
        },
        batch);
    if (given_ == rows) batch_ = nullptr;
    return batch;
  }

  void note_properties(const Expr* e) {
    if (e == nullptr || properties_.size() == kMaxPrefetched) return;
    if (e->kind == ExprKind::kProperty && e->children[0]->kind == ExprKind::kVariable) return properties_.push_back(e);
    for (const Expr* child : e->children) note_properties(child);
  }

  // A point query then waits for the disk once, and not once for each property. Later batches read many values of a
  // property together anyway.
  void prefetch(const std::vector<const Expr*>& properties) const {
    const graph::GraphView& view = context().view();
    for (const Expr* property : properties) {
      const Column& column = batch_->column(property->children[0]->slot);
      const bool nodes = column.form() == Column::Form::kNodes;
      const auto key = view.planning_catalog().property_key(property->name);
      if (!key || (!nodes && column.form() != Column::Form::kRelationships)) continue;
      std::vector<uint64_t> ids;
      for (uint32_t row : batch_->rows().first(std::min<size_t>(batch_->count(), kMaxPrefetched)))
        ids.push_back(nodes ? column.node(row) : column.relationship(row));
      view.prefetch_property(nodes ? graph::EntityKind::kNode : graph::EntityKind::kRelationship, ids, *key);
    }
  }

  void choose(Batch* batch, size_t first, size_t count) {
    if (all_.empty()) all_.assign(batch->rows().begin(), batch->rows().end());
    const auto begin = all_.begin() + static_cast<ptrdiff_t>(first);
    batch->select({begin, count});
  }

  void project(Batch* batch) {
    auto rows = batch->rows();
    for (auto& [slot, expression] : items_) {
      if (expression->plain_slot() == slot) continue;
      if (expression->plain_slot() != kNoSlot) {
        batch->column(slot) = batch->column(expression->plain_slot());
        continue;
      }
      expression->eval_rows(frame(*batch), rows, &values_);
      Column& column = batch->column(slot);
      column.clear();
      if (batch->selected) column.scatter(values_, rows);
      else std::swap(column, values_);
    }
  }

  static constexpr size_t kMaxPrefetched = 16;  // properties, and rows

  std::vector<std::pair<Slot, EvaluatorPtr>> items_;
  std::vector<const Expr*> properties_;  // variable.key, until they are prefetched
  Column values_;
  Portions portions_;
  Batch* batch_ = nullptr;     // partly returned
  std::vector<uint32_t> all_;  // its rows, if it is returned in portions
  size_t given_ = 0;
};

}  // namespace

OperatorPtr make_projection(Executor& executor, const PlanNode& plan) {
  return std::make_unique<Projection>(executor, plan);
}

}  // namespace graft::cypher
