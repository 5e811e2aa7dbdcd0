#include "cypher/executor/executor.h"

namespace graft::cypher {

using graph::Value;

Executor::Executor(std::shared_ptr<const Plan> plan, QueryMode mode, const graph::GraphView* view,
                   graph::GraphTransaction* transaction, ExecutionOptions options)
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

Repair* Executor::repair_of(const PlanNode* scan) const {
  if (!has_own_context()) return nullptr;
  return scan != nullptr && scan == plan_->repairable_scan && !profiling_ ? context_.options().repair : nullptr;
}

Operator& Executor::root() {
  if (root_ == nullptr) {
    root_ = make_operator(*this, *plan_->root);
    root_->open({&argument_, 0});
  }
  return *root_;
}

}  // namespace graft::cypher
