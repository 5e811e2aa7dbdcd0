#include "cypher/executor/join/join_table.h"

#include <algorithm>
#include <bit>
#include <cmath>
#include <numeric>

#include "cypher/executor/executor.h"

namespace graft::cypher {

namespace {

constexpr uint64_t kMaxRangePerRow = 4;  // above this, an array of groups takes more memory than a hash table

// Equal lists have equal items, so [a, b] = [c, d] is a join on two keys.
bool joins_item_by_item(const PlanHashJoin& join) {
  const Expr &left = *join.left_key, &right = *join.right_key;
  return left.kind == ExprKind::kList && right.kind == ExprKind::kList && !left.children.empty() &&
         left.children.size() == right.children.size();
}

bool is_nan_word(uint64_t word) { return std::isnan(std::bit_cast<double>(word)); }

bool equals_itself(const Column& key, uint32_t row) {
  if (key.is_null(row)) return false;
  if (key.form() == Column::Form::kValues) return compare_equal(key.values()[row], key.values()[row]) == 1;
  return key.form() != Column::Form::kFloats || !is_nan_word(key.words()[row]);
}

// A quick test for all rows. Returns false if some row may hold a key that is unequal to itself, such as null or NaN.
bool equals_itself(const Column& key) {
  if (key.form() == Column::Form::kValues || key.form() == Column::Form::kUnset || !key.nulls().empty()) return false;
  const std::span words(key.words(), key.size());
  if (key.has_ids()) return std::ranges::count(words, graph::kNoId) == 0;
  return key.form() != Column::Form::kFloats || std::ranges::none_of(words, is_nan_word);
}

}  // namespace

JoinKeys::JoinKeys(Executor& executor, const PlanHashJoin& join, bool of_left) : executor_(executor), join_(join) {
  if (join.op == PlanOp::kValueHashJoin) {
    Expr* const key = of_left ? join.left_key : join.right_key;
    for (const Expr* e : joins_item_by_item(join) ? key->children : std::vector{key})
      expressions_.push_back(compile(&executor, executor.context(), *e));
  }
}

void JoinKeys::read(const Batch& batch, std::span<const uint32_t> rows) {
  columns_.resize(expressions_.empty() ? join_.nodes.size() : expressions_.size());
  for (size_t k = 0; k < columns_.size(); ++k) {
    if (expressions_.empty()) {
      columns_[k].clear();
      columns_[k].append(batch.column(join_.nodes[k]), rows, 0);
    } else {
      expressions_[k]->eval_rows(Frame{executor_.context(), &batch, 0, executor_.locals()}, rows, &columns_[k]);
    }
  }
  rows_.assign(rows.begin(), rows.end());
  drop_unequal();
}

// Columns without a mask of nulls also take the tables' fast loops.
void JoinKeys::drop_unequal() {
  if (std::ranges::all_of(columns_, [](const Column& key) { return equals_itself(key); })) return;
  kept_.clear();
  for (uint32_t i = 0; i < rows_.size(); ++i) {
    if (!std::ranges::all_of(columns_, [i](const Column& key) { return equals_itself(key, i); })) continue;
    rows_[kept_.size()] = rows_[i];
    kept_.push_back(i);
  }
  if (kept_.size() == rows_.size()) return;
  rows_.resize(kept_.size());
  for (Column& key : columns_) {
    Column dense;
    dense.append(key, kept_, 0);
    key = std::move(dense);
  }
}

void GroupedRows::add(std::span<const uint32_t> groups) {
  if (groups_.size() + groups.size() >= GroupTable::kNone)
    throw_error(ErrorCode::kQueryMemory, "One side of a join has more than four billion rows");
  memory_.charge(groups.size_bytes());
  groups_.insert(groups_.end(), groups.begin(), groups.end());
}

void GroupedRows::index(size_t group_count, bool with_members) {
  memory_.charge((group_count + (with_members ? groups_.size() : 0)) * sizeof(uint32_t));
  starts_.assign(group_count + 2, 0);
  const uint32_t shift = with_members ? 2 : 1;  // placing the members moves each start to the next group's
  for (const uint32_t group : groups_) ++starts_[group + shift];
  std::partial_sum(starts_.begin(), starts_.end(), starts_.begin());
  if (!with_members) return;
  members_.resize(groups_.size());
  for (uint32_t row = 0; row < groups_.size(); ++row) members_[starts_[groups_[row] + 1]++] = row;
}

void JoinTable::add(GroupTable::Keys keys, uint32_t count) {
  if (count == 0) return;
  if (hashed_.size() == 0 && keys.size() == 1 && keys[0].form() == Column::Form::kIntegers) {
    integers_memory_.charge(count * sizeof(int64_t));
    integers_.insert(integers_.end(), keys[0].words(), keys[0].words() + count);
    const auto [lowest, highest] = std::ranges::minmax(std::span(integers_).last(count));
    lowest_ = std::min(lowest_, lowest);
    highest_ = std::max(highest_, highest);
    return;
  }
  empty_integers();
  add_hashed(keys, count);
}

void JoinTable::add_hashed(GroupTable::Keys keys, uint32_t count) {
  groups_.resize(count);
  hashed_.find_or_add(keys, count, groups_.data());
  rows_.add(groups_);
}

// Assigns groups to the keys buffered in integers_, and frees that buffer.
void JoinTable::empty_integers() {
  Column keys;
  for (size_t at = 0; at < integers_.size(); at += kBatchRows) {
    const auto count = static_cast<uint32_t>(std::min<size_t>(kBatchRows, integers_.size() - at));
    if (range_ == 0) {
      std::copy_n(&integers_[at], count, keys.set_words(Column::Form::kIntegers, count));
      add_hashed({&keys, 1}, count);
      continue;
    }
    groups_.resize(count);
    for (uint32_t i = 0; i < count; ++i)
      groups_[i] = static_cast<uint32_t>(static_cast<uint64_t>(integers_[at + i]) - least_);
    rows_.add(groups_);
  }
  integers_ = std::vector<int64_t>();
  integers_memory_.reset();
}

// Returns 0 if the integer keys are too sparse for an array.
uint64_t JoinTable::range_of_integers() const {
  const uint64_t distance = static_cast<uint64_t>(highest_) - static_cast<uint64_t>(lowest_);
  return distance < std::min<uint64_t>(kMaxRangePerRow * integers_.size(), INT32_MAX) ? distance + 1 : 0;
}

size_t JoinTable::bytes_to_finish() const {
  constexpr size_t kHashedBytesPerKey = 64;
  if (integers_.empty()) return (hashed_.size() + rows_.groups().size()) * sizeof(uint32_t);
  const uint64_t range = range_of_integers();
  return range == 0 ? integers_.size() * kHashedBytesPerKey : (range + 2 * integers_.size()) * sizeof(uint32_t);
}

std::vector<Column> JoinTable::keys_of(uint32_t first, uint32_t count) const {
  std::vector<Column> keys(integers_.empty() ? hashed_.keys().size() : 1);
  for (size_t k = 0; k < keys.size(); ++k) {
    if (integers_.empty()) keys[k].append(hashed_.keys()[k], std::span(rows_.groups()).subspan(first, count), 0);
    else std::copy_n(&integers_[first], count, keys[k].set_words(Column::Form::kIntegers, count));
  }
  return keys;
}

void JoinTable::finish(bool with_members) {
  if (!integers_.empty()) {
    least_ = static_cast<uint64_t>(lowest_);
    range_ = range_of_integers();
    empty_integers();
  }
  rows_.index(group_count(), with_members);
}

inline uint32_t JoinTable::group_of_integer(uint64_t word) const {
  const auto group = static_cast<uint32_t>(word - least_);
  return word - least_ < range_ && rows_.count(group) > 0 ? group : GroupTable::kNone;
}

uint32_t JoinTable::group_of_value(const graph::Value& value) const {
  if (value.type() == graph::ValueType::kInteger) return group_of_integer(value.word());
  if (value.type() != graph::ValueType::kFloat || !(value.as_float() >= -0x1p63 && value.as_float() < 0x1p63))
    return GroupTable::kNone;
  const graph::Value whole = graph::Value::integer(static_cast<int64_t>(value.as_float()));
  return compare_equal(value, whole) == 1 ? group_of_integer(whole.word()) : GroupTable::kNone;
}

void JoinTable::find(GroupTable::Keys keys, uint32_t count, uint32_t* groups) const {
  if (range_ == 0) return hashed_.find(keys, count, groups);
  if (keys[0].form() == Column::Form::kIntegers) {
    for (uint32_t i = 0; i < count; ++i) groups[i] = group_of_integer(keys[0].words()[i]);
  } else {
    for (uint32_t i = 0; i < count; ++i) groups[i] = group_of_value(keys[0].get(i));
  }
}

}  // namespace graft::cypher
