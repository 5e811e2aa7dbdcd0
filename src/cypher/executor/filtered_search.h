#pragma once

// Applies the filter of SEARCH before the limit (docs/internals/adr/0024-vector-indexes.md). For k wanted hits, two
// methods take turns (scheduler.h):
//
//   1. List the entities that pass. If the listing ends, rank those entities.
//   2. Search the whole index to a depth n a little above k, and test the hits. If k of them pass, or the index has no
//      more, they are the answer. Otherwise search four times as deep, until the index would be slow at that depth.
//
// An estimate decides only which method begins. The predicate never runs while the index is being read.

#include <memory>
#include <optional>
#include <span>
#include <vector>

#include "cypher/executor/executor.h"
#include "cypher/executor/scheduler.h"
#include "cypher/plan/search_subplans.h"
#include "cypher/procedures/search_clause.h"
#include "graph/value/id_set.h"

namespace graft::cypher {

class FilteredSearch {
 public:
  FilteredSearch(Executor& executor, const PlanProcedureCall& call);

  // The rows of the search for one input row. `outer` is the argument of the calling operator.
  std::unique_ptr<ProcedureRows> run(OpenSearch& search, const Argument& row, const Argument& outer);

 private:
  using Hits = std::vector<VectorHit>;

  static constexpr size_t kListing = 0, kTesting = 1;

  void start(const OpenSearch& search, const Argument& row);
  Hits find();

  void list();
  void add_listed(const Batch& batch);
  Hits best_listed();

  size_t first_depth() const;
  uint64_t work_to_search(size_t depth) const;
  void search_and_test();
  // The first k hits that pass, or all that do.
  Hits passing(const Hits& hits, size_t k);
  void test(std::span<const VectorHit> hits);
  void recheck(const Hits& hits);

  uint64_t candidate_in(const Batch& batch, uint32_t row) const;
  graph::Value entity(uint64_t id) const;

  Executor& executor_;
  const PlanProcedureCall& call_;
  const SearchSubplans& plans_;
  std::unique_ptr<Operator> listing_, test_;
  std::vector<EvaluatorPtr> rechecked_;
  Batch listing_row_, test_row_;

  // The state of one run.
  bool nodes_ = true;
  OpenSearch* search_ = nullptr;
  Argument outer_;
  std::vector<uint64_t> listed_;  // distinct
  graph::IdSet is_listed_, is_tested_, has_passed_;
  std::optional<Hits> passed_;  // none: the index has become too slow
  MemoryAccount memory_;

  Scheduler scheduler_;
};

// For PROFILE: adds to the details which of the two ways has answered.
void describe_search_outcome(const OperatorCounters& counters, PlanDescription* description);

}  // namespace graft::cypher
