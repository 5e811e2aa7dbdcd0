// NodeHashJoin and ValueHashJoin: build a table of the left side, then look each right row up in it.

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

  // groups: of each row.
  void index(const std::vector<uint32_t>& groups) {
    memory.charge((keys.size() + groups.size()) * sizeof(uint32_t));
    starts.assign(size_t{keys.size()} + 2, 0);
    for (const uint32_t group : groups) ++starts[group + 2];
    std::partial_sum(starts.begin(), starts.end(), starts.begin());
    members.resize(groups.size());
    for (uint32_t row = 0; row < groups.size(); ++row) members[starts[groups[row] + 1]++] = row;
  }

  RowBuffer rows;
  GroupTable keys;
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
    std::vector<uint32_t> groups;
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
          groups.push_back(groups_[i]);
        }
        table->rows.add(*batch, left_rows_);
      });
    }
    table->index(groups);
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
    groups_.resize(in_->count());
    portions_.run(in_->count(), [&](size_t first, size_t count) {
      find_keys(*in_, in_->rows().subspan(first, count), right_key_.get());
      table_->keys.find(keys_, static_cast<uint32_t>(count), groups_.data() + first);
    });
    return true;
  }

  void fill() {
    left_rows_.clear();
    right_rows_.clear();
    const auto rows = in_->rows();
    for (; position_ < rows.size(); ++position_, given_ = 0) {
      const uint32_t group = groups_[position_];
      if (group == GroupTable::kNone) continue;
      const uint32_t first = table_->starts[group], count = table_->starts[group + 1] - first;
      for (; given_ < count && left_rows_.size() < kBatchRows; ++given_) {
        left_rows_.push_back(table_->members[first + given_]);
        right_rows_.push_back(rows[position_]);
      }
      if (given_ < count) break;
    }
    out_.clear_all();
    out_.append(table_->rows.rows(), left_rows_, table_->rows.kept());
    out_.size = 0;
    out_.append(*in_, right_rows_, right_slots_);
    if (position_ == rows.size()) in_ = nullptr;
  }

  const PlanHashJoin& join_;
  Batch out_;
  std::vector<Slot> right_slots_;
  EvaluatorPtr left_key_, right_key_;
  std::vector<Column> keys_;
  Portions portions_;
  std::shared_ptr<const JoinTable> table_;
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
