#include "graph/pages/sorted_build.h"

#include <algorithm>
#include <array>
#include <cstring>
#include <utility>

#include "base/check.h"
#include "graph/pages/short_leaf.h"

namespace graft::graph {
namespace {

constexpr uint64_t kMaxSortedRuns = 1 << 24;

std::string sorted_run_prefix(uint32_t pass, uint64_t run) {
  return {'\0', static_cast<char>(pass), static_cast<char>(run >> 16), static_cast<char>(run >> 8),
          static_cast<char>(run)};
}

uint64_t run_in_pass(uint64_t scanned_run, uint32_t pass) {
  for (; pass > 0; --pass) scanned_run /= sorted_build_limits.fan_in;
  return scanned_run;
}

}  // namespace

SortedBuild::SortedBuild(std::string_view page) : page_(page) {
  if (page.empty()) return;
  std::memcpy(&progress_, page.data(), sizeof(progress_));
  first_ids_ = {reinterpret_cast<const uint64_t*>(page.data() + sizeof(progress_)), progress_.scanned_runs};
  last_entry_ = page.substr(sizeof(progress_) + first_ids_.size_bytes());
}

std::string SortedBuild::encode(Progress progress, std::span<const uint64_t> first_ids, std::string_view last_entry) {
  progress.scanned_runs = first_ids.size();
  std::string page(reinterpret_cast<const char*>(&progress), sizeof(progress));
  page.append(reinterpret_cast<const char*>(first_ids.data()), first_ids.size_bytes()).append(last_entry);
  return page;
}

Sum128 SortedBuild::sum_item(IndexId index) const { return exists() ? hash128(page_, index) : Sum128{}; }

uint64_t SortedBuild::runs_in_pass(uint32_t pass) const { return run_in_pass(first_ids_.size() - 1, pass) + 1; }

double SortedBuild::merged_share(uint64_t entries) const {
  uint32_t passes = 1;
  while (runs_in_pass(passes) > 1) ++passes;
  return std::min(1.0, static_cast<double>(progress_.merged_entries) / static_cast<double>(entries * passes + 1));
}

std::string SortedBuild::target_prefix(uint64_t group) const {
  const uint32_t next = progress_.pass + 1u;
  return runs_in_pass(next) == 1 ? std::string() : sorted_run_prefix(next, group);
}

std::string SortedBuild::prefix_for(std::string_view value, uint64_t id) const {
  if (!exists()) return {};
  const auto scanned_run = static_cast<uint64_t>(std::ranges::upper_bound(first_ids_, id) - first_ids_.begin()) - 1;
  const uint64_t run = run_in_pass(scanned_run, progress_.pass), group = run_in_pass(run, 1);
  // No value is the start of another, so these pairs have the order of their entries.
  const bool is_merged = group < progress_.group ||
                         (group == progress_.group && !last_entry_.empty() &&
                          std::pair(value, id) <= std::pair(value_of_entry(last_entry_), id_of_entry(last_entry_)));
  return is_merged ? target_prefix(group) : sorted_run_prefix(progress_.pass, run);
}

std::vector<std::string> SortedBuild::source_prefixes() const {
  const uint64_t first = progress_.group * sorted_build_limits.fan_in;
  const uint64_t end = std::min(first + sorted_build_limits.fan_in, runs_in_pass(progress_.pass));
  std::vector<std::string> prefixes;
  for (uint64_t run = first; run < end; ++run) prefixes.push_back(sorted_run_prefix(progress_.pass, run));
  return prefixes;
}

std::string SortedBuild::first_page() { return encode({}, std::array<uint64_t, 1>{0}, {}); }

std::string SortedBuild::after_scan(uint64_t added_bytes, uint64_t next_id) const {
  GRAFT_CHECK(exists() && !is_merging());
  Progress next = progress_;
  std::vector<uint64_t> first_ids(first_ids_.begin(), first_ids_.end());
  next.last_run_bytes += added_bytes;
  if (next_id == kNoId) {
    next.is_merging = 1;
  } else if (next.last_run_bytes >= sorted_build_limits.run_bytes && first_ids.size() < kMaxSortedRuns) {
    first_ids.push_back(next_id);
    next.last_run_bytes = 0;
  }
  return encode(next, first_ids, {});
}

std::string SortedBuild::after_merge(uint64_t entries, std::string_view last_entry, bool ends_group) const {
  GRAFT_CHECK(is_merging());
  Progress next = progress_;
  next.merged_entries += entries;
  if (!ends_group) return encode(next, first_ids_, entries == 0 ? last_entry_ : last_entry);
  const uint64_t groups = runs_in_pass(next.pass + 1u);
  if (groups == 1) return {};
  ++next.group;
  if (next.group == groups) {
    next.group = 0;
    ++next.pass;
  }
  return encode(next, first_ids_, {});
}

}  // namespace graft::graph
