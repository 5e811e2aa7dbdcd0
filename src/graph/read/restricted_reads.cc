#include "graph/read/restricted_reads.h"

#include <algorithm>

#include "base/work_meter.h"
#include "graph/read/later_labels.h"

namespace graft::graph {

RestrictedReads::RestrictedReads(GraphView everything, std::shared_ptr<const ReadAccess> access)
    : all_(std::move(everything)),
      access_(std::move(access)),
      filter_(access_->filter(all_.catalog_data())),
      catalog_(*this, false),
      planning_catalog_(*this, true) {
  if (all_.is_version()) return;
  // A rule has no effect until its name exists. The look-up records a missing name, whose first use then conflicts.
  for (const AccessRule& rule : access_->rules()) {
    if (rule.name.empty()) continue;
    if (rule.kind == EntityKind::kNode) all_.catalog().label(rule.name);
    else all_.catalog().type(rule.name);
  }
}

bool RestrictedReads::covers(const TokenPrivilege& privilege, NodeId id, const std::vector<LabelId>& labels) const {
  if (!privilege.covers(labels)) return false;
  const std::vector<LabelId>* later = access_->later_labels() == nullptr ? nullptr : access_->later_labels()->find(id);
  return later == nullptr || (LaterLabels::is_unknown(*later) ? privilege.covers_all() : privilege.covers(*later));
}

// In the past, a node may have lost that label since.
bool RestrictedReads::covers_all_with(const TokenPrivilege& privilege, LabelId label) const {
  return access_->later_labels() == nullptr ? privilege.covers_all_with(label) : privilege.covers_all();
}

const std::vector<LabelId>* RestrictedReads::label_set(NodeId id) const {
  const std::vector<LabelId>* labels = all_.label_set(id);
  return labels != nullptr && covers(filter().traverse(EntityKind::kNode), id, *labels) ? labels : nullptr;
}

bool RestrictedReads::sees_node(NodeId id) const {
  return filter().traverse(EntityKind::kNode).covers_all() ? all_.node_exists(id) : label_set(id) != nullptr;
}

bool RestrictedReads::sees(const RelationshipRecord& record) const {
  if (record.type == kNoToken || !filter().traverse(EntityKind::kRelationship).covers(record.type)) return false;
  return filter().traverse(EntityKind::kNode).covers_all() || (sees_node(record.start) && sees_node(record.end));
}

bool RestrictedReads::sees_property(EntityKind kind, uint64_t id, PropertyKeyId key) const {
  const TokenPrivilege& read = filter().read(kind, key);
  if (read.covers_all() && filter().traverse(kind).covers_all() &&
      (kind == EntityKind::kNode || filter().traverse(EntityKind::kNode).covers_all()))
    return true;
  if (kind == EntityKind::kNode) {
    const std::vector<LabelId>* labels = label_set(id);
    return labels != nullptr && covers(read, id, *labels);
  }
  const RelationshipRecord record = all_.relationship(id);
  return sees(record) && read.covers(record.type);
}

bool RestrictedReads::sees_all_of(const IndexDefinition& index) const {
  const bool nodes = index.entity == EntityKind::kNode;
  if (!nodes && !filter().traverse(EntityKind::kNode).covers_all()) return false;
  auto covers_index = [&](const TokenPrivilege& privilege) {
    return std::all_of(index.labels_or_types.begin(), index.labels_or_types.end(), [&](uint32_t token) {
      return nodes ? covers_all_with(privilege, token) : privilege.covers(token);
    });
  };
  return covers_index(filter().traverse(index.entity)) &&
         std::all_of(index.keys.begin(), index.keys.end(),
                     [&](PropertyKeyId key) { return covers_index(filter().read(index.entity, key)); });
}

Value RestrictedReads::property(EntityKind kind, uint64_t id, PropertyKeyId key) const {
  if (!sees_property(kind, id, key)) return Value();
  return kind == EntityKind::kNode ? all_.node_property(id, key) : all_.relationship_property(id, key);
}

PropertyList RestrictedReads::properties(EntityKind kind, uint64_t id) const {
  PropertyList list = kind == EntityKind::kNode ? all_.node_properties(id) : all_.relationship_properties(id);
  std::erase_if(list, [&](const auto& property) { return !sees_property(kind, id, property.first); });
  return list;
}

void RestrictedReads::property_batch(EntityKind kind, std::span<const uint64_t> ids, PropertyKeyId key,
                                     std::span<Value> out, const std::function<void(const Value&)>& on_boxed) const {
  all_.property_batch(kind, ids, key, out, on_boxed);
  for (size_t i = 0; i < ids.size(); ++i)
    if (!out[i].is_null() && !sees_property(kind, ids[i], key)) out[i] = Value();
}

uint64_t RestrictedReads::degree(NodeId id, Direction direction, std::span<const TypeId> types, uint64_t enough) const {
  if (!sees_node(id)) return 0;
  const bool sees_all_nodes = filter().traverse(EntityKind::kNode).covers_all();
  uint64_t total = 0;
  NeighbourCursor cursor;
  all_.expand(id, direction, types, &cursor);
  for (NeighbourRun run; total < enough && cursor.next(&run);) {
    if (!filter().traverse(EntityKind::kRelationship).covers(run.type)) continue;
    if (sees_all_nodes) {
      total += run.count;
      continue;
    }
    uint32_t i = 0;
    for (; i < run.count && total < enough; ++i) total += sees_node(run.neighbour(i)) ? 1 : 0;
    WorkMeter::steps(i);
  }
  return total;
}

void RestrictedReads::relationships_between(NodeId from, NodeId to, Direction direction, std::span<const TypeId> types,
                                            std::vector<RelationshipId>* out) const {
  all_.relationships_between(from, to, direction, types, out);
  WorkMeter::steps(out->size());
  std::erase_if(*out, [&](RelationshipId id) { return !sees_relationship(id); });
}

namespace {

template <class Item, class Cursor>
uint64_t count(Cursor& cursor) {
  uint64_t total = 0;
  Item some[256];
  while (size_t n = cursor.next(some)) total += n;
  return total;
}

}  // namespace

uint64_t RestrictedReads::node_count() const {
  const TokenPrivilege& traverse = filter().traverse(EntityKind::kNode);
  if (traverse.covers_all()) return all_.node_count();
  return traverse.covers_none() ? 0 : count<NodeId>(*visible_nodes(all_.scan_nodes()));
}

uint64_t RestrictedReads::node_count(LabelId label) const {
  const TokenPrivilege& traverse = filter().traverse(EntityKind::kNode);
  if (covers_all_with(traverse, label)) return all_.node_count(label);
  return traverse.denies(label) || traverse.covers_none() ? 0 : count<NodeId>(*visible_nodes(all_.scan_nodes(label)));
}

uint64_t RestrictedReads::relationship_count() const {
  const TokenPrivilege& traverse = filter().traverse(EntityKind::kRelationship);
  if (traverse.covers_none() || filter().traverse(EntityKind::kNode).covers_none()) return 0;
  if (traverse.covers_all() && filter().traverse(EntityKind::kNode).covers_all()) return all_.relationship_count();
  return count<RelationshipCursor::Item>(*visible_relationships(all_.scan_relationships()));
}

uint64_t RestrictedReads::relationship_count(TypeId type) const {
  if (!filter().traverse(EntityKind::kRelationship).covers(type)) return 0;
  if (filter().traverse(EntityKind::kNode).covers_all()) return all_.relationship_count(type);
  return count<RelationshipCursor::Item>(*visible_relationships(all_.scan_relationships(type)));
}

uint64_t RestrictedReads::relationship_count(LabelId label, TypeId type, Direction direction) const {
  if (!filter().traverse(EntityKind::kRelationship).covers(type) || filter().traverse(EntityKind::kNode).denies(label))
    return 0;
  if (filter().traverse(EntityKind::kNode).covers_all()) return all_.relationship_count(label, type, direction);
  uint64_t total = 0;
  auto cursor = visible_relationships(all_.scan_relationships(type));
  RelationshipCursor::Item some[256];
  while (size_t n = cursor->next(some)) {
    for (const RelationshipCursor::Item& item : std::span(some).first(n)) {
      if (direction != Direction::kIncoming && all_.has_label(item.start, label)) ++total;
      if (direction != Direction::kOutgoing && all_.has_label(item.end, label)) ++total;
    }
  }
  return total;
}

}  // namespace graft::graph
