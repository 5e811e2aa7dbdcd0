#include "cypher/planner/rewrite/path_summaries.h"

#include <algorithm>
#include <functional>
#include <ranges>

#include "cypher/paths/cycle_index.h"
#include "cypher/plan/determinism.h"
#include "cypher/planner/rewrite/summary_builder.h"

namespace graft::cypher {

namespace {

bool passes_paths_on(const PlanNode& n) {
  using enum PlanOp;
  return n.op == kProjection || n.op == kFilter || n.op == kUnwind || n.op == kSemiApply || n.op == kAntiSemiApply;
}

bool is_consumer(const PlanNode& n) {
  return n.op == PlanOp::kEagerAggregation || n.op == PlanOp::kDistinct || n.op == PlanOp::kTop;
}

bool is_repeatable_operator(const PlanNode& n) {
  return has_deterministic_expressions(n) && (n.right == nullptr || is_deterministic(*n.right));
}

class SearchPlanner {
 public:
  using Consume = std::function<void(SummaryBuilder*)>;

  // `top` is the highest operator whose rows the consumer gets.
  SearchPlanner(PlanNode* top, PlanDraft* draft) : draft_(*draft) {
    for (; passes_paths_on(*top); top = top->left) chain_.push_back(top);
    if (top->op == PlanOp::kPathSearch) search_ = &top->as<PlanPathSearch>();
  }
  bool has_search() const {
    return search_ != nullptr && !search_->has_folds() && !search_->pattern.is_nested() &&
           search_->pattern.max_length() > std::min<uint64_t>(2, search_->budgets.short_length) &&
           has_deterministic_expressions(*search_);
  }

  // `consume` is empty if every path is needed.
  const PathSummary* plan(Consume consume, bool may_end_early) {
    search_->may_end_early = may_end_early;
    search_->shares_cycles = search_->to_is_bound && search_->from == search_->to && search_->unique_with.empty() &&
                             CycleIndex::covers(search_->pattern);
    if (search_->selection.kind != PathSelection::kAll) {
      if (!search_->pattern.path_conditions.empty()) plan_selector();
      return nullptr;
    }
    // A volatile expression has to see every path.
    const auto above =
        std::ranges::find_last_if_not(chain_, [](const PlanNode* n) { return is_repeatable_operator(*n); });
    if (!above.empty()) {
      chain_.erase(chain_.begin(), above.begin() + 1);
      consume = nullptr;
    }
    if (!consume && !std::ranges::contains(chain_, PlanOp::kFilter, &PlanNode::op)) return nullptr;
    SummaryBuilder builder(search_, walked(), &draft_);
    for (PlanNode* n : chain_ | std::views::reverse) builder.pass(n);
    if (consume) consume(&builder);
    install(consume ? builder.finish() : nullptr, builder.tests());
    if (search_->summary == nullptr) return nullptr;
    chain_.push_back(search_);
    for (PlanNode* n : chain_) {
      n->available.append_range(builder.new_slots());
      std::ranges::sort(n->available);
    }
    return search_->summary;
  }

 private:
  // Between known ends the search may start at either, and follows the written order.
  SearchPattern& walked() const {
    return search_->to_is_bound && search_->pattern.segments[0].reversed ? search_->backward : search_->pattern;
  }

  // allReduce() already prunes as a PathReduction, also where the search finds only a part of its list.
  std::vector<PathFold> pruning(std::vector<PathFold> tests) const {
    std::erase_if(tests, [&](const PathFold& fold) {
      const bool is_all_reduce = fold.guard == nullptr && fold.final_tests.empty();
      return !fold.prunes() || (is_all_reduce && !search_->pattern.reductions.empty());
    });
    return tests;
  }

  void install(const PathSummary* summary, const std::vector<PathFold>& tests) {
    search_->summary = summary;
    walked().folds = pruning(tests);
    if (!search_->to_is_bound || search_->pattern.folds.empty()) return;
    // Between known ends the depth-first search reads the backward pattern.
    std::swap(search_->from, search_->to);
    std::swap(search_->pattern, search_->backward);
    if (summary == nullptr) return;
    auto* turned = draft_.arena()->make<PathSummary>(*summary);
    turned->backward = true;
    search_->summary = turned;
  }

  // The search of a selector runs depth first in both directions.
  void plan_selector() {
    const bool wants_one_path = search_->selection.kind == PathSelection::kShortest &&
                                (search_->count == nullptr || small_integer(search_->count) == 1);
    const bool is_read_early = search_->may_end_early && !search_->to_is_bound;
    SummaryBuilder builder(search_, walked(), &draft_);
    builder.select_shortest();
    install(wants_one_path && !is_read_early ? builder.finish() : nullptr, builder.tests());
    SearchPattern& other = &walked() == &search_->pattern ? search_->backward : search_->pattern;
    SummaryBuilder mirror(search_, other, &draft_);
    mirror.select_shortest();
    std::vector<PathFold> tests = mirror.tests();
    for (PathFold& fold : tests) fold.signed_tests.clear();  // the signs are checked for one direction
    other.folds = pruning(std::move(tests));
  }

  PlanDraft& draft_;
  std::vector<PlanNode*> chain_;  // from the top down
  PlanPathSearch* search_ = nullptr;
};

SearchPlanner::Consume consumer_of(PlanNode* n, const Demand& demand, const SlotSet& needed) {
  if (!is_consumer(*n)) {
    if (demand.every_row || demand.count != nullptr || !demand.least.empty()) return nullptr;
    return [&](SummaryBuilder* builder) { builder->consume_distinct(demand.observed, needed); };
  }
  if (!has_deterministic_expressions(*n)) return nullptr;
  if (n->op == PlanOp::kEagerAggregation)
    return [n](SummaryBuilder* builder) { builder->consume(&n->as<PlanAggregation>()); };
  if (n->op == PlanOp::kDistinct) return [n](SummaryBuilder* builder) { builder->consume(&n->as<PlanDistinct>()); };
  const auto* top = &n->as<PlanSort>();
  if (top->skip != nullptr || small_integer(top->limit) != 1) return nullptr;
  return [top, &needed](SummaryBuilder* builder) { builder->consume_first(*top, needed); };
}

}  // namespace

bool is_covered_by(const PlanNode& n, const PlanNode& parent) {
  return !is_consumer(n) && (passes_paths_on(parent) || is_consumer(parent));
}

void plan_path_folds(PlanNode* n, const Demand& demand, const SlotSet& needed, bool may_end_early, PlanDraft* draft) {
  SearchPlanner planner(is_consumer(*n) ? n->left.get() : n, draft);
  if (!planner.has_search()) return;
  planner.plan(consumer_of(n, demand, needed), may_end_early && (!is_consumer(*n) || n->op == PlanOp::kDistinct));
}

Slot plan_path_count(PlanNode* top, PlanDraft* draft) {
  SearchPlanner planner(top, draft);
  const PathSummary* summary = planner.has_search() ? planner.plan(&SummaryBuilder::consume_count, false) : nullptr;
  return summary == nullptr ? kNoSlot : summary->weight;
}

}  // namespace graft::cypher
