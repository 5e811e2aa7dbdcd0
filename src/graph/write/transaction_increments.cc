// Increments. The change set has the sum, like any other store. The transaction also keeps the addends, so that a
// replay on a newer version can add them to the newer number.

#include <algorithm>

#include "base/check.h"
#include "graph/write/transaction_state.h"

namespace graft::graph {
namespace {

// As Cypher's + does. Returns nullopt after an overflow, or if a value is no number.
std::optional<Value> add_up(Value sum, std::span<const Value> addends) {
  for (const Value& addend : addends) {
    if (!sum.is_number() || !addend.is_number()) return std::nullopt;
    if (sum.type() == ValueType::kFloat || addend.type() == ValueType::kFloat) {
      sum = Value::floating(sum.as_number() + addend.as_number());
      continue;
    }
    int64_t total = 0;
    if (__builtin_add_overflow(sum.as_integer(), addend.as_integer(), &total)) return std::nullopt;
    sum = Value::integer(total);
  }
  return sum;
}

bool has_incremented_key(const IndexDefinition& index, const ReadSet& reads) {
  return std::ranges::any_of(index.keys, [&](PropertyKeyId key) { return reads.increments_key(key); });
}

}  // namespace

Status GraphMutations::increment_property(EntityKind kind, uint64_t id, PropertyKeyId key, const Value& sum,
                                          std::span<const Value> addends) {
  State& s = *state_;
  GRAFT_CHECK(s.reads() != nullptr);
  if (s.privileges.applies()) GRAFT_TRY(s.privileges.may_set(kind, id, key));
  if (s.restricted) GRAFT_TRY(s.rule_guard.may_set(kind, id, key));
  const std::optional<Value> own_sum = s.add_to_present(kind, id, key, addends);
  const bool is_sum = own_sum && identical(*own_sum, sum);
  Status stored = is_sum ? s.check_timestamp(kind, s.writer.labels_or_type(kind, id), key, sum) : Status();
  if (is_sum && stored.ok()) stored = s.store_sum(kind, id, key, sum, addends);
  if (is_sum && stored.ok()) return {};
  s.reads()->read_property(id, kind == EntityKind::kRelationship, key);  // a refusal of the sum depends on the counter
  return is_sum ? stored : s.set_new_value(kind, id, key, sum);
}

std::optional<Value> GraphMutations::State::add_to_present(EntityKind kind, uint64_t id, PropertyKeyId key,
                                                           std::span<const Value> addends) const {
  if (id > kMaxEntityId || !writer.catalog().key_tokens().has(key)) return std::nullopt;
  return add_up(writer.property(kind, id, key), addends);
}

// The lane needs no addends, and a huge transaction conflicts with every other write.
Status GraphMutations::State::store_sum(EntityKind kind, uint64_t id, PropertyKeyId key, const Value& sum,
                                        std::span<const Value> addends) {
  const size_t offset = change_bytes();
  GRAFT_TRY(set_property(kind, id, key, sum, true));
  if (reads() == nullptr || huge != nullptr) return {};
  for (const Value& addend : addends) additions.push_back({offset, addend});
  return {};
}

Status GraphMutations::State::replay_increment(const Change& change, std::span<const Addition> own) {
  const auto* store = std::get_if<change::SetProperty>(&change);
  GRAFT_CHECK(store != nullptr);
  std::vector<Value> addends;
  for (const Addition& addition : own) addends.push_back(addition.addend);
  const std::optional<Value> sum = add_to_present(store->entity.kind(), store->entity.id(), store->key, addends);
  if (!sum) return Error{ErrorCode::kConflict, "a counter is no number any more, or its sum is too large"};
  return store_sum(store->entity.kind(), store->entity.id(), store->key, *sum, addends);
}

std::span<const Addition> GraphTransaction::additions() const { return state_->additions; }

bool GraphTransaction::has_indexed_counter() const {
  const ReadSet& reads = *state_->reads();
  return reads.has_increments() && std::ranges::any_of(state_->writer.catalog().indexes(), [&](const auto& index) {
           return has_incremented_key(index, reads);
         });
}

void GraphTransaction::note_counters_read_by_index() {
  ReadSet& reads = *state_->reads();
  if (!reads.has_increments()) return;
  for (const IndexDefinition& index : state_->writer.catalog().indexes()) {
    if (!has_incremented_key(index, reads) || !reads.has_read_index(index.id)) continue;
    // An index to which this transaction has not written belongs to other entities than the counters.
    ReadSet whole_index;
    whole_index.read_index_range(index.id, {}, {});
    if (conflicts(whole_index, write_set())) reads.read_counters();
  }
}

}  // namespace graft::graph
