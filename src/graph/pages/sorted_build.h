#pragma once

// The stored state of an index that is built by an external merge sort, from format 7 on.
//
// The scan puts the entries of each range of ids into a run. A run is a range of keys in the index's own tree:
//
//   0x00, pass:u8, run:u24 (big-endian), entry
//
// No value begins with 0x00, so all runs lie before the final entries, and no seek finds them. Sums, copies and drops
// treat them like any other keys. After the scan, each pass merges groups of fan_in runs into one run of the next pass.
// The last pass has one group, and appends to the final entries. Every entry has exactly one place at any time.
//
// The page: Progress | the first id of each run of the scan, u64 | the last entry that the current group has merged.

#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "graph/pages/layout.h"

namespace graft::graph {

struct SortedBuildLimits {
  uint64_t min_entities = 100'000;  // a smaller index stays in memory while it is built
  uint64_t run_bytes = 4 << 20;     // of entries; a run ends with the slice that reaches this size
  uint64_t fan_in = 128;            // every slice of a merge reads and changes this many leaves
};
// The limits are part of the format, since all members must agree. Only tests and the simulator change them.
inline SortedBuildLimits sorted_build_limits;

inline constexpr size_t kRunPrefixBytes = 5;
inline bool is_run_key(std::string_view key) { return key.starts_with('\0'); }

// A view of the page. Each step of the build returns the page that follows.
class SortedBuild {
 public:
  explicit SortedBuild(std::string_view page);  // empty: the index has no sorted build
  SortedBuild(const storage::PageReader& reader, const Meta& meta, IndexId index)
      : SortedBuild(reader.page(table_of(meta.generation, LocalTable::kSortedBuilds), index)) {}

  std::string_view page() const { return page_; }
  bool exists() const { return !page_.empty(); }
  bool is_merging() const { return progress_.is_merging != 0; }
  Sum128 sum_item(IndexId index) const;
  double merged_share(uint64_t entries) const;  // an estimate from 0 to 1

  // The prefix under which the entry belongs now. Empty: among the final entries.
  std::string prefix_for(std::string_view value, uint64_t id) const;
  // The prefixes of the group that is being merged, ascending, and the prefix that its entries get.
  std::vector<std::string> source_prefixes() const;
  std::string target_prefix() const { return target_prefix(progress_.group); }

  static std::string first_page();
  std::string after_scan(uint64_t added_bytes, uint64_t next_id) const;  // kNoId: the scan has ended
  // Returns "" when the last pass has ended.
  std::string after_merge(uint64_t entries, std::string_view last_entry, bool ends_group) const;

 private:
  struct Progress {
    uint64_t scanned_runs = 0;
    uint64_t last_run_bytes = 0;
    uint64_t merged_entries = 0;  // in all passes
    uint32_t group = 0;
    uint16_t pass = 0, is_merging = 0;
  };
  static_assert(sizeof(Progress) == 32);

  static std::string encode(Progress progress, std::span<const uint64_t> first_ids, std::string_view last_entry);
  uint64_t runs_in_pass(uint32_t pass) const;
  std::string target_prefix(uint64_t group) const;

  std::string_view page_;
  Progress progress_;
  std::span<const uint64_t> first_ids_;
  std::string_view last_entry_;
};

}  // namespace graft::graph
