// Seeks and scans of range, text and point indexes.

#include <algorithm>

#include "cypher/executor/executor.h"
#include "cypher/executor/operators.h"
#include "cypher/executor/relationship_rows.h"
#include "cypher/executor/seek/index_reader.h"
#include "graph/read/unrecorded_counts.h"

namespace graft::cypher {

namespace {

class IndexSeek final : public Operator {
 public:
  IndexSeek(Executor& executor, const PlanNode& plan)
      : Operator(executor, plan),
        seek_(plan.as<PlanIndexSeek>()),
        nodes_(plan.op != PlanOp::kRelationshipIndexSeek),
        out_(make_batch()),
        keep_(slots_but({seek_.entity, seek_.from, seek_.to})),
        rows_(seek_.entity, seek_.from, seek_.to, seek_.directed),
        reader_(context(), &executor, seek_),
        growth_(seek_.feeds_subquery ? BatchGrowth::kSlow : BatchGrowth::kFast) {}

 private:
  void start() override {
    growth_.reset();
    // A transaction reserves the entries that it reads, also those beyond a LIMIT.
    if (seek_.ordered && !context().view().is_version()) growth_.start_with_one_row();
    const bool has_keys = reader_.open(argument_frame());
    if (seek_.gave_up == kNoSlot) return;
    executor_.locals()[seek_.gave_up] = graph::Value::boolean(false);
    lacks_some_ = seek_.unindexed != Unindexed::kNone && !indexes_all();
    is_useless_ = !has_keys || (lacks_some_ && (seek_.descending || seek_.unindexed == Unindexed::kAnywhere));
  }

  // Whether all entities of the label or type have an entry. The counts know nothing of hidden properties.
  bool indexes_all() const {
    const graph::GraphView& view = context().view();
    const uint32_t token = seek_.label_or_type.id;
    const graph::UnrecordedCounts counts(view);
    if (view.access() != nullptr ||
        counts.index_entries(seek_.index) != (nodes_ ? counts.nodes(token) : counts.relationships(token)))
      return false;
    nodes_ ? view.record_label_read(token) : view.record_type_read(token);
    view.record_index_read(seek_.index);
    return true;
  }

  Batch* next() override {
    while (!is_useless_) {
      const size_t entries = reader_.read(growth_.next(), &ids_);
      if (entries == 0) break;
      hit(entries);
      // The entities lie on other pages each, whereas a scan that takes turns with this seek reads its pages in order.
      if (seek_.ordered) executor_.add_effort(static_cast<uint64_t>(kIndexOrderCost - 1) * entries);
      if (!ids_.empty()) return emit();
      context().check();
      executor_.check_turn();
    }
    if (is_useless_ || lacks_some_) executor_.locals()[seek_.gave_up] = graph::Value::boolean(true);
    return nullptr;
  }

  Batch* emit() {
    if (nodes_) {
      out_.clear_all();
      out_.column(seek_.entity).set_ids(Column::Form::kNodes) = ids_;
      out_.append_repeated(*argument().batch, argument().row, static_cast<uint32_t>(ids_.size()), keep_);
      return &out_;
    }
    rows_.begin(&out_);
    for (uint64_t id : ids_) {
      graph::RelationshipRecord record = context().view().relationship(id);
      rows_.add(id, record.start, record.end);
    }
    out_.append_repeated(*argument().batch, argument().row, rows_.rows(), keep_);
    return &out_;
  }

  const PlanIndexSeek& seek_;
  bool nodes_;
  Batch out_;
  std::vector<Slot> keep_;
  RelationshipRows rows_;
  IndexReader reader_;
  bool lacks_some_ = false, is_useless_ = false;
  std::vector<uint64_t> ids_;
  BatchGrowth growth_;
};

}  // namespace

OperatorPtr make_index_seek(Executor& executor, const PlanNode& plan) {
  return std::make_unique<IndexSeek>(executor, plan);
}

}  // namespace graft::cypher
