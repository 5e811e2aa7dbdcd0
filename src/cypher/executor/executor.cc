#include "cypher/executor/executor.h"

#include <exception>

#include "cypher/planner/informed_plan.h"
#include "env/fiber.h"
#include "graph/access/owner.h"
#include "graph/read/read_set.h"

namespace graft::cypher {

using graph::Value;

Executor::Executor(std::shared_ptr<const Plan> plan, QueryMode mode, const graph::GraphView* view,
                   graph::GraphMutations* transaction, ExecutionOptions options)
    : plan_(std::move(plan)),
      profiling_(mode == QueryMode::kProfile),
      context_(own_context_.emplace(view, transaction, std::move(options))),
      locals_(plan_->slots.size()),
      batches_(context_, *plan_->root),
      argument_(plan_->slots.size()) {
  if (profiling_) counters_.resize(static_cast<size_t>(plan_->node_count));
  argument_.size = 1;
}

Executor::Executor(std::shared_ptr<const Plan> plan, QueryContext& context)
    : plan_(std::move(plan)),
      profiling_(false),
      context_(context),
      locals_(plan_->slots.size()),
      batches_(context_, *plan_->root),
      argument_(plan_->slots.size()) {
  argument_.size = 1;
}

Executor::Executor(Executor* statement)
    : plan_(statement->plan_),
      profiling_(statement->profiling_),
      long_listings_(statement->long_listings_),
      helpers_view_(std::make_unique<graph::GraphView>(
          statement->context_.view().everything().restricted(statement->context_.view().access()))),
      own_context_(std::in_place, statement->context_, helpers_view_.get()),
      context_(*own_context_),
      locals_(plan_->slots.size()),
      counters_(statement->counters_.size()),
      batches_(context_, *plan_->root),
      argument_(0) {}

void Executor::limit_work(uint64_t limit, std::function<uint64_t()> review) {
  work_limit_ = limit;
  review_ = std::move(review);
}

void Executor::count_lost_work(uint64_t work) {
  // A review raises the limit to kWorkTolerance times the work, so the same run is not reviewed again.
  constexpr auto kExtraWeight = static_cast<uint64_t>(kWorkTolerance) - 1;
  if (work_limit_ != UINT64_MAX) work_limit_ -= std::min(work_limit_, kExtraWeight * std::min(work, work_));
  check_work();
}

void Executor::end_turn() {
  if (std::current_exception() != nullptr) return;  // a fiber cannot be suspended in a catch block
  const OperatorTimer suspended(*this, nullptr);
  turn_.fiber->suspend();
}

void Executor::hold_reads() {
  for (const std::shared_ptr<graph::ReadSet>& reads : std::exchange(unheld_reads_, {})) {
    graph::ReadSet* const held = context_.view().read_set();
    held->adopt(std::exchange(*reads, held->branch()));
  }
}

void Executor::start_over(std::shared_ptr<const Plan> plan) {
  root_ = nullptr;
  plan_ = std::move(plan);
  work_limit_ = UINT64_MAX;
  locals_.assign(plan_->slots.size(), Value());
  if (profiling_) counters_.assign(static_cast<size_t>(plan_->node_count), {});
  tallies_.clear();
  sort_bounds_.clear();
  argument_ = Batch(plan_->slots.size());
  argument_.size = 1;
}

void Executor::swap_counters(std::vector<OperatorCounters>* other) {
  other->resize(counters_.size());
  counters_.swap(*other);
}

void Executor::add_counters(const std::vector<OperatorCounters>& more) {
  for (size_t i = 0; i < more.size(); ++i) {
    counters_[i].rows += more[i].rows;
    counters_[i].add_work(more[i]);
  }
}

void Executor::tally(int candidate, uint64_t scanned, uint64_t kept) {
  constexpr uint64_t kFewRows = 64;  // cost about as much as a seek, and are not worth the tallies' lock
  const ExecutionOptions& options = context_.options();
  if (options.scans == nullptr) return;
  tallies_.resize(plan_->index_candidates.size());
  PendingTally& pending = tallies_[static_cast<size_t>(candidate)];
  pending.scanned += scanned;
  pending.kept += kept;
  if (pending.counts == nullptr) {
    if (pending.scanned < kFewRows) return;
    pending.counts = options.scans->counts_for(
        options.procedure_context.database, plan_->index_candidates[static_cast<size_t>(candidate)],
        graph::Owner::of(options.procedure_context.rights, options.procedure_context.user).identity, options.shape);
  }
  if (pending.scanned != 0)
    pending.counts->scanned.fetch_add(std::exchange(pending.scanned, 0), std::memory_order_relaxed);
  if (pending.kept != 0) pending.counts->kept.fetch_add(std::exchange(pending.kept, 0), std::memory_order_relaxed);
}

Operator& Executor::root() {
  if (root_ == nullptr) {
    root_ = make_operator(*this, *plan_->root);
    root_->open({&argument_, 0});
  }
  return *root_;
}

}  // namespace graft::cypher
