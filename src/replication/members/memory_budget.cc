#include "replication/members/memory_budget.h"

#include <algorithm>

namespace graft::replication {
namespace {

// A consumer's part of the budget, and the size beyond which more would not help it.
struct BudgetPart {
  uint64_t percent = 0, most_bytes = env::MemoryPool::kUnlimited;
  uint64_t of(const MemoryLimits& limits) const { return std::min(limits.process * percent / 100, most_bytes); }
};
constexpr BudgetPart kPlansPart{3, 256 << 20}, kWriteSetsPart{3, 256 << 20}, kBacklogPart{2, 64 << 20};
// A pin comes to keep all pages that were in memory when it began, so one must always fit.
constexpr BudgetPart kChangedPagesPart{12, uint64_t{2} << 30}, kOldVersionsPart{14, uint64_t{4} << 30};
// Vector indexes never release memory under pressure, so cap their share regardless of the configuration.
constexpr BudgetPart kMostForVectors{75};

static_assert(kChangedPagesPart.percent < kOldVersionsPart.percent);
static_assert(MemoryLimits::kStatementsPercent + MemoryLimits::kStatementsPercent / env::MemoryPool::kReserveParts +
                  MemoryLimits::kVectorIndexesPercent + kPlansPart.percent + kWriteSetsPart.percent +
                  kBacklogPart.percent + kChangedPagesPart.percent + kOldVersionsPart.percent <
              100);

}  // namespace

MemoryBudget::MemoryBudget(const MemoryLimits& limits)
    : process(limits.process, nullptr,
              {"The queries, indexes and caches of this member", "memory_limit_mb",
               "Run fewer at once, or raise the limit; dbms.listPools() tells what holds the memory."}),
      statements(limits.statements, &process),
      requests(env::MemoryPool::kUnlimited, &statements),
      vector_indexes(std::min(limits.vector_indexes, kMostForVectors.of(limits)), &process),
      plans(kPlansPart.of(limits), &process),
      changed_pages(kChangedPagesPart.of(limits), &process),
      old_versions(kOldVersionsPart.of(limits), &process),
      write_sets(kWriteSetsPart.of(limits), &process),
      apply_backlog(kBacklogPart.of(limits), &process),
      other(env::MemoryPool::kUnlimited, &process) {}

std::array<std::pair<std::string_view, const env::MemoryPool*>, 9> MemoryBudget::by_name() const {
  return {{{"process", &process},
           {"statements", &statements},
           {"vector_indexes", &vector_indexes},
           {"plans", &plans},
           {"changed_pages", &changed_pages},
           {"old_versions", &old_versions},
           {"write_sets", &write_sets},
           {"apply_backlog", &apply_backlog},
           {"other", &other}}};
}

}  // namespace graft::replication
