#include "graph/write/indexing/run_merge.h"

#include <algorithm>

#include "graph/pages/index_cursor.h"
#include "graph/write/indexing/uniqueness_check.h"

namespace graft::graph {
namespace {

// Calls visit(key, number of the source) in the order of the entries, until it returns false. Returns whether all
// entries were accepted.
template <class F>
bool visit_merged_runs(const GraphView& view, IndexId index, const std::vector<std::string>& sources, F visit) {
  struct Head {
    std::string_view key;
    uint32_t source;
  };
  const auto is_later = [](const Head& a, const Head& b) {
    return key_below(b.key.substr(kRunPrefixBytes), a.key.substr(kRunPrefixBytes));
  };
  std::vector<IndexCursor> cursors(sources.size(), {view.reader(), index_table(view.meta().generation, index)});
  std::vector<Head> heads;
  const auto push = [&](uint32_t source) {
    const std::string_view key = cursors[source].key();
    if (!key.starts_with(sources[source])) return;
    heads.push_back({key, source});
    std::ranges::push_heap(heads, is_later);
  };
  for (uint32_t source = 0; source < sources.size(); ++source)
    if (cursors[source].seek(sources[source])) push(source);
  while (!heads.empty() && visit(heads.front().key, heads.front().source)) {
    const uint32_t source = heads.front().source;
    std::ranges::pop_heap(heads, is_later);
    heads.pop_back();
    if (cursors[source].next()) push(source);
  }
  return heads.empty();
}

}  // namespace

// The longest keys have no room for a run's prefix. Equal values with different encodings would not meet in a merge.
bool passes_through_runs(const IndexDefinition& index, const IndexKey& key) {
  return kRunPrefixBytes + key.bytes.size() + kEntryIdBytes <= kMaxTreeKeyBytes &&
         !(index.unique && has_list_or_bytes(key));
}

void put_sorted_build(GraphWriter& writer, IndexId index, std::string_view page) {
  Meta& meta = writer.edit_meta();
  meta.sums.indexes -= SortedBuild(writer.reader(), meta, index).sum_item(index);
  const storage::TableId table = table_of(meta.generation, LocalTable::kSortedBuilds);
  if (page.empty()) writer.fork().erase(table, index);
  else writer.fork().put(table, index, page);
  meta.sums.indexes += SortedBuild(writer.reader(), meta, index).sum_item(index);
}

MergeSlice::MergeSlice(const GraphView& view, IndexId index, uint64_t max_entries) {
  constexpr size_t kMaxSliceBytes = 1 << 20;
  const SortedBuild build(view.reader(), view.meta(), index);
  target_ = build.target_prefix();
  ends_group_ = visit_merged_runs(view, index, build.source_prefixes(), [&](std::string_view found, uint32_t source) {
    if (keys_.size() == max_entries || bytes_.size() >= kMaxSliceBytes) return false;
    keys_.push_back({static_cast<uint32_t>(bytes_.size()), static_cast<uint32_t>(found.size()), source});
    bytes_ += found;
    return true;
  });
}

// The batch gets the keys in ascending order, and so need not sort them.
void MergeSlice::move(WriteBatch& batch, IndexId index, Move where) const {
  std::vector<std::vector<std::string_view>> by_source(sorted_build_limits.fan_in);
  for (const Key& k : keys_) by_source[k.source].push_back(key(k));
  for (const std::vector<std::string_view>& keys : by_source)
    for (const std::string_view k : keys)
      batch.change_index(index, value_of_entry(k), {}, id_of_entry(k), where == Move::kBack);
  batch.write_index(index);
  std::string value;
  for (size_t i = 0; i < size(); ++i) {
    value.assign(target_).append(value_of_entry(entry(i)));
    batch.change_index(index, value, {}, id_of_entry(entry(i)), where == Move::kToTarget);
  }
  batch.write_index(index);  // the batch was not told the ends of the values, so no seek would flush them
}

void fetch_merge(const GraphView& view, IndexId index, uint64_t entries, storage::PageBatch& batch) {
  const SortedBuild build(view.reader(), view.meta(), index);
  if (entries == 0) return;
  const std::vector<std::string> sources = build.source_prefixes();
  const std::string end_of_target = build.target_prefix() + '\xff';
  std::vector<std::string_view> keys(sources.begin(), sources.end());
  keys.push_back(end_of_target);
  fetch_tree_paths(batch, index_table(view.meta().generation, index), keys);
  // Only the entries tell which run needs its next leaf.
  visit_merged_runs(view, index, sources, [&](std::string_view, uint32_t) { return entries-- > 0; });
}

}  // namespace graft::graph
