#include "env/memory/memory_pool.h"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include "base/check.h"

namespace graft::env {

std::shared_ptr<MemoryPool> MemoryPool::open_account(MemoryPool* database) {
  struct Account : MemoryPool {
    explicit Account(MemoryPool* parent) : MemoryPool(kUnlimited, parent) { is_account_ = true; }
    ~Account() { GRAFT_CHECK(used() == 0); }
  };
  return std::make_shared<Account>(database);
}

uint64_t MemoryPool::fair_share(uint64_t own) const {
  const uint64_t above = parent_ == nullptr ? kUnlimited : parent_->fair_share(own);
  const uint64_t most = limit(), all = used();
  if (most == kUnlimited || most == 0) return above;
  const uint64_t left = most - std::min(most, all - std::min(all, own));
  if (parent_ == nullptr) return std::max(left, most / kSmallHolderParts);
  const double part_left = static_cast<double>(left) / static_cast<double>(most);
  return std::min(above, static_cast<uint64_t>(static_cast<double>(left) * part_left));
}

bool MemoryPool::admits(uint64_t used, uint64_t of_asker) const {
  const uint64_t most = limit();
  if (used <= most) return true;
  return of_asker <= most / kSmallHolderParts && (parent_ == nullptr || used <= most + most / kReserveParts);
}

bool MemoryPool::try_charge(uint64_t bytes, const MemoryPool** refuser) {
  uint64_t own = 0;
  for (MemoryPool* pool = this; pool != nullptr; pool = pool->parent_) {
    const uint64_t used = pool->used_.fetch_add(bytes, std::memory_order_relaxed) + bytes;
    if (own == 0 && !pool->is_account_) own = used;  // a database cannot claim the reserve once per transaction
    if (pool->admits(used, own)) continue;
    for (MemoryPool* charged = this; charged != pool->parent_; charged = charged->parent_)
      charged->used_.fetch_sub(bytes, std::memory_order_relaxed);
    pool->has_refused_.store(true, std::memory_order_relaxed);
    for (MemoryPool* above = this; above != nullptr; above = above->parent_)
      above->refusals_.fetch_add(1, std::memory_order_relaxed);
    if (refuser != nullptr) *refuser = pool;
    return false;
  }
  return true;
}

void MemoryPool::force(uint64_t bytes) {
  for (MemoryPool* pool = this; pool != nullptr; pool = pool->parent_)
    pool->used_.fetch_add(bytes, std::memory_order_relaxed);
}

void MemoryPool::release(uint64_t bytes) {
  if (bytes == 0) return;
  for (MemoryPool* pool = this; pool != nullptr; pool = pool->parent_) {
    const uint64_t before = pool->used_.fetch_sub(bytes, std::memory_order_relaxed);
    GRAFT_CHECK(before >= bytes);
  }
}

void MemoryPool::set_limit(uint64_t bytes) {
  if (limit() != bytes) limit_.store(bytes, std::memory_order_relaxed);
}

uint64_t MemoryPool::lowest_limit() const {
  return parent_ == nullptr ? limit() : std::min(limit(), parent_->lowest_limit());
}

Error MemoryPool::refusal(std::string_view what) const {
  return {ErrorCode::kOutOfMemory,
          fmt::format("{} need more memory than their limit of {} MiB ({}): there is not enough for {}. {}",
                      wording_.holders, limit() >> 20, wording_.setting, what, wording_.remedy)};
}

MemoryShare MemoryShare::of(std::shared_ptr<MemoryPool> account) {
  MemoryShare share(nullptr);
  share.pool_ = std::move(account);
  return share;
}

MemoryShare& MemoryShare::operator=(MemoryShare&& other) noexcept {
  force(0);
  pool_ = std::move(other.pool_);
  bytes_ = std::exchange(other.bytes_, 0);
  return *this;
}

bool MemoryShare::resize(uint64_t bytes) {
  if (pool_ != nullptr && bytes > bytes_) {
    if (!pool_->try_charge(bytes - bytes_, &refuser_)) return false;
    bytes_ = bytes;
  }
  force(bytes);
  return true;
}

void MemoryShare::force(uint64_t bytes) {
  if (pool_ != nullptr && bytes > bytes_) pool_->force(bytes - bytes_);
  if (pool_ != nullptr && bytes < bytes_) pool_->release(bytes_ - bytes);
  bytes_ = bytes;
}

// Release the old charge first. Otherwise the common ancestors of both pools would count the bytes twice.
bool MemoryShare::move_to(std::shared_ptr<MemoryPool> pool) {
  if (pool == pool_) return true;
  const uint64_t bytes = bytes_;
  force(0);
  pool_.swap(pool);
  if (resize(bytes)) return true;
  pool_.swap(pool);
  force(bytes);
  return false;
}

}  // namespace graft::env
