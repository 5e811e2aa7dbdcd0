#pragma once

// The memory of a member's process, and its division among the consumers (ADR 0026). Thread-safe.

#include <array>
#include <cstdint>
#include <string_view>
#include <utility>

#include "env/memory_pool.h"

namespace graft::replication {

struct MemoryLimits {
  // The defaults of the two that can be configured, in percent of `process`.
  static constexpr uint64_t kStatementsPercent = 36, kVectorIndexesPercent = 20;

  uint64_t process = uint64_t{16} << 30;
  uint64_t statements = process * kStatementsPercent / 100;
  uint64_t vector_indexes = process * kVectorIndexesPercent / 100;
};

struct MemoryBudget {
  explicit MemoryBudget(const MemoryLimits& limits = {});

  // The steps before `process` is full and refuses: first the allocator returns its free memory; then caches go, and
  // changed pages.
  bool is_tight() const { return process.used() > process.limit() / 100 * 80; }
  bool is_under_pressure() const { return process.used() > process.limit() / 100 * 90; }
  // Whether a checkpoint has to free memory as fast as it can.
  bool pages_must_go() const {
    return changed_pages.is_full() || (is_under_pressure() && changed_pages.used() > changed_pages.limit() / 4);
  }

  // `process`, and then those directly below it.
  std::array<std::pair<std::string_view, const env::MemoryPool*>, 9> by_name() const;

  env::MemoryPool process;
  // Only these are ever refused. Below them are `requests` and a pool for each database.
  env::MemoryPool statements;
  env::MemoryPool requests;  // messages whose database is not known yet
  // These keep to their limits themselves.
  env::MemoryPool vector_indexes;
  env::MemoryPool plans;
  env::MemoryPool changed_pages;  // in memory until a checkpoint has written them
  env::MemoryPool old_versions;   // pages that only pins keep
  env::MemoryPool write_sets;
  env::MemoryPool apply_backlog;
  env::MemoryPool other;  // what the process has beyond all charges
};

}  // namespace graft::replication
