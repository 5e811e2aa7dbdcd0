#include "graph/write/writer.h"

#include <algorithm>
#include <array>
#include <bitset>
#include <cstring>
#include <optional>
#include <utility>

#include "base/check.h"
#include "graph/pages/column.h"
#include "graph/pages/ends.h"
#include "graph/read/stored_size.h"
#include "graph/write/counter_limits.h"

namespace graft::graph {

namespace {

template <class T>
std::string_view as_bytes(const T& object) {
  return {reinterpret_cast<const char*>(&object), sizeof(object)};
}

// The page of a block with a label set for each slot, wide enough for one more.
std::string mixed_block(const NodeBlock& block, LabelSetId another, bool may_pack) {
  std::array<uint64_t, kSlotsPerBlock> sets{};
  for (uint32_t slot = 0; slot < kSlotsPerBlock; ++slot) sets[slot] = block.label_set_of(slot);
  const uint64_t greatest = std::max<uint64_t>(std::ranges::max(sets), another);
  const uint32_t width = may_pack ? PackedWords::width_for(greatest) : NodeBlock::kPlainWidth;
  std::string image(as_bytes(block));
  image.resize(sizeof(block) + PackedWords::bytes(kSlotsPerBlock, width));
  auto* mixed = reinterpret_cast<NodeBlock*>(image.data());
  mixed->mixed = width == NodeBlock::kPlainWidth ? NodeBlock::kPlainMixed : static_cast<uint16_t>(width + 1);
  mixed->label_sets().assign(sets);
  return image;
}

// The next generation that has no tables. The numbers wrap around. They are local to a store, and in no state sum.
std::optional<uint32_t> free_generation(const storage::PageReader& reader, uint32_t generation) {
  std::bitset<kMaxGeneration + 1> taken;
  for (const storage::TableId table : reader.tables()) taken[table >> kGenerationShift] = true;
  for (uint32_t tried = 0; tried < kMaxGeneration; ++tried) {
    generation = generation % kMaxGeneration + 1;
    if (!taken[generation]) return generation;
  }
  return std::nullopt;
}

}  // namespace

GraphWriter::GraphWriter(std::unique_ptr<storage::Fork> fork) {
  graph_.fork = std::move(fork);
  graph_.pending = &batch_;
  load_description();
}

void GraphWriter::load_description() {
  graph_.meta = read_meta(reader());
  graph_.catalog = std::const_pointer_cast<CatalogData>(load_catalog(reader(), graph_.meta.sums.catalog));
  retired_.push_back(graph_.catalog);  // shared with the cache: the first change copies it
  graph_.label_sets = std::const_pointer_cast<LabelSets>(load_label_sets(reader(), graph_.meta.label_sets_hash));
}

GraphWriter::~GraphWriter() = default;

// Sharing a catalog of the writer's own would make the next change retire it, and so keep one copy for each commit.
std::shared_ptr<const CatalogData> GraphWriter::catalog_snapshot() const {
  return graph_.catalog.use_count() > 1 ? graph_.catalog : std::make_shared<CatalogData>(*graph_.catalog);
}

CatalogData& GraphWriter::edit_catalog() {
  if (graph_.catalog.use_count() > 1) {
    retired_.push_back(graph_.catalog);
    graph_.catalog = std::make_shared<CatalogData>(*graph_.catalog);
  }
  catalog_changed_ = true;
  return *graph_.catalog;
}

void GraphWriter::restore_catalog(std::shared_ptr<const CatalogData> catalog) {
  retired_.push_back(graph_.catalog);
  graph_.catalog =
      std::const_pointer_cast<CatalogData>(std::move(catalog));  // shared with the caller's undo, so never changed
  retired_.push_back(graph_.catalog);
  catalog_changed_ = true;
}

Result<LabelSetId> GraphWriter::label_set_id(const std::vector<LabelId>& labels, bool limited) {
  if (auto found = graph_.label_sets->find(labels)) return *found;
  if (limited && reader().page(kMetaTable, kLabelSetsPage).size() + unwritten_label_set_bytes_ >= kMaxGrowingPageBytes)
    return page_limit_reached("combinations of labels");
  unwritten_label_set_bytes_ += (1 + labels.size()) * sizeof(LabelId);
  if (graph_.label_sets.use_count() > 1 || !label_sets_changed_)
    graph_.label_sets = std::make_shared<LabelSets>(*graph_.label_sets);
  label_sets_changed_ = true;
  return graph_.label_sets->add(labels);
}

bool GraphWriter::node_exists(NodeId id) const {
  storage::PageView block = page(LocalTable::kNodes, block_of(id));
  return block.data() != nullptr && reinterpret_cast<const NodeBlock*>(block.data())->live.test(slot_of(id));
}

AdjacencySection GraphWriter::section_of(NodeId id, Direction direction) const {
  graph_.pending->write_adjacency_of(id);
  const LocalTable table = direction == Direction::kOutgoing ? LocalTable::kOut : LocalTable::kIn;
  return adjacency_section(page(table, adjacency_page(id)), id);
}

bool GraphWriter::has_relationships(NodeId id) const {
  return std::ranges::any_of(std::array{Direction::kOutgoing, Direction::kIncoming}, [&](Direction direction) {
    const AdjacencySection section = section_of(id, direction);
    return section.begin != section.end;
  });
}

bool GraphWriter::relationship_exists(RelationshipId id) const {
  storage::PageView block = page(LocalTable::kRelationships, block_of(id));
  return block.data() != nullptr && reinterpret_cast<const RelationshipBlock*>(block.data())->live.test(slot_of(id));
}

RelationshipRecord GraphWriter::relationship(RelationshipId id) const {
  const auto* block = reinterpret_cast<const RelationshipBlock*>(page(LocalTable::kRelationships, block_of(id)).data());
  const storage::PageView ends = page(LocalTable::kRelationshipEnds, block_of(id));
  if (block == nullptr || ends.data() == nullptr) return {};  // damaged, and reported by the store
  const NodePair nodes = Ends(*block, ends)[slot_of(id)];
  return {block->type, nodes.start, nodes.end};
}

LabelSetId GraphWriter::label_set_of(NodeId id) const {
  storage::PageView block = page(LocalTable::kNodes, block_of(id));
  return reinterpret_cast<const NodeBlock*>(block.data())->label_set_of(slot_of(id));
}

void GraphWriter::set_block_bit(LocalTable table, uint32_t token, uint64_t block, bool on) {
  storage::PageNo no = block_bitmap_page(token, block);
  if (page(table, no).data() == nullptr) {
    if (!on) return;
    graph_.fork->put(id_of(table), no, std::string(kBlockBitmapBytes, '\0'));
  }
  uint32_t bit = static_cast<uint32_t>(block & ((1u << kBlockBitmapBits) - 1));
  char mask = static_cast<char>(1 << (bit & 7));
  bool is_on = (page(table, no)[bit >> 3] & mask) != 0;
  if (is_on == on) return;
  graph_.fork->edit(id_of(table), no)[bit >> 3] ^= mask;
  if (!on && page(table, no).find_first_not_of('\0') == std::string_view::npos) graph_.fork->erase(id_of(table), no);
}

bool GraphWriter::block_has_label(uint64_t block, LabelId label) const {
  storage::PageView view = page(LocalTable::kNodes, block);
  if (view.data() == nullptr) return false;
  const auto* b = reinterpret_cast<const NodeBlock*>(view.data());
  bool found = false;
  for_each_live(b->live, 0, [&](uint32_t slot) {
    const std::vector<LabelId>& labels = graph_.label_sets->set(b->label_set_of(slot));
    found = std::binary_search(labels.begin(), labels.end(), label);
    return !found;
  });
  return found;
}

// Call after nodes with these labels left the block.
void GraphWriter::clear_label_bits(uint64_t block, std::span<const LabelId> labels) {
  storage::PageView view = page(LocalTable::kNodes, block);
  if (view.data() != nullptr && reinterpret_cast<const NodeBlock*>(view.data())->mixed == 0) return;
  for (LabelId label : labels)
    if (!block_has_label(block, label)) set_block_bit(LocalTable::kLabelBlocks, label, block, false);
}

// The block's page, created if absent, converted to mixed if it has nodes of another label set.
NodeBlock* GraphWriter::edit_block_for(uint64_t block, LabelSetId labels, bool* made) {
  storage::PageView view = page(LocalTable::kNodes, block);
  *made = view.data() == nullptr;
  if (*made) {
    NodeBlock fresh;
    fresh.label_set = labels;
    graph_.fork->put(id_of(LocalTable::kNodes), block, as_bytes(fresh));
  } else {
    const auto* b = reinterpret_cast<const NodeBlock*>(view.data());
    if (b->mixed == 0 ? b->label_set == labels : b->label_sets().holds(labels))
      return reinterpret_cast<NodeBlock*>(fork().edit_viewed(id_of(LocalTable::kNodes), block, view.data()));
    graph_.fork->put(id_of(LocalTable::kNodes), block, mixed_block(*b, labels, may_pack()));
  }
  return reinterpret_cast<NodeBlock*>(graph_.fork->edit(id_of(LocalTable::kNodes), block));
}

void GraphWriter::insert_node(NodeId id, LabelSetId labels) {
  uint64_t block = block_of(id);
  bool made;
  NodeBlock* b = edit_block_for(block, labels, &made);
  b->live.set(slot_of(id));
  ++b->live_count;
  bool mixed = b->mixed != 0;
  if (mixed) b->label_sets().set(slot_of(id), labels);
  note_inserted(EntityKind::kNode, id);
  if (made || mixed)
    for (LabelId label : graph_.label_sets->set(labels)) set_block_bit(LocalTable::kLabelBlocks, label, block, true);
  graph_.meta.next_node_block = std::max(graph_.meta.next_node_block, block + 1);
  ++graph_.meta.node_count;
  count_labels(graph_.label_sets->set(labels), 1);
  count_pairs_of_node(id, graph_.label_sets->set(labels), 1);  // relationships kept, when a deletion is undone
  node_sum(id, labels, true);
}

void GraphWriter::erase_node(NodeId id) {
  uint64_t block = block_of(id);
  LabelSetId labels = label_set_of(id);
  node_sum(id, labels, false);
  count_pairs_of_node(id, graph_.label_sets->set(labels), -1);
  count_labels(graph_.label_sets->set(labels), -1);
  --graph_.meta.node_count;
  auto* b = reinterpret_cast<NodeBlock*>(graph_.fork->edit(id_of(LocalTable::kNodes), block));
  b->live.clear(slot_of(id));
  if (--b->live_count == 0) graph_.fork->erase(id_of(LocalTable::kNodes), block);
  clear_label_bits(block, graph_.label_sets->set(labels));
}

void GraphWriter::set_labels(NodeId id, LabelSetId labels) {
  LabelSetId old = label_set_of(id);
  if (old == labels) return;
  std::vector<LabelId> before = graph_.label_sets->set(old), after = graph_.label_sets->set(labels), added, removed;
  std::set_difference(after.begin(), after.end(), before.begin(), before.end(), std::back_inserter(added));
  std::set_difference(before.begin(), before.end(), after.begin(), after.end(), std::back_inserter(removed));
  for (LabelId label : removed) update_label_indexes(id, label, false);
  node_sum(id, old, false);
  count_labels(removed, -1);
  bool made;
  NodeBlock* b = edit_block_for(block_of(id), labels, &made);
  b->label_sets().set(slot_of(id), labels);  // mixed now, or already was
  for (LabelId label : added) set_block_bit(LocalTable::kLabelBlocks, label, block_of(id), true);
  clear_label_bits(block_of(id), removed);
  count_labels(added, 1);
  count_pairs_of_node(id, removed, -1);
  count_pairs_of_node(id, added, 1);
  node_sum(id, labels, true);
  for (LabelId label : added) update_label_indexes(id, label, true);
  update_search_labels(id, before, after);
}

bool GraphWriter::insert_relationship(RelationshipId id, TypeId type, NodeId start, NodeId end) {
  uint64_t block = block_of(id);
  storage::TableId table = id_of(LocalTable::kRelationships);
  storage::PageView view = reader().page(table, block);
  if (view.data() == nullptr) {
    RelationshipBlock fresh;
    fresh.type = type;
    graph_.fork->put(table, block, as_bytes(fresh));
    set_block_bit(LocalTable::kTypeBlocks, type, block, true);
  } else if (reinterpret_cast<const RelationshipBlock*>(view.data())->type != type) {
    return false;
  }
  auto* b = reinterpret_cast<RelationshipBlock*>(graph_.fork->edit(table, block));
  if (write_ends(fork(), graph_.meta.generation, b, id, {start, end}) && may_pack()) packer_.note_ends(block);
  b->live.set(slot_of(id));
  ++b->live_count;
  note_inserted(EntityKind::kRelationship, id);
  batch_.change_relationship(id, type, start, end, 1);
  graph_.meta.next_relationship_block = std::max(graph_.meta.next_relationship_block, block + 1);
  count_relationship(type, start, end, 1);
  relationship_sums(id, type, start, end, true);
  return true;
}

void GraphWriter::erase_relationship(RelationshipId id, TypeId type, NodeId start, NodeId end) {
  uint64_t block = block_of(id);
  storage::TableId table = id_of(LocalTable::kRelationships);
  auto* b = reinterpret_cast<RelationshipBlock*>(graph_.fork->edit(table, block));
  b->live.clear(slot_of(id));
  if (--b->live_count == 0) {
    graph_.fork->erase(table, block);
    graph_.fork->erase(id_of(LocalTable::kRelationshipEnds), block);
    set_block_bit(LocalTable::kTypeBlocks, type, block, false);
  } else if (std::has_single_bit(b->live_count) && may_pack()) {
    packer_.note_ends(block);
  }
  batch_.change_relationship(id, type, start, end, -1);
  count_relationship(type, start, end, -1);
  relationship_sums(id, type, start, end, false);
}

// Ids are given in their order, so no more values are likely to come to the column pages that end with this one.
void GraphWriter::note_inserted(EntityKind kind, uint64_t id) {
  if (column_slot(id) == kColumnSlots - 1 && packer() != nullptr) packer_.note_columns(kind, column_page(id));
}

Result<GraphWriter::Dropped> GraphWriter::drop_all() {
  batch_.write_all();
  const std::optional<uint32_t> generation = free_generation(reader(), graph_.meta.generation);
  if (!generation) {
    return Error{ErrorCode::kTransactionTooLarge, "One transaction can fill and drop a graph at most " +
                                                      std::to_string(kMaxGeneration - 1) +
                                                      " times. Use several transactions."};
  }
  Dropped before{graph_.meta, graph_.catalog, graph_.label_sets};
  holds_dropped_graphs_ = true;
  Meta next;
  next.generation = *generation;
  next.next_node_block = graph_.meta.next_node_block;
  next.next_relationship_block = graph_.meta.next_relationship_block;
  next.next_label = graph_.meta.next_label;
  next.next_type = graph_.meta.next_type;
  next.next_key = graph_.meta.next_key;
  next.next_index = graph_.meta.next_index;
  next.next_system_page = graph_.meta.next_system_page;
  next.sums.system = graph_.meta.sums.system;
  graph_.meta = next;
  retired_.push_back(graph_.catalog);
  graph_.catalog = std::make_shared<CatalogData>();
  graph_.label_sets = std::make_shared<LabelSets>();
  catalog_changed_ = label_sets_changed_ = true;
  return before;
}

void GraphWriter::undo_drop_all(const Dropped& before) {
  batch_.write_all();
  // Changes made under the newer generation have already been undone; its number becomes free again.
  for (storage::TableId table : reader().tables())
    if (table >> kGenerationShift == graph_.meta.generation) graph_.fork->drop_table(table);
  uint64_t system_pages = graph_.meta.next_system_page;
  graph_.meta = before.meta;
  graph_.meta.next_system_page = system_pages;
  restore_catalog(before.catalog);
  graph_.label_sets = std::const_pointer_cast<LabelSets>(before.label_sets);
  label_sets_changed_ = true;
}

void GraphWriter::release_dropped_graphs() {
  if (!std::exchange(holds_dropped_graphs_, false)) return;
  for (const storage::TableId table : reader().tables())
    if (is_graph_table(table) && table >> kGenerationShift != graph_.meta.generation) graph_.fork->drop_table(table);
}

// Meta, catalog and label sets.
void GraphWriter::write_description() {
  if (catalog_changed_) {
    graph_.meta.sums.catalog = graph_.catalog->hash();
    if (graph_.catalog->empty()) graph_.fork->erase(kMetaTable, kCatalogPage);
    else graph_.fork->put(kMetaTable, kCatalogPage, graph_.catalog->encode());
    remember_catalog(graph_.catalog, reader().page(kMetaTable, kCatalogPage).size());
  }
  if (label_sets_changed_) {
    std::string bytes = graph_.label_sets->encode();
    graph_.meta.label_sets_hash = bytes.empty() ? Sum128{} : hash128(bytes);
    if (bytes.empty()) graph_.fork->erase(kMetaTable, kLabelSetsPage);
    else graph_.fork->put(kMetaTable, kLabelSetsPage, bytes);
    remember_label_sets(graph_.meta.label_sets_hash, graph_.label_sets, bytes.size());
  }
  catalog_changed_ = label_sets_changed_ = false;
  unwritten_label_set_bytes_ = 0;
  put_meta(fork(), graph_.meta);
}

void GraphWriter::flush() {
  batch_.write_all();
  packer_.pack(fork(), graph_.meta.generation);
  write_description();
  for (storage::TableId table : dropped_tables_) graph_.fork->drop_table(table);
  dropped_tables_.clear();
  release_dropped_graphs();
}

std::unique_ptr<storage::Fork> GraphWriter::release_fork() {
  flush();
  erase_dropped_databases();
  return std::move(graph_.fork);
}

}  // namespace graft::graph
