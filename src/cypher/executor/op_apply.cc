// Apply, SemiApply, AntiSemiApply: run the right side once per left row.

#include <numeric>
#include "cypher/executor/executor.h"
#include "cypher/executor/neighbour_set.h"
#include "cypher/executor/operators.h"
#include "cypher/executor/parallel/pipeline_reader.h"
#include "cypher/executor/seek/batched_seek.h"

namespace graft::cypher {

using graph::Value;

namespace {

class Apply final : public Operator {
 public:
  using Operator::Operator;

 private:
  void start() override {
    left().open(argument());
    in_ = nullptr;
    open_ = false;
  }

  Batch* next() override {
    while (true) {
      if (open_) {
        if (Batch* batch = right().pull()) return batch;
        open_ = false;
      }
      if ((in_ == nullptr || position_ == in_->count()) && !next_left()) return nullptr;
      if (sought_ && give_sought()) return &*out_;
      if (position_ == in_->count()) continue;
      open_right();
      open_ = true;
    }
  }

  void open_right() {
    const PlanNode& plan = *plan_node_.right;
    const Slot slot = plan.op == PlanOp::kOptional ? plan.as<PlanOptional>().argument_row : kNoSlot;
    if (slot == kNoSlot) return right().open({in_, in_->rows()[position_++]});
    uint64_t* const numbers = in_->column(slot).set_words(Column::Form::kIntegers, in_->size);
    std::iota(numbers, numbers + in_->size, uint64_t{0});
    right().open({.batch = in_, .row = in_->rows()[0], .all_rows = true});
    position_ = in_->count();
  }

  bool next_left() {
    in_ = left().pull();
    position_ = 0;
    if (in_ == nullptr) return false;
    if (in_->count() > 1 && !out_) {  // a statement of one row never pays for these
      out_ = make_batch();
      seek_ = BatchedSeek::make(executor_, *plan_node_.right);
      if (seek_ != nullptr) keep_ = slots_only_in(plan_node_.right->available, {seek_->slot()});
    }
    sought_ = seek_ != nullptr && in_->count() > 1;
    if (sought_) seek_->prepare(*in_, in_->rows());
    return true;
  }

  // The results of the next rows, up to one that has no answer yet. False: these have no result.
  bool give_sought() {
    out_->clear_all();
    sources_.clear();
    std::vector<uint64_t>& nodes = out_->column(seek_->slot()).set_ids(Column::Form::kNodes);
    for (const auto rows = in_->rows(); position_ < rows.size() && nodes.size() < kBatchRows; ++position_) {
      const auto found = seek_->matches(position_);
      if (!found) break;
      nodes.insert(nodes.end(), found->begin(), found->end());
      sources_.resize(nodes.size(), rows[position_]);
    }
    if (!nodes.empty()) out_->append(*in_, sources_, keep_);
    return !nodes.empty();
  }

  Batch* in_ = nullptr;
  uint32_t position_ = 0;
  bool open_ = false, sought_ = false;
  std::unique_ptr<BatchedSeek> seek_;
  std::optional<Batch> out_;
  std::vector<Slot> keep_;
  std::vector<uint32_t> sources_;
};

// EXISTS { (a)--(b) } and EXISTS { (a)--() }: answered from the neighbour lists, without running a plan per row.
class PlainTest {
 public:
  static bool covers(const PlanNode& right) {
    if ((right.op != PlanOp::kExpandInto && right.op != PlanOp::kExpandAll) || right.left->op != PlanOp::kArgument)
      return false;
    const auto& expand = right.as<PlanExpand>();
    return expand.unique_with.empty() && expand.predicates.empty();
  }

  PlainTest(QueryContext& context, const PlanExpand& expand)
      : to_(expand.op == PlanOp::kExpandInto ? expand.to : kNoSlot), edge_(edge_of(expand)), reader_(context, edge_) {}

  // Call first for each batch; then holds() for its rows, in their order.
  void begin(const Batch& batch) {
    reader_.resolve();
    onward_.forget();
    back_.forget();
    asked_ = 0;
    if (to_ != kNoSlot || !reader_.known) return;
    degrees_.resize(batch.count());
    reader_.degrees(nodes_at(batch.column(edge_.from), batch.rows(), &from_), degrees_, 1);
  }
  uint64_t take_work() { return std::exchange(work_, 0); }
  bool holds(const Batch& batch, uint32_t row) {
    return reader_.known && (to_ == kNoSlot ? degrees_[asked_++] > 0 : are_related(batch, row));
  }

 private:
  bool are_related(const Batch& batch, uint32_t row) {
    const graph::NodeId from = batch.column(edge_.from).node(row);
    if (from == graph::kNoId) return false;
    const graph::NodeId to = batch.column(to_).node(row);
    if (to == graph::kNoId) return false;
    // An end that stays the same from row to row, as in a product or behind an expansion, answers from its own list
    const bool back = to == back_.owner() && from != onward_.owner();
    onward_.open(from);
    back_.open(to);
    return (back ? back_.count(from) : onward_.count(to)) > 0;
  }

  static MultiwayEdge edge_of(const PlanExpand& expand) {
    MultiwayEdge edge;
    edge.from = expand.from;
    edge.direction = expand.direction;
    edge.types = expand.types;
    return edge;
  }

  Slot to_;
  MultiwayEdge edge_;
  ListReader reader_;
  uint64_t work_ = 0;
  NeighbourSet onward_{reader_, &work_}, back_{reader_, &work_, true};
  std::vector<graph::NodeId> from_;
  std::vector<uint64_t> degrees_;
  size_t asked_ = 0;
};

class SemiApply final : public Operator {
 public:
  SemiApply(Executor& executor, const PlanNode& plan) : Operator(executor, plan) {
    if (!context().options().row_by_row && PlainTest::covers(*plan.right))
      test_ = std::make_unique<PlainTest>(context(), plan.right->as<PlanExpand>());
  }

 private:
  void start() override {
    left().open(argument());
    if (argument().morsel == nullptr) answered_ = false;
  }

  bool right_has_rows(Batch* batch, uint32_t row) {
    context().tick();
    if (apply_.once) {
      if (!answered_) {
        hit();
        right().open({batch, row});
        answer_ = right().pull() != nullptr;
        answered_ = true;
      }
      return answer_;
    }
    hit();
    right().open({batch, row});
    return right().pull() != nullptr;
  }

  std::shared_ptr<NodeMarks> read_right_nodes() {
    auto nodes = std::make_shared<NodeMarks>();
    PipelineReader input(executor_, *plan_node_.right);
    input.open(right(), {argument().batch, argument().row});
    while (const Batch* found = input.pull()) {
      for (const graph::NodeId node : nodes_at(found->column(apply_.key), found->rows(), &nodes_)) {
        if (node != graph::kNoId && nodes->count(node) == 0) nodes->add(node);
      }
    }
    return nodes;
  }

  // Returns the number of rows in kept_.
  template <class Test>
  size_t keep_rows(const Batch& batch, const Test& has_right_row) {
    const bool wanted = plan_node_.op == PlanOp::kSemiApply;
    kept_.resize(batch.count());
    size_t count = 0;
    for (const uint32_t row : batch.rows()) {
      kept_[count] = row;
      count += has_right_row(row) == wanted ? 1 : 0;
    }
    return count;
  }

  size_t keep_rows(Batch* batch) {
    if (apply_.joined) {
      if (joined_ == nullptr) joined_ = read_right_nodes();
      const Column& keys = batch->column(apply_.key);
      return keep_rows(*batch, [&](uint32_t row) { return joined_->count(keys.node(row)) > 0; });
    }
    if (test_ == nullptr || apply_.once)
      return keep_rows(*batch, [&](uint32_t row) { return right_has_rows(batch, row); });
    test_->begin(*batch);
    const size_t count = keep_rows(*batch, [&](uint32_t row) { return test_->holds(*batch, row); });
    hit(std::max<uint64_t>(batch->count(), visible_work(context(), test_->take_work())));
    return count;
  }

  Batch* next() override {
    if (const Morsel* morsel = argument().morsel; morsel != nullptr && apply_.joined && joined_ == nullptr)
      joined_ = morsel->shared->get<NodeMarks>(&apply_, [this] { return read_right_nodes(); });
    while (Batch* batch = left().pull()) {
      const size_t count = keep_rows(batch);
      if (count == 0) continue;
      if (count < batch->count()) batch->select(std::span(kept_).first(count));
      return batch;
    }
    return nullptr;
  }

  const PlanApply& apply_ = plan_node_.as<PlanApply>();
  std::vector<graph::NodeId> nodes_;
  std::unique_ptr<PlainTest> test_;
  std::vector<uint32_t> kept_;
  bool answered_ = false, answer_ = false;   // once for all rows
  std::shared_ptr<const NodeMarks> joined_;  // the right side's nodes, for all runs of a semi-join
};

}  // namespace

OperatorPtr make_apply(Executor& executor, const PlanNode& plan) { return std::make_unique<Apply>(executor, plan); }
OperatorPtr make_semi_apply(Executor& executor, const PlanNode& plan) {
  return std::make_unique<SemiApply>(executor, plan);
}

}  // namespace graft::cypher
