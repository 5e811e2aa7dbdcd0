#include "cypher/executor/filtered_search.h"

#include <algorithm>

#include <fmt/format.h>

#include "cypher/executor/parallel/pipeline_reader.h"

namespace graft::cypher {
namespace {

constexpr size_t kSearchRoundGrowth = 4;
constexpr size_t kLeastDepth = 32;        // an index finds fewer hits no faster
constexpr uint64_t kWorkPerListedId = 4;  // database hits that take about as long as scoring one entity

}  // namespace

FilteredSearch::FilteredSearch(Executor& executor, const PlanProcedureCall& call)
    : executor_(executor),
      call_(call),
      plans_(*call.search),
      listing_row_(executor.slot_count()),
      test_row_(executor.slot_count()),
      memory_(executor.context()) {}

std::unique_ptr<ProcedureRows> FilteredSearch::run(OpenSearch& search, const Argument& row, const Argument& outer) {
  // Further rows may follow an error (data_error.h), and must not meet an operator that it has left half-way.
  absl::Cleanup after_error = [&] { listing_ = nullptr, test_ = nullptr; };
  search.allow_other_reads();
  start(search, row);
  const Hits hits = find(search, outer);
  recheck(hits);
  std::move(after_error).Cancel();
  listed_ = {};
  memory_.reset();
  return search.rows_of(hits);
}

void FilteredSearch::start(const OpenSearch& search, const Argument& row) {
  nodes_ = search.index().entity == graph::EntityKind::kNode;
  is_listing_open_ = false;
  listed_.clear();
  is_listed_ = is_tested_ = has_passed_ = {};
  for (Batch* batch : {&listing_row_, &test_row_}) {
    batch->clear_all();
    batch->append_repeated(*row.batch, row.row, 1, plans_.row_slots);
  }
  const std::vector<std::string> labels = labels_of(search.index(), executor_.context().view().planning_catalog());
  if (plans_.labels_slot != kNoSlot) {
    graph::List names;
    for (const std::string& name : labels) names.push_back(graph::Value::string(name));
    listing_row_.column(plans_.labels_slot).set(0, graph::Value::list(std::move(names)));
  } else if (labels != plans_.labels) {  // between two batches of IN TRANSACTIONS
    throw_error(ErrorCode::kIndexNotFound,
                "The index '" + search.index().name + "' was replaced while the statement ran: run it again");
  }
}

FilteredSearch::Hits FilteredSearch::find(OpenSearch& search, const Argument& outer) {
  const size_t k = search.wanted();
  const uint64_t scanned = search.entities_scanned();
  const size_t first = std::max(kLeastDepth, k + k / 2);
  for (size_t n = search.depth_for(first); n != 0; n = search.depth_for(kSearchRoundGrowth * n)) {
    const uint64_t most_ids = plans_.listed_per_hit == 0 ? 0 : plans_.listed_per_hit * n + scanned;
    if (list_some(most_ids, kWorkPerListedId * most_ids)) return best_listed(search);
    const Hits best = search.best(n);
    Hits hits = passing(best, k);
    if (hits.size() < k && best.size() == search.reliable_hits(n)) continue;
    if (executor_.profiling()) ++executor_.counters(call_).by_testing;
    return hits;
  }
  list_all(outer);
  return best_listed(search);
}

// A filter does not return before it has a row, so only an exception can stop it. The listing then starts over in the
// next round, whose budget is four times as large.
bool FilteredSearch::list_some(uint64_t most_ids, uint64_t most_work) {
  const uint64_t outer_cap = executor_.work_cap(), cap = executor_.work() + most_work;
  executor_.set_work_cap(std::min(cap, outer_cap));
  const absl::Cleanup restore = [&] { executor_.set_work_cap(outer_cap); };
  try {
    while (listed_.size() < most_ids && executor_.work() < cap) {
      if (listing_ == nullptr) listing_ = make_operator(executor_, *plans_.listing->plan);
      if (!std::exchange(is_listing_open_, true)) listing_->open({&listing_row_, 0});
      const Batch* batch = listing_->pull();
      if (batch == nullptr) return true;
      add_listed(*batch);
    }
  } catch (const Executor::WorkCapReached&) {
    if (executor_.work() > outer_cap) throw;  // this search is part of another search's listing
    listing_ = nullptr;
    is_listing_open_ = false;
  }
  return false;
}

// Starts over, so that several threads can share the scan. They do so only for the statement's own argument row.
void FilteredSearch::list_all(const Argument& outer) {
  if (listing_ == nullptr) listing_ = make_operator(executor_, *plans_.listing->plan);
  PipelineReader reader(executor_, *plans_.listing->plan);
  const bool needs_no_row = plans_.listing->arguments.empty() && executor_.is_root_argument(outer);
  reader.open(*listing_, needs_no_row ? outer : Argument{&listing_row_, 0});
  while (const Batch* batch = reader.pull()) add_listed(*batch);
  listing_ = nullptr;  // it may refer to the reader's morsels
}

void FilteredSearch::add_listed(const Batch& batch) {
  memory_.charge(2 * sizeof(uint64_t) * batch.count());
  for (const uint32_t row : batch.rows()) {
    const uint64_t id = candidate_in(batch, row);
    if (is_listed_.add(id)) listed_.push_back(id);
  }
}

FilteredSearch::Hits FilteredSearch::best_listed(OpenSearch& search) {
  if (executor_.profiling()) ++executor_.counters(call_).by_listing;
  if (!std::ranges::is_sorted(listed_)) {
    std::ranges::sort(listed_, [](uint64_t a, uint64_t b) {
      WorkMeter::steps(1);
      return a < b;
    });
  }
  return search.best_among(listed_);
}

FilteredSearch::Hits FilteredSearch::passing(const Hits& hits, size_t k) {
  Hits passed;
  for (size_t at = 0, count = 2 * k; at < hits.size() && passed.size() < k; at += count, count *= 2) {
    count = std::min({count, hits.size() - at, size_t{kBatchRows}});
    const std::span<const VectorHit> next = std::span(hits).subspan(at, count);
    test(next);
    for (const VectorHit& hit : next)
      if (passed.size() < k && (is_listed_.contains(hit.id) || has_passed_.contains(hit.id))) passed.push_back(hit);
  }
  return passed;
}

void FilteredSearch::test(std::span<const VectorHit> hits) {
  graph::List unknown;
  for (const VectorHit& hit : hits) {
    if (!is_listed_.contains(hit.id) && is_tested_.add(hit.id)) unknown.push_back(entity(hit.id));
  }
  if (unknown.empty()) return;
  test_row_.column(plans_.hits).set(0, graph::Value::list(std::move(unknown)));
  if (test_ == nullptr) test_ = make_operator(executor_, *plans_.test->plan);
  test_->open({&test_row_, 0});
  while (const Batch* batch = test_->pull())
    for (const uint32_t row : batch->rows()) has_passed_.insert(candidate_in(*batch, row));
}

void FilteredSearch::recheck(const Hits& hits) {
  QueryContext& context = executor_.context();
  const std::vector<Expr*>& conjuncts = plans_.recheck->children;
  while (rechecked_.size() < conjuncts.size())
    rechecked_.push_back(compile(&executor_, context, *conjuncts[rechecked_.size()]));
  for (const EvaluatorPtr& conjunct : rechecked_) {
    for (const VectorHit& hit : hits) {
      context.tick();
      test_row_.column(plans_.candidate).set(0, entity(hit.id));
      truth(conjunct->eval({context, &test_row_, 0, executor_.locals()}));
    }
  }
}

uint64_t FilteredSearch::candidate_in(const Batch& batch, uint32_t row) const {
  const Column& column = batch.column(plans_.candidate);
  return nodes_ ? column.node(row) : column.relationship(row);
}

graph::Value FilteredSearch::entity(uint64_t id) const {
  return nodes_ ? graph::Value::node(id) : graph::Value::relationship(id);
}

void describe_search_outcome(const OperatorCounters& counters, PlanDescription* description) {
  if (counters.by_listing + counters.by_testing == 0) return;
  for (auto& [name, value] : description->arguments) {
    if (name != "Details") continue;
    value = graph::Value::string(fmt::format("{}; answered by listing: {}, by testing hits: {}", value.as_string(),
                                             counters.by_listing, counters.by_testing));
  }
}

}  // namespace graft::cypher
