#include "graph/read/view.h"

#include <algorithm>

#include "base/check.h"
#include "graph/catalog/catalog_data.h"
#include "graph/pages/ends.h"
#include "graph/pages/entity_cells.h"
#include "graph/read/open_graph.h"
#include "graph/read/read_set.h"
#include "graph/read/recorded_catalog.h"
#include "graph/read/restricted_reads.h"

namespace graft::graph {

namespace {

const Meta* meta_of(const storage::PageReader& reader) {
  static const Meta empty;
  storage::PageView page = reader.page(kMetaTable, kMetaPage);
  return page.data() == nullptr ? &empty : reinterpret_cast<const Meta*>(page.data());
}

}  // namespace

GraphView::GraphView(storage::VersionRef version)
    : version_(std::move(version)), direct_(true), reader_(version_.reader()) {
  meta_ = meta_of(reader_);
  catalog_ = load_catalog(reader_, meta_->sums.catalog);
  label_sets_ = load_label_sets(reader_, meta_->label_sets_hash);
  auto table = [&](LocalTable t) { return reader_.table(table_of(meta_->generation, t)); };
  nodes_ = table(LocalTable::kNodes);
  relationships_ = table(LocalTable::kRelationships);
  ends_ = table(LocalTable::kRelationshipEnds);
  out_ = table(LocalTable::kOut);
  in_ = table(LocalTable::kIn);
  degrees_out_ = table(LocalTable::kDegreesOut);
  degrees_in_ = table(LocalTable::kDegreesIn);
}

GraphView::GraphView(const OpenGraph& graph, std::shared_ptr<ReadSet> read_set)
    : open_(&graph), meta_(&graph.meta), reader_(graph.fork->reader()), read_set_(std::move(read_set)) {
  if (read_set_ != nullptr) recorded_catalog_ = std::make_shared<RecordedCatalog>(graph, read_set_);
}

GraphView GraphView::restricted(std::shared_ptr<const ReadAccess> access) const {
  GRAFT_CHECK(restriction_ == nullptr);
  GraphView out = *this;
  if (access == nullptr) return out;
  out.direct_ = false;
  out.restriction_ = std::make_shared<const RestrictedReads>(*this, std::move(access));
  return out;
}

std::shared_ptr<const ReadAccess> GraphView::access() const {
  return restriction_ == nullptr ? nullptr : restriction_->access();
}

const GraphView& GraphView::everything() const { return restriction_ == nullptr ? *this : restriction_->everything(); }

const CatalogData& GraphView::catalog_data() const { return open_ != nullptr ? *open_->catalog : *catalog_; }
const LabelSets& GraphView::label_sets() const { return open_ != nullptr ? *open_->label_sets : *label_sets_; }

const Catalog& GraphView::catalog() const {
  if (restriction_ != nullptr) return restriction_->catalog();
  return recorded_catalog_ != nullptr ? *recorded_catalog_ : catalog_data();
}
const Catalog& GraphView::planning_catalog() const {
  return restriction_ != nullptr ? restriction_->planning_catalog() : catalog_data();
}

const NodeBlock* GraphView::node_block(NodeId id) const {
  storage::PageView view = open_ == nullptr ? nodes_.page(block_of(id)) : page(LocalTable::kNodes, block_of(id));
  if (view.data() == nullptr) return nullptr;
  const auto* block = reinterpret_cast<const NodeBlock*>(view.data());
  return block->live.test(slot_of(id)) ? block : nullptr;
}

const RelationshipBlock* GraphView::relationship_block(RelationshipId id) const {
  storage::PageView view =
      open_ == nullptr ? relationships_.page(block_of(id)) : page(LocalTable::kRelationships, block_of(id));
  if (view.data() == nullptr) return nullptr;
  const auto* block = reinterpret_cast<const RelationshipBlock*>(view.data());
  return block->live.test(slot_of(id)) ? block : nullptr;
}

bool GraphView::node_exists(NodeId id) const {
  if (restriction_ != nullptr) return restriction_->sees_node(id);
  if (read_set_ != nullptr) read_set_->read_entity(id, false);
  return id <= kMaxEntityId && node_block(id) != nullptr;
}

bool GraphView::relationship_exists(RelationshipId id) const {
  if (restriction_ != nullptr) return restriction_->sees_relationship(id);
  if (read_set_ != nullptr) read_set_->read_entity(id, true);
  return id <= kMaxEntityId && relationship_block(id) != nullptr;
}

const std::vector<LabelId>* GraphView::label_set(NodeId id) const {
  if (restriction_ != nullptr) return restriction_->label_set(id);
  if (read_set_ != nullptr) read_set_->read_labels(id);
  const NodeBlock* block = id <= kMaxEntityId ? node_block(id) : nullptr;
  return block == nullptr ? nullptr : &label_sets().set(block->label_set_of(slot_of(id)));
}

std::vector<LabelId> GraphView::labels(NodeId id) const {
  const std::vector<LabelId>* set = label_set(id);
  return set == nullptr ? std::vector<LabelId>() : *set;
}

void GraphView::label_set_batch(std::span<const NodeId> ids, const std::vector<LabelId>** out) const {
  const LabelSets& sets = label_sets();
  for (size_t i = 0; i < ids.size();) {
    const NodeId first = ids[i];
    const NodeBlock* block = direct_ && first <= kMaxEntityId ? node_block(first) : nullptr;
    if (block == nullptr) {
      out[i++] = first == kNoId ? nullptr : label_set(first);
      continue;
    }
    for (; i < ids.size() && block_of(ids[i]) == block_of(first) && block->live.test(slot_of(ids[i])); ++i)
      out[i] = &sets.set(block->label_set_of(slot_of(ids[i])));
  }
}

bool GraphView::has_label(NodeId id, LabelId label) const {
  const std::vector<LabelId>* set = label_set(id);
  return set != nullptr && std::binary_search(set->begin(), set->end(), label);
}

RelationshipRecord GraphView::relationship(RelationshipId id) const {
  if (restriction_ != nullptr) {
    const RelationshipRecord record = restriction_->everything().relationship(id);
    return restriction_->sees(record) ? record : RelationshipRecord();
  }
  if (read_set_ != nullptr) read_set_->read_entity(id, true);
  return read_relationship(id);
}

RelationshipRecord GraphView::read_relationship(RelationshipId id) const {
  const RelationshipBlock* block = id <= kMaxEntityId ? relationship_block(id) : nullptr;
  if (block == nullptr) return {};
  storage::PageView ends =
      open_ == nullptr ? ends_.page(block_of(id)) : page(LocalTable::kRelationshipEnds, block_of(id));
  if (ends.data() == nullptr) return {};  // damaged, and reported by the store
  const NodePair nodes = Ends(*block, ends)[slot_of(id)];
  return {block->type, nodes.start, nodes.end};
}

Value GraphView::node_property(NodeId id, PropertyKeyId key) const {
  if (restriction_ != nullptr) return restriction_->property(EntityKind::kNode, id, key);
  if (read_set_ != nullptr) read_set_->read_property(id, false, key);
  if (id > kMaxEntityId || key >= kMaxPropertyKeys) return Value();
  return ColumnReader(reader_, meta_->generation, EntityKind::kNode, key).get(id);
}

Value GraphView::relationship_property(RelationshipId id, PropertyKeyId key) const {
  if (restriction_ != nullptr) return restriction_->property(EntityKind::kRelationship, id, key);
  if (read_set_ != nullptr) read_set_->read_property(id, true, key);
  if (id > kMaxEntityId || key >= kMaxPropertyKeys) return Value();
  return ColumnReader(reader_, meta_->generation, EntityKind::kRelationship, key).get(id);
}

PropertyList GraphView::properties(EntityKind kind, uint64_t id) const {
  if (id > kMaxEntityId) return {};
  absl::InlinedVector<PropertyList::value_type, 32> found;
  EntityCells(reader_, meta_->generation, kind).for_each(id, [&](PropertyKeyId key, const StoredValue& value) {
    found.emplace_back(key, value.decode());
  });
  return {std::make_move_iterator(found.begin()), std::make_move_iterator(found.end())};
}

PropertyList GraphView::node_properties(NodeId id) const {
  if (restriction_ != nullptr) return restriction_->properties(EntityKind::kNode, id);
  if (read_set_ != nullptr) read_set_->read_property(id, false, kNoToken);
  return properties(EntityKind::kNode, id);
}

PropertyList GraphView::relationship_properties(RelationshipId id) const {
  if (restriction_ != nullptr) return restriction_->properties(EntityKind::kRelationship, id);
  if (read_set_ != nullptr) read_set_->read_property(id, true, kNoToken);
  return properties(EntityKind::kRelationship, id);
}

namespace {

void prefetch_next(const ColumnReader& column, std::span<const uint64_t> ids, size_t at) {
  if (at % ColumnReader::kPrefetchIds == 0 && ids.size() - at > 1) column.prefetch(ids.subspan(at));
}

}  // namespace

void GraphView::property_batch(EntityKind kind, std::span<const uint64_t> ids, PropertyKeyId key, std::span<Value> out,
                               const std::function<void(const Value&)>& on_boxed) const {
  if (restriction_ != nullptr) return restriction_->property_batch(kind, ids, key, out, on_boxed);
  record_property_reads(kind, ids, key);
  ColumnReader column(reader_, meta_->generation, kind, std::min(key, kMaxPropertyKeys));
  for (size_t i = 0; i < ids.size(); ++i) {
    prefetch_next(column, ids, i);
    out[i] = ids[i] > kMaxEntityId || key >= kMaxPropertyKeys ? Value() : column.get(ids[i]);
    if (!out[i].fits_word() && on_boxed) on_boxed(out[i]);
  }
}

void GraphView::prefetch_property(EntityKind kind, std::span<const uint64_t> ids, PropertyKeyId key) const {
  if (key < kMaxPropertyKeys) ColumnReader(reader_, meta_->generation, kind, key).prefetch(ids);
}

void GraphView::record_label_read(LabelId label_or_none) const {
  if (read_set_ != nullptr) read_set_->read_label_scan(label_or_none);
}

void GraphView::record_type_read(TypeId type_or_none) const {
  if (read_set_ != nullptr) read_set_->read_type_scan(type_or_none);
}

RecordedRead GraphView::record_index_read(IndexId index) const {
  if (read_set_ != nullptr) read_set_->read_index_range(index, {}, {});
  return RecordedRead();
}

void GraphView::record_lock(EntityKind kind, uint64_t id, bool exclusive) const {
  if (read_set_ != nullptr) read_set_->lock(id, kind == EntityKind::kRelationship, exclusive);
}

void GraphView::record_property_reads(EntityKind kind, std::span<const uint64_t> ids, PropertyKeyId key) const {
  if (read_set_ != nullptr) read_set_->read_properties(ids, kind == EntityKind::kRelationship, key);
}

void GraphView::write_pending() const {
  if (open_ != nullptr) open_->pending->write_all();
}

DatabaseNo GraphView::database() const { return open_ == nullptr ? version_.root() : open_->fork->root(); }

const storage::VersionRef& GraphView::version() const {
  return open_ == nullptr ? version_ : open_->fork->base_version();
}

storage::PageReader GraphView::system_reader() const {
  return open_ == nullptr ? version_.reader_of(0) : open_->fork->reader_of(0);
}

Sum128 GraphView::system_sum() const { return (database() == 0 ? meta_ : meta_of(system_reader()))->sums.system; }

std::string GraphView::system_record(std::string_view key) const {
  if (read_set_ != nullptr) read_set_->read_system_records();
  const storage::PageReader records = system_reader();
  TreeCursor cursor(records, kSystemTable);
  if (!cursor.seek(key) || cursor.key() != key) return {};
  return std::string(records.page(kSystemValues, cursor.value()));
}

std::vector<std::pair<std::string, std::string>> GraphView::system_records(std::string_view prefix) const {
  if (read_set_ != nullptr) read_set_->read_system_records();
  std::vector<std::pair<std::string, std::string>> out;
  const storage::PageReader records = system_reader();
  TreeCursor cursor(records, kSystemTable);
  for (bool more = cursor.seek(prefix); more && cursor.key().starts_with(prefix); more = cursor.next())
    out.emplace_back(cursor.key(), records.page(kSystemValues, cursor.value()));
  return out;
}

bool GraphView::pin_cancelled() const { return open_ == nullptr ? version_.cancelled() : open_->fork->cancelled(); }

}  // namespace graft::graph
