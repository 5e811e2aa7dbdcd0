// Expand(Into) and OptionalExpand(Into): relationships between two nodes that are bound.

#include <algorithm>
#include <array>

#include "cypher/executor/executor.h"
#include "cypher/executor/expand_output.h"
#include "cypher/executor/operators.h"
#include "cypher/executor/seek/keyed_neighbours.h"
#include "cypher/executor/walked.h"
#include "cypher/search/neighbours.h"

namespace graft::cypher {

namespace {

class ExpandInto final : public Operator {
 public:
  ExpandInto(Executor& executor, const PlanNode& plan)
      : Operator(executor, plan),
        expand_(plan.as<PlanExpand>()),
        optional_(plan.op == PlanOp::kOptionalExpandInto),
        out_(make_batch()),
        keep_(slots_kept(expand_, {expand_.relationship})),
        types_(expand_.types),
        keyed_(KeyedNeighbours::make(context(), &executor, expand_)),
        predicate_(&executor, context(), expand_.predicates) {}

 private:
  void start() override {
    left().open(argument());
    in_ = nullptr;
    carried_match_ = false;
    pending_.clear();  // the last run may have ended in the middle of a row
    pending_position_ = 0;
  }

  Batch* next() override {
    while (true) {
      if (in_ == nullptr) {
        in_ = left().pull();
        if (in_ == nullptr) return nullptr;
        has_types_ = types_.resolve(context());
        position_ = prefetched_end_ = 0;
        const Column& from = in_->column(expand_.from);
        from_ = {};
        if (from.form() == Column::Form::kNodes) from_ = from.ids_at(in_->rows(), &own_from_);
      }
      fill();
      if (out_.count() > 0) return &out_;
    }
  }

  void fill() {
    out_.clear_all();
    own_.clear();
    relationships_ = expand_.relationship == kNoSlot
                         ? &own_
                         : &out_.column(expand_.relationship).set_ids(Column::Form::kRelationships);
    sources_.clear();
    null_rows_.clear();
    outgoing_.start(context().view(), from_, graph::Direction::kOutgoing, types_.ids());
    incoming_.start(context().view(), from_, graph::Direction::kIncoming, types_.ids());
    auto rows = in_->rows();
    while (position_ < rows.size() && sources_.size() < kBatchRows) {
      uint32_t row = rows[position_];
      if (pending_.empty() && pending_position_ == 0) find(row);
      take(row);
      if (pending_position_ < pending_.size()) break;  // many parallel relationships: the rest goes into the next batch
      pending_.clear();
      pending_position_ = 0;
      if (optional_) end_row(row);
      ++position_;
    }
    out_.append(*in_, sources_, keep_);
    if (optional_) select_optional(null_rows_, predicate_, frame(out_), &carried_match_, &out_);
    if (position_ == rows.size()) in_ = nullptr;
  }

  void prefetch() {
    if (position_ < prefetched_end_ || in_->count() == 1) return;
    prefetched_end_ = std::min<uint32_t>(in_->count(), position_ + graph::GraphView::kPrefetchNodes);
    const auto rows = in_->rows().subspan(position_, prefetched_end_ - position_);
    const Column &from = in_->column(expand_.from), &to = in_->column(expand_.to);
    if (!from.has_ids() || !to.has_ids() || !context().reads_one_version()) return;
    context().view().prefetch_adjacency(from.ids_at(rows, &prefetched_), expand_.direction);
    context().view().prefetch_adjacency(to.ids_at(rows, &prefetched_), graph::reversed(expand_.direction));
  }

  void find(uint32_t row) {
    graph::NodeId from = in_->column(expand_.from).node(row), to = in_->column(expand_.to).node(row);
    if (from == graph::kNoId || to == graph::kNoId || !has_types_) return;
    hit();
    if (keyed_ != nullptr) {
      prefetch();
      keyed_->between(frame(*in_, row), from, to, types_.ids(), &pending_);
    } else if (!find_in_short_lists(to)) {
      prefetch();
      context().view().relationships_between(from, to, expand_.direction, types_.ids(), &pending_);
    }
    if (from == to && expand_.direction == graph::Direction::kBoth) {
      std::sort(pending_.begin(), pending_.end());
      pending_.erase(std::unique(pending_.begin(), pending_.end()), pending_.end());
    }
    std::erase_if(pending_, [&](graph::RelationshipId id) { return is_walked(*in_, row, expand_.unique_with, id); });
    hit(pending_.size());
  }

  // Needs no list of `to`. Returns false if the view has to be asked, which searches the shorter side.
  bool find_in_short_lists(graph::NodeId to) {
    std::array<graph::EntryArrays, 2> lists;
    if (from_.empty() ||
        (expand_.direction != graph::Direction::kIncoming && !outgoing_.in_one_piece(position_, &lists[0])) ||
        (expand_.direction != graph::Direction::kOutgoing && !incoming_.in_one_piece(position_, &lists[1])))
      return false;
    for (const graph::EntryArrays& list : lists) {
      for (uint32_t i = list.lower_bound(to, 0); i < list.count && list.neighbour(i) == to; ++i)
        pending_.push_back(list.relationship(i));
    }
    return true;
  }

  void take(uint32_t row) {
    size_t n = std::min<size_t>(pending_.size() - pending_position_, kBatchRows - sources_.size());
    auto from = pending_.begin() + static_cast<ptrdiff_t>(pending_position_);
    relationships_->insert(relationships_->end(), from, from + static_cast<ptrdiff_t>(n));
    sources_.insert(sources_.end(), n, row);
    pending_position_ += n;
  }

  void end_row(uint32_t row) {
    null_rows_.push_back(static_cast<uint32_t>(sources_.size()));
    relationships_->push_back(graph::kNoId);
    sources_.push_back(row);
  }

  const PlanExpand& expand_;
  bool optional_;
  Batch out_;
  std::vector<Slot> keep_;
  TypeList types_;
  std::unique_ptr<KeyedNeighbours> keyed_;  // null: there is no key
  Predicate predicate_;
  std::vector<graph::NodeId> prefetched_;
  Batch* in_ = nullptr;
  std::span<const graph::NodeId> from_;  // for each of its rows; empty if the nodes are boxed
  std::vector<graph::NodeId> own_from_;
  graph::NeighbourBatch outgoing_, incoming_;
  uint32_t position_ = 0, prefetched_end_ = 0;
  bool has_types_ = false, carried_match_ = false;
  std::vector<graph::RelationshipId> pending_;
  size_t pending_position_ = 0;
  std::vector<uint64_t>* relationships_ = nullptr;
  std::vector<uint64_t> own_;
  std::vector<uint32_t> sources_, null_rows_;
};

}  // namespace

OperatorPtr make_expand_into(Executor& executor, const PlanNode& plan) {
  return std::make_unique<ExpandInto>(executor, plan);
}

}  // namespace graft::cypher
