#pragma once

// The share of entities that pass a filter, found by trying the filter on a small sample. Nothing is stored or
// replicated. The sampler reads only data that the user may see, and adds nothing to a transaction's read set.

#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "cypher/plan/slots_of.h"
#include "cypher/planner/join_order/graph_sampler.h"
#include "cypher/runtime/execution.h"

namespace graft::cypher {

inline constexpr size_t kSampledEntities = 1024;
// The cost of sampling and planning again, in rows passed between operators.
inline constexpr double kCostOfSampling = 2 * kSampledEntities;
// A SampledFilter with this variable measures the length of a list in the parameters, as a share of kLongestList. Its
// only predicate is that list.
inline constexpr Slot kListInParameters = kNoSlot - 1;
inline constexpr double kLongestList = 1e6;

// Predicates about one variable, and the entities that it ranges over.
struct SampledFilter {
  Slot variable = kNoSlot;
  graph::EntityKind entity = graph::EntityKind::kNode;
  uint32_t label_or_type = graph::kNoToken;  // kNoToken: all
  std::vector<Expr*> predicates;
  // With an index for a predicate `variable.key = value`, a value that is too rare for a sample is counted there.
  graph::IndexId index = graph::kNoToken;
  const Expr* index_value = nullptr;
  // If set, the share is that of these relationships which belong to the nodes found in the index. A share below the
  // average is reported as the average, so that only hubs get plans of their own.
  std::optional<GraphSampler::Step> relationships;
  uint64_t path_length = 1;  // above 1: paths of up to so many relationships are counted instead
  // If set, the share is that of the `onward` relationships which belong to an average neighbour with this label.
  std::optional<GraphSampler::Step> onward;
  graph::LabelId neighbour_label = graph::kNoToken;
  double relationship_count = 0, average_share = 0;
  std::string text;  // identifies the filter within its statement, also across repeated planning
};

// The inputs that an expression needs in order to be evaluated outside its statement.
struct ExpressionInputs {
  bool pure = true;  // no subqueries, dynamic names or random values
  bool parameters = false;
  SlotSet variables, locals;

  void add(const Expr* e);

 private:
  void add_part(const Expr* e);
};

// A sampler serves one call of a statement, with that call's parameters.
class FilterSampler {
 public:
  // `call` provides the parameters and the clock, and may be null.
  FilterSampler(const graph::GraphView& view, const ExecutionOptions* call) : view_(view), call_(call) {}
  // Never returns 0, as data may change. Returns nullopt if a predicate fails or is slow, or after too many filters.
  std::optional<double> share(const SampledFilter& filter);
  // Until the next call, share() reports this value for the variable's filters that have parameters. kNoSlot ends that.
  void assume(Slot variable, double share) { assumed_ = {variable, share}; }
  const ExecutionOptions* call() const { return call_; }
  GraphSampler& graph() {
    if (graph_ == nullptr) graph_ = std::make_unique<GraphSampler>(view_);
    return *graph_;
  }

 private:
  double measure(const SampledFilter& filter, const ExpressionInputs& inputs);

  const graph::GraphView& view_;
  const ExecutionOptions* call_;
  std::map<std::string, std::optional<double>> shares_;                              // by SampledFilter::text
  std::map<std::pair<graph::EntityKind, uint32_t>, std::vector<uint64_t>> samples_;  // by label or type
  std::pair<Slot, double> assumed_ = {kNoSlot, 0};
  env::Duration spent_{0};
  std::unique_ptr<GraphSampler> graph_;
};

}  // namespace graft::cypher
