// Entries of full text and vector indexes, and search terms, derived from changes of entities.

#include <algorithm>

#include "base/check.h"
#include "graph/pages/btree.h"
#include "graph/search/analysis_version.h"
#include "graph/search/fulltext.h"
#include "graph/search/packed_writer.h"
#include "graph/search/search_terms.h"
#include "graph/search/vector_pages.h"
#include "graph/write/writer.h"

namespace graft::graph {

namespace {

bool any_common(const std::vector<LabelId>& sorted, const std::vector<uint32_t>& wanted) {
  return std::any_of(wanted.begin(), wanted.end(),
                     [&](uint32_t w) { return std::binary_search(sorted.begin(), sorted.end(), w); });
}

// Whether a write to the entity must update the index: a build in slices will find entities that it has not reached
// yet.
bool is_kept(const GraphWriter& writer, const IndexDefinition& index, uint64_t id) {
  return index.state == IndexState::kOnline || id < writer.index_progress(index.id);
}

// Calls update for the index, and for its successor, if the write to the entity concerns them.
template <class F>
void with_successor(const GraphWriter& writer, const IndexDefinition& index, uint64_t id, F&& update) {
  if (is_kept(writer, index, id)) update(index);
  const std::optional<IndexDefinition> successor = successor_of(index);
  if (successor && is_kept(writer, *successor, id)) update(*successor);
}

bool has_terms_in(const IndexDefinition& index, const Value& value) {
  if (index.kind == IndexKind::kFulltext) return is_text(value);
  return value.type() == (index.kind == IndexKind::kText ? ValueType::kString : ValueType::kPoint);
}

// These two return the state sum of what they have added or removed.
Sum128 change_packed_text(storage::Fork& fork, storage::TableId table, const IndexDefinition& index, uint8_t field,
                          uint64_t id, const Value& value, bool add) {
  PackedTextWriter writer(fork, table, index, field);
  if (!(add ? writer.add(id, value) : writer.remove(id))) return {};
  return index_item(index.id, summed_document(field, id));
}

Sum128 change_tree_text(storage::Fork& fork, storage::TableId table, const IndexDefinition& index, uint8_t field,
                        uint64_t id, const Value& value, bool add) {
  TreeWriter tree(fork, table, false);
  uint32_t length;
  Sum128 sum;
  const bool listed = lists_terms(index);
  const auto keys = listed && !add ? stored_fulltext_keys(fork.reader(), table, field, id, &length)
                                   : fulltext_keys(field, id, index, value, &length);
  for (const std::string& key : keys) {
    const bool done = add ? tree.insert(key) : tree.erase(key);
    const std::string_view summed = listed ? summed_part(key) : key;
    if (done && !summed.empty()) sum += index_item(index.id, summed);
  }
  if (length > 0) {
    if (fork.reader().page(table, kStatisticsPage).data() == nullptr)
      fork.put(table, kStatisticsPage, std::string(index.keys.size() * sizeof(FulltextStatistics), '\0'));
    auto* statistics = reinterpret_cast<FulltextStatistics*>(fork.edit(table, kStatisticsPage)) + field;
    statistics->documents += add ? 1 : -1;
    statistics->words += add ? uint64_t{length} : -uint64_t{length};
  }
  return sum;
}

}  // namespace

bool has_search_pages(const IndexDefinition& index) {
  return (index.kind == IndexKind::kFulltext || index.kind == IndexKind::kVector) && index.state != IndexState::kFailed;
}

bool GraphWriter::change_search_entry(const IndexDefinition& index, uint64_t id, PropertyKeyId key, const Value& value,
                                      bool add) {
  if (index.kind == IndexKind::kVector) return key == index.keys[0] && change_vector(index, id, value, add);
  bool changed = false;
  for (size_t field = 0; field < index.keys.size(); ++field)
    if (index.keys[field] == key) changed = change_text(index, static_cast<uint8_t>(field), id, value, add) || changed;
  return changed;
}

bool GraphWriter::change_text(const IndexDefinition& index, uint8_t field, uint64_t id, const Value& value, bool add) {
  if (!has_terms_in(index, value)) return false;
  storage::TableId table = index_table(graph_.meta.generation, index.id);
  const Sum128 sum = (takes_search_terms(index) || is_packed(index) ? change_packed_text : change_tree_text)(
      *graph_.fork, table, index, field, id, value, add);
  TreeWriter header(*graph_.fork, table, false);
  if (add) header.add_to_sum(sum);
  else header.subtract_from_sum(sum);
  if (add) graph_.meta.sums.indexes += sum;
  else graph_.meta.sums.indexes -= sum;
  if (terms_ != nullptr) terms_->write_index_key(index.id, {}, {});
  return true;
}

bool GraphWriter::change_vector(const IndexDefinition& index, uint64_t id, const Value& value, bool add) {
  auto vector = vector_of(value, vector_options_of(index));
  if (!vector) return false;
  storage::TableId table = index_table(graph_.meta.generation, index.id);
  uint64_t block = vector_block_of(id);
  storage::PageNo no = vector_page_of(block);
  if (reader().page(table, 0).data() == nullptr) {
    TreeHeader header;
    graph_.fork->put(table, 0, std::string_view(reinterpret_cast<const char*>(&header), sizeof(header)));
  }
  if (reader().page(table, no).data() == nullptr)
    graph_.fork->put(table, no, std::string(kVectorBlocksPerPage * sizeof(VectorBlock), '\0'));
  Sum128 item = vector_item(index.id, id, *vector);
  auto* header = reinterpret_cast<TreeHeader*>(graph_.fork->edit(table, 0));
  auto* entry = reinterpret_cast<VectorBlock*>(graph_.fork->edit(table, no)) + block % kVectorBlocksPerPage;
  for (Sum128* sum : {&header->sum, &entry->sum, &graph_.meta.sums.indexes})
    if (add) *sum += item;
    else *sum -= item;
  header->entries += add ? 1 : -1;
  entry->count += add ? 1 : -1;
  if (terms_ != nullptr) terms_->write_index_key(index.id, {}, {});
  return true;
}

void GraphWriter::update_search_labels(NodeId id, const std::vector<LabelId>& before,
                                       const std::vector<LabelId>& after) {
  std::vector<LabelId> changed;
  std::ranges::set_symmetric_difference(before, after, std::back_inserter(changed));
  for (const IndexDefinition* on_label : catalog().indexes_on(EntityKind::kNode, changed)) {
    const IndexDefinition& index = *on_label;
    if (!has_search_pages(index)) continue;
    bool was = any_common(before, index.labels_or_types), is = any_common(after, index.labels_or_types);
    if (was == is) continue;
    with_successor(*this, index, id, [&](const IndexDefinition& kept) {
      for (PropertyKeyId key : kept.keys) change_search_entry(kept, id, key, property(EntityKind::kNode, id, key), is);
    });
  }
}

void GraphWriter::update_search_property(const IndexDefinition& index, uint64_t id, PropertyKeyId key, const Value& old,
                                         const Value& value) {
  with_successor(*this, index, id, [&](const IndexDefinition& kept) {
    change_search_entry(kept, id, key, old, false);
    change_search_entry(kept, id, key, value, true);
  });
}

}  // namespace graft::graph
