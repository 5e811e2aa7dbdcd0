#include "cypher/executor/parallel/morsels.h"

#include <algorithm>
#include <optional>

#include "cypher/executor/executor.h"
#include "cypher/functions/registry.h"
#include "cypher/plan/determinism.h"
#include "cypher/plan/key_lookup.h"
#include "cypher/plan/operator_traits.h"
#include "cypher/plan/plan_slots.h"
#include "graph/read/unrecorded_counts.h"

namespace graft::cypher {

namespace {

constexpr uint64_t kMaxMorsels = 256;  // more would only add to the work of merging them
constexpr double kNeighbourWork = 8;   // the work for a row that is read by random access, relative to a scanned row
// The work for a row that starts a search or a subquery, whose rows are not estimated.
constexpr double kSearchWork = 64;
constexpr double kVectorWork = 16;  // the work for a row in which two vectors are compared

// The child through which the scan's rows reach the operator; null if the operator needs to see all of them.
const PlanNode* streamed_input(const PlanNode& node) {
  if (!has_trait(node, OperatorTraits::kParallel)) return nullptr;
  if (node.op != PlanOp::kNodeHashJoin && node.op != PlanOp::kValueHashJoin) return node.left;
  return node.as<PlanHashJoin>().keeps_left_order ? nullptr : node.right.get();
}

bool runs_subquery(const Expr* e) {
  return e != nullptr && (e->plan != nullptr || std::ranges::any_of(e->children, runs_subquery));
}

bool compares_vectors(const Expr* e) {
  if (e == nullptr) return false;
  return (e->function != nullptr && e->function->vector_kernel != nullptr && e->children.size() > 1) ||
         std::ranges::any_of(e->children, compares_vectors);
}

double work_of(const PlanNode& node, const PlanNode& input) {
  bool searches = node.op == PlanOp::kPathSearch || node.op == PlanOp::kMultiwayJoin || node.op == PlanOp::kApply ||
                  node.op == PlanOp::kSemiApply || node.op == PlanOp::kAntiSemiApply;
  double input_work = 0;
  each_expression(node, [&](const Expr* e) {
    searches |= runs_subquery(e);
    if (compares_vectors(e)) input_work = kVectorWork;
  });
  const bool expands = node.op == PlanOp::kExpandAll || node.op == PlanOp::kOptionalExpandAll;
  return std::max(node.estimated_rows * (expands ? kNeighbourWork : 1),
                  input.estimated_rows * (searches ? kSearchWork : input_work));
}

struct PipelineScan {
  const PlanNode* node = nullptr;  // null: there is none that can be cut
  graph::EntityKind entity = graph::EntityKind::kNode;
  uint32_t token = graph::kNoToken;
  uint64_t rows = 0;
};

// Names that are known only while running may lead to an index instead.
bool scans_by_dynamic_name(const PlanNode& scan) {
  if (scan.lookup == nullptr) return false;
  const std::optional<EntityKey>& key = scan.lookup->node ? scan.lookup->node : scan.lookup->relationship;
  return key && !key->dynamic_names.empty();
}

PipelineScan scan_of(const graph::GraphView& view, const PlanNode& top) {
  const PlanNode* leaf = &top;
  while (const PlanNode* input = streamed_input(*leaf)) leaf = input;
  const bool nodes = leaf->op == PlanOp::kAllNodesScan || leaf->op == PlanOp::kNodeByLabelScan;
  if ((!nodes && leaf->op != PlanOp::kRelationshipScan) || scans_by_dynamic_name(*leaf)) return {};
  if (nodes && leaf->as<PlanNodeScan>().ordered) return {};
  const std::vector<Token>& names = nodes ? leaf->as<PlanNodeScan>().labels : leaf->as<PlanRelationshipScan>().types;
  const graph::EntityKind entity = nodes ? graph::EntityKind::kNode : graph::EntityKind::kRelationship;
  const graph::UnrecordedCounts counts(view);
  if (names.empty()) return {leaf, entity, graph::kNoToken, counts.entities(entity, graph::kNoToken)};
  const auto token = nodes ? view.catalog().label(names[0].name) : view.catalog().type(names[0].name);
  if (names.size() > 1 || !token) return {};
  return {leaf, entity, *token, counts.entities(entity, *token)};
}

// Each thread would build its own tables for such a join, and the order of the rows would depend on the threads.
bool has_subquery_join(const PlanNode* top) {
  const std::function<bool(const Expr*)> in_expression = [&](const Expr* e) {
    return e != nullptr && e->kind != ExprKind::kRecheck &&
           (e->plan != nullptr ? has_subquery_join(e->plan) : std::ranges::any_of(e->children, in_expression));
  };
  bool found = false;
  for (const PlanNode* n = top; n != nullptr && !found; n = n->left) {
    found = n->right != nullptr && (n->op == PlanOp::kMemoize || has_subquery_join(n->right));
    each_expression(*n, [&](const Expr* e) { found = found || in_expression(e); });
  }
  return found;
}

uint64_t count_morsels(const graph::GraphView& view, const PlanNode& top, uint64_t morsel_rows) {
  const PipelineScan scan = scan_of(view.everything(), top);
  if (scan.node == nullptr) return 1;
  const double planned_rows = std::max(1.0, scan.node->estimated_rows);
  double work = planned_rows;
  for (const PlanNode* node = &top; node != scan.node; node = streamed_input(*node))
    work = std::max(work, work_of(*node, *streamed_input(*node)));
  work *= static_cast<double>(scan.rows) / planned_rows;  // the plan may be older than the graph
  const auto most = static_cast<double>(std::min(kMaxMorsels, scan.rows));
  const auto count = static_cast<uint64_t>(std::min(most, work / static_cast<double>(morsel_rows)));
  return count > 1 && is_deterministic(top) && !has_subquery_join(&top) ? count : 1;
}

}  // namespace

bool has_pure_expressions(const PlanNode& node) {
  bool pure = true;
  each_expression(node, [&](const Expr* e) { pure &= is_deterministic(*e); });
  return pure && !has_subquery_join(&node);
}

// A read of a transaction's own state is also cut into morsels, though one thread runs them all: when a read of a
// version is repeated in a transaction, its float sums must be the same. The transaction's state does not change during
// the read, unless the read is nested in a statement that writes.
uint64_t Morsels::worth(Executor& executor, const PlanNode& top) {
  const QueryContext& context = executor.context();
  if (context.ground().view == nullptr || context.transaction() != nullptr || context.options().batches != nullptr ||
      (!context.view().is_version() && !executor.has_own_context()))
    return 1;
  return count_morsels(context.view(), top, context.options().morsel_rows);
}

bool Morsels::any_in(const PlanNode& root, const graph::GraphView& view) {
  static const uint64_t morsel_rows = ExecutionOptions().morsel_rows;
  bool within = false;  // a pipeline that has been looked at
  for (const PlanNode* node = &root; node != nullptr; node = node->left) {
    if (!within && count_morsels(view, *node, morsel_rows) > 1) return true;
    if (node->right != nullptr && any_in(*node->right, view)) return true;
    within = streamed_input(*node) == node->left;
  }
  return false;
}

std::unique_ptr<Morsels> Morsels::of(Executor& executor, const PlanNode& top, const Argument& argument) {
  const uint64_t count = executor.is_root_argument(argument) ? worth(executor, top) : 1;
  if (count == 1) return nullptr;
  const graph::GraphView& view = executor.context().view().everything();
  const PipelineScan scan = scan_of(view, top);
  auto morsels = std::make_unique<Morsels>();
  morsels->argument_ = argument;
  for (const graph::IdRange& ids : view.split_scan(scan.entity, scan.token, count))
    morsels->morsels_.push_back({ids, &morsels->shared_});
  return morsels;
}

}  // namespace graft::cypher
