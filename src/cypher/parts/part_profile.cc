#include "cypher/parts/part_profile.h"

#include <algorithm>

namespace graft::cypher {
namespace {

bool have_same_tree(const PlanDescription& a, const PlanDescription& b) {
  return a.operator_name == b.operator_name && std::ranges::equal(a.children, b.children, have_same_tree);
}

// All integers except the id are counters.
void add_run_counters(const PlanDescription& run, PlanDescription* sum) {
  for (const auto& argument : run.arguments) {
    if (argument.second.type() != graph::ValueType::kInteger || argument.first == "Id") continue;
    const auto known = std::ranges::find(sum->arguments, argument.first, &graph::Map::value_type::first);
    if (known == sum->arguments.end()) sum->arguments.push_back(argument);
    else known->second = graph::Value::integer(known->second.as_integer() + argument.second.as_integer());
  }
  for (size_t i = 0; i < run.children.size(); ++i) add_run_counters(run.children[i], &sum->children[i]);
}

uint64_t hits_of_run(const PlanDescription& run) {
  const auto own = std::ranges::find(run.arguments, "DbHits", &graph::Map::value_type::first);
  uint64_t hits = own == run.arguments.end() ? 0 : static_cast<uint64_t>(own->second.as_integer());
  for (const PlanDescription& child : run.children) hits += hits_of_run(child);
  return hits;
}

}  // namespace

void PartProfile::add(const PlanDescription& run) {
  if (!first_plan_) first_plan_ = run;
  else if (have_same_tree(run, *first_plan_)) add_run_counters(run, &*first_plan_);
  else other_hits_ += hits_of_run(run);
}

void renumber_operators(PlanDescription* plan, int64_t* next_id) {
  for (auto& [name, value] : plan->arguments) {
    if (name == "Id") value = graph::Value::integer((*next_id)++);
  }
  for (PlanDescription& child : plan->children) renumber_operators(&child, next_id);
}

}  // namespace graft::cypher
