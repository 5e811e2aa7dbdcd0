#pragma once

// A hash index that lives as long as one operator: the entities of a label or type by the values of some properties.
// A scan builds the table, so the read set is that of a scan. The table reflects the statement's own writes.

#include <absl/container/flat_hash_map.h>
#include <absl/container/inlined_vector.h>

#include <optional>
#include <span>
#include <vector>

#include "cypher/runtime/change_feed.h"
#include "cypher/runtime/query_context.h"

namespace graft::cypher {

class KeyTable {
 public:
  // Reads all entities with the label or type. With kNoToken, the table covers every entity.
  KeyTable(QueryContext& context, graph::EntityKind entity, uint32_t label_or_type,
           std::vector<graph::PropertyKeyId> keys);

  // Returns whether the statement's memory budget has room for that many further entries.
  static bool has_room(const QueryContext& context, uint64_t entries);

  // Applies the transaction's writes; call before find(). If the result is false, the caller must drop the table.
  bool catch_up();
  // Sets *out to the entities whose properties may equal the values, by ascending id. False: there may be more than
  // `most`.
  bool find(std::span<const graph::Value> values, uint64_t most, std::vector<uint64_t>* out);

 private:
  void add_all();
  void add_batch(std::span<const uint64_t> ids);
  void add(uint64_t id, std::optional<uint64_t> hash);
  bool is_member(uint64_t id) const;
  std::optional<uint64_t> hash_of_entity(uint64_t id) const;  // nullopt if the entity lacks a key property
  uint64_t combine(uint64_t hash, const graph::Value& value) const;

  QueryContext& context_;
  const graph::EntityKind entity_;
  const uint32_t label_or_type_;
  const std::vector<graph::PropertyKeyId> keys_;
  ChangeFeed changes_;
  MemoryAccount memory_;
  // By hash. An entity that changes is added again; find() removes the entries that have become wrong.
  absl::flat_hash_map<uint64_t, absl::InlinedVector<uint64_t, 2>> entities_;
};

}  // namespace graft::cypher
