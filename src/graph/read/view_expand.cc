// Expansion: neighbours, degrees, relationships between two nodes.

#include <algorithm>

#include "graph/read/open_graph.h"
#include "graph/read/read_set.h"
#include "graph/read/restricted_reads.h"
#include "graph/read/view.h"

namespace graft::graph {

namespace {

bool contains(std::span<const TypeId> types, TypeId type) {
  return types.empty() || std::find(types.begin(), types.end(), type) != types.end();
}

}  // namespace

void GraphView::write_pending_adjacency() const { open_->pending->write_adjacency(); }

void GraphView::note_adjacency(NodeId id, Direction direction, std::span<const TypeId> types) const {
  if (types.empty()) read_set_->read_adjacency(id, direction, kNoToken);
  for (TypeId type : types) read_set_->read_adjacency(id, direction, type);
}

void GraphView::note_between(NodeId from, NodeId to, Direction direction, std::span<const TypeId> types) const {
  if (types.empty()) note_adjacency(from, direction, types);
  bool outgoing = direction == Direction::kOutgoing;
  for (TypeId type : types) read_set_->read_between(outgoing ? from : to, outgoing ? to : from, type);
}

bool NeighbourCursor::open_hub(NeighbourRun* run) {
  hub_type_ = run->type;
  LocalTable tree = direction_ == Direction::kOutgoing ? LocalTable::kHubTreeOut : LocalTable::kHubTreeIn;
  hub_ = TreeCursor(view_->reader(), table_of(view_->meta().generation, tree));
  hub_open_ = more_ = true;
  after_hub_ = at_;
  at_ = end_;
  hub_.seek(HubKey(node_, hub_type_, 0, 0).view());
  return next_hub(run);
}

bool NeighbourCursor::next_hub(NeighbourRun* run) {
  HubKey key(node_, hub_type_, 0, 0);
  LocalTable leaves = direction_ == Direction::kOutgoing ? LocalTable::kHubLeafOut : LocalTable::kHubLeafIn;
  while (hub_.valid() && hub_.key().substr(0, 12) == key.group()) {
    const auto* leaf = reinterpret_cast<const HubLeaf*>(view_->page(leaves, hub_.value()).data());
    hub_.next();
    if (leaf == nullptr || leaf->count == 0) continue;
    run->type = hub_type_;
    run->direction = direction_;
    run->show(leaf->entries());
    return true;
  }
  hub_open_ = false;
  more_ = incoming_;
  at_ = after_hub_;
  return next(run);
}

void GraphView::expand_visible(NodeId id, Direction direction, std::span<const TypeId> types,
                               NeighbourCursor* cursor) const {
  if (cursor->visible_ == nullptr) cursor->visible_ = std::make_shared<VisibleNeighbours>();
  cursor->visible_->open(*restriction_, id, direction, types);
  cursor->view_ = this;
  cursor->at_ = cursor->end_ = nullptr;
  cursor->more_ = true;
}

bool NeighbourCursor::next_part(NeighbourRun* run) {
  if (view_->restriction() != nullptr) return visible_->next(run);
  if (hub_open_) return next_hub(run);
  incoming_ = more_ = false;
  direction_ = Direction::kIncoming;
  AdjacencySection section = adjacency_section(view_->adjacency(node_, direction_), node_);
  at_ = section.begin;
  end_ = section.end;
  return next(run);
}

namespace {

// The pages of the nodes, as far as they can be had without waiting for the disk, which is asked for the others.
void prefetch_pages(const storage::TableReader& table, std::span<const NodeId> ids, const char** pages) {
  const uint64_t* entries[GraphView::kPrefetchNodes];
  for (size_t i = 0; i < ids.size(); ++i) {
    const bool same = i > 0 && adjacency_page(ids[i]) == adjacency_page(ids[i - 1]);
    entries[i] = same ? entries[i - 1] : table.entry(adjacency_page(ids[i]));
  }
  for (size_t i = 0; i < ids.size(); ++i) {
    pages[i] = i > 0 && entries[i] == entries[i - 1] ? pages[i - 1] : table.peek(entries[i]);
    if (pages[i] != nullptr)
      __builtin_prefetch(reinterpret_cast<const uint32_t*>(pages[i]) + (ids[i] & (kRunNodes - 1)));
  }
}

AdjacencySection prefetch_section(const char* page, NodeId id) {
  const AdjacencySection section = adjacency_section({page, page == nullptr ? 0 : kRunDirectoryBytes}, id);
  // Each group's header leads to the next, and even a short section may begin at the end of a cache line.
  const ptrdiff_t last = std::max<ptrdiff_t>(section.end - section.begin, 1) - 1;
  for (const ptrdiff_t offset : {0, 64, 128}) __builtin_prefetch(section.begin + std::min(offset, last));
  return section;
}

uint64_t count_in(AdjacencySection section, std::span<const TypeId> types) {
  uint64_t total = 0;
  for_each_group(section, [&](const AdjacencyGroup& group) {
    bool wanted = types.empty();
    for (const TypeId type : types) wanted |= type == group.type;
    total += wanted ? group.count() : 0;
  });
  return total;
}

}  // namespace

void GraphView::prefetch_adjacency(std::span<const NodeId> ids, Direction direction) const {
  ids = ids.first(std::min(ids.size(), kPrefetchNodes));
  for (bool outgoing : {true, false}) {
    if (direction == (outgoing ? Direction::kIncoming : Direction::kOutgoing)) continue;
    const char* pages[kPrefetchNodes];
    // A transaction's tables move while it writes.
    const LocalTable local = outgoing ? LocalTable::kOut : LocalTable::kIn;
    const storage::TableReader table = open_ != nullptr ? reader_.table(table_of(meta_->generation, local))
                                       : outgoing       ? out_
                                                        : in_;
    prefetch_pages(table, ids, pages);
    for (size_t i = 0; i < ids.size(); ++i) prefetch_section(pages[i], ids[i]);
  }
}

void GraphView::find_sections(std::span<const NodeId> ids, Direction direction, AdjacencySection* out) const {
  const storage::TableReader& table = direction == Direction::kOutgoing ? out_ : in_;
  const char* pages[kPrefetchNodes];
  prefetch_pages(table, ids, pages);
  for (size_t i = 0; i < ids.size(); ++i)
    out[i] = prefetch_section(pages[i] != nullptr ? pages[i] : table.page(adjacency_page(ids[i])).data(), ids[i]);
}

uint64_t GraphView::count_one(NodeId id, Direction direction, std::span<const TypeId> types) const {
  return count_in(adjacency_section(adjacency(id, direction), id), types);
}

void GraphView::add_degrees(std::span<const NodeId> ids, Direction direction, std::span<const TypeId> types,
                            uint64_t* out) const {
  if (total_is_degree(types))
    return add_total_degrees(direction == Direction::kOutgoing ? degrees_out_ : degrees_in_, ids, out);
  AdjacencySection sections[kPrefetchNodes];
  find_sections(ids, direction, sections);
  for (size_t i = 0; i < ids.size(); ++i) out[i] += count_in(sections[i], types);
}

uint64_t GraphView::read_degree(NodeId id, Direction direction, std::span<const TypeId> types) const {
  if (restriction_ != nullptr) return restriction_->degree(id, direction, types);
  if (read_set_ != nullptr) note_adjacency(id, direction, types);
  if (id > kMaxEntityId) return 0;
  if (open_ != nullptr) open_->pending->write_adjacency_of(id);
  uint64_t total = 0;
  if (direction != Direction::kIncoming) total += count_one(id, Direction::kOutgoing, types);
  if (direction != Direction::kOutgoing) total += count_one(id, Direction::kIncoming, types);
  return total;
}

void GraphView::degrees(std::span<const NodeId> ids, Direction direction, std::span<const TypeId> types,
                        std::span<uint64_t> out) const {
  for (size_t from = 0; from < ids.size(); from += kPrefetchNodes) {
    std::span<const NodeId> part = ids.subspan(from, std::min(kPrefetchNodes, ids.size() - from));
    if (!direct_) {
      prefetch_adjacency(part, direction);
      for (size_t i = 0; i < part.size(); ++i)
        out[from + i] = part[i] == kNoId ? 0 : read_degree(part[i], direction, types);
      continue;
    }
    std::fill_n(out.begin() + static_cast<ptrdiff_t>(from), part.size(), 0);
    if (direction != Direction::kIncoming) add_degrees(part, Direction::kOutgoing, types, &out[from]);
    if (direction != Direction::kOutgoing) add_degrees(part, Direction::kIncoming, types, &out[from]);
  }
}

// First all addresses, then all numbers: one memory stall per batch instead of one per node.
void GraphView::add_total_degrees(const storage::TableReader& degrees, std::span<const NodeId> ids, uint64_t* out) {
  storage::PageView pages[kPrefetchNodes];
  for (size_t i = 0; i < ids.size(); ++i) {
    const bool same = i > 0 && degrees_page(ids[i]) == degrees_page(ids[i - 1]);
    pages[i] = same ? pages[i - 1] : degrees.page(degrees_page(ids[i]));
    prefetch_degree(pages[i], degrees_slot(ids[i]));
  }
  for (size_t i = 0; i < ids.size(); ++i) out[i] += degree_in(pages[i], degrees_slot(ids[i]));
}

// Entries for `to` in the list of `from`.
void GraphView::between(NodeId from, NodeId to, Direction direction, std::span<const TypeId> types,
                        std::vector<RelationshipId>* out) const {
  auto collect = [&](const EntryArrays& entries) {
    uint32_t i = entries.lower_bound(to, 0);
    for (; i < entries.count && entries.neighbour(i) == to; ++i) out->push_back(entries.relationship(i));
    return i == entries.count;  // the next leaf may have more
  };
  bool outgoing = direction == Direction::kOutgoing;
  for_each_group(adjacency_section(adjacency(from, direction), from), [&](const AdjacencyGroup& group) {
    if (!contains(types, group.type)) return;
    if (!group.spilled()) {
      collect(group.entries());
      return;
    }
    TreeCursor cursor(reader_,
                      table_of(meta_->generation, outgoing ? LocalTable::kHubTreeOut : LocalTable::kHubTreeIn));
    HubKey key(from, group.type, to, 0);
    for (bool more = cursor.seek_floor(key.view()); more && cursor.key().substr(0, 12) == key.group();
         more = cursor.next()) {
      storage::PageView view = page(outgoing ? LocalTable::kHubLeafOut : LocalTable::kHubLeafIn, cursor.value());
      if (view.data() == nullptr) continue;
      const auto* leaf = reinterpret_cast<const HubLeaf*>(view.data());
      if (!collect(leaf->entries())) break;
    }
  });
}

void GraphView::relationships_between(NodeId from, NodeId to, Direction direction, std::span<const TypeId> types,
                                      std::vector<RelationshipId>* out) const {
  if (restriction_ != nullptr) return restriction_->relationships_between(from, to, direction, types, out);
  out->clear();
  if (from > kMaxEntityId || to > kMaxEntityId) return;
  if (open_ != nullptr) open_->pending->write_adjacency_between(from, to);
  auto one = [&](Direction d) {
    Direction opposite = d == Direction::kOutgoing ? Direction::kIncoming : Direction::kOutgoing;
    if (read_set_ != nullptr) note_between(from, to, d, types);
    // A short list is searched sooner than the other one is fetched.
    const uint64_t own = count_one(from, d, types);
    if (own < kUnspillEntries || own <= count_one(to, opposite, types)) between(from, to, d, types, out);
    else between(to, from, opposite, types, out);
  };
  if (direction != Direction::kIncoming) one(Direction::kOutgoing);
  if (direction != Direction::kOutgoing) one(Direction::kIncoming);
}

}  // namespace graft::graph
