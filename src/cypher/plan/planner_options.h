#pragma once

#include <cstdint>

namespace graft::cypher {

// What makes a statement faster, and must never change its answer. Tests switch each of them off.
enum class Optimisation : uint8_t {
  kConstantFolding,
  kPredicatePushdown,
  kPredicateOrder,  // cheap parts of a filter first
  kSubqueries,      // degrees for counts, unnesting, semi joins, running once
  kLateProjection,  // values are computed only for the rows and the places that need them
  kTopRows,
  kJoinOrder,
  kSampling,
  kIndexSeeks,
  kIndexOrder,  // ORDER BY, min and max from an index
  kKeyLookups,
  kHashJoins,
  kMultiwayJoins,
  kCountStore,
  kProvedLabels,
  kPathPruning,
  kMemoize,        // a subquery runs once for each distinct argument
  kSubqueryJoins,  // a pattern is matched once for all values of one of its arguments
  kBatchedOptional,
  kBatchedPaths,
  kEarlyDistinct,  // expansions skip the duplicates that the result ignores
  kTopBound,
  kPathSummaries,  // folds, the state graph and the best-first search
  kLast = kPathSummaries,
};

// When a path search turns from listing to other mechanisms (paths/path_shortcuts.h). Tests lower these numbers, so
// that small graphs reach every route. None of them may change an answer.
struct PathBudgets {
  uint32_t listing_work = 4096;   // the nodes and relationships that a row's listing visits before anything else begins
  uint32_t work_per_listing = 8;  // from then on, the other mechanisms' work for each unit of the listing's
  uint32_t held_rows = 1024;      // the listed rows that wait for a summary which would replace them; at most 1,024
  uint32_t short_length = 6;      // paths of at most this length are too few for a state graph
  uint32_t remembered_relationships = 64;  // those whose use a state can tell; at most 64
  uint64_t state_bytes = UINT64_MAX;       // a limit beside the statement's own
};

struct PlannerOptions {
  static constexpr uint32_t bit(Optimisation optimisation) { return 1U << static_cast<uint32_t>(optimisation); }
  bool uses(Optimisation optimisation) const { return optimise && (disabled & bit(optimisation)) == 0; }

  // For tests, which compare the answers of different plans.
  bool optimise = true;   // false: none of the optimisations
  uint32_t disabled = 0;  // the bit() of each optimisation that is switched off
  uint32_t shake = 0;     // not 0: a seed; costs are multiplied by random factors, so that any plan may be chosen
  PathBudgets path_budgets = {};

  // Parameters may hold nodes and relationships. A client's never do, but those of a nested statement may.
  bool entity_parameters = false;
};

}  // namespace graft::cypher
