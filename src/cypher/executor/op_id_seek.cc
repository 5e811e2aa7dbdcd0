// Finds nodes and relationships by id() or elementId().

#include <absl/container/flat_hash_set.h>

#include "cypher/executor/executor.h"
#include "cypher/executor/operators.h"
#include "cypher/executor/relationship_rows.h"
#include "cypher/expression/data_error.h"
#include "graph/value/element_id.h"
#include "graph/value/made_entities.h"

namespace graft::cypher {

using graph::Value;
using graph::ValueType;

namespace {

class IdSeek final : public Operator {
 public:
  IdSeek(Executor& executor, const PlanNode& plan)
      : Operator(executor, plan),
        seek_(plan.as<PlanIdSeek>()),
        nodes_(plan.op == PlanOp::kNodeByIdSeek),
        out_(make_batch()),
        keep_(slots_but({seek_.entity, seek_.from, seek_.to})),
        rows_(seek_.entity, seek_.from, seek_.to, seek_.directed),
        ids_(compile_expression(seek_.ids)) {}

 private:
  void start() override {
    found_.clear();
    seen_.clear();
    position_ = 0;
    Value value;
    HeldError error;
    const bool failed = !error.attempt([&] { value = ids_->eval(argument_frame()); });
    const Slot gave_up = seek_.gave_up;
    if (gave_up != kNoSlot) executor_.locals()[gave_up] = Value::boolean(failed);
    if (failed) {
      if (!seek_.ids->defers_errors) error.throw_if_any();
      if (gave_up == kNoSlot) find_all();
      return;
    }
    if (seek_.many && value.type() == ValueType::kList) {
      for (const Value& item : value.as_list()) look_up(item);
    } else {
      look_up(value);
    }
  }

  // See planner/rewrite/deferred_errors.h.
  void find_all() {
    const graph::GraphView& view = context().view();
    const auto nodes = nodes_ ? view.scan_nodes() : nullptr;
    const auto relationships = nodes_ ? nullptr : view.scan_relationships();
    for (graph::RelationshipCursor::Item item{};
         (nodes_ ? nodes->next({&item.id, 1}) : relationships->next({&item, 1})) > 0;) {
      context().tick();
      found_.push_back(item.id);
    }
    hit(found_.size());
  }

  void look_up(const Value& v) {
    std::optional<uint64_t> id;
    if (seek_.entities) {
      if (v.type() == ValueType::kNode) id = graph::entity_id(v);
    } else if (seek_.element_id) {
      if (v.type() == ValueType::kString)
        id = graph::parse_element_id(context().view().database(), v.as_string(), !nodes_);
    } else if (v.type() == ValueType::kInteger) {
      id = static_cast<uint64_t>(v.as_integer());
    }
    if (!id.has_value() || !seen_.insert(*id).second) return;
    context().tick();
    const graph::GraphView& view = context().view();
    hit();
    if (nodes_ ? view.node_exists(*id) : view.relationship_exists(*id)) found_.push_back(*id);
  }

  Batch* next() override {
    if (position_ == found_.size()) return nullptr;
    size_t n = std::min<size_t>(kBatchRows, found_.size() - position_);
    if (nodes_) {
      out_.clear_all();
      auto& ids = out_.column(seek_.entity).set_ids(Column::Form::kNodes);
      ids.assign(found_.begin() + static_cast<ptrdiff_t>(position_),
                 found_.begin() + static_cast<ptrdiff_t>(position_ + n));
      out_.append_repeated(*argument().batch, argument().row, static_cast<uint32_t>(n), keep_);
    } else {
      rows_.begin(&out_);
      for (size_t i = 0; i < n; ++i) {
        graph::RelationshipRecord record = context().view().relationship(found_[position_ + i]);
        rows_.add(found_[position_ + i], record.start, record.end);
      }
      out_.append_repeated(*argument().batch, argument().row, rows_.rows(), keep_);
    }
    position_ += n;
    return &out_;
  }

  const PlanIdSeek& seek_;
  bool nodes_;
  Batch out_;
  std::vector<Slot> keep_;
  RelationshipRows rows_;
  EvaluatorPtr ids_;
  std::vector<uint64_t> found_;
  absl::flat_hash_set<uint64_t> seen_;
  size_t position_ = 0;
};

}  // namespace

OperatorPtr make_id_seek(Executor& executor, const PlanNode& plan) { return std::make_unique<IdSeek>(executor, plan); }

}  // namespace graft::cypher
