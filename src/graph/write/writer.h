#pragma once

// Applies effects to a fork's pages: entities, adjacency, columns, index entries, counters, sums. Trusts its caller
// (GraphTransaction) to have checked that the entities exist. Its effects depend on the logical state only.

#include <memory>
#include <span>
#include <string>
#include <vector>

#include <absl/container/inlined_vector.h>

#include "graph/catalog/catalog_data.h"
#include "graph/pages/column_values.h"
#include "graph/pages/layout.h"
#include "graph/pages/page_packer.h"
#include "graph/read/open_graph.h"
#include "graph/read/read_set.h"
#include "graph/read/view.h"
#include "graph/write/replay_cost.h"
#include "graph/write/write_batch.h"
#include "storage/store.h"

namespace graft::graph {

struct BlockAdjacency;

struct IndexKey {
  std::string bytes;                       // encoded values, concatenated
  absl::InlinedVector<size_t, 4> lengths;  // the end of each value
};

class GraphWriter {  // many methods: one change keeps all tables of a fork consistent
 public:
  explicit GraphWriter(std::unique_ptr<storage::Fork> fork);
  ~GraphWriter();

  const OpenGraph& graph() const { return graph_; }
  const Meta& meta() const { return graph_.meta; }
  Meta& edit_meta() { return graph_.meta; }
  storage::PageReader reader() const { return graph_.fork->reader(); }
  storage::Fork& fork() { return *graph_.fork; }
  WriteBatch& batch() { return batch_; }
  bool cancelled() const { return graph_.fork->cancelled(); }
  // The writer adds the cost of index entries and counts; its caller adds that of the changes themselves.
  ReplayCost cost() const { return cost_; }
  void add_cost(ReplayCost more) { cost_ += more; }
  // Records the keys of added and removed index entries there; null: nowhere.
  void note_writes_in(WriteSet* terms) { terms_ = terms; }
  const CatalogData& catalog() const { return *graph_.catalog; }
  std::shared_ptr<const CatalogData> catalog_snapshot() const;  // later changes do not reach it
  const LabelSets& label_sets() const { return *graph_.label_sets; }
  CatalogData& edit_catalog();
  void remove_from_catalog(const CatalogEntry& entry) { retired_.push_back(edit_catalog().remove(entry)); }
  void restore_catalog(std::shared_ptr<const CatalogData> catalog);

  // limited: a new set is refused when the page of the label sets is full.
  Result<LabelSetId> label_set_id(const std::vector<LabelId>& sorted_labels, bool limited);
  LabelSetId label_set_of(NodeId id) const;  // of an existing node
  bool node_exists(NodeId id) const;
  bool has_relationships(NodeId id) const;  // also of a node that has been erased

  void insert_node(NodeId id, LabelSetId labels);
  void erase_node(NodeId id);                     // its properties must be gone; relationships may be left
  void set_labels(NodeId id, LabelSetId labels);  // updates index entries too
  // False: the slot's block holds relationships of another type.
  bool insert_relationship(RelationshipId id, TypeId type, NodeId start, NodeId end);
  void erase_relationship(RelationshipId id, TypeId type, NodeId start, NodeId end);
  void set_property(EntityKind kind, uint64_t id, PropertyKeyId key, const Value& old, const Value& value);
  Value property(EntityKind kind, uint64_t id, PropertyKeyId key) const;
  bool has_property(EntityKind kind, uint64_t id, PropertyKeyId key) const;
  size_t long_value_bytes(EntityKind kind, uint64_t id, PropertyKeyId key) const;  // 0 if it is short or absent
  std::vector<PropertyKeyId> property_keys(EntityKind kind, uint64_t id) const;

  // Whole pages at a time, for BulkLoader. These do not update indexes.
  void insert_properties(EntityKind kind, PropertyKeyId key, const ColumnValues& values);
  // ends: start and end of each slot. The relationships are counted when their lists are inserted.
  void put_relationship_block(uint64_t block, const RelationshipBlock& header, std::span<const uint32_t> ends);
  void insert_adjacency(const BlockAdjacency& lists);  // of nodes that have none in that direction

  bool relationship_exists(RelationshipId id) const;
  RelationshipRecord relationship(RelationshipId id) const;  // of an existing one

  std::span<const uint32_t> labels_or_type(EntityKind kind, uint64_t id) const;  // valid until the next change

  // The indexes that cover an existing entity and have this key (kNoToken: any), in the catalog's order.
  using Indexes = absl::InlinedVector<const IndexDefinition*, 4>;
  Indexes indexes_of(EntityKind kind, uint64_t id, PropertyKeyId key) const;
  // Whether an existing entity belongs in an index, provided it has the properties.
  bool covers(const IndexDefinition& index, uint64_t id) const;
  // Index entries. The entity's key, without the id; false when a property is missing, or the kind has no tree or
  // computes its keys.
  bool index_key(const IndexDefinition& index, uint64_t id, IndexKey* key) const;
  // The same, with one property's value given.
  bool index_key_with(const IndexDefinition& index, uint64_t id, PropertyKeyId key, const Value& value,
                      IndexKey* out) const;
  void change_index_entry(const IndexDefinition& index, const IndexKey& key, uint64_t id, bool add);
  // For an index with computed keys: replaces the entries for one value of its property by those for another.
  void change_computed_entries(const IndexDefinition& index, uint64_t id, const Value& old, const Value& value);
  // An entity other than `id` with exactly this key, or kNoId.
  uint64_t other_with_key(const IndexDefinition& index, std::string_view key, uint64_t id) const;
  // Full text and vector indexes: adds or removes the entries for a property's value. False: nothing to do, as for a
  // value that cannot be indexed.
  bool change_search_entry(const IndexDefinition& index, uint64_t id, PropertyKeyId key, const Value& value, bool add);
  // See repack_short_tree. Returns "" at once before format 7, and for an index that is gone or has no such tree.
  std::string repack_index(IndexId index, std::string_view from, uint64_t max_entries);
  void forget_index(IndexId index);    // its entries leave the sums; its pages are dropped at the next flush
  void remember_index(IndexId index);  // undo of forget_index
  // Progress of building an index: the next entity to process. 0: not begun, or finished. kNoId: merging runs.
  uint64_t index_progress(IndexId index) const;
  void set_index_progress(IndexId index, uint64_t next);

  // In root 0, whichever database this writes (writer_records.cc).
  void set_system_record(std::string_view key, std::string_view value);
  std::string system_record(std::string_view key) const;
  bool may_write(uint8_t format) const;  // may_write_format (stored_format.h), cheap enough for each change
  bool may_pack() const;                 // whether it may write rows and the packed forms of pages

  // Drops the whole graph except system records, by starting a new generation. The old generation keeps its tables for
  // undo_drop_all, and so its number, until release_dropped_graphs. kTransactionTooLarge: no number is free.
  struct Dropped {
    Meta meta;
    std::shared_ptr<const CatalogData> catalog;
    std::shared_ptr<const LabelSets> label_sets;
  };
  Result<Dropped> drop_all();
  void undo_drop_all(const Dropped& before);
  void release_dropped_graphs();

  // Whole graphs, in constant time (writer_roots.cc). whole: with the history, and for a copy also the receipts.
  void copy_graph(DatabaseNo from, DatabaseNo to, bool whole);  // `to` is another's, and empty
  void erase_copy(DatabaseNo copy);
  // Flushes first. Returns what views may still point to.
  Dropped exchange_graph(DatabaseNo other, bool whole);

  // Packs pages, writes meta, catalog and label sets to theirs, and releases dropped tables. Called at the end.
  void flush();
  std::unique_ptr<storage::Fork> release_fork();

 private:
  storage::PageView page(LocalTable table, storage::PageNo no) const {
    return reader().page(table_of(graph_.meta.generation, table), no);
  }
  storage::TableId id_of(LocalTable table) const { return table_of(graph_.meta.generation, table); }
  AdjacencySection section_of(NodeId id, Direction direction) const;
  void load_description();
  void write_description();
  void erase_dropped_databases();
  void set_block_bit(LocalTable table, uint32_t token, uint64_t block, bool on);
  bool block_has_label(uint64_t block, LabelId label) const;
  void clear_label_bits(uint64_t block, std::span<const LabelId> labels);
  NodeBlock* edit_block_for(uint64_t block, LabelSetId labels, bool* made);
  void add_count(LocalTable table, storage::PageNo page, uint32_t index, int64_t change);
  void count_labels(std::span<const LabelId> labels, int64_t change);
  void count_pairs(std::span<const LabelId> labels, TypeId type, Direction direction, int64_t change);
  void count_pairs_of_node(NodeId id, std::span<const LabelId> labels, int64_t change);
  void count_type(TypeId type, int64_t change);
  void count_relationship(TypeId type, NodeId start, NodeId end, int64_t change);
  PagePacker* packer();  // null unless may_pack()
  void note_inserted(EntityKind kind, uint64_t id);
  void update_indexes(EntityKind kind, uint64_t id, PropertyKeyId key, const Value& old, const Value& value);
  bool change_text(const IndexDefinition& index, uint8_t field, uint64_t id, const Value& value, bool add);
  bool change_vector(const IndexDefinition& index, uint64_t id, const Value& value, bool add);
  void update_search_property(const IndexDefinition& index, uint64_t id, PropertyKeyId key, const Value& old,
                              const Value& value);
  void update_search_labels(NodeId id, const std::vector<LabelId>& before, const std::vector<LabelId>& after);
  void update_label_indexes(NodeId id, LabelId label, bool added);
  void node_sum(NodeId id, LabelSetId labels, bool add);
  void relationship_sums(RelationshipId id, TypeId type, NodeId start, NodeId end, bool add);

  OpenGraph graph_;
  WriteBatch batch_{&graph_, this};
  PagePacker packer_;
  WriteSet* terms_ = nullptr;
  ReplayCost cost_{0};
  mutable uint8_t writable_format_ = 0;  // the newest one; 0: not looked up yet
  // Catalogs that were shared when changed, and removed definitions. A running statement may still refer to them.
  std::vector<std::shared_ptr<const void>> retired_;
  bool catalog_changed_ = false, label_sets_changed_ = false;
  uint64_t unwritten_label_set_bytes_ = 0;
  IndexKey key_before_, key_after_;  // only keep their buffers
  std::vector<storage::TableId> dropped_tables_;
  bool holds_dropped_graphs_ = false;
  std::vector<DatabaseNo> named_databases_;  // whose number has got or lost a name
};

// Of the root that the fork is bound to. Root 0 keeps its system records.
void put_meta(storage::Fork& fork, const Meta& meta);
void erase_graph(storage::Fork& fork);
void link_graph(storage::Fork& fork, DatabaseNo from, bool whole,
                bool with_receipts);  // it has no graph; see GraphWriter::copy_graph

// Hashes of items for the state sums.
Sum128 node_item(NodeId id, std::span<const LabelId> labels);
Sum128 property_item(EntityKind kind, uint64_t id, PropertyKeyId key, const Value& value);
Sum128 relationship_item(RelationshipId id, TypeId type, NodeId start, NodeId end);
Sum128 adjacency_item(NodeId node, TypeId type, NodeId neighbour, RelationshipId relationship);
Sum128 index_item(IndexId index, std::string_view key_and_id);
Sum128 index_progress_item(IndexId index, uint64_t next);
Sum128 system_item(std::string_view key, std::string_view value);

bool has_tree(const IndexDefinition& index);          // entries by value: all but lookup, full text and vector indexes
bool has_search_pages(const IndexDefinition& index);  // full text and vector indexes
bool has_pages(const IndexDefinition& index);         // either

}  // namespace graft::graph
