#include "cypher/executor/increment.h"

#include <algorithm>
#include <utility>

#include <absl/cleanup/cleanup.h>
#include <absl/strings/match.h>

#include "cypher/expression/arithmetic.h"
#include "cypher/functions/operators.h"
#include "cypher/plan/graph_access.h"
#include "graph/read/read_set.h"

namespace graft::cypher {
namespace {

// Whether the expression is a sum that has the item's own property as a term. If so, *path gets the expressions that
// contain that property, from the property itself outwards.
bool find_counter(const SetItem& item, const Expr& e, std::vector<const Expr*>* path) {
  const auto is_in = [&](size_t child) { return find_counter(item, *e.children[child], path); };
  bool found = false;
  switch (e.kind) {
    case ExprKind::kAdd: found = is_in(0) || is_in(1); break;
    case ExprKind::kSubtract: found = is_in(0); break;
    case ExprKind::kFunction:
      found = absl::EqualsIgnoreCase(e.name, "coalesce") && !e.children.empty() && is_in(0);
      break;
    case ExprKind::kProperty:
      found = e.name == item.key && e.children[0]->kind == ExprKind::kVariable &&
              item.target->kind == ExprKind::kVariable && e.children[0]->slot == item.target->slot;
      break;
    default: break;
  }
  if (found) path->push_back(&e);
  return found;
}

// Items that are set together all start from the same value, so no other item may store into the counter.
bool is_stored_twice(const SetItem& item, const std::vector<SetItem>& all) {
  return std::ranges::any_of(all, [&](const SetItem& other) {
    return &other != &item && are_set_together(item, other) && (other.kind != item.kind || other.key == item.key);
  });
}

// Returns null for a value that has no negative.
graph::Value negated(const graph::Value& value) {
  if (value.type() == graph::ValueType::kFloat) return graph::Value::floating(-value.as_float());
  const bool has_negative = value.type() == graph::ValueType::kInteger && value.as_integer() != INT64_MIN;
  return has_negative ? graph::Value::integer(-value.as_integer()) : graph::Value();
}

}  // namespace

struct Increment::Run {
  const Frame& frame;
  graph::ReadSet& reads;
  uint64_t id;
  bool relationship;
  graph::PropertyKeyId key;
  bool has_read_number = false;  // false if the counter is missing, no number, or hidden from the user
  std::vector<graph::Value> addends{};
};

std::unique_ptr<Increment> Increment::of(SubqueryFactory& subqueries, QueryContext& context, const SetItem& item,
                                         const std::vector<SetItem>& all) {
  std::vector<const Expr*> path;
  if (item.kind != SetItemKind::kProperty || !find_counter(item, *item.value, &path)) return nullptr;
  const auto adds = [](const Expr* e) { return e->kind == ExprKind::kAdd || e->kind == ExprKind::kSubtract; };
  if (std::ranges::none_of(path, adds) || is_stored_twice(item, all)) return nullptr;

  auto increment = std::make_unique<Increment>();
  increment->counter_ = compile(&subqueries, context, *path[0]);
  for (size_t i = path.size() - 1; i > 0; --i) {
    const Expr& e = *path[i];
    const size_t inner = e.children[0] == path[i - 1] ? 0 : 1;
    Step& step = increment->steps_.emplace_back();
    if (e.kind == ExprKind::kAdd) step.kind = inner == 0 ? Step::Kind::kAddAfter : Step::Kind::kAddBefore;
    else step.kind = e.kind == ExprKind::kSubtract ? Step::Kind::kSubtract : Step::Kind::kCoalesce;
    for (size_t child = 0; child < e.children.size(); ++child) {
      if (child != inner) step.operands.push_back(compile(&subqueries, context, *e.children[child]));
    }
  }
  return increment;
}

Increment::Sum Increment::evaluate(const Frame& frame, const graph::Value& entity, graph::PropertyKeyId key) const {
  const bool relationship = entity.type() == graph::ValueType::kRelationship;
  Run run{frame, *frame.context.writer().read_set(), relationship ? entity.as_relationship() : entity.as_node(),
          relationship, key};
  // Any other outcome than a sum depends on the counter, also an error.
  bool is_sum = false;
  const absl::Cleanup end = [&] {
    run.reads.end_increment();
    if (!is_sum) run.reads.read_property(run.id, relationship, key);
  };
  graph::Value value = value_of(steps_, &run);
  is_sum = run.has_read_number && value.is_number();
  if (!is_sum) return {std::move(value)};
  return {std::move(value), std::move(run.addends)};
}

graph::Value Increment::read_counter(Run* run) const {
  const bool is_kept_apart = run->reads.begin_increment(run->id, run->relationship, run->key);
  graph::Value counter = counter_->eval(run->frame);
  run->reads.end_increment();
  run->has_read_number = is_kept_apart && counter.is_number();
  return counter;
}

graph::Value Increment::value_of(std::span<const Step> steps, Run* run) const {
  if (steps.empty()) return read_counter(run);
  const Step& step = steps.front();
  if (step.kind == Step::Kind::kAddBefore) {
    graph::Value amount = step.operands[0]->eval(run->frame);
    const graph::Value inner = value_of(steps.subspan(1), run);
    run->addends.push_back(amount);
    return operate(run->frame.context, add, std::move(amount), inner);
  }
  graph::Value inner = value_of(steps.subspan(1), run);
  if (step.kind == Step::Kind::kCoalesce) {
    for (size_t i = 0; inner.is_null() && i < step.operands.size(); ++i) inner = step.operands[i]->eval(run->frame);
    return inner;
  }
  const bool adds = step.kind == Step::Kind::kAddAfter;
  const graph::Value amount = step.operands[0]->eval(run->frame);
  run->addends.push_back(adds ? amount : negated(amount));
  return operate(run->frame.context, adds ? add : subtract, std::move(inner), amount);
}

}  // namespace graft::cypher
