#pragma once

// The memory of a member's process, and its division among the consumers (ADR 0026). Thread-safe.

#include <array>
#include <cstdint>
#include <string_view>
#include <utility>

#include "env/memory/memory_pool.h"

namespace graft::replication {

struct MemoryLimits {
  // The defaults of the two configurable limits, in percent of `process`.
  static constexpr uint64_t kStatementsPercent = 36, kVectorIndexesPercent = 20;

  uint64_t process = uint64_t{16} << 30;
  uint64_t statements = process * kStatementsPercent / 100;
  uint64_t vector_indexes = process * kVectorIndexesPercent / 100;
};

struct MemoryBudget {
  explicit MemoryBudget(const MemoryLimits& limits = {});

  // Two thresholds below the process's limit. When memory is tight, the allocator returns free memory to the system.
  // Under pressure, caches are evicted and dirty pages are checkpointed too.
  bool is_tight() const { return process.used() > process.limit() / 100 * 80; }
  bool is_under_pressure() const { return process.used() > process.limit() / 100 * 90; }
  // Whether a checkpoint has to free memory as fast as it can.
  bool pages_must_go() const {
    return changed_pages.is_full() || (is_under_pressure() && changed_pages.used() > changed_pages.limit() / 4);
  }

  // The pool `process` and its direct children, with their names.
  std::array<std::pair<std::string_view, const env::MemoryPool*>, 9> by_name() const;

  env::MemoryPool process;
  // Only charges to this pool can be refused. Its children are `requests` and one pool for each database.
  env::MemoryPool statements;
  env::MemoryPool requests;  // messages whose database is not known yet
  // The users of the following pools enforce the limits themselves.
  env::MemoryPool vector_indexes;
  env::MemoryPool plans;
  env::MemoryPool changed_pages;  // in memory until a checkpoint has written them
  env::MemoryPool old_versions;   // pages kept alive only by pins of old versions
  env::MemoryPool write_sets;
  env::MemoryPool apply_backlog;
  env::MemoryPool other;  // memory of the process that is not charged to any other pool
};

}  // namespace graft::replication
