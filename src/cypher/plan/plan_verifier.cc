#include "cypher/plan/plan_verifier.h"

#include <absl/container/flat_hash_set.h>

#include <cstdlib>
#include <utility>
#include <vector>

#include "cypher/expression/mentions.h"
#include "cypher/plan/key_lookup.h"
#include "cypher/plan/multiway_join.h"
#include "cypher/plan/operator_traits.h"
#include "cypher/plan/path_search.h"
#include "cypher/plan/plan_slots.h"
#include "cypher/plan/search_subplans.h"
#include "cypher/procedures/registry.h"

namespace graft::cypher {
namespace {

bool verifies_plans() {
  static const bool verifies =
      std::getenv("GRAFT_VERIFY_PLANS") != nullptr;  // NOLINT(concurrency-mt-unsafe): only read
  return verifies;
}

bool needs_writing_statement(const PlanNode& node) {
  if (node.op == PlanOp::kProcedureCall) return node.as<PlanProcedureCall>().procedure->effects.writes();
  return node.op != PlanOp::kForeach && has_trait(node, OperatorTraits::kSideEffects);
}

void add_bound_by(const MultiwayStep& step, SlotSet* out) {
  out->insert(step.node);
  for (const MultiwayEdge& edge : step.edges) out->insert(edge.relationship);
}

void add_bound_by(const CountedBranch& branch, SlotSet* out) {
  add_bound_by(branch.step, out);
  for (const CountedBranch& child : branch.children) add_bound_by(child, out);
}

// The slots that an operator binds itself, and may then read.
SlotSet bound_inside(const PlanNode& node) {
  SlotSet slots;
  const auto add_created = [&](const auto& write) {
    for (const CreateNodeItem& item : write.nodes) slots.insert(item.node);
    for (const CreateRelationshipItem& item : write.relationships) slots.insert(item.relationship);
  };
  switch (node.op) {
    case PlanOp::kOptionalExpandAll:
    case PlanOp::kOptionalExpandInto: return {node.as<PlanExpand>().to, node.as<PlanExpand>().relationship};
    case PlanOp::kProjectEndpoints: return {node.as<PlanProjectEndpoints>().from, node.as<PlanProjectEndpoints>().to};
    case PlanOp::kPathSearch:
      slots.insert_range(node.as<PlanPathSearch>().pattern.variables());
      for (const PathReduction& reduction : node.as<PlanPathSearch>().pattern.reductions)
        collect_slots(reduction.condition[0]->children[1], &slots);  // the search's own steps stand for this list
      break;
    case PlanOp::kCreate: add_created(node.as<PlanCreate>()); break;
    case PlanOp::kMerge: add_created(node.as<PlanMerge>()); break;
    case PlanOp::kProcedureCall:
      if (const SearchSubplans* search = node.as<PlanProcedureCall>().search)
        return {search->candidate, search->hits, search->labels_slot};
      break;
    case PlanOp::kMultiwayJoin:
      for (const MultiwayStep& step : node.as<PlanMultiwayJoin>().steps) add_bound_by(step, &slots);
      for (const auto& branches : node.as<PlanMultiwayJoin>().branches) {
        for (const CountedBranch& branch : branches) add_bound_by(branch, &slots);
      }
      break;
    default: break;
  }
  return slots;
}

// Uses work lists, because plans and expressions can be deep, and can share their parts.
class Verification {
 public:
  Verification(const Plan& plan, bool writes) : plan_(plan), writes_(writes) {}

  void run() {
    GRAFT_CHECK(plan_.root->op == PlanOp::kProduceResults || plan_.root->op == PlanOp::kEmptyResult);
    add_plan(plan_.root, {});
    while (!plans_.empty()) {
      const auto [top, argument] = std::move(plans_.back());
      plans_.pop_back();
      for (const PlanNode* n = top; n != nullptr; n = n->left) verify(*n, argument);
    }
  }

 private:
  void add_plan(const PlanNode* top, SlotSet argument) {
    if (top != nullptr && seen_plans_.insert(top).second) plans_.emplace_back(top, std::move(argument));
  }

  void verify(const PlanNode& node, const SlotSet& argument) {
    GRAFT_CHECK((node.left != nullptr) == (node.op >= kFirstUnaryOp));
    GRAFT_CHECK((node.right != nullptr) == (node.op >= kFirstBinaryOp) || node.op == PlanOp::kMemoize);
    GRAFT_CHECK(writes_ ? node.op != PlanOp::kMemoize : !needs_writing_statement(node));
    for (const Slot slot : node.available) GRAFT_CHECK(slot >= 0 && slot < std::ssize(plan_.slots));

    // These evaluate their expressions on the argument row.
    const bool reads_argument =
        node.left == nullptr || node.op == PlanOp::kMemoize || node.op == PlanOp::kLimit || node.op == PlanOp::kSkip;
    SlotSet bound = bound_inside(node);
    if (reads_argument) bound.insert_range(argument);
    if (node.left != nullptr) bound.insert_range(node.left->available);
    if (node.right != nullptr) {
      SlotSet row = has_trait(node, OperatorTraits::kIndependent) ? argument : bound;
      if (node.op == PlanOp::kForeach) row.insert(node.as<PlanForeach>().slot);
      add_plan(node.right, std::move(row));
      bound.insert_range(node.right->available);
    }
    SlotSet reads;
    add_structural_reads(node, &reads);
    reads.erase(kNoSlot);
    GRAFT_CHECK(all_bound(reads, bound));
    each_expression(node, [&](const Expr* e) { verify(e, &bound, argument); });
  }

  // Local variables join *bound and stay there, which hides nothing because no two variables share a slot.
  void verify(const Expr* top, SlotSet* bound, const SlotSet& argument) {
    absl::flat_hash_set<const Expr*> seen;
    for (std::vector<const Expr*> open = {top}; !open.empty();) {
      const Expr* e = open.back();
      open.pop_back();
      if (e == nullptr || (!e->children.empty() && !seen.insert(e).second)) continue;
      if (e->plan != nullptr) {
        const SlotSet arguments(e->arguments.begin(), e->arguments.end());
        const bool is_listing = e->kind == ExprKind::kRecheck;  // which runs on the operator's argument row
        GRAFT_CHECK(is_listing || all_bound(arguments, *bound));
        add_plan(e->plan, is_listing ? argument : arguments);
      } else if (e->kind == ExprKind::kVariable) {
        GRAFT_CHECK(bound->contains(e->slot));
      } else {
        bound->insert({e->slot, e->slot2});
        open.append_range(e->children);
      }
    }
  }

  const Plan& plan_;
  const bool writes_;
  std::vector<std::pair<const PlanNode*, SlotSet>> plans_;  // each with the slots of its argument row
  absl::flat_hash_set<const PlanNode*> seen_plans_;
};

}  // namespace

void verify_plan(const Plan& plan, Effects effects) { Verification(plan, effects.writes()).run(); }

void PlanVerifier::after_pass() {
  verified_operators_ = draft_.operators_made();
  if (verifies_plans()) verify_plan(draft_.plan(), effects_);
}

void PlanVerifier::after_rewrite() {
  constexpr size_t kMostOperators = 200;  // keeps the tests of huge statements linear
  if (draft_.operators_made() != verified_operators_ && draft_.operators_made() <= kMostOperators) after_pass();
}

}  // namespace graft::cypher
