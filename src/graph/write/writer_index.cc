// Index entries, derived from changes of entities.

#include <algorithm>
#include <cstring>

#include "graph/catalog/schema_lookup.h"
#include "graph/pages/column.h"
#include "graph/pages/index_cursor.h"
#include "graph/pages/tree_changes.h"
#include "graph/read/stored_format.h"
#include "graph/search/computed_keys.h"
#include "graph/search/search_terms.h"
#include "graph/write/indexing/run_merge.h"
#include "graph/write/writer.h"

namespace graft::graph {

namespace {

// Entities that a build in slices has not reached yet are left to it. (If writes indexed them too, undoing a write
// would add an entry that had not existed.)
bool is_built(const GraphWriter& writer, const IndexDefinition& index, uint64_t id) {
  return index.state == IndexState::kOnline || id < writer.index_progress(index.id);
}

// For an entity that is_built(). A backfill, too, adds the entities that it has not reached yet by itself.
bool keeps_search_terms(const GraphWriter& writer, const IndexDefinition& index, uint64_t id) {
  const SearchTerms terms = search_terms_of(index);
  return terms == SearchTerms::kComplete || (terms == SearchTerms::kBackfilling && index.state == IndexState::kOnline &&
                                             id < writer.index_progress(index.id));
}

}  // namespace

bool has_tree(const IndexDefinition& index) {
  return (index.kind == IndexKind::kRange || index.kind == IndexKind::kText || index.kind == IndexKind::kPoint ||
          has_computed_keys(index.kind)) &&
         index.state != IndexState::kFailed;
}

bool has_pages(const IndexDefinition& index) { return has_tree(index) || has_search_pages(index); }

bool GraphWriter::covers(const IndexDefinition& index, uint64_t id) const {
  if (!has_pages(index)) return false;
  const std::vector<uint32_t>& wanted = index.labels_or_types;
  if (index.entity == EntityKind::kNode) {
    const std::vector<LabelId>& labels = graph_.label_sets->set(label_set_of(id));
    return std::any_of(wanted.begin(), wanted.end(),
                       [&](LabelId l) { return std::binary_search(labels.begin(), labels.end(), l); });
  }
  storage::PageView block = page(LocalTable::kRelationships, block_of(id));
  return std::find(wanted.begin(), wanted.end(), reinterpret_cast<const RelationshipBlock*>(block.data())->type) !=
         wanted.end();
}

std::span<const uint32_t> GraphWriter::labels_or_type(EntityKind kind, uint64_t id) const {
  if (kind == EntityKind::kNode) return graph_.label_sets->set(label_set_of(id));
  const storage::PageView block = page(LocalTable::kRelationships, block_of(id));
  if (block.data() == nullptr) return {};  // damaged, and reported by the store
  return {&reinterpret_cast<const RelationshipBlock*>(block.data())->type, 1};
}

GraphWriter::Indexes GraphWriter::indexes_of(EntityKind kind, uint64_t id, PropertyKeyId key) const {
  Indexes found;
  const SchemaLookup& lookup = catalog().lookup();
  if (key != kNoToken && !lookup.is_indexed(kind, key)) return found;
  const std::span<const uint32_t> tokens = labels_or_type(kind, id);
  for (const uint32_t token : tokens) {
    for (const IndexDefinition* index :
         key == kNoToken ? lookup.indexes_on(kind, token) : lookup.indexes_on(kind, token, key))
      if (has_pages(*index)) found.push_back(index);
  }
  if (tokens.size() > 1 && found.size() > 1) {
    std::ranges::sort(found);
    found.erase(std::unique(found.begin(), found.end()), found.end());
  }
  return found;
}

bool GraphWriter::index_key_with(const IndexDefinition& index, uint64_t id, PropertyKeyId key, const Value& value,
                                 IndexKey* out) const {
  out->bytes.clear();
  out->lengths.clear();
  if (!has_tree(index) || has_computed_keys(index.kind)) return false;
  for (PropertyKeyId k : index.keys) {
    Value v = k == key ? value : property(index.entity, id, k);
    if (v.is_null()) return false;
    if (index.kind == IndexKind::kText && v.type() != ValueType::kString) return false;
    if (index.kind == IndexKind::kPoint && v.type() != ValueType::kPoint) return false;
    encode_index_key(v, &out->bytes);
    out->lengths.push_back(out->bytes.size());
  }
  if (out->bytes.size() + 8 <= kMaxTreeKeyBytes) return true;
  if (index.unique || !may_write(kFormatWithLongKeys)) return false;
  // Readers take the rest from the properties (view_index.cc).
  constexpr size_t kCut = kMaxTreeKeyBytes - 8;
  out->bytes.resize(kCut);
  out->lengths.erase(std::ranges::lower_bound(out->lengths, kCut), out->lengths.end());
  out->lengths.push_back(kCut);
  return true;
}

bool GraphWriter::index_key(const IndexDefinition& index, uint64_t id, IndexKey* key) const {
  return index_key_with(index, id, kNoToken, Value(), key);
}

void GraphWriter::change_index_entry(const IndexDefinition& index, const IndexKey& key, uint64_t id, bool add) {
  cost_ += kCostOfChange;
  std::string run;
  if (index.state == IndexState::kPopulating && passes_through_runs(index, key)) [[unlikely]]
    run = SortedBuild(reader(), meta(), index.id).prefix_for(key.bytes, id);
  if (run.empty()) batch_.change_index(index.id, key.bytes, key.lengths, id, add);
  else batch_.change_index(index.id, run.append(key.bytes), {}, id, add);
  if (terms_ != nullptr) terms_->write_index_key(index.id, key.bytes, key.lengths);
}

void GraphWriter::change_computed_entries(const IndexDefinition& index, uint64_t id, const Value& old,
                                          const Value& value) {
  const ChangedKeys changed = changed_keys(index, old, value);
  IndexKey key;
  for (const bool add : {false, true}) {
    for (const std::string& bytes : add ? changed.added : changed.removed) {
      key.bytes = bytes;
      key.lengths.assign(1, bytes.size());
      change_index_entry(index, key, id, add);
    }
  }
}

uint64_t GraphWriter::other_with_key(const IndexDefinition& index, std::string_view key, uint64_t id) const {
  graph_.pending->write_index_entries(index.id, key);
  IndexCursor cursor(reader(), index_table(graph_.meta.generation, index.id));
  for (bool more = cursor.seek(key); more; more = cursor.next()) {
    if (cursor.key_size() != key.size() + kEntryIdBytes || !cursor.starts_with(key)) return kNoId;
    if (cursor.id() != id) return cursor.id();
  }
  return kNoId;
}

void GraphWriter::update_indexes(EntityKind kind, uint64_t id, PropertyKeyId key, const Value& old,
                                 const Value& value) {
  IndexKey &before = key_before_, &after = key_after_;
  for (const IndexDefinition* covering : indexes_of(kind, id, key)) {
    const IndexDefinition& index = *covering;
    if (has_search_pages(index)) {
      update_search_property(index, id, key, old, value);
      continue;
    }
    if (!is_built(*this, index, id)) continue;
    if (has_computed_keys(index.kind)) {
      change_computed_entries(index, id, old, value);
      continue;
    }
    if (keeps_search_terms(*this, index, id) && !identical(old, value)) {
      change_search_entry(index, id, key, old, false);
      change_search_entry(index, id, key, value, true);
    }
    bool had = !old.is_null() && index_key_with(index, id, key, old, &before);
    bool has = !value.is_null() && index_key_with(index, id, key, value, &after);
    if (had && has && before.bytes == after.bytes) continue;
    if (had) change_index_entry(index, before, id, false);
    if (has) change_index_entry(index, after, id, true);
  }
}

void GraphWriter::update_label_indexes(NodeId id, LabelId label, bool added) {
  IndexKey key;
  for (const IndexDefinition* index : catalog().lookup().indexes_on(EntityKind::kNode, label)) {
    if (!has_tree(*index) || !is_built(*this, *index, id)) continue;
    if (has_computed_keys(index->kind)) {
      const Value value = property(EntityKind::kNode, id, index->keys[0]);
      change_computed_entries(*index, id, added ? Value() : value, added ? value : Value());
    }
    if (!index_key(*index, id, &key)) continue;
    change_index_entry(*index, key, id, added);
    if (keeps_search_terms(*this, *index, id))
      change_search_entry(*index, id, index->keys[0], property(EntityKind::kNode, id, index->keys[0]), added);
  }
}

std::string GraphWriter::repack_index(IndexId index, std::string_view from, uint64_t max_entries) {
  const IndexDefinition* definition = catalog().index(index);
  if (definition == nullptr || !has_tree(*definition) || !may_write(kFormatWithShortLeaves)) return {};
  batch_.write_index(index);
  return repack_short_tree(fork(), index_table(graph_.meta.generation, index), from, max_entries);
}

void GraphWriter::forget_index(IndexId index) {
  batch_.write_index(index);
  storage::TableId table = index_table(graph_.meta.generation, index);
  graph_.meta.sums.indexes -= read_tree_header(reader(), table).sum;
  dropped_tables_.push_back(table);
}

void GraphWriter::remember_index(IndexId index) {
  storage::TableId table = index_table(graph_.meta.generation, index);
  graph_.meta.sums.indexes += read_tree_header(reader(), table).sum;
  dropped_tables_.erase(std::find(dropped_tables_.begin(), dropped_tables_.end(), table));
}

uint64_t GraphWriter::index_progress(IndexId index) const {
  storage::PageView view = page(LocalTable::kIndexProgress, index);
  uint64_t next = 0;
  if (view.data() != nullptr) std::memcpy(&next, view.data(), sizeof(next));
  return next;
}

void GraphWriter::set_index_progress(IndexId index, uint64_t next) {
  uint64_t before = index_progress(index);
  if (before == next) return;
  graph_.meta.sums.indexes -= index_progress_item(index, before);
  graph_.meta.sums.indexes += index_progress_item(index, next);
  storage::TableId table = id_of(LocalTable::kIndexProgress);
  if (next == 0) graph_.fork->erase(table, index);
  else graph_.fork->put(table, index, {reinterpret_cast<const char*>(&next), sizeof(next)});
}

}  // namespace graft::graph
