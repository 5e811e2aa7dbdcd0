#include "graph/read/entity_reader.h"

#include "graph/read/restricted_reads.h"

namespace graft::graph {

std::span<const LabelId> EntityReader::labels(NodeId id) const {
  const std::vector<LabelId>* set = view_.label_set(id);
  return set == nullptr ? std::span<const LabelId>() : *set;
}

std::span<const StoredProperty> EntityReader::properties(EntityKind kind, uint64_t id) {
  const GraphView& all = view_.everything();
  all.record_property_reads(kind, {&id, 1}, kNoToken);
  if (id > kMaxEntityId) return {};
  std::optional<EntityCells>& cells = kind == EntityKind::kNode ? nodes_ : relationships_;
  if (!cells) cells.emplace(all.reader(), all.meta().generation, kind);
  const RestrictedReads* const restriction = view_.restriction();
  properties_.resize(0);  // clear() would free the memory
  cells->for_each(id, [&](PropertyKeyId key, const StoredValue& value) {
    if (restriction == nullptr || restriction->sees_property(kind, id, key)) properties_.push_back({key, value});
  });
  return properties_;
}

}  // namespace graft::graph
