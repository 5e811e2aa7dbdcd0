#include "cypher/plan_cache.h"

#include "base/check.h"

namespace graft::cypher {

const PlanCache::Entry* PlanCache::use(std::string_view text, const PlanBasis& now) {
  auto found = by_key_.find(key_of(text, now));
  if (found == by_key_.end() || !found->second->basis.has_same_names(now)) return nullptr;
  entries_.splice(entries_.begin(), entries_, found->second);
  return &*found->second;
}

std::shared_ptr<const PreparedQuery> PlanCache::find(std::string_view text, const PlanBasis& now) {
  MutexLock lock(mutex_);
  const Entry* entry = use(text, now);
  return entry == nullptr ? nullptr : entry->variants.front();
}

PlanCache::Variants PlanCache::variants(std::string_view text, const PlanBasis& now) {
  MutexLock lock(mutex_);
  const Entry* entry = use(text, now);
  return entry == nullptr ? Variants() : entry->variants;
}

void PlanCache::put(std::string_view text, const PlanBasis& basis, std::shared_ptr<const PreparedQuery> query,
                    const Variants& others) {
  uint64_t bytes = query->memory_bytes();
  if (text.size() > kMaxTextBytes || bytes > max_plan_bytes_) return;
  Variants variants = {std::move(query)};
  for (const auto& other : others) {
    if (variants.size() == kMaxVariants || bytes + other->memory_bytes() > max_plan_bytes_) break;
    bytes += other->memory_bytes();
    variants.push_back(other);
  }
  std::list<Entry> removed;
  MutexLock lock(mutex_);
  if (auto found = by_key_.find(key_of(text, basis)); found != by_key_.end()) remove(found->second, &removed);
  entries_.push_front({std::string(text), basis, std::move(variants), bytes});
  memory_.force(memory_.bytes() + bytes);
  by_key_.emplace(key_of(entries_.front().text, basis), entries_.begin());
  GRAFT_CHECK(entries_.size() == by_key_.size());
  while (entries_.size() > kMaxPlans || memory_.bytes() > max_bytes_) remove(std::prev(entries_.end()), &removed);
}

size_t PlanCache::clear() {
  std::list<Entry> removed;
  MutexLock lock(mutex_);
  while (!entries_.empty()) remove(entries_.begin(), &removed);
  return removed.size();
}

void PlanCache::remove(std::list<Entry>::iterator entry, std::list<Entry>* removed) {
  by_key_.erase(key_of(entry->text, entry->basis));
  memory_.force(memory_.bytes() - entry->bytes);
  removed->splice(removed->end(), entries_, entry);
}

}  // namespace graft::cypher
