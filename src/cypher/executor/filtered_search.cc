#include "cypher/executor/filtered_search.h"

#include <algorithm>

#include <fmt/format.h>

#include "cypher/executor/parallel/pipeline_reader.h"

namespace graft::cypher {
namespace {

constexpr size_t kSearchRoundGrowth = 4;
constexpr size_t kLeastDepth = 32;  // an index finds fewer hits no faster
// What the index does, in database hits that take about as long.
constexpr uint64_t kWorkToScoreEntity = 4, kWorkToFindHit = 16 * kWorkToScoreEntity;

}  // namespace

FilteredSearch::FilteredSearch(Executor& executor, const PlanProcedureCall& call)
    : executor_(executor),
      call_(call),
      plans_(*call.search),
      listing_row_(executor.slot_count()),
      test_row_(executor.slot_count()),
      memory_(executor.context()),
      scheduler_(executor, {[this] { list(); }, [this] { listing_ = nullptr; }},
                 {[this] { search_and_test(); }, [this] { test_ = nullptr; }}) {}

std::unique_ptr<ProcedureRows> FilteredSearch::run(OpenSearch& search, const Argument& row, const Argument& outer) {
  search_ = &search;
  const bool tests_first = plans_.expects_hits_to_pass && plans_.turns.head_start == 0;
  scheduler_.start(tests_first ? Turns{kTesting, 2 * work_to_search(first_depth())} : plans_.turns);
  search.allow_other_reads();
  outer_ = outer;
  start(search, row);
  const Hits hits = find();
  recheck(hits);
  listed_ = {};
  memory_.reset();
  return search.rows_of(hits);
}

void FilteredSearch::start(const OpenSearch& search, const Argument& row) {
  nodes_ = search.index().entity == graph::EntityKind::kNode;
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

FilteredSearch::Hits FilteredSearch::find() {
  size_t winner = scheduler_.run();
  if (winner == kTesting && !passed_) {
    scheduler_.withdraw(kTesting);
    winner = scheduler_.run();
  }
  scheduler_.declare_winner(winner);
  if (winner == kListing) return best_listed();
  if (executor_.profiling()) ++executor_.counters(call_).by_testing;
  return *std::move(passed_);
}

size_t FilteredSearch::first_depth() const {
  const size_t k = search_->wanted();
  return std::max(kLeastDepth, plans_.expects_hits_to_pass ? k : k + k / 2);
}

uint64_t FilteredSearch::work_to_search(size_t depth) const {
  return kWorkToFindHit * depth + kWorkToScoreEntity * search_->entities_scanned();
}

// The cost of a search is counted beforehand, because its turn cannot end while it reads the index.
void FilteredSearch::search_and_test() {
  passed_.reset();
  const size_t k = search_->wanted();
  for (size_t n = search_->depth_for(first_depth()); n != 0; n = search_->depth_for(kSearchRoundGrowth * n)) {
    scheduler_.count_at_least(kTesting, work_to_search(n));
    const Hits best = search_->best(n);
    Hits hits = passing(best, k);
    if (hits.size() < k && best.size() == search_->reliable_hits(n)) continue;
    passed_ = std::move(hits);
    return;
  }
}

// Several threads can share the scan, but only for the statement's own argument row.
void FilteredSearch::list() {
  if (listing_ == nullptr) listing_ = make_operator(executor_, *plans_.listing->plan);
  const bool needs_no_row = plans_.listing->arguments.empty() && executor_.is_root_argument(outer_);
  PipelineReader reader(executor_, *plans_.listing->plan);
  const absl::Cleanup forget_morsels = [&] {
    if (needs_no_row) listing_ = nullptr;
  };
  reader.open(*listing_, needs_no_row ? outer_ : Argument{&listing_row_, 0});
  while (const Batch* batch = reader.pull()) {
    add_listed(*batch);
    scheduler_.count_at_least(kListing, kWorkToScoreEntity * listed_.size());
  }
}

void FilteredSearch::add_listed(const Batch& batch) {
  memory_.charge(2 * sizeof(uint64_t) * batch.count());
  for (const uint32_t row : batch.rows()) {
    const uint64_t id = candidate_in(batch, row);
    if (is_listed_.add(id)) listed_.push_back(id);
  }
}

FilteredSearch::Hits FilteredSearch::best_listed() {
  if (executor_.profiling()) ++executor_.counters(call_).by_listing;
  if (!std::ranges::is_sorted(listed_)) {
    std::ranges::sort(listed_, [](uint64_t a, uint64_t b) {
      WorkMeter::steps(1);
      return a < b;
    });
  }
  return search_->best_among(listed_);
}

FilteredSearch::Hits FilteredSearch::passing(const Hits& hits, size_t k) {
  Hits passed;
  for (size_t at = 0, count = plans_.expects_hits_to_pass ? k : 2 * k; at < hits.size() && passed.size() < k;
       at += count, count *= 2) {
    count = std::min({count, hits.size() - at, size_t{kBatchRows}});
    const std::span<const VectorHit> next = std::span(hits).subspan(at, count);
    test(next);
    for (const VectorHit& hit : next)
      if (passed.size() < k && has_passed_.contains(hit.id)) passed.push_back(hit);
  }
  return passed;
}

void FilteredSearch::test(std::span<const VectorHit> hits) {
  graph::List unknown;
  for (const VectorHit& hit : hits) {
    if (is_tested_.add(hit.id)) unknown.push_back(entity(hit.id));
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
