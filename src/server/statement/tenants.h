#pragma once

// What each database uses of this member: memory, transactions and workers (ADR 0026). Thread-safe.

#include <array>
#include <atomic>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <limits>
#include <list>
#include <vector>

#include "base/mutex.h"
#include "env/memory_pool.h"
#include "env/task_runner.h"
#include "graph/value/ids.h"

namespace graft::server {

class Tenants;

// Lives as long as its Tenants, even if the database is dropped: what is charged to it needs no reference count.
class Tenant {
 public:
  Tenant(Tenants& all, graph::DatabaseNo database, uint64_t memory_limit, env::MemoryPool* above,
         env::PoolWording wording)
      : all_(all), database_(database), memory_(memory_limit, above, wording) {}

  graph::DatabaseNo database() const { return database_; }
  env::MemoryPool& memory() { return memory_; }
  const env::MemoryPool& memory() const { return memory_; }

  // False: it has `most` transactions already.
  bool add_transaction(uint64_t most);
  void remove_transaction() { transactions_.fetch_sub(1, std::memory_order_relaxed); }
  uint64_t transactions() const { return transactions_.load(std::memory_order_relaxed); }

  // Runs work that may take long on a worker, when the tenant's share of them allows.
  void post(env::Task task);
  size_t backlog() const { return backlog_.load(std::memory_order_relaxed); }  // tasks that wait for that

 private:
  friend class Tenants;

  Tenants& all_;
  const graph::DatabaseNo database_;
  Tenant* next_ = nullptr;  // in its bucket; fixed once others can see it
  env::MemoryPool memory_;
  std::atomic<uint64_t> transactions_{0};
  // Changed under the mutex of all_.
  size_t running_ = 0;
  std::list<env::Task> waiting_;
  std::atomic<size_t> backlog_{0};
};

class Tenants {
 public:
  // Stands for the statements about the server of users who are no administrators.
  static constexpr graph::DatabaseNo kSystem = std::numeric_limits<graph::DatabaseNo>::max();

  // threads: the most that `workers` may have. memory: of all statements; null: no limit. Both outlive this object.
  explicit Tenants(env::TaskRunner& workers, size_t threads = std::numeric_limits<uint32_t>::max(),
                   env::MemoryPool* memory = nullptr);

  Tenant& of(graph::DatabaseNo database);                // takes no lock, except at a database's first use
  const Tenant* find(graph::DatabaseNo database) const;  // null: it has not been used here
  std::vector<Tenant*> all();
  // For administrators' statements about the server. No other tenant can use up its memory or its worker.
  Tenant& administration() { return administration_; }

  // Those who should give memory back because of refusals since the last call: who has met its own limit, and, if a
  // common limit was met, who holds most. One caller.
  std::vector<const Tenant*> causes_of_refusals();

  // Drops the tasks that wait, and all later ones. Call when the workers have stopped.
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
  std::array<std::atomic<Tenant*>, kBuckets> buckets_{};  // lists that only grow, at their front
  uint64_t refusals_ = 0;                                 // as of the last causes_of_refusals()

  Mutex mutex_;
  std::deque<Tenant> tenants_ ABSL_GUARDED_BY(mutex_);
  std::list<Tenant*> turns_ ABSL_GUARDED_BY(mutex_);  // those whose tasks wait
  size_t running_ ABSL_GUARDED_BY(mutex_) = 0;
  bool closed_ ABSL_GUARDED_BY(mutex_) = false;
};

}  // namespace graft::server
