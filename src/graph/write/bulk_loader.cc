#include "graph/write/bulk_loader.h"

#include <algorithm>

#include "graph/pages/column.h"
#include "graph/search/analysis_version.h"
#include "graph/value/nested_value.h"
#include "graph/write/transaction.h"
#include "storage/store_flush.h"

namespace graft::graph {
namespace {

constexpr uint64_t kBulkIndexSlice = 100'000;  // entities

Result<uint32_t> add_bulk_token(TokenTable& tokens, std::string_view name, uint32_t* next, uint32_t limit) {
  if (*next >= limit)
    return Error{ErrorCode::kInvalidArgument, "`" + std::string(name) + "` is one name more than the " +
                                                  std::to_string(limit) + " of its kind that a database can have"};
  GRAFT_CHECK(tokens.add(*next, name));
  return (*next)++;
}

// As IdAllocator does it: a label set or type fills its block, then takes the next free one.
uint64_t next_bulk_id(uint64_t last_id, uint64_t free_block) {
  return slot_of(last_id + 1) != 0 ? last_id + 1 : free_block << kSlotBits;
}

Error unusable_bulk_id(uint64_t id) {
  const char* why = id > BulkLoader::kMaxId ? " is too large for an offline import" : " is taken";
  return {ErrorCode::kInvalidArgument, "the internal id " + std::to_string(id) + why};
}

uint64_t entities_to_index(const GraphView& view, const IndexDefinition& index) {
  const bool nodes = index.entity == EntityKind::kNode;
  if (index.labels_or_types.size() != 1) return nodes ? view.node_count() : view.relationship_count();
  return nodes ? view.node_count(index.labels_or_types[0]) : view.relationship_count(index.labels_or_types[0]);
}

}  // namespace

BulkLoader::BulkLoader(storage::Store& store, const CatalogData& catalog, env::TaskRunner& pool, Options options)
    : store_(store), pool_(pool), options_(options), writer_(store.fork(store.head())), checkpoint_(pool) {
  Meta& meta = writer_->edit_meta();
  GRAFT_CHECK(meta.node_count == 0);
  store.allow_tight_extents();
  meta.next_label = catalog.label_tokens().end();
  meta.next_type = catalog.type_tokens().end();
  meta.next_key = catalog.key_tokens().end();
  auto own = std::make_shared<CatalogData>(catalog);
  for (IndexDefinition index : catalog.indexes()) {
    own->remove(index);
    if (has_pages(index)) index.state = IndexState::kPopulating;
    if (successor_of(index)) set_analysis(analysis_of(index), &index);  // a rebuild starts over
    meta.next_index = std::max(meta.next_index, index.id + 1);
    own->add(std::move(index));
  }
  writer_->restore_catalog(std::move(own));
}

Result<LabelSetId> BulkLoader::label_set(std::span<const std::string> names) {
  std::vector<LabelId> labels;
  for (const std::string& name : names) {
    if (!writer_->catalog().label(name))
      GRAFT_TRY(
          add_bulk_token(writer_->edit_catalog().edit_labels(), name, &writer_->edit_meta().next_label, kMaxTokens));
    labels.push_back(*writer_->catalog().label(name));
  }
  std::sort(labels.begin(), labels.end());
  labels.erase(std::unique(labels.begin(), labels.end()), labels.end());
  return writer_->label_set_id(labels, true);
}

Result<TypeId> BulkLoader::type(std::string_view name) {
  if (auto found = writer_->catalog().type(name)) return *found;
  return add_bulk_token(writer_->edit_catalog().edit_types(), name, &writer_->edit_meta().next_type, kMaxTokens);
}

Result<PropertyKeyId> BulkLoader::property_key(std::string_view name) {
  if (auto found = writer_->catalog().property_key(name)) return *found;
  return add_bulk_token(writer_->edit_catalog().edit_keys(), name, &writer_->edit_meta().next_key, kMaxPropertyKeys);
}

Result<NodeId> BulkLoader::add_node(NodeId id, LabelSetId labels, Properties properties) {
  if (labels >= node_pages_.size()) node_pages_.resize(labels + 1);
  OpenPages& open = node_pages_[labels];
  if (id == kNoId) id = next_bulk_id(open.last_id, writer_->meta().next_node_block);
  if (id > kMaxId || writer_->node_exists(id)) return unusable_bulk_id(id);
  writer_->insert_node(id, labels);
  outgoing_.resize(writer_->meta().next_node_block);
  incoming_.resize(outgoing_.size());
  add_properties(EntityKind::kNode, id, properties, &open);
  GRAFT_TRY(publish_if_large());
  return id;
}

Status BulkLoader::add_relationship(RelationshipId id, TypeId type, NodeId start, NodeId end, Properties properties) {
  GRAFT_CHECK(block_of(std::max(start, end)) < outgoing_.size());
  if (id != kNoId) return store_relationship(id, type, {start, end}, properties);
  unnumbered_.add(type, {start, end}, properties.keys, properties.values);
  return unnumbered_.bytes() > options_.sort_bytes / 2 ? number_relationships() : Status();
}

Status BulkLoader::number_relationships() {
  return unnumbered_.drain(
      [&](TypeId type, NodePair nodes, std::span<const PropertyKeyId> keys, std::span<Value> values) {
        return store_relationship(kNoId, type, nodes, {keys, values});
      });
}

Status BulkLoader::store_relationship(RelationshipId id, TypeId type, NodePair nodes, Properties properties) {
  const auto [start, end] = nodes;
  if (type >= relationship_pages_.size()) relationship_pages_.resize(type + 1);
  OpenPages& open = relationship_pages_[type];
  if (id == kNoId) id = next_bulk_id(open.last_id, writer_->meta().next_relationship_block);
  if (id > kMaxId) return unusable_bulk_id(id);
  if (block_of(id) != block_of(open.last_id)) {
    write_block(open);
    GRAFT_TRY(publish_if_large());
    open_block(block_of(id), type, &open);
  }
  const uint32_t slot = slot_of(id);
  if (open.block.type != type || open.block.live.test(slot)) return unusable_bulk_id(id);
  open.block.live.set(slot);
  ++open.block.live_count;
  open.ends[2 * slot] = static_cast<uint32_t>(start);
  open.ends[2 * slot + 1] = static_cast<uint32_t>(end);
  ++outgoing_[block_of(start)];
  ++incoming_[block_of(end)];
  ++relationships_;
  add_properties(EntityKind::kRelationship, id, properties, &open);
  return {};
}

void BulkLoader::add_properties(EntityKind kind, uint64_t id, Properties properties, OpenPages* open) {
  if (column_page(id) != column_page(open->last_id)) write_columns(kind, open);
  for (size_t i = 0; i < properties.keys.size(); ++i) {
    Value& value = properties.values[i];
    if (is_nested(value)) value = with_sorted_keys(value);
    if (!value.is_null()) open->columns[properties.keys[i]].emplace_back(id, std::move(value));
  }
  open->last_id = id;
}

void BulkLoader::write_columns(EntityKind kind, OpenPages* open) {
  for (auto& [key, values] : open->columns) writer_->insert_properties(kind, key, values);
  open->columns.clear();
}

void BulkLoader::write_block(const OpenPages& open) {
  if (open.last_id != kNoId) writer_->put_relationship_block(block_of(open.last_id), open.block, open.ends);
}

// A new block is written at once, so that no other type takes it. Given ids may lead back to an old one.
void BulkLoader::open_block(uint64_t block, TypeId type, OpenPages* open) {
  const auto page = [&](LocalTable table) {
    return writer_->reader().page(table_of(writer_->meta().generation, table), block);
  };
  open->block = {.type = type};
  open->ends.assign(2 * kSlotsPerBlock, 0);
  if (page(LocalTable::kRelationships).empty()) return writer_->put_relationship_block(block, open->block, open->ends);
  const auto& old = *reinterpret_cast<const RelationshipBlock*>(page(LocalTable::kRelationships).data());
  const Ends ends(old, page(LocalTable::kRelationshipEnds));
  open->block = old;
  open->block.ends = EndsForm::kNarrow;
  if (page(LocalTable::kRelationshipEnds).empty()) return;  // damaged: the store has failed
  for_each_live(old.live, 0, [&](size_t slot) {
    const NodePair nodes = ends[static_cast<uint32_t>(slot)];
    open->ends[2 * slot] = static_cast<uint32_t>(nodes.start);
    open->ends[2 * slot + 1] = static_cast<uint32_t>(nodes.end);
    return true;
  });
}

Status BulkLoader::link(const OnProgress& on_progress) {
  GRAFT_TRY(number_relationships());
  for (OpenPages& open : node_pages_) write_columns(EntityKind::kNode, &open);
  for (OpenPages& open : relationship_pages_) {
    write_columns(EntityKind::kRelationship, &open);
    write_block(open);
  }
  GRAFT_TRY(link_direction(Direction::kOutgoing, on_progress));
  GRAFT_TRY(link_direction(Direction::kIncoming, on_progress));
  GRAFT_TRY(publish(writer_->release_fork()));
  writer_.reset();
  return {};
}

// next[i]: where the entries of the node block first_block + i go.
void BulkLoader::collect_entries(Direction direction, uint64_t first_block, std::vector<BulkEntry*> next) const {
  const storage::PageReader reader = writer_->reader();
  const uint32_t generation = writer_->meta().generation;
  const auto collect = [&](storage::PageNo no, storage::PageView page) {
    const auto* block = reinterpret_cast<const RelationshipBlock*>(page.data());
    const storage::PageView ends_page = reader.page(table_of(generation, LocalTable::kRelationshipEnds), no);
    if (block == nullptr || ends_page.empty()) return false;  // damaged: the store has failed
    const Ends ends(*block, ends_page);
    for_each_live(block->live, 0, [&](uint32_t slot) {
      auto [node, neighbour] = ends[slot];
      if (direction == Direction::kIncoming) std::swap(node, neighbour);
      const uint32_t id = static_cast<uint32_t>(no << kSlotBits) | slot;
      if (const uint64_t i = block_of(node) - first_block; i < next.size()) {
        __builtin_prefetch(next[i] + 8, 1);
        *next[i]++ = {slot_of(node), block->type, static_cast<uint32_t>(neighbour), id};
      }
      return true;
    });
    return true;
  };
  reader.for_each_page(table_of(generation, LocalTable::kRelationships), 0, collect);
}

// Each round distributes the entries of as many node blocks as fit; the pool sorts them block by block.
Status BulkLoader::link_direction(Direction direction, const OnProgress& on_progress) {
  if (relationships_ == 0) return {};
  const std::vector<uint64_t>& counts = direction == Direction::kOutgoing ? outgoing_ : incoming_;
  const uint64_t room = std::clamp(options_.sort_bytes / sizeof(BulkEntry), std::ranges::max(counts), relationships_);
  const auto entries = std::make_unique_for_overwrite<BulkEntry[]>(room);
  const bool may_pack = writer_->may_pack();
  env::OrderedTasks<BlockAdjacency> tasks(pool_);
  for (uint64_t first = 0, end = 0; first < counts.size(); first = end) {
    std::vector<BulkEntry*> starts;
    for (uint64_t used = 0; end < counts.size() && used + counts[end] <= room; used += counts[end++])
      starts.push_back(entries.get() + used);
    collect_entries(direction, first, starts);
    GRAFT_TRY(store_.health());
    for (uint64_t block = first; block < end; ++block) {
      const std::span<const BulkEntry> own(starts[block - first], counts[block]);
      if (!own.empty()) tasks.add([=] { return build_adjacency(block, direction, own, may_pack); });
      while (tasks.full() || (block + 1 == end && !tasks.empty())) writer_->insert_adjacency(tasks.take());
      GRAFT_TRY(publish_if_large());
      on_progress(own.size(), 2 * relationships_);
    }
  }
  return {};
}

Status BulkLoader::build_indexes(const OnProgress& on_progress) {
  GRAFT_CHECK(!writer_);
  IdAllocator ids{GraphView(store_.applied())};
  std::vector<std::pair<IndexId, uint64_t>> indexes;  // with the entities that are left
  uint64_t total = 0;
  for (const GraphView view(store_.applied()); const IndexDefinition& index : view.catalog().indexes())
    if (has_pages(index)) total += indexes.emplace_back(index.id, entities_to_index(view, index)).second;
  for (auto& [index, left] : indexes) {
    const auto entities = static_cast<double>(left);
    for (bool more = true; more;) {
      GraphTransaction transaction(store_.fork(store_.head()), ids, nullptr);
      std::string failure;
      GRAFT_TRY_ASSIGN(more, transaction.index_build_slice(index, kBulkIndexSlice, &failure));
      if (!failure.empty()) return Error{ErrorCode::kConstraintCreationFailed, failure};
      GRAFT_TRY(publish(transaction.release_fork()));
      const GraphView view(store_.applied());
      const double share = view.index_populated_percent(*view.catalog_data().index(index)) / 100;
      const uint64_t done = left - std::min(left, static_cast<uint64_t>((1 - share) * entities));
      left -= done;
      on_progress(done, total);
    }
  }
  return checkpoint_.empty() ? Status() : checkpoint_.take();
}

Status BulkLoader::publish_if_large() {
  if (writer_->fork().bytes_made() < options_.checkpoint_bytes) return {};
  GRAFT_TRY(publish(writer_->release_fork()));
  writer_.emplace(store_.fork(store_.head()));
  return {};
}

// One checkpoint is written while the pages of the next are made.
Status BulkLoader::publish(std::unique_ptr<storage::Fork> fork) {
  store_.append_head(std::move(fork));
  store_.advance_applied();
  if (store_.stats().dirty_bytes < options_.checkpoint_bytes / 2) return {};
  if (!checkpoint_.empty()) GRAFT_TRY(checkpoint_.take());
  storage::release_all_clean_pages(store_);
  checkpoint_.add([this] { return storage::write_checkpoint(store_, {}); });
  return {};
}

}  // namespace graft::graph
