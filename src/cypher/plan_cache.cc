#include "cypher/plan_cache.h"

#include "base/check.h"

namespace graft::cypher {
namespace {

bool fits(const PlanBasis& basis, const PlanBasis& now) {
  return basis.catalog == now.catalog && basis.procedures == now.procedures;
}

}  // namespace

std::shared_ptr<const PreparedQuery> PlanCache::find(std::string_view text, const PlanBasis& now) {
  MutexLock lock(mutex_);
  auto found = by_key_.find(Key(text, now.access));
  if (found == by_key_.end() || !fits(found->second->basis, now)) return nullptr;
  entries_.splice(entries_.begin(), entries_, found->second);
  return found->second->query;
}

void PlanCache::put(std::string_view text, const PlanBasis& basis, std::shared_ptr<const PreparedQuery> query) {
  if (text.size() > kMaxTextBytes) return;
  MutexLock lock(mutex_);
  if (auto found = by_key_.find(Key(text, basis.access)); found != by_key_.end()) {
    auto entry = found->second;
    by_key_.erase(found);
    entries_.erase(entry);
  }
  entries_.push_front({std::string(text), basis, std::move(query)});
  by_key_.emplace(Key(entries_.front().text, basis.access), entries_.begin());
  GRAFT_CHECK(entries_.size() == by_key_.size());
  if (entries_.size() > kMaxPlans) {
    by_key_.erase(Key(entries_.back().text, entries_.back().basis.access));
    entries_.pop_back();
  }
}

}  // namespace graft::cypher
