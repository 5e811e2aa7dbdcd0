#include "cypher/planner/join_order/filter_sampler.h"

#include <algorithm>

#include "base/work_meter.h"
#include "cypher/expression/evaluator.h"
#include "cypher/functions/registry.h"
#include "cypher/plan/determinism.h"
#include "cypher/plan/expression_traits.h"

namespace graft::cypher {
namespace {

// A predicate may be arbitrarily expensive, and the planner cannot be cancelled while it tries one.
constexpr env::Duration kSamplingTime = std::chrono::milliseconds(50);
constexpr uint64_t kSamplingBytes = 16 << 20;
constexpr size_t kMaxSampledFilters = 64;

ExecutionOptions sampling_options(const ExecutionOptions* call) {
  ExecutionOptions options;
  if (call != nullptr) {
    options.parameters = call->parameters;
    options.clock = call->clock;
  }
  options.timeout = kSamplingTime;
  options.memory_budget_bytes = kSamplingBytes;
  options.brief = true;
  return options;
}

// For expressions that read a row, but have no subqueries.
struct WithoutSubqueries final : SubqueryFactory {
  EvaluatorPtr make_subquery(Compiler&, const Expr&) override {
    throw_error(ErrorCode::kInternal, "A subquery cannot be tried on a sample");
  }
};

// All entities with the value. None: there are more than a sample has.
std::optional<std::vector<uint64_t>> few_in_index(const SampledFilter& filter, const Frame& frame) {
  const graph::Value value = compile(nullptr, frame.context, *filter.index_value)->eval(frame);
  const auto cursor = frame.context.view().index_seek(filter.index, {&value, 1});
  std::vector<uint64_t> ids(kSampledEntities);
  for (size_t found = 0; found < ids.size();) {
    const size_t more = cursor->next(std::span(ids).subspan(found));
    if (more == 0) ids.resize(found);
    if (more == 0) return ids;
    found += more;
  }
  return std::nullopt;
}

size_t count_passing(const SampledFilter& filter, std::span<const uint64_t> ids, Batch* batch, const Frame& frame) {
  WithoutSubqueries factory;
  const Predicate predicate(&factory, frame.context, filter.predicates);
  const auto form = filter.entity == graph::EntityKind::kNode ? Column::Form::kNodes : Column::Form::kRelationships;
  constexpr size_t kAtOnce = 64;  // the values may be long
  size_t passed = 0;
  for (size_t at = 0; at < ids.size(); at += kAtOnce) {
    frame.context.check();
    const auto some = ids.subspan(at, std::min(kAtOnce, ids.size() - at));
    batch->column(filter.variable).set_ids(form).assign(some.begin(), some.end());
    batch->size = static_cast<uint32_t>(some.size());
    const auto all = identity_rows(batch->size);
    std::vector<uint32_t> rows(all.begin(), all.end());
    predicate.filter(frame, &rows);
    passed += rows.size();
  }
  return passed;
}

}  // namespace

void ExpressionInputs::add(const Expr* e) {
  pure &= e == nullptr || is_deterministic(*e);
  add_part(e);
}

void ExpressionInputs::add_part(const Expr* e) {
  if (e == nullptr) return;
  WorkMeter::steps(1);
  pure &= e->pattern == nullptr && e->query == nullptr && e->plan == nullptr && has_static_names(e->labels);
  parameters |= e->kind == ExprKind::kParameter;
  if (e->kind == ExprKind::kVariable) {
    if (!locals.contains(e->slot)) variables.insert(e->slot);
    return;
  }
  for (Slot local : {e->slot, e->slot2}) {
    if (local != kNoSlot) locals.insert(local);
  }
  for (const Expr* child : e->children) add_part(child);
}

std::optional<double> FilterSampler::share(const SampledFilter& filter) {
  ExpressionInputs inputs;
  for (const Expr* e : filter.predicates) inputs.add(e);
  if (inputs.parameters && filter.variable == assumed_.first) return std::max(assumed_.second, filter.average_share);
  const auto [known, fresh] = shares_.try_emplace(filter.text);
  if (!fresh || spent_ > kSamplingTime || shares_.size() > kMaxSampledFilters) return known->second;
  const auto now = [&] {
    return call_ == nullptr || call_->clock == nullptr ? env::Duration{0} : call_->clock->monotonic();
  };
  const env::Duration begun = now();
  try {
    known->second = measure(filter, inputs);
  } catch (const QueryError&) {
    known->second = std::nullopt;  // the statement itself may never meet the entity that caused the error
  }
  spent_ += now() - begun;
  WorkMeter::steps(8 * kSampledEntities);
  return known->second;
}

double FilterSampler::measure(const SampledFilter& filter, const ExpressionInputs& inputs) {
  const graph::GraphView view = view_.unrecorded();
  QueryContext context(&view, nullptr, sampling_options(call_));
  const QueryContext::Stretch stretch(context);
  const auto slots =
      static_cast<size_t>(std::max(filter.variable, inputs.locals.empty() ? 0 : *inputs.locals.rbegin())) + 1;
  std::vector<graph::Value> locals(slots);
  Batch batch(slots);
  batch.size = 1;
  const Frame frame{context, &batch, 0, locals.data()};
  const auto share_of = [&](std::span<const uint64_t> ids, uint64_t among) {
    return std::max(0.5, static_cast<double>(count_passing(filter, ids, &batch, frame))) /
           static_cast<double>(std::max<uint64_t>(among, 1));
  };
  if (filter.variable == kListInParameters) {
    const graph::Value list = compile(nullptr, context, *filter.predicates[0])->eval(frame);
    const size_t length = list.type() == graph::ValueType::kList ? list.items().size() : 1;
    return std::clamp(static_cast<double>(length), 1.0, kLongestList) / kLongestList;
  }
  if (const auto& step = filter.relationships) {
    const std::vector<uint64_t> nodes = few_in_index(filter, frame).value_or(std::vector<uint64_t>());
    double sum = 0;
    if (filter.onward) {
      sum = nodes.empty() ? 0 : graph().degree_of_neighbours(nodes[0], *step, filter.neighbour_label, *filter.onward);
    } else {
      for (const graph::NodeId node : nodes) {
        sum += filter.path_length > 1 ? graph().paths_from(node, *step, filter.path_length)
                                      : static_cast<double>(view.degree(node, step->direction, step->types));
      }
    }
    return std::max(filter.average_share, std::min(1.0, sum / std::max(1.0, filter.relationship_count)));
  }
  if (filter.index != graph::kNoToken && view.access() == nullptr) {
    const bool nodes = filter.entity == graph::EntityKind::kNode;
    if (const auto ids = few_in_index(filter, frame))
      return share_of(*ids,
                      nodes ? view.node_count(filter.label_or_type) : view.relationship_count(filter.label_or_type));
  }
  const auto [sample, fresh] = samples_.try_emplace({filter.entity, filter.label_or_type});
  if (fresh) sample->second = view.sample(filter.entity, filter.label_or_type, kSampledEntities);
  return share_of(sample->second, sample->second.size());
}

}  // namespace graft::cypher
