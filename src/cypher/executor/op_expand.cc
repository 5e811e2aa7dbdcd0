// Expand(All) and OptionalExpand(All): from a node to its neighbours.

#include <algorithm>

#include "cypher/executor/executor.h"
#include "cypher/executor/expand_output.h"
#include "cypher/executor/keyed_neighbours.h"
#include "cypher/executor/operators.h"
#include "cypher/executor/walked.h"
#include "cypher/search/neighbours.h"

namespace graft::cypher {

namespace {

class Expand final : public Operator {
 public:
  Expand(Executor& executor, const PlanNode& plan)
      : Operator(executor, plan),
        expand_(static_cast<const PlanExpand&>(plan)),
        optional_(plan.op == PlanOp::kOptionalExpandAll),
        out_(make_batch()),
        keep_(slots_kept(expand_, {expand_.relationship, expand_.to})),
        types_(expand_.types),
        neighbours_(context(), expand_.direction),
        keyed_(KeyedNeighbours::make(context(), &executor, expand_)),
        predicate_(&executor, context(), expand_.predicates) {}

 private:
  void start() override {
    left().open(argument());
    in_ = nullptr;
    carried_match_ = false;
    capacity_ = 64;
  }

  Batch* next() override {
    while (true) {
      if (in_ == nullptr && !next_input()) return nullptr;
      begin_output();
      fill();
      if (finish_output()) return &out_;
    }
  }

  bool next_input() {
    in_ = left().pull();
    if (in_ == nullptr) return false;
    has_types_ = types_.resolve(context());
    position_ = 0;
    open_ = false;
    return true;
  }

  void begin_output() {
    out_.clear_all();
    nodes_ = &out_.column(expand_.to).set_ids(Column::Form::kNodes);
    needs_relationships_ = expand_.relationship != kNoSlot || !expand_.unique_with.empty();
    relationships_ = expand_.relationship == kNoSlot
                         ? &own_relationships_
                         : &out_.column(expand_.relationship).set_ids(Column::Form::kRelationships);
    relationships_->clear();
    sources_.clear();
    null_rows_.clear();
  }

  // Takes input rows until the output is full or the input batch is done.
  void fill() {
    auto rows = in_->rows();
    while (sources_.size() < capacity_) {
      if (!open_) {
        if (position_ == rows.size()) {
          in_done_ = true;
          return;
        }
        open_row(rows[position_]);
      }
      if (take(rows[position_])) continue;
      if (optional_) add_null_row(rows[position_]);
      open_ = false;
      ++position_;
    }
    in_done_ = false;
    capacity_ = std::min(capacity_ * 4, kBatchRows);
  }

  void open_row(uint32_t row) {
    open_ = true;
    if (position_ % graph::GraphView::kPrefetchNodes == 0) prefetch();
    graph::NodeId from = in_->column(expand_.from).node(row);
    nothing_ = from == graph::kNoId || !has_types_;
    by_key_ = !nothing_ && keyed_ != nullptr && keyed_->open(frame(*in_, row), from, types_.ids());
    if (!nothing_ && !by_key_) neighbours_.open(from, types_);
    hit();
  }

  // Prefetches the pages of the next rows' nodes together.
  void prefetch() {
    const Column& from = in_->column(expand_.from);
    if (from.form() != Column::Form::kNodes || in_->selected || position_ >= from.ids().size()) return;
    auto ids = std::span(from.ids()).subspan(position_);
    if (ids.size() < 2) return;
    ids = ids.first(std::min(ids.size(), graph::GraphView::kPrefetchNodes));
    if (std::find(ids.begin(), ids.end(), graph::kNoId) == ids.end())
      context().view().prefetch_adjacency(ids, expand_.direction);
  }

  // Takes more neighbours of this row. False: there are none left.
  bool take(uint32_t row) {
    if (nothing_) return false;
    auto before = static_cast<uint32_t>(nodes_->size());
    const uint32_t most = capacity_ - static_cast<uint32_t>(sources_.size());
    std::vector<uint64_t>* relationships = needs_relationships_ ? relationships_ : nullptr;
    uint32_t given =
        by_key_ ? keyed_->next(most, nodes_, relationships) : neighbours_.next(most, nodes_, relationships);
    if (given == 0) return false;
    hit(given);
    if (!expand_.unique_with.empty()) drop_walked(row, before);
    sources_.insert(sources_.end(), nodes_->size() - before, row);
    return true;
  }

  void drop_walked(uint32_t row, uint32_t before) {
    uint32_t kept = before;
    for (uint32_t i = before; i < nodes_->size(); ++i) {
      if (is_walked(*in_, row, expand_.unique_with, (*relationships_)[i])) continue;
      (*nodes_)[kept] = (*nodes_)[i];
      (*relationships_)[kept] = (*relationships_)[i];
      ++kept;
    }
    nodes_->resize(kept);
    relationships_->resize(kept);
  }

  void add_null_row(uint32_t row) {
    null_rows_.push_back(static_cast<uint32_t>(sources_.size()));
    sources_.push_back(row);
    nodes_->push_back(graph::kNoId);
    if (needs_relationships_) relationships_->push_back(graph::kNoId);
  }

  // False: no row passed the predicates.
  bool finish_output() {
    out_.size = 0;
    out_.append(*in_, sources_, keep_);
    if (optional_) select_optional(null_rows_, predicate_, frame(out_), &carried_match_, &out_);
    if (in_done_) in_ = nullptr;
    return out_.count() > 0;
  }

  const PlanExpand& expand_;
  bool optional_;
  Batch out_;
  std::vector<Slot> keep_;
  TypeList types_;
  Neighbours neighbours_;
  std::unique_ptr<KeyedNeighbours> keyed_;  // null: there is no key
  Predicate predicate_;

  Batch* in_ = nullptr;
  uint32_t position_ = 0;
  bool open_ = false, nothing_ = false, carried_match_ = false, has_types_ = false, in_done_ = false;
  bool needs_relationships_ = false, by_key_ = false;
  uint32_t capacity_ = 64;
  std::vector<uint64_t>* nodes_ = nullptr;
  std::vector<uint64_t>* relationships_ = nullptr;
  std::vector<uint64_t> own_relationships_;
  std::vector<uint32_t> sources_, null_rows_;
};

}  // namespace

OperatorPtr make_expand(Executor& executor, const PlanNode& plan) { return std::make_unique<Expand>(executor, plan); }

}  // namespace graft::cypher
