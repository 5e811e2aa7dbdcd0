#include "cypher/executor/seek/key_table.h"

#include <algorithm>

#include "cypher/expression/batch.h"
#include "cypher/functions/operators.h"
#include "graph/read/property_reader.h"
#include "graph/read/unrecorded_counts.h"

namespace graft::cypher {

namespace {

constexpr size_t kKeyEntryBytes = 80;  // with the free slots of a table that has just grown
// Reserved slots are not charged to the statement, and stay empty if many entities share a value.
constexpr uint64_t kMostReservedKeys = 1 << 16;

}  // namespace

KeyTable::KeyTable(QueryContext& context, graph::EntityKind entity, uint32_t label_or_type,
                   std::vector<graph::PropertyKeyId> keys)
    : context_(context),
      entity_(entity),
      label_or_type_(label_or_type),
      keys_(std::move(keys)),
      changes_(context),
      memory_(context) {
  changes_.restart();
  add_all();
}

bool KeyTable::has_room(const QueryContext& context, uint64_t entries) {
  return context.memory().can_grow(entries * kKeyEntryBytes);
}

void KeyTable::add_all() {
  const graph::GraphView& view = context_.view();
  const bool any = label_or_type_ == graph::kNoToken;
  std::vector<uint64_t> ids(kBatchRows);
  if (entity_ == graph::EntityKind::kNode) {
    if (!any)
      entities_.reserve(std::min<uint64_t>(graph::UnrecordedCounts(view).nodes(label_or_type_), kMostReservedKeys));
    const auto cursor = any ? view.scan_nodes() : view.scan_nodes(label_or_type_);
    while (const size_t n = cursor->next(ids)) add_batch(std::span(ids).first(n));
    return;
  }
  const auto cursor = any ? view.scan_relationships() : view.scan_relationships(label_or_type_);
  std::vector<graph::RelationshipCursor::Item> items(kBatchRows);
  while (const size_t n = cursor->next(items)) {
    for (size_t i = 0; i < n; ++i) ids[i] = items[i].id;
    add_batch(std::span(ids).first(n));
  }
}

void KeyTable::add_batch(std::span<const uint64_t> ids) {
  std::vector<std::optional<uint64_t>> hashes(ids.size(), uint64_t{0});
  std::vector<uint64_t> words(ids.size());
  for (const graph::PropertyKeyId key : keys_) {
    std::vector<uint8_t> nulls;
    TextArena texts;
    // The strings may point into a transaction's pages, since nothing is written before they are hashed.
    const auto type =
        graph::PropertyReader(context_.view(), entity_, key, true).read(ids, words.data(), &nulls, &texts);
    if (type == graph::ValueType::kNull) {
      for (const uint64_t id : ids) add(id, hash_of_entity(id));
      return;
    }
    for (size_t i = 0; i < ids.size(); ++i) {
      std::optional<uint64_t>& hash = hashes[i];
      if (!nulls.empty() && nulls[i] != 0) hash.reset();
      if (!hash) continue;
      hash = combine(*hash, type == graph::ValueType::kString ? graph::Value::string(graph::word_string(words[i]))
                                                              : graph::Value::from_word(type, words[i]));
    }
  }
  for (size_t i = 0; i < ids.size(); ++i) add(ids[i], hashes[i]);
}

void KeyTable::add(uint64_t id, std::optional<uint64_t> hash) {
  context_.tick();
  if (!hash) return;
  auto& ids = entities_[*hash];
  if (!ids.empty() && ids.back() == id) return;
  memory_.charge(ids.empty() ? kKeyEntryBytes : sizeof(id));
  ids.push_back(id);
}

bool KeyTable::is_member(uint64_t id) const {
  const graph::GraphView& view = context_.view();
  if (entity_ == graph::EntityKind::kNode)
    return label_or_type_ == graph::kNoToken ? view.node_exists(id) : view.has_label(id, label_or_type_);
  const graph::TypeId type = view.relationship(id).type;
  return type != graph::kNoToken && (label_or_type_ == graph::kNoToken || type == label_or_type_);
}

// Values that are equal get the same hash; a byte array equals the list of its numbers.
uint64_t KeyTable::combine(uint64_t hash, const graph::Value& value) const {
  return (hash ^ hash_equivalent(value)) * 0x9E3779B97F4A7C15ull + (hash >> 29);
}

std::optional<uint64_t> KeyTable::hash_of_entity(uint64_t id) const {
  const graph::GraphView& view = context_.view();
  uint64_t hash = 0;
  for (const graph::PropertyKeyId key : keys_) {
    const graph::Value value =
        entity_ == graph::EntityKind::kNode ? view.node_property(id, key) : view.relationship_property(id, key);
    if (value.is_null()) return std::nullopt;
    hash = combine(hash, value);
  }
  return hash;
}

bool KeyTable::catch_up() {
  using Kind = graph::EntityChange::Kind;
  const std::vector<graph::EntityChange>* changes = changes_.next();
  if (changes == nullptr || !has_room(context_, 0)) return false;
  // The labels of a node decide which of its relationships a restricted user sees.
  const bool depends_on_ends = entity_ == graph::EntityKind::kRelationship && context_.view().restriction() != nullptr;
  for (const graph::EntityChange& change : *changes) {
    context_.tick();
    if (change.kind == Kind::kLabels && depends_on_ends) return false;
    const bool may_match = change.kind == Kind::kLabels || std::ranges::count(keys_, change.key) > 0;
    if (change.entity == entity_ && may_match && is_member(change.id)) add(change.id, hash_of_entity(change.id));
  }
  return true;
}

bool KeyTable::find(std::span<const graph::Value> values, uint64_t most, std::vector<uint64_t>* out) {
  uint64_t hash = 0;
  for (const graph::Value& value : values) hash = combine(hash, value);
  out->clear();
  const auto found = entities_.find(hash);
  if (found == entities_.end()) return true;
  auto& ids = found->second;
  if (ids.size() > most) return false;
  std::ranges::sort(ids);
  for (const uint64_t id : ids) {
    context_.tick();
    if ((out->empty() || out->back() != id) && is_member(id) && hash_of_entity(id) == hash) out->push_back(id);
  }
  ids.assign(out->begin(), out->end());
  return true;
}

}  // namespace graft::cypher
