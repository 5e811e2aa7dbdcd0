#pragma once

// Serves the reads of a restricted GraphView: reads everything and filters out hidden data. Results match a graph with
// that data deleted: hidden nodes, relationships that are hidden or lead to a hidden node, and hidden properties.
// Counts are computed by scanning unless the stored ones are known to be right.
//
// In the past, a node and its properties must be visible by its later labels too (later_labels.h).
//
// Reads are recorded by the unrestricted view, and include the labels on which the visibility of a node depends.

#include <memory>
#include <span>
#include <vector>

#include "graph/read/read_access.h"
#include "graph/read/restricted_catalog.h"
#include "graph/read/view.h"

namespace graft::graph {

class RestrictedReads {
 public:
  RestrictedReads(GraphView everything, std::shared_ptr<const ReadAccess> access);

  const GraphView& everything() const { return all_; }
  const std::shared_ptr<const ReadAccess>& access() const { return access_; }
  const Catalog& catalog() const { return catalog_; }
  const Catalog& planning_catalog() const { return planning_catalog_; }

  const std::vector<LabelId>* label_set(NodeId id) const;  // null: missing or hidden
  bool sees_node(NodeId id) const;
  bool sees(const RelationshipRecord& record) const;
  bool sees_relationship(RelationshipId id) const { return sees(all_.relationship(id)); }
  bool sees_property(EntityKind kind, uint64_t id, PropertyKeyId key) const;  // with the entity itself
  // Whether nothing of an index's entries is hidden.
  bool sees_all_of(const IndexDefinition& index) const;

  Value property(EntityKind kind, uint64_t id, PropertyKeyId key) const;
  PropertyList properties(EntityKind kind, uint64_t id) const;
  void property_batch(EntityKind kind, std::span<const uint64_t> ids, PropertyKeyId key, std::span<Value> out,
                      const std::function<void(const Value&)>& on_boxed) const;

  std::unique_ptr<NodeCursor> visible_nodes(std::unique_ptr<NodeCursor> all) const;
  std::unique_ptr<RelationshipCursor> visible_relationships(std::unique_ptr<RelationshipCursor> all) const;
  std::unique_ptr<NodeCursor> visible_entries(IndexId index, std::unique_ptr<NodeCursor> all) const;

  // Every relationship has to be looked at, so counting stops once the result is at least `enough`.
  uint64_t degree(NodeId id, Direction direction, std::span<const TypeId> types, uint64_t enough = UINT64_MAX) const;
  void relationships_between(NodeId from, NodeId to, Direction direction, std::span<const TypeId> types,
                             std::vector<RelationshipId>* out) const;

  uint64_t node_count() const;
  uint64_t node_count(LabelId label) const;
  uint64_t relationship_count() const;
  uint64_t relationship_count(TypeId type) const;
  uint64_t relationship_count(LabelId label, TypeId type, Direction direction) const;

  // A transaction may have changed the catalog since the last call.
  const AccessFilter& filter() const {
    const CatalogData& catalog = all_.catalog_data();
    if (filter_->revision() != catalog.revision()) [[unlikely]]
      filter_ = access_->filter(catalog);
    return *filter_;
  }

 private:
  bool covers(const TokenPrivilege& privilege, NodeId id, const std::vector<LabelId>& labels) const;
  bool covers_all_with(const TokenPrivilege& privilege, LabelId label) const;

  const GraphView all_;
  const std::shared_ptr<const ReadAccess> access_;
  mutable std::shared_ptr<const AccessFilter> filter_;
  const RestrictedCatalog catalog_, planning_catalog_;
};

// The runs of one node without hidden neighbours and relationships: copies, valid until the next one.
class VisibleNeighbours {
 public:
  void open(const RestrictedReads& reads, NodeId id, Direction direction, std::span<const TypeId> types);
  bool next(NeighbourRun* run);

 private:
  const RestrictedReads* reads_ = nullptr;
  NeighbourCursor all_;
  std::vector<uint64_t> neighbours_, relationships_;
};

}  // namespace graft::graph
