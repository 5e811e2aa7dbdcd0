// AllNodesScan, NodeByLabelScan, UnionNodeByLabelsScan.

#include <absl/container/flat_hash_set.h>

#include <algorithm>

#include "cypher/executor/executor.h"
#include "cypher/executor/operators.h"
#include "cypher/executor/parallel/morsels.h"
#include "cypher/executor/seek/entity_finder.h"
#include "cypher/functions/entities.h"
#include "graph/read/dense_ids.h"

namespace graft::cypher {

namespace {

std::unique_ptr<graph::NodeCursor> scan_of_ids(const graph::GraphView& view, graph::LabelId label, graph::IdRange ids) {
  return label == graph::kNoToken ? view.scan_nodes(ids) : view.scan_nodes(label, ids);
}

// The nodes below `end` by descending ids, read a block at a time.
class BackwardScan final : public graph::NodeCursor {
 public:
  BackwardScan(QueryContext& context, graph::LabelId label, uint64_t end)
      : context_(context),
        label_(label),
        ids_(context.view(), graph::EntityKind::kNode),
        end_(ids_.positions_below(end)) {
    context.view().record_label_read(label);  // even if there is no block
  }

  size_t next(std::span<uint64_t> out) override {
    while (left_ == 0 && end_ > 0) {
      context_.tick();
      const uint64_t begin = (end_ - 1) >> graph::kSlotBits << graph::kSlotBits;
      const auto cursor = scan_of_ids(context_.view(), label_, {ids_.id_at(begin), ids_.id_at(end_ - 1) + 1});
      while (const size_t more = cursor->next(std::span(block_).subspan(left_))) left_ += more;
      end_ = begin;
    }
    const size_t n = std::min(left_, out.size());
    for (size_t i = 0; i < n; ++i) out[i] = block_[--left_];
    return n;
  }

 private:
  QueryContext& context_;
  const graph::LabelId label_;
  const graph::DenseIds ids_;
  uint64_t end_;                                                                    // a position in ids_
  std::vector<uint64_t> block_ = std::vector<uint64_t>(graph::kSlotsPerBlock + 1);  // room to find the cursor's end
  size_t left_ = 0;
};

class NodeScan final : public Operator {
 public:
  NodeScan(Executor& executor, const PlanNode& plan)
      : Operator(executor, plan),
        scan_(plan.as<PlanNodeScan>()),
        out_(make_batch()),
        keep_(slots_but({scan_.node})),
        first_id_(compile_expression(scan_.first_id)),
        finder_(EntityFinder::make(context(), &executor, plan.lookup, graph::EntityKind::kNode)) {
    for (const Token& label : scan_.labels) labels_.emplace_back(LateToken::kLabel, label.name, label.id);
  }

 private:
  void start() override {
    growth_.reset(argument());
    position_ = 0;
    cursor_ = nullptr;
    seen_.clear();
  }

  Batch* next() override {
    while (cursor_ != nullptr || open_next_cursor()) {
      out_.clear_all();
      std::vector<uint64_t>& ids = out_.column(scan_.node).set_ids(Column::Form::kNodes);
      ids.resize(growth_.next());
      ids.resize(cursor_->next(ids));
      if (ids.empty()) {
        cursor_ = nullptr;
        continue;
      }
      hit(ids.size());
      if (labels_.size() > 1) drop_seen(&ids);
      if (ids.empty()) continue;
      auto n = static_cast<uint32_t>(ids.size());
      out_.append_repeated(*argument().batch, argument().row, n, keep_);
      return &out_;
    }
    return nullptr;
  }

  // False: the scan has to read its own label.
  bool open_by_key() {
    if (const std::vector<uint64_t>* found = finder_->find(argument_frame(), EntityFinder::kWholeScan)) {
      cursor_ = std::make_unique<CandidateCursor>(*found);
    } else if (labels_.empty()) {
      cursor_ = open_cursor(finder_->rarest_name());
    }
    executor_.tally(plan_node_, finder_->tabled(), 0);
    if (cursor_ != nullptr) position_ = 1;
    return cursor_ != nullptr;
  }

  bool open_next_cursor() {
    if (finder_ != nullptr && argument().morsel == nullptr && position_ == 0 && open_by_key()) return true;
    if (labels_.empty()) {
      if (position_++ > 0) return false;
      cursor_ = open_cursor(graph::kNoToken);
      return true;
    }
    while (position_ < labels_.size()) {
      graph::LabelId label = labels_[position_++].find(context());
      if (label == graph::kNoToken) continue;
      cursor_ = open_cursor(label);
      return true;
    }
    return false;
  }

  std::unique_ptr<graph::NodeCursor> open_cursor(graph::LabelId label) {
    graph::IdRange ids = argument().morsel == nullptr ? graph::IdRange() : argument().morsel->ids;
    const graph::Value first = first_id_ == nullptr ? graph::Value() : first_id_->eval(argument_frame());
    if (first.type() == graph::ValueType::kInteger && first.as_integer() >= 0) {
      if (scan_.descending) ids.end = static_cast<uint64_t>(first.as_integer()) + 1;
      else ids.begin = static_cast<uint64_t>(first.as_integer());
    }
    if (scan_.descending) return std::make_unique<BackwardScan>(context(), label, ids.end);
    return scan_of_ids(context().view(), label, ids);
  }

  // A node with several of the labels is returned once.
  void drop_seen(std::vector<uint64_t>* ids) {
    std::erase_if(*ids, [&](uint64_t id) { return !seen_.insert(id).second; });
  }

  const PlanNodeScan& scan_;
  Batch out_;
  std::vector<Slot> keep_;
  EvaluatorPtr first_id_;
  std::unique_ptr<EntityFinder> finder_;  // null: there is no key; else at most one label
  std::vector<LateToken> labels_;
  size_t position_ = 0;
  std::unique_ptr<graph::NodeCursor> cursor_;
  absl::flat_hash_set<uint64_t> seen_;
  BatchGrowth growth_;
};

}  // namespace

OperatorPtr make_node_scan(Executor& executor, const PlanNode& plan) {
  return std::make_unique<NodeScan>(executor, plan);
}

}  // namespace graft::cypher
