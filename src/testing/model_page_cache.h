#pragma once

// A model of the system's page cache, for files that are not real: in the simulator and in unit tests.

#include <chrono>
#include <cstdint>
#include <set>
#include <vector>

#include "env/file.h"
#include "env/mapped.h"

namespace graft::env {

// Shared by the files of one machine.
struct ModelPageCache {
  uint64_t evictions = 0;  // an increment empties the cache; while this is 0, all pages count as cached
  uint64_t reads = 0, read_bytes = 0;
  uint64_t waits = 0;  // reads that were requested together cause one wait
};

// After the first eviction, this class is no longer thread-safe.
class FileWithModelCache : public File {
 public:
  explicit FileWithModelCache(ModelPageCache& cache) : cache_(cache) {}

  bool is_cached(uint64_t offset, uint64_t n) final {
    bool all = true;
    for_each_page(offset, n, [&](uint64_t page) { all = all && cached_.contains(page); });
    return all;
  }

  std::vector<bool> cached_pages(uint64_t offset, uint64_t n) final {
    if (cache_.evictions == 0) return {};
    follow_evictions();
    const uint64_t first = offset / system_page_bytes();
    std::vector<bool> pages((n + system_page_bytes() - 1) / system_page_bytes());
    for (auto page = cached_.lower_bound(first); page != cached_.end() && *page - first < pages.size(); ++page)
      pages[*page - first] = true;
    return pages;
  }

  void prefetch(uint64_t offset, uint64_t n) final {
    bool in_run = false;
    for_each_page(offset, n, [&](uint64_t page) {
      const bool is_read = !cached_.contains(page) && requested_.insert(page).second;
      if (is_read) cache_.read_bytes += system_page_bytes();
      if (is_read && !in_run) ++cache_.reads;
      in_run = is_read;
    });
  }

  Duration wait_until_cached(uint64_t offset, uint64_t n) final {
    if (is_cached(offset, n)) return {};
    prefetch(offset, n);
    cached_.merge(requested_);
    requested_.clear();
    ++cache_.waits;
    return std::chrono::milliseconds(1);
  }

 protected:
  void cache_written(uint64_t offset, uint64_t n) {
    for_each_page(offset, n, [&](uint64_t page) { cached_.insert(page); });
  }

 private:
  void follow_evictions() {
    if (evictions_ == cache_.evictions) return;
    evictions_ = cache_.evictions;
    cached_.clear();
    requested_.clear();
  }

  template <class Visit>
  void for_each_page(uint64_t offset, uint64_t n, const Visit& visit) {
    if (cache_.evictions == 0) return;
    follow_evictions();
    for (uint64_t page = offset / system_page_bytes(); page * system_page_bytes() < offset + n; ++page) visit(page);
  }

  ModelPageCache& cache_;
  uint64_t evictions_ = 0;
  std::set<uint64_t> cached_, requested_;
};

}  // namespace graft::env
