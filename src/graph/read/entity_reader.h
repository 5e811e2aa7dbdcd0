#pragma once

// Reads whole nodes and relationships for results: as GraphView does, with its read set and restriction, but a page at
// a time and without copies.

#include <optional>
#include <span>
#include <vector>

#include "graph/pages/entity_cells.h"
#include "graph/read/view.h"

namespace graft::graph {

struct StoredProperty {
  PropertyKeyId key;
  StoredValue value;
};

// The view must outlive the reader, and the view's transaction must not write meanwhile. Answers are valid until the
// next call.
class EntityReader {
 public:
  explicit EntityReader(const GraphView& view) : view_(view) {}

  const GraphView& view() const { return view_; }
  std::span<const LabelId> labels(NodeId id) const;
  std::span<const StoredProperty> properties(EntityKind kind, uint64_t id);  // in the order of the keys

 private:
  const GraphView& view_;
  std::optional<EntityCells> nodes_, relationships_;
  absl::InlinedVector<StoredProperty, 16> properties_;
};

}  // namespace graft::graph
