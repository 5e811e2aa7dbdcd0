#include "cypher/runtime/property_cache.h"

#include <absl/container/flat_hash_map.h>

#include <algorithm>
#include <deque>
#include <tuple>

#include "cypher/runtime/change_feed.h"
#include "cypher/runtime/query_context.h"

namespace graft::cypher {

using graph::EntityKind;
using graph::Value;

struct PropertyCache::Entries {
  using Key = std::tuple<EntityKind, uint64_t, graph::PropertyKeyId>;

  static constexpr size_t kMinBytes = 512;  // a shorter value is decoded about as fast as it is looked up
  static constexpr size_t kMinMapEntries = 16;
  static constexpr size_t kMinValues = 4;       // this many values are kept regardless of size, as for a.v[i] * b.v[i]
  static constexpr size_t kShareOfBudget = 32;  // beyond kMinValues, the cache may use 1/32 of the statement's memory

  explicit Entries(const QueryContext& context) : changes(context) { changes.restart(); }

  void keep(const Key& key, const Value& value, size_t max_bytes) {
    values[key] = value;
    order.emplace_back(key, value.heap_bytes());
    bytes += order.back().second;
    for (; bytes > max_bytes && order.size() > kMinValues; order.pop_front()) {
      values.erase(order.front().first);
      bytes -= order.front().second;
    }
  }

  ChangeFeed changes;
  absl::flat_hash_map<Key, Value> values;
  std::deque<std::pair<Key, size_t>> order;  // keys and sizes, oldest first, including invalidated entries
  size_t bytes = 0;                          // the sum of the sizes in `order`
  std::pair<EntityKind, uint64_t> map_of;
  Value map;
};

PropertyCache::PropertyCache(const QueryContext& context) : context_(context) {}
PropertyCache::~PropertyCache() = default;

void PropertyCache::clear() { entries_.reset(); }

PropertyCache::Entries& PropertyCache::entries() {
  if (entries_ == nullptr) entries_ = std::make_unique<Entries>(context_);
  return *entries_;
}

void PropertyCache::drop_changed() {
  if (entries_ == nullptr) return;
  const std::vector<graph::EntityChange>* changes = entries_->changes.next();
  if (changes == nullptr) return entries_.reset();
  for (const graph::EntityChange& change : *changes) {
    // Labels decide which properties a restricted user sees.
    if (change.kind == graph::EntityChange::Kind::kLabels && context_.view().restriction() != nullptr)
      return entries_.reset();
    entries_->values.erase(Entries::Key(change.entity, change.id, change.key));
    if (entries_->map_of == std::pair(change.entity, change.id)) entries_->map = Value();
  }
}

Value PropertyCache::read(EntityKind entity, uint64_t id, graph::PropertyKeyId key) {
  drop_changed();
  if (entries_ != nullptr) {
    const auto found = entries_->values.find(Entries::Key(entity, id, key));
    if (found != entries_->values.end()) return found->second;
  }
  const graph::GraphView& view = context_.view();
  Value value = entity == EntityKind::kNode ? view.node_property(id, key) : view.relationship_property(id, key);
  if (value.address() != nullptr && value.heap_bytes() >= Entries::kMinBytes)
    entries().keep({entity, id, key}, value, context_.memory().budget() / Entries::kShareOfBudget);
  return value;
}

Value PropertyCache::find_map(EntityKind entity, uint64_t id) {
  drop_changed();
  return entries_ != nullptr && entries_->map_of == std::pair(entity, id) ? entries_->map : Value();
}

void PropertyCache::keep_map(EntityKind entity, uint64_t id, const Value& map) {
  const auto is_long = [](const auto& entry) { return entry.second.heap_bytes() >= Entries::kMinBytes; };
  if (map.as_map().size() < Entries::kMinMapEntries && std::ranges::none_of(map.as_map(), is_long)) return;
  drop_changed();
  entries().map_of = {entity, id};
  entries().map = map;
}

}  // namespace graft::cypher
