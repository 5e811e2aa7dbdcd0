#pragma once

// Reads and moves the entries of a sorted build's runs (pages/sorted_build.h).

#include <string>
#include <string_view>
#include <vector>

#include "graph/pages/sorted_build.h"
#include "graph/write/writer.h"

namespace graft::graph {

// Whether a sorted build passes this key through its runs. The other keys are final entries from the start.
bool passes_through_runs(const IndexDefinition& index, const IndexKey& key);

// Replaces the page of a build's state; "" erases the page.
void put_sorted_build(GraphWriter& writer, IndexId index, std::string_view page);

// A copy of the smallest entries in the group of runs that is being merged.
class MergeSlice {
 public:
  MergeSlice() = default;
  // The index must have no buffered changes. Long entries end the slice before max_entries.
  MergeSlice(const GraphView& view, IndexId index, uint64_t max_entries);

  size_t size() const { return keys_.size(); }
  std::string_view entry(size_t i) const { return key(keys_[i]).substr(kRunPrefixBytes); }  // ascending
  bool ends_group() const { return ends_group_; }
  bool is_final() const { return target_.empty(); }

  enum class Move : uint8_t { kToTarget, kBack };
  void move(WriteBatch& batch, IndexId index, Move where) const;

 private:
  struct Key {
    uint32_t begin, size, source;
  };
  std::string_view key(const Key& k) const { return std::string_view(bytes_).substr(k.begin, k.size); }

  std::string bytes_, target_;
  std::vector<Key> keys_;
  bool ends_group_ = false;
};

// Reads the pages that merging this many entries will need from the disk.
void fetch_merge(const GraphView& view, IndexId index, uint64_t entries, storage::PageBatch& batch);

}  // namespace graft::graph
