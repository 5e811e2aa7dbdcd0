// NodeHashJoin and ValueHashJoin: build a table of the left side, then look each right row up in it. To keep the
// order of the left side, the right rows that match are held too, and returned for one left row after another.

#include <numeric>

#include "cypher/executor/executor.h"
#include "cypher/executor/group_table.h"
#include "cypher/executor/operators.h"
#include "cypher/executor/pipeline_reader.h"
#include "cypher/executor/row_buffer.h"
#include "cypher/plan/plan_writes.h"

namespace graft::cypher {

namespace {

struct JoinTable {
  JoinTable(QueryContext& context, size_t slots, std::vector<Slot> kept)
      : rows(context, slots, std::move(kept)), keys(context), memory(context) {}

  void index(size_t group_count) {
    memory.charge((group_count + 2 * groups.size()) * sizeof(uint32_t));
    starts.assign(group_count + 2, 0);
    for (const uint32_t group : groups) ++starts[group + 2];
    std::partial_sum(starts.begin(), starts.end(), starts.begin());
    members.resize(groups.size());
    for (uint32_t row = 0; row < groups.size(); ++row) members[starts[groups[row] + 1]++] = row;
  }

  RowBuffer rows;
  GroupTable keys;
  std::vector<uint32_t> groups;           // of each row
  std::vector<uint32_t> starts, members;  // the rows of group g: members[starts[g]] to before members[starts[g + 1]]
  MemoryAccount memory;
};

class HashJoin final : public Operator {
 public:
  HashJoin(Executor& executor, const PlanNode& plan)
      : Operator(executor, plan),
        join_(static_cast<const PlanHashJoin&>(plan)),
        out_(make_batch()),
        right_slots_(slots_only_in(plan.right->available, plan.left->available)),
        left_key_(plan.op == PlanOp::kValueHashJoin ? compile_expression(join_.left_key) : nullptr),
        right_key_(plan.op == PlanOp::kValueHashJoin ? compile_expression(join_.right_key) : nullptr),
        keys_(plan.op == PlanOp::kValueHashJoin ? 1 : join_.nodes.size()),
        portions_(context()) {}

 private:
  void start() override {
    in_ = nullptr;
    probing_ = false;
    matches_ = nullptr;
    if (!join_.keeps_table || built_from_ != graph_state()) table_ = nullptr;
  }

  // Changes whenever the graph may have changed. Commits count too: a batch may read a new version at the address of an
  // old one.
  using GraphState = std::pair<std::pair<const graph::GraphView*, size_t>, uint64_t>;
  GraphState graph_state() const { return {context().state_read(), executor_.batches().commits()}; }

  void find_keys(const Batch& batch, std::span<const uint32_t> rows, Evaluator* expression) {
    if (expression != nullptr) return expression->eval_rows(frame(batch), rows, keys_.data());
    for (size_t k = 0; k < keys_.size(); ++k) {
      keys_[k].clear();
      keys_[k].append(batch.column(join_.nodes[k]), rows, 0);
    }
  }

  // Not a key with a null or NaN, which equal nothing.
  bool can_match(uint32_t row) const {
    return std::ranges::all_of(keys_, [row](const Column& key) {
      if (key.form() != Column::Form::kValues && key.form() != Column::Form::kFloats) return !key.is_null(row);
      const graph::Value value = key.get(row);
      return compare_equal(value, value) == 1;
    });
  }

  std::shared_ptr<JoinTable> build() {
    auto table = std::make_shared<JoinTable>(context(), executor_.slot_count(), plan_node_.left->available);
    PipelineReader input(executor_, *plan_node_.left);
    input.open(left(), {argument().batch, argument().row});
    while (const Batch* batch = input.pull()) {
      portions_.run(batch->count(), [&](size_t first, size_t count) {
        const auto rows = batch->rows().subspan(first, count);
        find_keys(*batch, rows, left_key_.get());
        groups_.resize(count);
        table->keys.find_or_add(keys_, static_cast<uint32_t>(count), groups_.data());
        left_rows_.clear();
        for (uint32_t i = 0; i < count; ++i) {
          if (!can_match(i)) continue;
          left_rows_.push_back(rows[i]);
          table->groups.push_back(groups_[i]);
        }
        table->rows.add(*batch, left_rows_);
      });
    }
    table->index(table->keys.size());
    return table;
  }

  void begin_probing() {
    probing_ = true;
    if (table_ == nullptr) {
      built_from_ = graph_state();
      const Morsel* morsel = argument().morsel;
      table_ = morsel == nullptr ? build() : morsel->shared->get<JoinTable>(&join_, [this] { return build(); });
    }
    right().open(argument());
  }

  Batch* next() override {
    if (!probing_) begin_probing();
    if (table_->rows.size() == 0) {
      while (may_write(*plan_node_.right) && right().pull() != nullptr) {
      }
      return nullptr;
    }
    if (join_.keeps_left_order) return next_in_left_order();
    while (in_ != nullptr || next_input()) {
      fill();
      if (out_.size > 0) return &out_;
    }
    return nullptr;
  }

  bool next_input() {
    in_ = right().pull();
    if (in_ == nullptr) return false;
    position_ = given_ = 0;
    probe(*in_);
    return true;
  }

  void probe(const Batch& batch) {
    groups_.resize(batch.count());
    portions_.run(batch.count(), [&](size_t first, size_t count) {
      find_keys(batch, batch.rows().subspan(first, count), right_key_.get());
      table_->keys.find(keys_, static_cast<uint32_t>(count), groups_.data() + first);
    });
  }

  void collect_matches() {
    matches_ = std::make_unique<JoinTable>(context(), executor_.slot_count(), right_slots_);
    PipelineReader input(executor_, *plan_node_.right);
    input.open(right(), argument());
    while (const Batch* batch = input.pull()) {
      probe(*batch);
      const auto rows = batch->rows();
      right_rows_.clear();
      for (size_t i = 0; i < rows.size(); ++i) {
        if (groups_[i] == GroupTable::kNone) continue;
        right_rows_.push_back(rows[i]);
        matches_->groups.push_back(groups_[i]);
      }
      if (!right_rows_.empty()) matches_->rows.add(*batch, right_rows_);
    }
    matches_->index(table_->keys.size());
    position_ = given_ = 0;
  }

  Batch* next_in_left_order() {
    if (matches_ == nullptr) collect_matches();
    pair_up(table_->groups, *matches_, &left_rows_, &right_rows_);
    if (left_rows_.empty()) return nullptr;
    write_pairs(matches_->rows.rows());
    return &out_;
  }

  void fill() {
    pair_up(groups_, *table_, &right_rows_, &left_rows_);
    const auto rows = in_->rows();
    for (uint32_t& row : right_rows_) row = rows[row];
    write_pairs(*in_);
    if (position_ == rows.size()) in_ = nullptr;
  }

  // The next batch of pairs: a position in `groups`, and a row of the table that is in that group.
  void pair_up(const std::vector<uint32_t>& groups, const JoinTable& table, std::vector<uint32_t>* positions,
               std::vector<uint32_t>* members) {
    positions->clear();
    members->clear();
    for (; position_ < groups.size(); ++position_, given_ = 0) {
      const uint32_t group = groups[position_];
      if (group == GroupTable::kNone) continue;
      const uint32_t first = table.starts[group], count = table.starts[group + 1] - first;
      for (; given_ < count && members->size() < kBatchRows; ++given_) {
        members->push_back(table.members[first + given_]);
        positions->push_back(position_);
      }
      if (given_ < count) break;
    }
  }

  void write_pairs(const Batch& right_side) {
    out_.clear_all();
    out_.append(table_->rows.rows(), left_rows_, table_->rows.kept());
    out_.size = 0;
    out_.append(right_side, right_rows_, right_slots_);
  }

  const PlanHashJoin& join_;
  Batch out_;
  std::vector<Slot> right_slots_;
  EvaluatorPtr left_key_, right_key_;
  std::vector<Column> keys_;
  Portions portions_;
  std::shared_ptr<const JoinTable> table_;
  std::unique_ptr<JoinTable> matches_;  // right rows, by the groups of table_
  GraphState built_from_;
  bool probing_ = false;
  Batch* in_ = nullptr;
  uint32_t position_ = 0, given_ = 0;
  std::vector<uint32_t> groups_, left_rows_, right_rows_;
};

}  // namespace

OperatorPtr make_hash_join(Executor& executor, const PlanNode& plan) {
  return std::make_unique<HashJoin>(executor, plan);
}

}  // namespace graft::cypher
