#include "cypher/paths/state_space.h"

#include <algorithm>
#include <cmath>

namespace graft::cypher {

using graph::Value;
using graph::ValueType;

std::vector<Slot> summary_slots(const PathSummary& summary) {
  std::vector<Slot> slots;
  for (const PathFold& fold : summary.folds) {
    if (fold.result != kNoSlot) slots.push_back(fold.result);
  }
  for (const PathMeasure& measure : summary.measures) slots.push_back(measure.slot);
  for (const PathPosition& position : summary.positions) slots.push_back(position.slot);
  return slots;
}

StateSpace::StateSpace(PathAutomaton* automaton, const PathSummary& summary, graph::NodeId origin, graph::NodeId goal,
                       uint64_t max_bytes)
    : automaton_(*automaton),
      summary_(summary),
      origin_(origin),
      goal_(goal),
      acyclic_(automaton->pattern().acyclic),
      max_bytes_(max_bytes),
      memory_(automaton->context()) {
  SearchContext* search = &automaton->search();
  for (const PathFold& fold : summary.folds) {
    folds_.push_back({FoldSteps(search, fold), InputReader(search, fold), InputRange(fold), input_count_});
    folds_.back().range.note_initial(folds_.back().steps.initial());
    is_total_only_.push_back(!fold.tells_paths_apart());
    input_count_ += fold.inputs.size();
  }
  for (const PathMeasure& measure : summary.measures) {
    if (measure.kind != PathMeasure::kTotal) is_total_only_[measure.fold] = false;
  }
  for (uint32_t step = 0; step < automaton_.step_count(); ++step) {
    first_alike_.push_back(step > 0 && have_same_arcs(step - 1, step) ? first_alike_.back() : step);
  }
  arcs_.push_back({origin, graph::kNoId});
  inputs_.resize(input_count_);
  for (size_t i = 0; i < folds_.size(); ++i) {
    if (summary.folds[i].elements.with_origin) read_inputs(i, PathElements::kTo, {&origin, 1}, kOriginArc);
  }
}

// ---- Moves --------------------------------------------------------------------------------------------------------

bool StateSpace::have_same_arcs(uint32_t step, uint32_t other) const {
  const PathStep &a = *automaton_.step(step).pattern, &b = *automaton_.step(other).pattern;
  const auto reads_alike = [&](const PathFold& fold) {
    return fold.elements.by_step[step] == fold.elements.by_step[other];
  };
  return a.direction == b.direction && std::ranges::equal(a.types, b.types, {}, &Token::name, &Token::name) &&
         a.conditions.empty() && b.conditions.empty() && std::ranges::all_of(summary_.folds, reads_alike);
}

StateSpace::ArcRange StateSpace::arcs_from(const ProductState& state) {
  if (!automaton_.may_go_on(state.place) || !automaton_.may_pass_through(state)) return {};
  const auto [entry, is_new] = ranges_.try_emplace({state.node, first_alike_[state.place.step]});
  if (is_new) entry->second = read_arcs(state.node, state.place.step);
  return entry->second;
}

StateSpace::ArcRange StateSpace::read_arcs(graph::NodeId node, uint32_t step) {
  nodes_.clear();
  relationships_.clear();
  automaton_.expand_allowed({node, {step, 0, 0}}, &nodes_, &relationships_);
  hold(sizeof(decltype(ranges_)::value_type) * 2 + nodes_.size() * (sizeof(Arc) + input_count_ * sizeof(Value)));
  const size_t first = arcs_.size();
  if (acyclic_) {
    for (size_t i = nodes_.size(); i-- > 0;) {
      if (nodes_[i] != origin_) continue;
      nodes_[i] = nodes_.back();
      relationships_[i] = relationships_.back();
      nodes_.pop_back();
      relationships_.pop_back();
    }
  }
  for (size_t i = 0; i < nodes_.size(); ++i) arcs_.push_back({nodes_[i], relationships_[i]});
  inputs_.resize(arcs_.size() * input_count_);
  for (size_t i = 0; i < folds_.size(); ++i) {
    const PathElements::Source source = summary_.folds[i].elements.by_step[step];
    if (source == PathElements::kRelationship) read_inputs(i, source, relationships_, first);
    if (source == PathElements::kTo) read_inputs(i, source, nodes_, first);
    if (source != PathElements::kFrom) continue;
    origins_.assign(nodes_.size(), node);
    read_inputs(i, source, origins_, first);
  }
  return {static_cast<uint32_t>(first), static_cast<uint32_t>(arcs_.size())};
}

void StateSpace::read_inputs(size_t index, PathElements::Source source, std::span<const uint64_t> ids,
                             size_t first_arc) {
  Fold& fold = folds_[index];
  for (size_t done = 0; done < ids.size(); done += kBatchRows) {
    const auto count = static_cast<uint32_t>(std::min<size_t>(ids.size() - done, kBatchRows));
    const std::vector<Column>& columns = fold.reader.read(source, ids.subspan(done, count));
    for (size_t i = 0; i < columns.size(); ++i) {
      const FoldInput::Role role = summary_.folds[index].inputs[i].role;
      for (uint32_t row = 0; row < count; ++row) {
        Value& value = inputs_[(first_arc + done + row) * input_count_ + fold.first_input + i];
        value = columns[i].get(row);
        fold.range.note(role, value);
        if (!value.fits_word()) hold(value.heap_bytes());
      }
    }
  }
  // Only a sum over several paths may differ in its last digits.
  if (!fold.range.follows_written_order() && !is_total_only_[index]) throw NoSummary();
}

// The first round is always counted, because the conditions on inner nodes do not apply before it.
uint32_t StateSpace::required_rounds(const Place& place) const {
  return static_cast<uint32_t>(
      std::min<uint64_t>(place.rounds, std::max<uint64_t>(automaton_.step(place.step).min, 1)));
}

Place StateSpace::after_hop(const Place& place) const {
  Place after = automaton_.after_step(place);
  if (automaton_.step(place.step).max == kUnbounded) after.rounds = required_rounds(after);
  return after;
}

bool StateSpace::may_end_segment(const ProductState& state) const {
  if (!automaton_.between_rounds(state.place) || state.place.rounds < automaton_.step(state.place.step).min)
    return false;
  if (goal_ != graph::kNoId && state.node != goal_ && automaton_.is_end(automaton_.after_segment(state.place)))
    return false;
  return automaton_.may_end_segment(state);
}

void StateSpace::trace(std::span<const uint32_t> arcs_backward, Route* route) const {
  WorkMeter::steps(arcs_backward.size());
  route->clear();
  route->nodes.push_back(origin_);
  for (size_t i = arcs_backward.size(); i-- > 0;) {
    if (arcs_backward[i] == kNoIndex) {
      route->segment_ends.push_back(route->end());
      continue;
    }
    route->nodes.push_back(arcs_[arcs_backward[i]].to);
    route->relationships.push_back(arcs_[arcs_backward[i]].relationship);
  }
}

// ---- Folds --------------------------------------------------------------------------------------------------------

bool StateSpace::start(Folds folds, Value* values) const {
  for (const uint32_t fold : folds) {
    *values = steps(fold).start();
    if (summary_.folds[fold].elements.with_origin && !steps(fold).advance(values, inputs(fold, kOriginArc)))
      return false;
    ++values;
  }
  return true;
}

bool StateSpace::advance(Folds folds, uint32_t step, uint32_t arc, Value* values) const {
  for (const uint32_t fold : folds) {
    const bool grows = summary_.folds[fold].elements.by_step[step] != PathElements::kNothing;
    if (grows && !steps(fold).advance(values, inputs(fold, arc))) return false;
    ++values;
  }
  return true;
}

bool StateSpace::accepts(Folds folds, const Value* values) const {
  return std::ranges::all_of(folds, [&](uint32_t fold) { return steps(fold).accepts(*values++); });
}

int StateSpace::rank_any(Preference order, const Value& a, const Value& b) {
  const auto tier = [](const Value& value) { return is_unopened(value) ? -1 : value.is_null() ? 1 : 0; };
  if (tier(a) != 0 || tier(b) != 0) return tier(a) - tier(b);
  const graph::Comparison comparison = graph::compare(a, b);
  if (comparison == graph::Comparison::kNull || comparison == graph::Comparison::kUnordered) throw NoSummary();
  return order == Preference::kLess ? static_cast<int>(comparison) : -static_cast<int>(comparison);
}

void StateSpace::require_ordered(size_t index, const Value& value) const {
  const PathFold& fold = summary_.folds[index];
  bool is_ordered = false;
  switch (value.type()) {
    case ValueType::kNull: is_ordered = fold.null_is_worst; break;
    case ValueType::kInteger:
      is_ordered = !fold.shape.computes || std::abs(value.as_number()) < InputRange::kExactIntegers;
      break;
    case ValueType::kFloat:
      is_ordered = std::isfinite(value.as_float()) || (!fold.shape.computes && std::isinf(value.as_float()));
      break;
    case ValueType::kBoolean:
    case ValueType::kString:
    case ValueType::kDate:
    case ValueType::kLocalTime:
    case ValueType::kLocalDateTime:
    case ValueType::kDateTime: is_ordered = !fold.shape.computes; break;
    default: is_ordered = fold.opening != nullptr && is_unopened(value);
  }
  if (!is_ordered) throw NoSummary();
}

// ---- Keys and memory ----------------------------------------------------------------------------------------------

uint32_t StateSpace::key_with(uint32_t key, size_t fold, const Value& value) {
  // A list or a text that grows with the path would give each path a state of its own.
  const bool collects = value.type() == ValueType::kList || value.type() == ValueType::kString;
  if (collects && summary_.folds[fold].shape.computes) throw NoSummary();
  const auto [entry, is_new] = keys_.try_emplace({key, value}, kFirstValueKey + static_cast<uint32_t>(keys_.size()));
  if (is_new) hold(2 * sizeof(*entry) + (value.fits_word() ? 0 : value.heap_bytes()));
  return entry->second;
}

void StateSpace::add_row(SummaryRows* out, graph::NodeId end, uint64_t weight, uint32_t witness) {
  const size_t cells = summary_.folds.size() + summary_.measures.size() + summary_.positions.size();
  hold(sizeof(SummaryRows::Row) + cells * sizeof(Value));
  out->rows.push_back({end, weight, witness, out->cells.size()});
}

// Arrays and tables grow by doubling, so there must be room for as much again. The limit of 16 GiB keeps all
// indexes within 32 bits.
void StateSpace::allow_more() {
  constexpr size_t kLeastStep = size_t{16} << 10, kMostBytes = size_t{16} << 30;
  const size_t wanted = held_ + std::max(kLeastStep, held_ / 16);
  if (held_ > max_bytes_ || wanted > kMostBytes || !automaton_.context().memory().can_grow(wanted)) throw NoSummary();
  const size_t allowed = std::min<uint64_t>(wanted, max_bytes_);
  memory_.charge(allowed - std::exchange(allowed_, allowed));
}

}  // namespace graft::cypher
