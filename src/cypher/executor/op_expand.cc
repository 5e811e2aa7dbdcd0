// Expand(All) and OptionalExpand(All): from a node to its neighbours.

#include <algorithm>

#include "cypher/executor/aggregate/node_counts.h"
#include "cypher/executor/executor.h"
#include "cypher/executor/expand_output.h"
#include "cypher/executor/operators.h"
#include "cypher/executor/seek/keyed_neighbours.h"
#include "cypher/executor/walked.h"
#include "cypher/expression/row_key.h"
#include "cypher/search/neighbours.h"

namespace graft::cypher {

namespace {

class Expand final : public Operator {
 public:
  Expand(Executor& executor, const PlanNode& plan)
      : Operator(executor, plan),
        expand_(plan.as<PlanExpand>()),
        optional_(plan.op == PlanOp::kOptionalExpandAll),
        out_(make_batch()),
        keep_(slots_kept(expand_, {expand_.relationship, expand_.to})),
        types_(expand_.types),
        neighbours_(context(), expand_.direction),
        keyed_(KeyedNeighbours::make(context(), &executor, expand_)),
        predicate_(&executor, context(), expand_.predicates) {}

 private:
  // For PlanExpand::distinct_within: the nodes that the rows with one key have met.
  struct Seen {
    RowKey key;
    NodeMarks returned, exhausted;  // all neighbours of an exhausted node have been returned
    void clear() {
      returned.clear();
      exhausted.clear();
    }
  };

  void start() override {
    left().open(argument());
    in_ = nullptr;
    carried_match_ = false;
    if (seen_ != nullptr) seen_->clear();
    capacity_ = argument().morsel == nullptr && !argument().all_rows ? 64 : kBatchRows;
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
    from_ = nodes_at(in_->column(expand_.from), in_->rows(), &own_from_);
    position_ = 0;
    open_ = false;
    return true;
  }

  void begin_output() {
    out_.clear_all();
    nodes_ = out_.column(expand_.to).set_words(Column::Form::kNodes, capacity_);
    relationships_ = nullptr;
    if (expand_.relationship != kNoSlot || !expand_.unique_with.empty())
      relationships_ = relationship_column().set_words(Column::Form::kRelationships, capacity_);
    sources_.resize(capacity_);
    null_rows_.clear();
    size_ = 0;
    lists_.start(context().view(), from_, expand_.direction, types_.ids());
  }

  Column& relationship_column() {
    return expand_.relationship == kNoSlot ? own_relationships_ : out_.column(expand_.relationship);
  }

  // Takes input rows until the output is full or the input batch is done.
  void fill() {
    const auto rows = in_->rows();
    while (size_ < capacity_ && position_ < rows.size()) {
      if (is_plain_ && !open_ && take_whole_lists(rows)) continue;
      const uint32_t row = rows[position_];
      if (!open_) open_row(row);
      if (take(row)) continue;
      if (seen_ != nullptr && !nothing_ && !dropped_walked_) seen_->exhausted.add(from_[position_]);
      if (optional_) add_null_row(row);
      open_ = false;
      ++position_;
    }
    if (size_ == capacity_) capacity_ = std::min(capacity_ * 4, kBatchRows);
  }

  // Most lists have an entry or two, and cost less than a cursor does. Returns false if it took no row.
  bool take_whole_lists(std::span<const uint32_t> rows) {
    uint64_t *const nodes = nodes_, *const relationships = relationships_;
    uint32_t* const sources = sources_.data();
    const uint32_t capacity = capacity_;
    uint32_t size = size_, position = position_;
    graph::EntryArrays list;
    for (; position < rows.size() && lists_.in_one_piece(position, &list) && list.count <= capacity - size;
         ++position) {
      const uint32_t row = rows[position];
      for (uint32_t i = 0; i < list.count; ++i, ++size) {
        nodes[size] = list.neighbour(i);
        if (relationships != nullptr) relationships[size] = list.relationship(i);
        sources[size] = row;
      }
    }
    hits_ += position - position_ + size - size_;
    size_ = size;
    return std::exchange(position_, position) != position;
  }

  void open_row(uint32_t row) {
    open_ = true;
    const graph::NodeId from = from_[position_];
    nothing_ = from == graph::kNoId || !has_types_ || (seen_ != nullptr && is_exhausted(row, from));
    dropped_walked_ = false;
    by_key_ = !nothing_ && keyed_ != nullptr && keyed_->open(frame(*in_, row), from, types_.ids());
    if (!nothing_ && !by_key_) neighbours_.open(from, lists_, position_);
    ++hits_;
  }

  // Takes more neighbours of this row. False: there are none left, and there is room for one more row.
  bool take(uint32_t row) {
    if (nothing_) return false;
    const uint32_t most = capacity_ - size_;
    uint64_t* const relationships = relationships_ == nullptr ? nullptr : relationships_ + size_;
    const uint32_t taken = by_key_ ? keyed_->take(most, nodes_ + size_, relationships)
                                   : neighbours_.take(most, nodes_ + size_, relationships);
    const uint32_t given = keyed_ == nullptr ? taken : keyed_->drop_earlier(taken, nodes_ + size_, relationships);
    hits_ += given;
    const uint32_t end = seen_ != nullptr              ? drop_seen(row, size_ + given)
                         : expand_.unique_with.empty() ? size_ + given
                                                       : drop_walked(row, size_ + given);
    std::fill(sources_.data() + size_, sources_.data() + end, row);
    size_ = end;
    return taken == most;
  }

  bool is_exhausted(uint32_t row, graph::NodeId from) {
    RowKey key(*in_, row, expand_.distinct_within);
    if (key != seen_->key || seen_->returned.nodes().size() + seen_->exhausted.nodes().size() > max_seen_)
      seen_->clear();
    seen_->key = std::move(key);
    return seen_->exhausted.count(from) > 0;
  }

  // As drop_walked(), and also drops the neighbours that have been returned before.
  uint32_t drop_seen(uint32_t row, uint32_t end) {
    uint32_t kept = size_;
    NodeMarks::Reader returned = seen_->returned.reader();
    for (uint32_t i = size_; i < end; ++i) {
      if (returned.count(nodes_[i]) > 0) continue;
      if (relationships_ != nullptr && is_walked(*in_, row, expand_.unique_with, relationships_[i])) {
        dropped_walked_ = true;
        continue;
      }
      if (seen_->returned.nodes().size() <= max_seen_) seen_->returned.add(nodes_[i]);
      returned = seen_->returned.reader();
      if (relationships_ != nullptr) relationships_[kept] = relationships_[i];
      nodes_[kept++] = nodes_[i];
    }
    return kept;
  }

  // Returns the new end.
  uint32_t drop_walked(uint32_t row, uint32_t end) {
    uint32_t kept = size_;
    for (uint32_t i = size_; i < end; ++i) {
      if (is_walked(*in_, row, expand_.unique_with, relationships_[i])) continue;
      nodes_[kept] = nodes_[i];
      relationships_[kept] = relationships_[i];
      ++kept;
    }
    return kept;
  }

  void add_null_row(uint32_t row) {
    null_rows_.push_back(size_);
    sources_[size_] = row;
    nodes_[size_] = graph::kNoId;
    if (relationships_ != nullptr) relationships_[size_] = graph::kNoId;
    ++size_;
  }

  // False: no row passed the predicates.
  bool finish_output() {
    hit(std::exchange(hits_, 0));
    out_.column(expand_.to).resize(size_);
    relationship_column().resize(size_);
    out_.append(*in_, std::span(sources_).first(size_), keep_);
    if (optional_) select_optional(null_rows_, predicate_, frame(out_), &carried_match_, &out_);
    if (position_ == in_->count()) in_ = nullptr;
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
  const std::unique_ptr<Seen> seen_ = expand_.distinct ? std::make_unique<Seen>() : nullptr;
  const size_t max_seen_ = seen_ == nullptr ? 0 : context().memory().budget() / 256;
  // Each neighbour makes a row, and nothing else does.
  const bool is_plain_ = !optional_ && keyed_ == nullptr && seen_ == nullptr && expand_.unique_with.empty();
  bool dropped_walked_ = false;  // among the neighbours of the present row

  Batch* in_ = nullptr;
  std::span<const graph::NodeId> from_;  // for each of its rows
  std::vector<graph::NodeId> own_from_;
  graph::NeighbourBatch lists_;
  uint32_t position_ = 0;
  bool open_ = false, nothing_ = false, carried_match_ = false, has_types_ = false, by_key_ = false;
  uint32_t capacity_ = 64, size_ = 0;  // of the output
  uint64_t hits_ = 0;
  uint64_t* nodes_ = nullptr;
  uint64_t* relationships_ = nullptr;  // null: not needed
  Column own_relationships_;
  std::vector<uint32_t> sources_, null_rows_;
};

}  // namespace

OperatorPtr make_expand(Executor& executor, const PlanNode& plan) { return std::make_unique<Expand>(executor, plan); }

}  // namespace graft::cypher
