#include "cypher/plan/plan_draft.h"

#include <algorithm>
#include <optional>

#include "base/check.h"
#include "base/work_meter.h"

namespace graft::cypher {
namespace {

void check_depth(int depth) {
  constexpr int kMaxPlanDepth = 3000;
  if (depth <= kMaxPlanDepth) return;
  throw QueryError{ErrorCode::kSyntax,
                   "The query is too long: its plan has more than " + std::to_string(kMaxPlanDepth) +
                       " operators one above the other",
                   std::nullopt};
}

void number(PlanNode* n, int* next) {
  // Left-deep chains may be long: no recursion along them
  for (; n != nullptr && n->id < 0; n = n->left) {
    n->id = (*next)++;
    if (n->right != nullptr) number(n->right, next);
  }
}

}  // namespace

PlanDraft::PlanDraft(std::shared_ptr<Arena> arena, std::vector<SlotInfo> slots, const graph::Catalog& catalog,
                     PlannerOptions options)
    : plan_(std::make_shared<Plan>()), catalog_(catalog), options_(options) {
  plan_->arena = std::move(arena);
  plan_->slots = std::move(slots);
}

Slot PlanDraft::new_slot(SlotKind kind) {
  const Slot slot = static_cast<Slot>(plan_->slots.size());
  plan_->slots.push_back({"anon_" + std::to_string(slot), kind, true});
  return slot;
}

Slot PlanDraft::length_of(Slot slot) const {
  const auto found = lengths_.find(slot);
  return found == lengths_.end() ? kNoSlot : found->second;
}

Token PlanDraft::label_token(const std::string& name) const {
  return {name, catalog_.label(name).value_or(graph::kNoToken)};
}

std::vector<Token> PlanDraft::type_tokens(const std::vector<std::string>& names) const {
  std::vector<Token> out;
  for (const std::string& name : names) out.push_back({name, catalog_.type(name).value_or(graph::kNoToken)});
  return out;
}

void PlanDraft::add(PlanNode* n) {
  WorkMeter::steps(n->available.size());
  GRAFT_CHECK(n->available.empty() ||
              (*std::min_element(n->available.begin(), n->available.end()) >= 0 &&
               *std::max_element(n->available.begin(), n->available.end()) < static_cast<Slot>(plan_->slots.size())));
  made_.push_back(n);
  if (n->left != nullptr) n->depth = std::max(n->depth, n->left->depth + 1);
  if (n->right != nullptr) n->depth = std::max(n->depth, n->right->depth + 1);
  check_depth(n->depth);
}

void PlanDraft::place(PlanStream* s, PlanNode* n, double rows) {
  s->top = n;
  s->rows = rows;
  n->estimated_rows = rows;
  n->available.assign(s->bound.begin(), s->bound.end());
  add(n);
}

void PlanDraft::push(PlanStream* s, PlanNode* n, double rows) {
  n->left = leaf_or_top(s);
  place(s, n, rows);
}

PlanNode* PlanDraft::leaf_or_top(PlanStream* s) {
  if (s->top == nullptr) place(s, node<PlanArgument>(), s->rows);
  return s->top;
}

void PlanDraft::push_leaf(PlanStream* s, PlanNode* leaf, double rows) {
  PlanNode* left = s->top;
  if (left == nullptr) return place(s, leaf, rows);
  place(s, leaf, rows / std::max(1.0, left->estimated_rows));
  PlanApply* apply = node<PlanApply>(PlanOp::kApply);
  apply->left = left;
  apply->right = leaf;
  place(s, apply, rows);
}

void PlanDraft::replace(PlanLink* link, PlanNode* by, PlanNode* left, std::vector<Slot> available, double rows) {
  by->left = left;
  by->available = std::move(available);
  by->estimated_rows = rows;
  add(by);
  *link = by;
}

PlanNode* PlanDraft::end_subplan(PlanStream* s) {
  PlanNode* top = leaf_or_top(s);
  const int depth = top->depth + subplan_depths_.back();
  check_depth(depth);
  subplan_depths_.pop_back();
  subplan_depths_.back() = std::max(subplan_depths_.back(), depth);
  return top;
}

std::shared_ptr<const Plan> PlanDraft::finish() {
  GRAFT_CHECK(plan_->node_count == 0 && plan_->root != nullptr);
  check_depth(plan_->root->depth + subplan_depths_.back());
  for (PlanNode* n : made_) n->id = -1;
  int next = 0;
  number(plan_->root, &next);
  for (PlanNode* n : made_) {  // plans inside expressions
    if (n->id < 0) n->id = next++;
  }
  plan_->node_count = next;
  return plan_;
}

}  // namespace graft::cypher
