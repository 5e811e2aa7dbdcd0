#pragma once

#include <array>
#include <atomic>
#include <cstdint>

#include "env/disk_use.h"
#include "graph/value/ids.h"

namespace graft::cypher {

// The peak memory, the disk and the indexes that a statement used over all its runs, for the server's statistics.
// Thread-safe.
class RunReport {
 public:
  void note_memory(uint64_t bytes) {
    if (bytes > memory_bytes()) memory_bytes_.store(bytes, std::memory_order_relaxed);
  }
  uint64_t memory_bytes() const { return memory_bytes_.load(std::memory_order_relaxed); }  // the peak

  void note_disk_use(const env::DiskUse& more) {
    if (more.written_bytes != 0) written_bytes_ += more.written_bytes;
    if (more.page_faults == 0) return;
    page_faults_ += more.page_faults;
    wait_ns_ += more.wait.count();
  }
  env::DiskUse disk_use() const { return {page_faults_, env::Duration(wait_ns_.load()), written_bytes_}; }

  void note_index(graph::IndexId index) {
    for (std::atomic<uint32_t>& place : indexes_) {
      uint32_t found = place.load(std::memory_order_relaxed);
      if (found == 0 && place.compare_exchange_strong(found, index + 1, std::memory_order_relaxed)) return;
      if (found == index + 1) return;
    }
  }
  // Visits each used index once. Only the first 16 indexes are recorded.
  template <class Visit>
  void each_index(Visit visit) const {
    for (const std::atomic<uint32_t>& place : indexes_) {
      const uint32_t found = place.load(std::memory_order_relaxed);
      if (found == 0) return;
      visit(found - 1);
    }
  }

 private:
  std::atomic<uint64_t> memory_bytes_{0};
  std::atomic<int64_t> page_faults_{0}, wait_ns_{0}, written_bytes_{0};
  std::array<std::atomic<uint32_t>, 16> indexes_{};  // index id + 1; 0 marks a free slot
};

}  // namespace graft::cypher
