#include "cypher/executor/batch_runner.h"

#include <algorithm>

#include "base/check.h"
#include "cypher/plan/plan_writes.h"
#include "graph/access/access_rights.h"

namespace graft::cypher {
namespace {

// Whether a clause outside the batches writes.
bool writes_beside_batches(const PlanNode* node, bool main_line = true) {
  if (node == nullptr) return false;
  if (node->op == PlanOp::kTransactionApply) return writes_beside_batches(node->left, main_line);
  if (has_own_side_effects(*node) && !(main_line && calls_batches(*node))) return true;
  return writes_beside_batches(node->left, main_line) || writes_beside_batches(node->right, false);
}

// Plans and operators refer to tokens and indexes by number, so none of these may have been dropped.
bool still_there(const graph::Catalog& then, const graph::Catalog& now) {
  for (const std::string& name : then.labels())
    if (then.label(name) != now.label(name)) return false;
  for (const std::string& name : then.types())
    if (then.type(name) != now.type(name)) return false;
  for (const std::string& name : then.property_keys())
    if (then.property_key(name) != now.property_key(name)) return false;
  return std::all_of(then.indexes().begin(), then.indexes().end(), [&](const graph::IndexDefinition& index) {
    if (index.kind == graph::IndexKind::kFulltext) return true;  // found by name; a rebuild changes its number
    const graph::IndexDefinition* same = now.index(index.name);
    return same != nullptr && same->id == index.id;
  });
}

}  // namespace

bool ends_statement(ErrorCode code) {
  switch (code) {
    case ErrorCode::kCancelled:
    case ErrorCode::kTimeout:
    case ErrorCode::kClientTimeout:
    case ErrorCode::kOutOfMemory:
    case ErrorCode::kTransactionTerminated:
    case ErrorCode::kTransactionStartFailed:
    case ErrorCode::kNotLeader:
    case ErrorCode::kLeadershipLost:
    case ErrorCode::kUnavailable:
    case ErrorCode::kUnknownOutcome:
    case ErrorCode::kCorruption:
    case ErrorCode::kIo:
    case ErrorCode::kQuarantined:
    case ErrorCode::kInternal: return true;
    default: return false;
  }
}

BatchRunner::BatchRunner(QueryContext& context, const PlanNode& root)
    : context_(context),
      pinned_(context.ground()),
      writes_outside_(context.options().batches != nullptr && writes_beside_batches(&root)) {}

BatchRunner::~BatchRunner() = default;

void BatchRunner::check_catalog(const graph::GraphView& view) {
  const uint64_t version = view.catalog().version();
  if (version == checked_catalog_) return;
  const graph::GraphView& before = newest_ != nullptr ? *newest_ : *pinned_.view;
  if (!still_there(before.catalog(), view.catalog())) {
    throw_error(ErrorCode::kTransactionTerminated,
                "The schema that the statement was planned with was dropped while it ran; what it had committed stays");
  }
  checked_catalog_ = version;
}

std::unique_ptr<BatchTransaction> BatchRunner::begin() {
  const size_t held = context_.memory().heap_held();
  auto batch = unwrap(context_.options().batches->begin());
  batch->heap_before = held;
  access_ = batch->rights != nullptr ? batch->rights->read_access() : pinned_.view->access();
  if (batch->rights != nullptr) context_.set_rights(batch->rights);
  batch->graph().restrict(access_);
  check_catalog(batch->graph().view());
  return batch;
}

void BatchRunner::repeat(graph::GraphMutations& transaction) {
  GRAFT_CHECK(again_ != nullptr);
  transaction.restrict(access_);
  check_catalog(transaction.view());
  again_(transaction);
}

BatchOutcome BatchRunner::hand_to_caller(std::unique_ptr<BatchTransaction> batch) {
  GRAFT_CHECK(pending_ == nullptr && !outcome_.has_value());
  pending_ = std::move(batch);
  stop_();
  GRAFT_CHECK(outcome_.has_value());  // the taker of a batch must report its outcome
  return *std::exchange(outcome_, std::nullopt);
}

Status BatchRunner::commit(std::unique_ptr<BatchTransaction> batch, Work again) {
  // The transaction takes its memory with it.
  const size_t held = context_.memory().heap_held();
  if (held > batch->heap_before) context_.memory().hand_over(held - batch->heap_before);
  batch->repeatable = again != nullptr;
  again_ = std::move(again);
  BatchOutcome outcome = hand_to_caller(std::move(batch));
  again_ = nullptr;
  if (!outcome.ok()) return outcome.error();
  newest_ = std::move(outcome).value();
  if (access_ != nullptr) newest_ = std::make_shared<const graph::GraphView>(newest_->everything().restricted(access_));
  ++commits_;
  context_.forget_deleted();
  return {};
}

void BatchRunner::settle() {
  if (outside_ == nullptr) return;
  std::unique_ptr<BatchTransaction> outside = std::move(outside_);
  if (outside->graph().has_changes()) unwrap(commit(std::move(outside)));
  context_.set_ground(newest_ != nullptr ? QueryContext::Ground{newest_.get(), nullptr} : pinned_);
}

void BatchRunner::go_on_outside() {
  if (writes_outside_) {
    if (outside_ == nullptr) {
      // These clauses have consumed their rows by the commit, so they could not be run again after a conflict.
      context_.set_ground(newest_ != nullptr ? QueryContext::Ground{newest_.get(), nullptr} : pinned_);
      std::unique_ptr<BatchTransaction> request = begin();
      request->asks_for_reservation = true;
      unwrap(hand_to_caller(std::move(request)));
      outside_ = begin();
    }
    context_.set_ground({&outside_->graph().view(), &outside_->graph()});
  } else {
    context_.set_ground(newest_ != nullptr ? QueryContext::Ground{newest_.get(), nullptr} : pinned_);
  }
}

}  // namespace graft::cypher
