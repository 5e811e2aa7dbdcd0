// The part of GraphWriter that reads and writes property values.

#include "graph/catalog/schema_lookup.h"
#include "graph/pages/entity_cells.h"
#include "graph/pages/property_writer.h"
#include "graph/write/writer.h"

namespace graft::graph {

void GraphWriter::set_property(EntityKind kind, uint64_t id, PropertyKeyId key, const Value& old, const Value& value) {
  if (catalog().lookup().is_indexed(kind, key)) update_indexes(kind, id, key, old, value);
  PropertyWriter(fork(), graph_.meta.generation, kind, key, packer()).write(id, value);
  if (!old.is_null()) graph_.meta.sums.properties -= property_item(kind, id, key, old);
  if (!value.is_null()) graph_.meta.sums.properties += property_item(kind, id, key, value);
}

void GraphWriter::insert_properties(EntityKind kind, PropertyKeyId key, const ColumnValues& values) {
  PropertyWriter(fork(), graph_.meta.generation, kind, key, packer()).insert(values);
  for (const auto& [id, value] : values) graph_.meta.sums.properties += property_item(kind, id, key, value);
}

Value GraphWriter::property(EntityKind kind, uint64_t id, PropertyKeyId key) const {
  return ColumnReader(reader(), graph_.meta.generation, kind, key).get(id);
}

bool GraphWriter::has_property(EntityKind kind, uint64_t id, PropertyKeyId key) const {
  return ColumnReader(reader(), graph_.meta.generation, kind, key).has(id);
}

size_t GraphWriter::long_value_bytes(EntityKind kind, uint64_t id, PropertyKeyId key) const {
  const storage::PageView value = reader().page(long_value_table(graph_.meta.generation, kind, key), id);
  return CompressedValue::is_one(value) ? CompressedValue(value).plain_size() : value.size();
}

std::vector<PropertyKeyId> GraphWriter::property_keys(EntityKind kind, uint64_t id) const {
  absl::InlinedVector<PropertyKeyId, 64> keys;
  EntityCells(reader(), graph_.meta.generation, kind).for_each_cell(id, [&](PropertyKeyId key, const StoredValue&) {
    keys.push_back(key);
  });
  return {keys.begin(), keys.end()};
}

}  // namespace graft::graph
