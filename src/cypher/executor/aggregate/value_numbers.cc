#include "cypher/executor/aggregate/value_numbers.h"

#include <algorithm>
#include <utility>

namespace graft::cypher {

namespace {

// A value in the array is charged as in the table, so that the way back needs no more memory.
constexpr size_t kBytesPerNumberedValue = 32;

}  // namespace

void ValueNumbers::find_or_add(const Column& values, uint32_t count, uint32_t* numbers) {
  if (may_use_array_ && table_.size() > 0) consider_array();
  if (by_id_.empty()) return table_.find_or_add({&values, 1}, count, numbers);
  if (!fit_array(values, count)) return table().find_or_add({&values, 1}, count, numbers);
  QueryContext::tick();
  uint32_t* const by_id = by_id_.data();
  const uint64_t* const ids = values.words();
  uint32_t next = in_array_;
  for (uint32_t i = 0; i < count; ++i) __builtin_prefetch(by_id + (ids[i] + 1));
  for (uint32_t i = 0; i < count; ++i) {
    uint32_t& number = by_id[ids[i] + 1];
    numbers[i] = number = std::min(number, next);  // kNone is greater
    next += number == next ? 1 : 0;
  }
  memory_.charge((next - in_array_) * kBytesPerNumberedValue);
  in_array_ = next;
}

// The array comes when the table has cost about as much as clearing the array does.
void ValueNumbers::consider_array() {
  constexpr uint64_t kIdsClearedPerValue = 64, kShareOfMemory = 64;
  const Column& known = table_.keys()[0];
  if (!known.has_ids() || !context_.view().is_version()) return;
  const bool nodes = known.form() == Column::Form::kNodes;
  const uint64_t places =
      context_.view().id_limit(nodes ? graph::EntityKind::kNode : graph::EntityKind::kRelationship) + 1;
  if (table_.size() * kIdsClearedPerValue < places) return;
  may_use_array_ = false;
  if (places * sizeof(uint32_t) > context_.memory().budget() / kShareOfMemory ||
      std::ranges::any_of(known.ids(), [&](uint64_t id) { return id + 1 >= places; }))
    return;
  by_id_.assign(places, GroupTable::kNone);
  form_ = known.form();
  for (const uint64_t id : known.ids()) by_id_[id + 1] = in_array_++;
  table_.release();
  memory_.charge(places * sizeof(uint32_t) + in_array_ * kBytesPerNumberedValue);
}

bool ValueNumbers::fit_array(const Column& values, uint32_t count) const {
  return values.form() == form_ &&
         std::all_of(values.words(), values.words() + count, [&](uint64_t id) { return id + 1 < by_id_.size(); });
}

GroupTable& ValueNumbers::table() {
  may_use_array_ = false;
  if (by_id_.empty()) return table_;
  Column values;
  uint64_t* const ids = values.set_words(form_, in_array_);
  std::vector<uint32_t> numbers = std::exchange(by_id_, {});
  for (uint64_t place = 0; place < numbers.size(); ++place) {
    if (numbers[place] != GroupTable::kNone) ids[numbers[place]] = place - 1;
  }
  memory_.reset();
  table_.find_or_add({&values, 1}, in_array_, numbers.data());
  return table_;
}

}  // namespace graft::cypher
