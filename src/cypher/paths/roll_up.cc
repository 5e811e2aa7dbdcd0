#include <algorithm>
#include <cmath>

#include "base/check.h"
#include "cypher/paths/state_passes.h"

namespace graft::cypher {

using graph::Value;
using graph::ValueType;

namespace {

constexpr uint64_t kTooManyPaths = uint64_t{1} << 63;
constexpr double kLargestPathInteger = 0x1p62;  // leaves room for the rounding of Total::largest

}  // namespace

RollUp::RollUp(StateSpace* space, const StateGraph& graph, Slot end)
    : space_(*space), summary_(space->summary()), graph_(graph), end_(end), order_(graph.topological_order()) {
  if (order_.empty()) return;
  count_paths();
  const SearchContext& search = space_.automaton().search();
  for (const PathMeasure& measure : summary_.measures) {
    const bool is_total = measure.kind == PathMeasure::kTotal;
    space_.hold(graph.states().size() * (is_total ? sizeof(Total) : sizeof(Value)));
    best_.push_back(is_total ? std::vector<Value>() : find_best(measure));
    totals_.push_back(is_total ? add_up(measure) : std::vector<Total>());
    factors_.push_back(
        measure.factor == nullptr ? nullptr : compile(search.subqueries, search.frame.context, *measure.factor, {end}));
  }
}

void RollUp::count_paths() {
  space_.hold(graph_.states().size() * (sizeof(uint64_t) + sizeof(Parent)));
  counts_.resize(graph_.states().size());
  parents_.resize(graph_.states().size());
  counts_[0] = 1;
  for (const uint32_t state : order_) {
    WorkMeter::steps(1);
    for (const StateGraph::Move& move : graph_.moves_from(state)) {
      if (counts_[move.to] == 0) parents_[move.to] = {state, move.arc};
      counts_[move.to] += std::min(counts_[state], kTooManyPaths - counts_[move.to]);
    }
  }
  for (const uint32_t final : graph_.finals()) GRAFT_CHECK(counts_[final] > 0);  // the graph has no cycle
}

std::vector<Value> RollUp::find_best(const PathMeasure& measure) {
  const auto fold = static_cast<uint32_t>(measure.fold);
  const Preference order = measure.kind == PathMeasure::kLeast ? Preference::kLess : Preference::kGreater;
  if (!space_.range(fold).keeps_order()) throw NoSummary();
  std::vector<Value> best(graph_.states().size());
  std::ranges::fill(parents_, Parent());
  GRAFT_CHECK(!summary_.folds[fold].tells_paths_apart());  // so no step fails a test
  space_.start({&fold, 1}, best.data());
  space_.require_ordered(fold, best[0]);
  for (const uint32_t state : order_) {
    WorkMeter::steps(1 + graph_.moves_from(state).size());
    for (const StateGraph::Move& move : graph_.moves_from(state)) {
      Value value = best[state];
      if (move.arc != kNoIndex) space_.advance({&fold, 1}, graph_.states()[state].at.place.step, move.arc, &value);
      space_.require_ordered(fold, value);
      if (parents_[move.to].state != kNoIndex && StateSpace::rank(order, value, best[move.to]) >= 0) continue;
      best[move.to] = std::move(value);
      parents_[move.to] = {state, move.arc};
    }
  }
  return best;
}

// The total of so many paths after each of them has been multiplied or increased by the amount.
RollUp::Total RollUp::extended(Total total, const Value& amount, bool multiplies, uint64_t paths) {
  if (!amount.is_number() || (!multiplies && paths == kTooManyPaths)) throw NoSummary();
  const double number = amount.as_number();
  total.number = multiplies ? total.number * number : total.number + number * static_cast<double>(paths);
  total.has_negative |= number < 0;
  total.is_float |= amount.type() == ValueType::kFloat;
  if (amount.type() == ValueType::kFloat) return total;
  const auto integer = static_cast<unsigned __int128>(static_cast<__int128>(amount.as_integer()));
  total.integer = multiplies ? total.integer * integer : total.integer + integer * paths;
  total.largest = multiplies ? total.largest * std::max(std::abs(number), 1.0) : total.largest + std::abs(number);
  return total;
}

// A step adds what it makes of 0, or multiplies by what it makes of 1.
std::vector<RollUp::Total> RollUp::add_up(const PathMeasure& measure) {
  const PathFold& fold = summary_.folds[measure.fold];
  const FoldSteps& steps = space_.steps(measure.fold);
  const Value initial = steps.initial();
  const bool multiplies = !fold.shape.adds, has_integers = initial.type() != ValueType::kFloat;
  if (has_integers && space_.range(measure.fold).has_integer_divisor()) throw NoSummary();
  const Value neutral = has_integers ? Value::integer(multiplies ? 1 : 0) : Value::floating(multiplies ? 1 : 0);
  const auto amount = [&](uint32_t arc) { return steps.step(neutral, space_.inputs(measure.fold, arc)); };
  std::vector<Total> totals(graph_.states().size());
  totals[0] = extended({}, initial, false, 1);
  if (has_integers) totals[0].largest = std::max(totals[0].largest, 1.0);
  if (fold.elements.with_origin) totals[0] = extended(totals[0], amount(StateSpace::kOriginArc), multiplies, 1);
  for (const uint32_t state : order_) {
    WorkMeter::steps(1 + graph_.moves_from(state).size());
    for (const StateGraph::Move& move : graph_.moves_from(state)) {
      const bool grows =
          move.arc != kNoIndex && fold.elements.by_step[graph_.states()[state].at.place.step] != PathElements::kNothing;
      const Total more = grows ? extended(totals[state], amount(move.arc), multiplies, counts_[state]) : totals[state];
      Total& total = totals[move.to];
      total.integer += more.integer;
      total.number += more.number;
      total.largest = std::max(total.largest, more.largest);
      total.is_float |= more.is_float;
      total.has_negative |= more.has_negative;
    }
  }
  return totals;
}

// If the total exceeds 64 bits, it is spread over the paths, and the aggregation decides whether that is an overflow.
RollUp::Cells RollUp::cells_of_total(size_t measure, uint32_t final) {
  Total total = totals_[measure][final];
  const uint64_t paths = counts_[final];
  if (factors_[measure] != nullptr) {
    const Frame& frame = space_.automaton().search().frame;
    if (end_ != kNoSlot) frame.locals[end_] = Value::node(graph_.states()[final].at.node);
    const Value factor = factors_[measure]->eval(frame);
    if (factor.is_null() && total.largest < kLargestPathInteger) return {};
    total = extended(total, factor, true, paths);
  }
  // The listing finds out whether a single path overflows.
  if (!std::isfinite(total.number) || total.largest >= kLargestPathInteger) throw NoSummary();
  if (total.is_float) return {Value::floating(total.number), Value::integer(0)};
  if (paths == kTooManyPaths && total.has_negative) throw NoSummary();
  if (paths == kTooManyPaths && total.number >= kLargestPathInteger) return {Value::integer(1), Value::integer(1)};
  const auto sum = static_cast<__int128>(total.integer);
  const __int128 each = sum >= INT64_MIN && sum <= INT64_MAX ? 0 : sum / paths;
  const __int128 first = sum - each * (paths - 1);
  if (first < INT64_MIN || first > INT64_MAX) throw NoSummary();
  return {Value::integer(static_cast<int64_t>(first)), Value::integer(static_cast<int64_t>(each))};
}

void RollUp::write_class(uint32_t final, SummaryRows* out) {
  const graph::NodeId end = graph_.states()[final].at.node;
  const uint64_t paths = counts_[final];
  std::vector<Cells> cells;
  bool has_totals = false, has_float = false, needs_all_paths = summary_.wants_counts;
  for (size_t i = 0; i < summary_.measures.size(); ++i) {
    const bool is_total = summary_.measures[i].kind == PathMeasure::kTotal;
    cells.push_back(is_total ? cells_of_total(i, final) : Cells{best_[i][final], best_[i][final]});
    has_totals |= is_total;
    has_float |= is_total && cells[i].first.type() == ValueType::kFloat;
    needs_all_paths |= is_total && !cells[i].others.is_null() && cells[i].others.as_integer() != 0;
  }
  // The statement itself computes the floats of a single path, in the written order.
  if (summary_.wants_witness || (has_float && paths == 1)) return space_.add_row(out, end, 1, final);
  const auto write = [&](uint64_t weight, Value Cells::* cell) {
    space_.add_row(out, end, weight);
    graph_.append_fold_results(final, &out->cells);
    for (const Cells& each : cells) out->cells.push_back(each.*cell);
  };
  if (needs_all_paths && !has_totals && paths < kTooManyPaths) return write(paths, &Cells::first);
  write(1, &Cells::first);
  if (needs_all_paths && paths > 1) write(paths - 1, &Cells::others);
}

void RollUp::write_rows(SummaryRows* out) {
  for (const uint32_t final : graph_.finals()) {
    WorkMeter::steps(1);
    write_class(final, out);
  }
}

void RollUp::trace(uint32_t witness, Route* route) const {
  std::vector<uint32_t> arcs;
  for (uint32_t state = witness; state != 0; state = parents_[state].state) arcs.push_back(parents_[state].arc);
  space_.trace(arcs, route);
}

}  // namespace graft::cypher
