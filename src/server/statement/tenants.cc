#include "server/statement/tenants.h"

#include <algorithm>
#include <utility>

#include "base/check.h"
#include "env/memory_shortage.h"

namespace graft::server {
namespace {

constexpr env::PoolWording kTenantWording{
    "The queries, projections and past states of this database", "its option totalQueryMemory",
    "Run fewer at once, drop projections, or raise the limit with ALTER DATABASE."};

}  // namespace

bool Tenant::add_transaction(uint64_t most) {
  uint64_t now = transactions();
  while (now < most) {
    if (transactions_.compare_exchange_weak(now, now + 1, std::memory_order_relaxed)) return true;
  }
  return false;
}

void Tenant::post(env::Task task) { all_.post(*this, std::move(task)); }

Tenants::Tenants(env::TaskRunner& workers, size_t threads, env::MemoryPool* memory)
    : workers_(workers),
      threads_(threads),
      memory_(memory),
      administration_(*this, kSystem, memory == nullptr ? env::MemoryPool::kUnlimited : memory->limit(), nullptr, {}) {}

// ---- look-up

Tenant* Tenants::lookup(graph::DatabaseNo database) const {
  Tenant* tenant = buckets_[database % kBuckets].load(std::memory_order_acquire);
  while (tenant != nullptr && tenant->database_ != database) tenant = tenant->next_;
  return tenant;
}

const Tenant* Tenants::find(graph::DatabaseNo database) const { return lookup(database); }

Tenant& Tenants::of(graph::DatabaseNo database) {
  if (Tenant* known = lookup(database)) return *known;
  const MutexLock lock(mutex_);
  if (Tenant* known = lookup(database)) return *known;
  Tenant& made = tenants_.emplace_back(*this, database, env::MemoryPool::kUnlimited, memory_, kTenantWording);
  std::atomic<Tenant*>& bucket = buckets_[database % kBuckets];
  made.next_ = bucket.load(std::memory_order_relaxed);
  bucket.store(&made, std::memory_order_release);
  return made;
}

std::vector<Tenant*> Tenants::all() {
  std::vector<Tenant*> all;
  const MutexLock lock(mutex_);
  all.reserve(tenants_.size());
  for (Tenant& tenant : tenants_) all.push_back(&tenant);
  return all;
}

// ---- memory

std::vector<const Tenant*> Tenants::causes_of_refusals() {
  std::vector<const Tenant*> causes;
  if (memory_ == nullptr) return causes;
  if (const uint64_t now = memory_->refusals(); std::exchange(refusals_, now) == now) return causes;
  const Tenant* largest = nullptr;
  for (Tenant* tenant : all()) {
    if (tenant->memory_.has_refused()) causes.push_back(tenant);
    if (largest == nullptr || tenant->memory_.used() > largest->memory_.used()) largest = tenant;
  }
  bool common = false;
  for (env::MemoryPool* pool = memory_; pool != nullptr; pool = pool->parent()) common |= pool->has_refused();
  if (common) hit_shared_limit_ = true;
  if (common && largest != nullptr && std::ranges::count(causes, largest) == 0) causes.push_back(largest);
  return causes;
}

// ---- workers

// A tenant may have twice as many workers as are free: alone two thirds of all, the next one two thirds of the rest,
// and so on. This is the dynamic threshold by which switches share their buffers (Choudhury and Hahne, 1998).
bool Tenants::may_start(const Tenant& tenant) const {
  return tenant.running_ == 0 || tenant.running_ < 2 * (threads_ - std::min(running_, threads_));
}

void Tenants::post(Tenant& tenant, env::Task task) {
  const env::Expendable must_not_fail(false);  // a failed allocation here would leave running_ too high
  {
    const MutexLock lock(mutex_);
    if (closed_) return;
    if (!tenant.waiting_.empty() || !may_start(tenant)) {
      tenant.waiting_.push_back(std::move(task));
      if (tenant.backlog_++ == 0) turns_.push_back(&tenant);
      return;
    }
    ++tenant.running_;
    ++running_;
  }
  start(tenant, std::move(task));
}

void Tenants::post_behind_backlog(env::Task task) {
  Tenant* const waiter = [this] {
    const MutexLock lock(mutex_);
    return turns_.empty() ? nullptr : turns_.front();
  }();
  waiter != nullptr ? post(*waiter, std::move(task)) : workers_.post(std::move(task));
}

void Tenants::start(Tenant& tenant, env::Task task) {
  workers_.post([this, &tenant, task = std::move(task)]() mutable {
    std::exchange(task, {})();  // destroy the task's captures before releasing the worker
    finish(tenant);
  });
}

// Starts queued tasks. A tenant queues tasks only while one of its tasks runs, so no queue is left stranded.
void Tenants::finish(Tenant& tenant) {
  std::vector<std::pair<Tenant*, env::Task>> next;
  {
    const MutexLock lock(mutex_);
    GRAFT_CHECK(tenant.running_ > 0);
    --tenant.running_;
    --running_;
    for (auto turn = turns_.begin(); turn != turns_.end();) {
      Tenant& waiter = **turn;
      if (!may_start(waiter)) {
        ++turn;
        continue;
      }
      next.emplace_back(&waiter, std::move(waiter.waiting_.front()));
      waiter.waiting_.pop_front();
      ++waiter.running_;
      ++running_;
      if (--waiter.backlog_ > 0) turns_.push_back(&waiter);
      turn = turns_.erase(turn);
    }
  }
  for (auto& [waiter, task] : next) start(*waiter, std::move(task));
}

void Tenants::close() {
  std::list<env::Task> dropped;  // destroyed after the lock is released
  const MutexLock lock(mutex_);
  closed_ = true;
  for (Tenant* waiter : std::exchange(turns_, {})) {
    dropped.splice(dropped.end(), waiter->waiting_);
    waiter->backlog_ = 0;
  }
}

}  // namespace graft::server
