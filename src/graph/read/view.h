#pragma once

// Reading a graph: one version, or a transaction's own fork. Cypher reads through nothing else.

#include <cstdint>
#include <functional>
#include <memory>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "graph/catalog/catalog.h"
#include "graph/pages/adjacency.h"
#include "graph/pages/degrees.h"
#include "graph/pages/layout.h"
#include "graph/value/ids.h"
#include "graph/value/value.h"
#include "storage/store.h"

namespace graft::graph {

class CatalogData;
class ReadSet;
class GraphView;
struct OpenGraph;
class LabelSets;
class ReadAccess;
class RestrictedReads;
class UnrecordedCounts;
class VisibleNeighbours;

struct RelationshipRecord {
  TypeId type = kNoToken;
  NodeId start = kNoId;
  NodeId end = kNoId;
};

// Neighbours of one node in one direction and of one type, straight from a page: no copy.
// Sorted by (neighbour, relationship). Valid until the view's next mutation.
struct NeighbourRun {
  TypeId type = kNoToken;
  Direction direction = Direction::kOutgoing;  // never kBoth
  uint32_t count = 0;
  bool wide = false;  // 8-byte ids instead of 4-byte ones
  const char* neighbours = nullptr;
  const char* relationships = nullptr;  // null: they count up from first_relationship
  uint32_t first_relationship = 0;

  NodeId neighbour(uint32_t i) const { return load(neighbours, i); }
  RelationshipId relationship(uint32_t i) const {
    return relationships == nullptr ? first_relationship + i : load(relationships, i);
  }
  [[gnu::always_inline]] void show(const EntryArrays& entries) {
    count = entries.count;
    wide = entries.wide;
    neighbours = entries.neighbours;
    relationships = entries.relationships;
    first_relationship = entries.first_relationship;
  }

 private:
  uint64_t load(const char* p, uint32_t i) const {
    return wide ? reinterpret_cast<const uint64_t*>(p)[i] : reinterpret_cast<const uint32_t*>(p)[i];
  }
};

// Steps over all runs of one node. Reusable for the next node without allocation: see GraphView::expand. A long list
// comes as many runs of the same type.
class NeighbourCursor {
 public:
  [[gnu::always_inline]] bool next(NeighbourRun* run) {
    while (at_ != end_) {
      const auto* group = reinterpret_cast<const AdjacencyGroup*>(at_);
      at_ += group->bytes();
      if (!wanted(group->type)) continue;
      run->type = group->type;
      run->direction = direction_;
      if (group->spilled()) [[unlikely]]
        return open_hub(run);
      run->show(group->entries());
      return true;
    }
    return more_ && next_part(run);
  }

 private:
  friend class GraphView;
  bool wanted(TypeId type) const {
    if (types_.empty()) return true;
    for (TypeId t : types_)
      if (t == type) return true;
    return false;
  }
  bool open_hub(NeighbourRun* run);  // the spilled group just before at_
  bool next_hub(NeighbourRun* run);
  bool next_part(NeighbourRun* run);  // the rest of a hub, the other direction, or what a restricted view shows

  const char* at_ = nullptr;
  const char* end_ = nullptr;
  const char* after_hub_ = nullptr;  // where to continue after the open hub
  std::span<const TypeId> types_;
  Direction direction_ = Direction::kOutgoing;
  bool more_ = false;  // a hub is open, or incoming_ is still to come
  bool incoming_ = false;
  bool hub_open_ = false;
  NodeId node_ = kNoId;
  TypeId hub_type_ = kNoToken;
  const GraphView* view_ = nullptr;
  TreeCursor hub_;
  std::shared_ptr<VisibleNeighbours> visible_;  // only with a restricted view
};

// Cursors of scans and index look-ups. The view must outlive them. In a transaction they stay safe while it writes:
// writes made after the cursor was opened may or may not show; an entity appears at most once, unless one of its index
// keys changed meanwhile.
class NodeCursor {
 public:
  virtual ~NodeCursor() = default;
  virtual size_t next(std::span<NodeId> out) = 0;  // 0: end
};

class RelationshipCursor {
 public:
  virtual ~RelationshipCursor() = default;
  struct Item {
    RelationshipId id;
    NodeId start, end;
  };
  virtual size_t next(std::span<Item> out) = 0;  // 0: end
};

// A bound of an index range over the first keys of the index.
struct IndexBound {
  std::vector<Value> values;
  bool inclusive = true;
};

// Only a GraphView makes this proof that a read of an index is in the read set. A search that takes the index's pages
// itself, instead of a cursor of the view, demands the proof.
class RecordedRead {
  friend class GraphView;
  explicit RecordedRead() = default;
};

using PropertyList = std::vector<std::pair<PropertyKeyId, Value>>;

class GraphView {  // many methods: every read passes here, so that read sets and restrictions miss none
 public:
  // Reads the database that `version` is bound to, pinning it. No read set.
  explicit GraphView(storage::VersionRef version);
  // Reads a transaction's own state so far: see GraphTransaction::view.
  GraphView(const OpenGraph& graph, std::shared_ptr<ReadSet> read_set);

  // The same graph without the data that `access` hides: results match a copy with that data deleted. This view must be
  // unrestricted. Null: everything. See read_access.h.
  GraphView restricted(std::shared_ptr<const ReadAccess> access) const;
  std::shared_ptr<const ReadAccess> access() const;
  // This view without its restriction, for the parts of a statement that users do not see: planning and schema effects.
  const GraphView& everything() const;
  // This view without its read set, for planning. It keeps the restriction.
  GraphView unrecorded() const;

  // False: a transaction's state, whose pages change and whose reads may be recorded. Only one thread may read that.
  bool is_version() const { return open_ == nullptr; }
  DatabaseNo database() const;
  // The version that is read, or on which the transaction began. It may be bound to another database.
  const storage::VersionRef& version() const;
  // Above all ids, except those of entities that this transaction has created.
  uint64_t id_limit(EntityKind entity) const {
    return (entity == EntityKind::kNode ? meta_->next_node_block : meta_->next_relationship_block) << kSlotBits;
  }

  const Catalog& catalog() const;
  // For planning, which affects how a query is answered but not its answer. Not recorded in the read set.
  const Catalog& planning_catalog() const;

  bool node_exists(NodeId id) const;
  bool relationship_exists(RelationshipId id) const;
  std::vector<LabelId> labels(NodeId id) const;  // sorted by id; empty for a missing node
  bool has_label(NodeId id, LabelId label) const;
  RelationshipRecord relationship(RelationshipId id) const;  // type kNoToken: missing

  Value node_property(NodeId id, PropertyKeyId key) const;  // null when absent
  Value relationship_property(RelationshipId id, PropertyKeyId key) const;
  PropertyList node_properties(NodeId id) const;
  PropertyList relationship_properties(RelationshipId id) const;
  // One key of many entities: columns are looked up once per block. out.size() == ids.size(); kNoId yields null.
  // `on_boxed` gets each value that takes memory as soon as it is decoded, and may throw.
  void property_batch(EntityKind kind, std::span<const uint64_t> ids, PropertyKeyId key, std::span<Value> out,
                      const std::function<void(const Value&)>& on_boxed = nullptr) const;
  // Asks the disk for one key of the first few dozen entities, without waiting. Not recorded in the read set.
  void prefetch_property(EntityKind kind, std::span<const uint64_t> ids, PropertyKeyId key) const;

  std::unique_ptr<NodeCursor> scan_nodes(IdRange ids = {}) const;
  std::unique_ptr<NodeCursor> scan_nodes(LabelId label, IdRange ids = {}) const;
  // Cuts the scan of a label or type (kNoToken: all) into about this many ranges of equal size, in its order.
  std::vector<IdRange> split_scan(EntityKind entity, uint32_t label_or_type, uint64_t parts) const;
  // Appends to *out the entities with a label or type, from the next `most` of their blocks, starting at `from`.
  // Returns where to continue, or kNoId. For long walks over many transactions; not recorded in the read set, and not
  // for restricted views.
  uint64_t scan_from(EntityKind entity, uint32_t label_or_type, uint64_t from, uint64_t most,
                     std::vector<uint64_t>* out) const;
  // About `wanted` of the entities with a label or type (kNoToken: of all), spread evenly over them, without the hidden
  // ones. The same on the same graph. Reads few blocks, however many there are. Not recorded in the read set.
  std::vector<uint64_t> sample(EntityKind entity, uint32_t label_or_type, size_t wanted) const;
  std::unique_ptr<RelationshipCursor> scan_relationships(IdRange ids = {}) const;
  std::unique_ptr<RelationshipCursor> scan_relationships(TypeId type, IdRange ids = {}) const;

  // Positions the cursor on the runs of `id`; types empty: all. A self-loop appears once per direction.
  void expand(NodeId id, Direction direction, std::span<const TypeId> types, NeighbourCursor* cursor) const;
  uint64_t degree(NodeId id, Direction direction, std::span<const TypeId> types) const {
    if (!total_is_degree(types)) [[unlikely]]
      return read_degree(id, direction, types);
    uint64_t total = 0;
    if (direction != Direction::kIncoming) total += total_degree(degrees_out_, id);
    if (direction != Direction::kOutgoing) total += total_degree(degrees_in_, id);
    return total;
  }
  // Degrees of many nodes, as by degree(), but with overlapping cache misses: use it to count the results of an
  // expansion. out.size() == ids.size(). Ids that do not exist, including kNoId, have degree 0.
  void degrees(std::span<const NodeId> ids, Direction direction, std::span<const TypeId> types,
               std::span<uint64_t> out) const;
  // Prefetches the memory that expanding these nodes will read: call it before expanding a few dozen nodes, which then
  // takes a half to a third of the time. Looks at no more than kPrefetchNodes. Not recorded in the read set.
  static constexpr size_t kPrefetchNodes = 64;
  void prefetch_adjacency(std::span<const NodeId> ids, Direction direction) const;
  // Relationships from `from` to `to` (direction as seen from `from`); scans the smaller list, or searches it.
  void relationships_between(NodeId from, NodeId to, Direction direction, std::span<const TypeId> types,
                             std::vector<RelationshipId>* out) const;

  // Exact matches of a prefix of the index's keys. Ids are node or relationship ids by the index's entity kind.
  std::unique_ptr<NodeCursor> index_seek(IndexId index, std::span<const Value> values) const;
  // Many such seeks with `width` values each, made in the order of the index. Appends the matches of the i-th to *ids,
  // up to (*ends)[i]. A seek with over `most` matches or a very long key gets kNoId instead, and is left to index_seek.
  // A restricted view answers none, and appends nothing.
  void index_seeks(IndexId index, std::span<const Value> values, size_t width, size_t most, std::vector<uint64_t>* ids,
                   std::vector<uint32_t>* ends) const;
  // In index order (ascending or descending). Null bounds are open. With at least one bound, only values of the bound's
  // type are returned, as Cypher compares (all numbers are one type; NaN is excluded); without bounds, all values. For
  // a string prefix see index_prefix.
  std::unique_ptr<NodeCursor> index_range(IndexId index, const IndexBound* lower, const IndexBound* upper,
                                          bool descending) const;
  std::unique_ptr<NodeCursor> index_prefix(IndexId index, std::string_view prefix) const;

  // Exact counts, which take constant time unless the view is restricted. Like every read, a count is recorded in the
  // read set. A planner takes its counts from UnrecordedCounts instead.
  uint64_t node_count() const;
  uint64_t node_count(LabelId label) const;
  uint64_t relationship_count() const;
  uint64_t relationship_count(TypeId type) const;
  // Relationships of `type` whose start (kOutgoing) or end (kIncoming) has `label`.
  uint64_t relationship_count(LabelId label, TypeId type, Direction direction) const;
  uint64_t index_entries(IndexId index) const;
  uint64_t index_distinct(IndexId index) const;  // an estimate
  // While an index is being populated: the next entity to process, and the progress in percent.
  uint64_t index_progress(IndexId index) const;
  double index_populated_percent(const IndexDefinition& index) const;

  ReadSet* read_set() const { return read_set_.get(); }  // null: reads are not recorded
  void record_label_read(LabelId label_or_none) const;
  void record_type_read(TypeId type_or_none) const;
  RecordedRead record_index_read(IndexId index) const;  // the whole index
  RecordedRead record_index_range(IndexId index, const IndexBound& lower, const IndexBound& upper) const;
  void record_lock(EntityKind kind, uint64_t id, bool exclusive) const;  // see ReadSet::lock
  void record_property_reads(EntityKind kind, std::span<const uint64_t> ids, PropertyKeyId key) const;

  // Replicated records outside the graph data: members, users, databases, cluster id, epoch. They are the same in all
  // databases. Empty when absent.
  std::string system_record(std::string_view key) const;
  std::vector<std::pair<std::string, std::string>> system_records(std::string_view prefix) const;  // sorted by key
  Sum128 system_sum() const;  // changes with any of them

  // True when the store cancelled this reader's pin (it retained too much): the query ends with kTransactionTerminated.
  bool pin_cancelled() const;

  // Internal to the graph layer.
  const storage::PageReader& reader() const { return reader_; }
  void write_pending() const;  // before reader() is used on adjacency or on range indexes: see pending_writes.h
  const Meta& meta() const { return *meta_; }
  const CatalogData& catalog_data() const;
  const LabelSets& label_sets() const;
  const std::vector<LabelId>* label_set(NodeId id) const;  // null: the node does not exist
  void label_set_batch(std::span<const NodeId> ids, const std::vector<LabelId>** out) const;  // null for kNoId
  const RestrictedReads* restriction() const { return restriction_.get(); }                   // null: none

 private:
  storage::PageReader system_reader() const;
  storage::PageView page(LocalTable table, storage::PageNo no) const {
    return reader_.page(table_of(meta_->generation, table), no);
  }
  storage::PageView adjacency(NodeId id, Direction direction) const {
    if (open_ == nullptr) [[likely]]
      return (direction == Direction::kOutgoing ? out_ : in_).page(adjacency_page(id));
    return page(direction == Direction::kOutgoing ? LocalTable::kOut : LocalTable::kIn, adjacency_page(id));
  }
  void write_pending_adjacency() const;                                  // in a transaction
  const NodeBlock* node_block(NodeId id) const;                          // null: the node does not exist
  const RelationshipBlock* relationship_block(RelationshipId id) const;  // as above
  RelationshipRecord read_relationship(RelationshipId id) const;
  static uint32_t total_degree(const storage::TableReader& degrees, NodeId id) {
    return degree_in(degrees.page(degrees_page(id)), degrees_slot(id));
  }
  // True if the total number of relationships answers the question and may be read directly.
  bool total_is_degree(std::span<const TypeId> types) const {
    bool all = types.empty() || (types.size() == 1 && types[0] == meta_->sole_type);
    return all && direct_;
  }
  uint64_t read_degree(NodeId id, Direction direction, std::span<const TypeId> types) const;
  static void add_total_degrees(const storage::TableReader& degrees, std::span<const NodeId> ids, uint64_t* out);
  uint64_t count_one(NodeId id, Direction direction, std::span<const TypeId> types) const;
  void add_degrees(std::span<const NodeId> ids, Direction direction, std::span<const TypeId> types,
                   uint64_t* out) const;
  void between(NodeId from, NodeId to, Direction direction, std::span<const TypeId> types,
               std::vector<RelationshipId>* out) const;
  PropertyList properties(EntityKind kind, uint64_t id) const;
  void note_adjacency(NodeId id, Direction direction, std::span<const TypeId> types) const;
  void note_between(NodeId from, NodeId to, Direction direction, std::span<const TypeId> types) const;
  void expand_visible(NodeId id, Direction direction, std::span<const TypeId> types, NeighbourCursor* cursor) const;
  // Of at most kPrefetchNodes nodes of a version, in one direction. Also prefetches the start of each.
  void find_sections(std::span<const NodeId> ids, Direction direction, AdjacencySection* out) const;
  void open_section(NodeId id, Direction direction, std::span<const TypeId> types, AdjacencySection section,
                    NeighbourCursor* cursor) const;
  friend class NeighbourBatch;
  friend class NeighbourCursor;
  friend class UnrecordedCounts;

  storage::VersionRef version_;  // empty in a transaction
  const OpenGraph* open_ = nullptr;
  bool direct_ = false;  // a version, without a restriction: nothing has to be noted or left out
  const Meta* meta_ = nullptr;
  storage::PageReader reader_;
  std::shared_ptr<const CatalogData> catalog_;  // only for a version
  std::shared_ptr<const LabelSets> label_sets_;
  storage::TableReader nodes_, relationships_, ends_, out_, in_, degrees_out_, degrees_in_;  // only for a version
  std::shared_ptr<ReadSet> read_set_;
  std::shared_ptr<const Catalog> recorded_catalog_;  // only with a read set
  std::shared_ptr<const RestrictedReads> restriction_;
};

inline void GraphView::expand(NodeId id, Direction direction, std::span<const TypeId> types,
                              NeighbourCursor* cursor) const {
  if (!direct_) [[unlikely]] {
    if (restriction_ != nullptr) return expand_visible(id, direction, types, cursor);
    if (read_set_ != nullptr) note_adjacency(id, direction, types);
    if (open_ != nullptr) write_pending_adjacency();
  }
  const Direction first = direction == Direction::kBoth ? Direction::kOutgoing : direction;
  open_section(id, direction, types, adjacency_section(adjacency(id, first), id), cursor);
}

inline void GraphView::open_section(NodeId id, Direction direction, std::span<const TypeId> types,
                                    AdjacencySection section, NeighbourCursor* cursor) const {
  cursor->types_ = types;
  cursor->node_ = id;
  cursor->view_ = this;
  cursor->hub_open_ = false;
  bool both = direction == Direction::kBoth;
  cursor->direction_ = both ? Direction::kOutgoing : direction;
  cursor->incoming_ = cursor->more_ = both;
  cursor->at_ = section.begin;
  cursor->end_ = section.end;
}

}  // namespace graft::graph
