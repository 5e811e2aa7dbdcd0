#include "cypher/semantic/condition.h"

#include <algorithm>
#include <memory>

#include <absl/container/flat_hash_map.h>
#include <fmt/format.h>

#include "base/error_detail.h"
#include "base/work_meter.h"
#include "cypher/expression/data_error.h"
#include "cypher/expression/evaluator.h"
#include "cypher/functions/registry.h"
#include "cypher/parser/parser.h"
#include "cypher/procedures/registry.h"
#include "cypher/semantic/analyzer.h"
#include "graph/value/cypher_text.h"
#include "graph/write/rules/condition.h"

namespace graft::cypher {
namespace {

constexpr size_t kMaxConditionBytes = 16 << 10;
constexpr uint64_t kConditionMemoryBytes = 64 << 20;
// The WorkMeter looks at the clock after this many steps. The limit allows some milliseconds of work.
constexpr uint64_t kStepsPerLook = 4096, kMaxLooksOfCondition = 256;
constexpr size_t kMaxMatchedBytes = 64 << 10;  // nothing can interrupt a match here

// Counts the checks of a QueryContext as if they were time, so that the limit is the same on every machine.
class StepClock final : public env::Clock {
 public:
  env::Duration monotonic() const override { return env::Duration(++looks); }
  env::Duration wall() const override { throw_error(ErrorCode::kSemantic, "a condition cannot read the clock"); }
  mutable uint64_t looks = 0;
};

[[noreturn]] void refuse_condition(std::string_view what) {
  throw_error(ErrorCode::kSyntax, fmt::format("The condition of a constraint cannot use {}. It may depend only on the "
                                              "entity's own properties, as in n.balance >= 0.",
                                              what));
}

// The analysed tree of a condition, in which each property of the entity has become a local variable.
class ConditionTree {
 public:
  struct Conjunct {
    const Expr* test = nullptr;
    std::vector<const Expr*> named_values;  // such as d.size, d.meta.size and d.tags[0]
  };

  explicit ConditionTree(const graph::RuleShape& rule)
      : text_(
            fmt::format("WITH $entity AS {} RETURN ({}) AS holds", graph::quoted_name(rule.variable), rule.condition)) {
    if (rule.condition.size() > kMaxConditionBytes) refuse_condition("more than 16 KiB of text");
    static const ProcedureRegistry* const cyphers_own = new ProcedureRegistry;  // the same in every program
    Statement statement = parse(text_, &arena_);
    first_key_slot = static_cast<Slot>(analyze(&statement, &arena_, *cyphers_own).slots.size());
    const std::vector<Clause*>& clauses = statement.query->parts[0]->clauses;
    entity_ = clauses.front()->as<ProjectionClause>().items[0].slot;
    add_conjuncts(clauses.back()->as<ProjectionClause>().items[0].expression);
    if (keys.empty()) refuse_condition("constants alone");
  }

  std::vector<Conjunct> conjuncts;
  std::vector<std::string> keys;  // their slots follow each other
  Slot first_key_slot = 0;
  bool matches_patterns = false;

 private:
  void add_conjuncts(Expr* e) {
    if (e->kind == ExprKind::kAnd) {
      for (Expr* child : e->children) add_conjuncts(child);
      return;
    }
    bind(e);
    conjuncts.push_back({e, {}});
    find_named_values(e);
  }

  void bind(Expr* e) {
    if (e == nullptr) return;
    const auto is_entity = [&](const Expr* part) { return part->kind == ExprKind::kVariable && part->slot == entity_; };
    if (e->kind == ExprKind::kProperty && is_entity(e->children[0])) {
      if (!std::ranges::contains(keys, e->name)) keys.push_back(e->name);
      e->kind = ExprKind::kVariable;
      e->slot = first_key_slot + static_cast<Slot>(std::ranges::find(keys, e->name) - keys.begin());
      e->children.clear();
    }
    if (is_entity(e)) refuse_condition("the entity as a whole");
    if (e->kind == ExprKind::kParameter) refuse_condition("parameters");
    if (e->pattern != nullptr || e->query != nullptr) refuse_condition("patterns or subqueries");
    if (is_aggregation(e)) refuse_condition("aggregations");
    if (e->kind == ExprKind::kFunction && !is_repeatable(*e)) refuse_condition(e->name + "()");
    matches_patterns |= e->kind == ExprKind::kRegexMatch;
    for (Expr* child : e->children) bind(child);
    // In an expression, `n.key IS UNIQUE` tests a label of that name. No value of a property could pass it.
    if (e->kind == ExprKind::kHasLabels) refuse_condition("IS UNIQUE, IS KEY or a label");
  }

  // Functions such as keys() and date() read the graph or the clock only for arguments that a condition cannot have,
  // or with which its evaluation fails.
  static bool is_repeatable(const Expr& call) {
    const FunctionEffects& effects = call.function->effects;
    if (effects.stability == Stability::kForever) return true;
    return effects.stability == Stability::kStatement && !call.function->reaches_graph() && !call.children.empty();
  }

  bool is_named_value(const Expr* e) const {
    const bool is_step =
        e->kind == ExprKind::kProperty || (e->kind == ExprKind::kIndex && e->children[1]->kind == ExprKind::kLiteral);
    return is_step ? is_named_value(e->children[0]) : e->kind == ExprKind::kVariable && e->slot >= first_key_slot;
  }

  void find_named_values(const Expr* e) {
    if (e == nullptr) return;
    if (is_named_value(e)) return conjuncts.back().named_values.push_back(e);
    for (const Expr* child : e->children) find_named_values(child);
  }

  const std::string text_;
  Arena arena_;
  Slot entity_ = kNoSlot;
};

// For one thread, since evaluators keep caches.
class CompiledCondition {
 public:
  explicit CompiledCondition(const graph::RuleShape& rule)
      : tree_(rule), locals_(static_cast<size_t>(tree_.first_key_slot) + tree_.keys.size()) {
    std::vector<Slot> slots;
    for (size_t i = 0; i < tree_.keys.size(); ++i) slots.push_back(tree_.first_key_slot + static_cast<Slot>(i));
    const QueryContext::Stretch stretch(context_);
    context_.set_deadline(env::Duration(kMaxLooksOfCondition));
    for (const ConditionTree::Conjunct& conjunct : tree_.conjuncts) {
      Part& part = parts_.emplace_back(compile(nullptr, context_, *conjunct.test, slots));
      for (const Expr* value : conjunct.named_values)
        part.named_values.push_back(compile(nullptr, context_, *value, slots));
    }
    row_.size = 1;
  }

  graph::ConditionOutcome test(std::span<const graph::Value> values) {
    if (values.size() != tree_.keys.size()) return {.error = "the constraint's definition is damaged"};
    const auto is_too_long = [](const graph::Value& value) { return value.heap_bytes() > kMaxMatchedBytes; };
    if (tree_.matches_patterns && std::ranges::any_of(values, is_too_long))
      return {.error = "a condition with =~ takes values of at most 64 KiB"};
    graph::ConditionOutcome outcome;
    clock_.looks = 0;
    const QueryContext::Stretch stretch(context_);
    const uint64_t steps_before = WorkMeter::checked_steps();
    std::ranges::copy(values, locals_.begin() + tree_.first_key_slot);
    try {
      outcome.holds = std::ranges::all_of(parts_, [&](const Part& part) { return passes(part); });
    } catch (const QueryError& error) {
      outcome.error = is_data_error(error.code) ? error.message : "checking it takes too much work or memory";
    }
    std::ranges::fill(locals_, graph::Value());
    // A long match announces all its steps at once, which is only one look. Backtracking looks without any steps.
    outcome.steps = std::max(clock_.looks * kStepsPerLook, WorkMeter::checked_steps() - steps_before);
    return outcome;
  }

 private:
  struct Part {
    EvaluatorPtr test;
    std::vector<EvaluatorPtr> named_values{};
  };

  // 'abc' >= 0 is null too, so null passes only if a value is absent.
  bool passes(const Part& part) {
    const Frame frame{context_, &row_, 0, locals_.data()};
    const int result = truth(part.test->eval(frame));
    if (result >= 0) return result == 1;
    return std::ranges::any_of(part.named_values, [&](const auto& value) { return value->eval(frame).is_null(); });
  }

  ExecutionOptions limits() const {
    ExecutionOptions options;
    options.clock = &clock_;
    options.memory_budget_bytes = kConditionMemoryBytes;
    return options;
  }

  const ConditionTree tree_;
  StepClock clock_;
  QueryContext context_{nullptr, nullptr, limits()};
  Batch row_{0};
  std::vector<graph::Value> locals_;
  std::vector<Part> parts_;
};

// The text determines the variable, which is the only one that the condition does not declare itself.
graph::ConditionOutcome test_with_cache(const graph::RuleShape& rule, std::span<const graph::Value> values) {
  constexpr size_t kMaxCompiled = 1024;
  thread_local absl::flat_hash_map<std::string, std::unique_ptr<CompiledCondition>> compiled;
  auto found = compiled.find(rule.condition);
  if (found == compiled.end()) {
    if (compiled.size() >= kMaxCompiled) compiled.erase(compiled.begin());
    const WorkMeter::Scope outside_the_statement(nullptr, nullptr);
    try {
      found = compiled.emplace(rule.condition, std::make_unique<CompiledCondition>(rule)).first;
    } catch (const QueryError& error) {
      return {.error = error.message};
    }
  }
  graph::ConditionOutcome outcome = found->second->test(values);
  // The message was allocated on the condition's account, where the messages would add up to its memory limit.
  if (!outcome.error.empty()) compiled.erase(found);
  return outcome;
}

}  // namespace

std::vector<std::string> keys_of_condition(const graph::RuleShape& rule) {
  try {
    return ConditionTree(rule).keys;
  } catch (QueryError& error) {
    error.position.reset();  // it is not one of the statement's text
    if (error.detail == ErrorDetail::kUnknownFunction)
      error.message += " A condition can call only Cypher's own functions.";
    throw;
  }
}

void enable_conditions() { graph::set_condition_test(test_with_cache); }

}  // namespace graft::cypher
