#pragma once

// Tracks and limits each database's use of this member's memory, transactions and workers (ADR 0026). Thread-safe.

#include <array>
#include <atomic>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <limits>
#include <list>
#include <vector>

#include "base/mutex.h"
#include "env/memory/memory_pool.h"
#include "env/task_runner.h"
#include "graph/value/ids.h"

namespace graft::server {

class Tenants;

// The resources of one database. A Tenant lives as long as its Tenants, even after the database is dropped, so pointers
// to it need no reference count.
class Tenant {
 public:
  Tenant(Tenants& all, graph::DatabaseNo database, uint64_t memory_limit, env::MemoryPool* above,
         env::PoolWording wording)
      : all_(all), database_(database), memory_(memory_limit, above, wording) {}

  graph::DatabaseNo database() const { return database_; }
  env::MemoryPool& memory() { return memory_; }
  const env::MemoryPool& memory() const { return memory_; }

  // Returns false if the tenant already has `most` transactions.
  bool add_transaction(uint64_t most);
  void remove_transaction() { transactions_.fetch_sub(1, std::memory_order_relaxed); }
  uint64_t transactions() const { return transactions_.load(std::memory_order_relaxed); }

  // Runs a possibly long task on a worker. The task is queued while the tenant uses its full share of the workers.
  void post(env::Task task);
  size_t backlog() const { return backlog_.load(std::memory_order_relaxed); }  // the number of queued tasks

 private:
  friend class Tenants;

  Tenants& all_;
  const graph::DatabaseNo database_;
  Tenant* next_ = nullptr;  // the next tenant in the hash bucket; immutable once published
  env::MemoryPool memory_;
  std::atomic<uint64_t> transactions_{0};
  // Changed under the mutex of all_.
  size_t running_ = 0;
  std::list<env::Task> waiting_;
  std::atomic<size_t> backlog_{0};
};

class Tenants {
 public:
  // The pseudo-database that is charged for non-administrators' statements about the server.
  static constexpr graph::DatabaseNo kSystem = std::numeric_limits<graph::DatabaseNo>::max();

  // `threads` is the maximum number of worker threads. `memory` is the pool of all statements, or null for no limit.
  // `workers` and `memory` must outlive this object.
  explicit Tenants(env::TaskRunner& workers, size_t threads = std::numeric_limits<uint32_t>::max(),
                   env::MemoryPool* memory = nullptr);

  Tenant& of(graph::DatabaseNo database);                // takes no lock, except at a database's first use
  const Tenant* find(graph::DatabaseNo database) const;  // null if the database has not been used on this member
  std::vector<Tenant*> all();
  // For administrators' statements about the server. No other tenant can use up its memory or its worker.
  Tenant& administration() { return administration_; }

  // The tenants that should release memory because of charges refused since the last call: each tenant that hit its own
  // limit and, if a shared limit was hit, the largest tenant. Only one caller may use this method.
  std::vector<const Tenant*> causes_of_refusals();
  // Whether causes_of_refusals() has found a shared limit hit since the last call of this method. Any thread.
  bool has_hit_shared_limit() { return hit_shared_limit_.exchange(false); }

  // Runs a task on a worker, behind the queued tasks of the tenant that has waited longest for its turn.
  void post_behind_backlog(env::Task task);

  // Drops all queued and future tasks. Call after the workers have stopped.
  void close();

 private:
  friend class Tenant;
  static constexpr size_t kBuckets = 4096;

  Tenant* lookup(graph::DatabaseNo database) const;
  bool may_start(const Tenant& tenant) const ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  void post(Tenant& tenant, env::Task task);
  void start(Tenant& tenant, env::Task task);
  void finish(Tenant& tenant);

  env::TaskRunner& workers_;
  const size_t threads_;
  env::MemoryPool* const memory_;
  Tenant administration_;
  std::array<std::atomic<Tenant*>, kBuckets> buckets_{};  // a hash table with prepend-only lists, read without a lock
  uint64_t refusals_ = 0;                                 // as of the last causes_of_refusals()
  std::atomic<bool> hit_shared_limit_{false};

  Mutex mutex_;
  std::deque<Tenant> tenants_ ABSL_GUARDED_BY(mutex_);
  std::list<Tenant*> turns_ ABSL_GUARDED_BY(mutex_);  // the tenants with queued tasks, in round-robin order
  size_t running_ ABSL_GUARDED_BY(mutex_) = 0;
  bool closed_ ABSL_GUARDED_BY(mutex_) = false;
};

}  // namespace graft::server
