// Cursors that skip data hidden from the user.

#include <algorithm>

#include "base/work_meter.h"
#include "graph/read/restricted_reads.h"

namespace graft::graph {

namespace {

// Asks for more until something is left of it or the end is reached.
template <class Cursor, class Item, class Keep>
size_t next_kept(Cursor& all, std::span<Item> out, Keep&& keep) {
  while (size_t n = all.next(out)) {
    WorkMeter::steps(n);
    auto end = std::remove_if(out.begin(), out.begin() + static_cast<ptrdiff_t>(n),
                              [&](const Item& item) { return !keep(item); });
    if (end != out.begin()) return static_cast<size_t>(end - out.begin());
  }
  return 0;
}

class VisibleNodes final : public NodeCursor {
 public:
  VisibleNodes(const RestrictedReads& reads, std::unique_ptr<NodeCursor> all) : reads_(reads), all_(std::move(all)) {}
  size_t next(std::span<NodeId> out) override {
    return next_kept(*all_, out, [&](NodeId id) { return reads_.sees_node(id); });
  }

 private:
  const RestrictedReads& reads_;
  const std::unique_ptr<NodeCursor> all_;
};

class VisibleRelationships final : public RelationshipCursor {
 public:
  VisibleRelationships(const RestrictedReads& reads, std::unique_ptr<RelationshipCursor> all)
      : reads_(reads), all_(std::move(all)) {}
  size_t next(std::span<Item> out) override {
    return next_kept(*all_, out, [&](const Item& item) { return reads_.sees_relationship(item.id); });
  }

 private:
  const RestrictedReads& reads_;
  const std::unique_ptr<RelationshipCursor> all_;
};

// An entry counts only if all of its values may be read: otherwise there would be none.
class VisibleEntries final : public NodeCursor {
 public:
  VisibleEntries(const RestrictedReads& reads, const IndexDefinition& index, std::unique_ptr<NodeCursor> all)
      : reads_(reads), kind_(index.entity), keys_(index.keys), all_(std::move(all)) {}
  size_t next(std::span<uint64_t> out) override {
    return next_kept(*all_, out, [&](uint64_t id) {
      return std::all_of(keys_.begin(), keys_.end(),
                         [&](PropertyKeyId key) { return reads_.sees_property(kind_, id, key); });
    });
  }

 private:
  const RestrictedReads& reads_;
  const EntityKind kind_;
  const std::vector<PropertyKeyId> keys_;
  const std::unique_ptr<NodeCursor> all_;
};

}  // namespace

std::unique_ptr<NodeCursor> RestrictedReads::visible_nodes(std::unique_ptr<NodeCursor> all) const {
  if (filter().traverse(EntityKind::kNode).covers_all()) return all;
  return std::make_unique<VisibleNodes>(*this, std::move(all));
}

std::unique_ptr<RelationshipCursor> RestrictedReads::visible_relationships(
    std::unique_ptr<RelationshipCursor> all) const {
  return std::make_unique<VisibleRelationships>(*this, std::move(all));
}

std::unique_ptr<NodeCursor> RestrictedReads::visible_entries(IndexId id, std::unique_ptr<NodeCursor> all) const {
  const IndexDefinition* index = all_.catalog_data().index(id);
  if (index == nullptr || sees_all_of(*index)) return all;
  return std::make_unique<VisibleEntries>(*this, *index, std::move(all));
}

void VisibleNeighbours::open(const RestrictedReads& reads, NodeId id, Direction direction,
                             std::span<const TypeId> types) {
  reads_ = reads.sees_node(id) ? &reads : nullptr;
  if (reads_ != nullptr) reads.everything().expand(id, direction, types, &all_);
}

bool VisibleNeighbours::next(NeighbourRun* run) {
  if (reads_ == nullptr) return false;
  NeighbourRun all;
  while (all_.next(&all)) {
    if (!reads_->filter().traverse(EntityKind::kRelationship).covers(all.type)) continue;
    if (reads_->filter().traverse(EntityKind::kNode).covers_all()) {
      *run = all;
      return true;
    }
    WorkMeter::steps(all.count);
    neighbours_.clear();
    relationships_.clear();
    for (uint32_t i = 0; i < all.count; ++i) {
      if (!reads_->sees_node(all.neighbour(i))) continue;
      neighbours_.push_back(all.neighbour(i));
      relationships_.push_back(all.relationship(i));
    }
    if (neighbours_.empty()) continue;
    *run = {.type = all.type,
            .direction = all.direction,
            .count = static_cast<uint32_t>(neighbours_.size()),
            .wide = true,
            .neighbours = reinterpret_cast<const char*>(neighbours_.data()),
            .relationships = reinterpret_cast<const char*>(relationships_.data())};
    return true;
  }
  return false;
}

}  // namespace graft::graph
