#include "cypher/paths/best_first.h"

#include <algorithm>
#include <functional>

#include "base/check.h"

namespace graft::cypher {

using graph::Value;

BestFirst::BestFirst(StateSpace* space, uint32_t max_remembered, bool round_trips)
    : space_(*space), summary_(space->summary()), max_remembered_(max_remembered), round_trips_(round_trips) {
  GRAFT_CHECK(summary_.measures.size() <= 1 && summary_.positions.empty() && max_remembered <= 64);
  for (uint32_t i = 0; i < summary_.folds.size(); ++i) {
    folds_.push_back(i);
    const bool is_objective = !summary_.measures.empty() && summary_.measures[0].fold == i;
    if (summary_.folds[i].order == Preference::kNone) exact_.push_back(i);
    else ordered_.insert(is_objective ? ordered_.begin() : ordered_.end(), i);
  }
  GRAFT_CHECK(summary_.measures.empty() || ordered_.at(0) == summary_.measures[0].fold);
  candidate_.resize(folds_.size());
  begin_run();
}

// Ties go to the older label, so that a search without an ordered fold is breadth first.
bool BestFirst::comes_later(const Queued& a, const Queued& b) const {
  const int rank = ordered_.empty() ? 0 : StateSpace::rank(summary_.folds[ordered_[0]].order, a.priority, b.priority);
  return rank != 0 ? rank > 0 : a.label > b.label;
}

// Whether the first walk that reaches a class is its best one. The first run has to read all inputs to know that,
// unless the objective is the length.
bool BestFirst::may_stop_at_first_end() const {
  if (runs_ == 1) {
    const bool has_one_end = space_.goal() != graph::kNoId || !summary_.observes_end;
    const auto is_read = [](const PathFold& fold) { return fold.result != kNoSlot; };
    return has_one_end && std::ranges::none_of(summary_.folds, is_read) &&
           (summary_.measures.empty() || summary_.selects);
  }
  if (summary_.measures.empty()) return true;
  const PathFold& objective = summary_.folds[ordered_[0]];
  return (objective.order == Preference::kLess ? objective.shape.rises : objective.shape.falls) &&
         space_.range(ordered_[0]).keeps_direction();
}

void BestFirst::begin_run() {
  ++runs_;
  queue_.clear();
  first_rivals_.clear();
  expanded_resources_.clear();
  may_stop_ = may_stop_at_first_end();
  if (runs_ == 1) unreached_ = 1;
  if (!space_.start(folds_, candidate_.data())) return;
  offer({.state = {space_.origin(), {}}}, key_of_place({}));
}

bool BestFirst::run(uint64_t until) {
  const auto later = std::bind_front(&BestFirst::comes_later, this);
  do {
    while (!queue_.empty() && !(may_stop_ && unreached_ == 0)) {
      if (space_.automaton().search().work >= until) return false;
      std::ranges::pop_heap(queue_, later);
      const uint32_t label = queue_.back().label;
      queue_.pop_back();
      if (!labels_[label].is_dominated) expand(label);
    }
  } while (!end_run());
  return true;
}

// Returns false if it has begun another run.
bool BestFirst::end_run() {
  for (const uint32_t fold : ordered_) {
    if (!space_.range(fold).keeps_order()) throw NoSummary();
  }
  unreached_ = 0;
  for (Class& each : classes_) {
    if (each.is_settled) continue;
    each.is_settled = each.best == kNoIndex || labels_[each.best].is_trail;
    if (each.is_settled) continue;
    remember_repetitions(std::exchange(each.best, kNoIndex));
    ++unreached_;
  }
  if (unreached_ > 0) begin_run();
  return unreached_ == 0;
}

void BestFirst::remember_repetitions(uint32_t label) {
  absl::flat_hash_set<uint64_t> used;
  for (; label != kNoIndex; label = labels_[label].parent) {
    space_.count_work(1);
    if (labels_[label].arc == kNoIndex) continue;
    const uint64_t resource = space_.resource_of(labels_[label].arc);
    if (used.insert(resource).second || remembered_.contains(resource)) continue;
    if (remembered_.size() == max_remembered_) throw NoSummary();
    const uint64_t bit = uint64_t{1} << remembered_.size();
    remembered_.emplace(resource, bit);
  }
}

// Most relationships are the last one of only one expanded label, so the walk seldom has to be traced.
bool BestFirst::repeats_last_arc(uint32_t label) {
  if (labels_[label].arc == kNoIndex) return false;
  const uint64_t resource = space_.resource_of(labels_[label].arc);
  if (expanded_resources_.insert(resource).second) return false;
  for (uint32_t at = labels_[label].parent; at != kNoIndex; at = labels_[at].parent) {
    WorkMeter::steps(1);
    if (labels_[at].arc != kNoIndex && space_.resource_of(labels_[at].arc) == resource) return true;
  }
  return false;
}

void BestFirst::expand(uint32_t label) {
  const PathAutomaton& automaton = space_.automaton();
  if (const uint32_t parent = labels_[label].parent; parent != kNoIndex)
    labels_[label].is_trail = labels_[parent].is_trail && !repeats_last_arc(label);
  const ProductState state = labels_[label].state;
  const uint64_t used = labels_[label].used;
  if (space_.may_end_segment(state)) {
    const Place after = automaton.after_segment(state.place);
    std::copy_n(values_of(label), folds_.size(), candidate_.begin());
    if (automaton.is_end(after)) reach_end(label);
    else offer({{state.node, after}, used, label}, key_of_place(after));
  }
  const StateSpace::ArcRange arcs = space_.arcs_from(state);
  space_.count_work(1 + arcs.end - arcs.begin);
  const Place after = space_.after_hop(state.place);
  const uint32_t place_key = key_of_place(after);
  for (uint32_t arc = arcs.begin; arc < arcs.end; ++arc) {
    const auto remembered = remembered_.empty() ? remembered_.end() : remembered_.find(space_.resource_of(arc));
    const uint64_t bit = remembered == remembered_.end() ? 0 : remembered->second;
    if ((used & bit) != 0) continue;
    std::copy_n(values_of(label), folds_.size(), candidate_.begin());
    if (!space_.advance(folds_, state.place.step, arc, candidate_.data())) continue;
    for (const uint32_t i : ordered_) {  // a sum that improves might do so for ever, around a cycle
      const PathFold& fold = summary_.folds[i];
      if (fold.shape.computes && StateSpace::rank(fold.order, candidate_[i], values_of(label)[i]) < 0)
        throw NoSummary();
    }
    offer({{space_.arc(arc).to, after}, used | bit, label, arc}, place_key);
  }
}

uint32_t BestFirst::key_of_place(const Place& place) {
  return space_.key_of({place.step, space_.required_rounds(place), 0});
}

bool BestFirst::dominates(const Label& a, const Value* a_values, const Label& b, const Value* b_values) const {
  return a.state.place.rounds <= b.state.place.rounds && (a.used & ~b.used) == 0 &&
         std::ranges::all_of(ordered_, [&](uint32_t i) {
           return StateSpace::rank(summary_.folds[i].order, a_values[i], b_values[i]) <= 0;
         });
}

void BestFirst::offer(const Label& label, uint32_t place_key) {
  constexpr size_t kBytesInTables = 48;
  for (const uint32_t i : ordered_) space_.require_ordered(i, candidate_[i]);
  uint32_t key = place_key;
  for (const uint32_t i : exact_) key = space_.key_with(key, i, candidate_[i]);
  uint32_t& first = first_rivals_.try_emplace({label.state.node, key}, kNoIndex).first->second;
  uint64_t compared = 0;
  for (uint32_t* link = &first; *link != kNoIndex; ++compared) {
    Label& rival = labels_[*link];
    if (dominates(rival, values_of(*link), label, candidate_.data())) return;
    rival.is_dominated = dominates(label, candidate_.data(), rival, values_of(*link));
    if (rival.is_dominated) *link = rival.rival;
    else link = &rival.rival;
  }
  space_.count_work(compared);
  space_.hold(sizeof(Label) + sizeof(Queued) + kBytesInTables + folds_.size() * sizeof(Value));
  const auto index = static_cast<uint32_t>(labels_.size());
  labels_.push_back(label);
  labels_.back().rival = std::exchange(first, index);
  values_.insert(values_.end(), candidate_.begin(), candidate_.end());
  queue_.push_back({ordered_.empty() ? Value() : candidate_[ordered_[0]], index});
  std::ranges::push_heap(queue_, std::bind_front(&BestFirst::comes_later, this));
}

void BestFirst::reach_end(uint32_t label) {
  const graph::NodeId end = labels_[label].state.node;
  const Value* values = values_of(label);
  if (!space_.accepts(folds_, values)) return;
  if (!round_trips_ && end == space_.origin() && labels_[label].parent != kNoIndex) return;
  uint32_t key = 0;
  for (const uint32_t i : exact_) {
    if (summary_.folds[i].result != kNoSlot) key = space_.key_with(key, i, values[i]);
  }
  const auto [number, is_new] = class_numbers_.try_emplace({summary_.observes_end ? end : graph::kNoId, key},
                                                           static_cast<uint32_t>(classes_.size()));
  if (is_new && runs_ > 1) throw NoSummary();  // an order has not held, or the first run would have seen this class
  if (is_new) classes_.emplace_back();
  Class& each = classes_[number->second];
  if (each.is_settled) return;
  if (each.best == kNoIndex) {
    each.best = label;
    if (may_stop_) --unreached_;
    return;
  }
  const uint32_t objective = summary_.measures.empty() ? kNoIndex : ordered_[0];
  const int rank = objective == kNoIndex ? 0
                                         : StateSpace::rank(summary_.folds[objective].order, values[objective],
                                                            values_of(each.best)[objective]);
  if (rank < 0 || (rank == 0 && !labels_[each.best].is_trail)) each.best = label;
}

void BestFirst::write_rows(SummaryRows* out) {
  for (const Class& each : classes_) {
    if (each.best == kNoIndex) continue;
    space_.add_row(out, labels_[each.best].state.node, 1, summary_.wants_witness ? each.best : kNoIndex);
    if (summary_.wants_witness) continue;
    const Value* values = values_of(each.best);
    for (const uint32_t i : folds_) {
      if (summary_.folds[i].result != kNoSlot) out->cells.push_back(space_.steps(i).result(values[i]));
    }
    if (!summary_.measures.empty()) out->cells.push_back(values[ordered_[0]]);
  }
}

void BestFirst::trace(uint32_t witness, Route* route) const {
  std::vector<uint32_t> arcs = {kNoIndex};
  for (uint32_t at = witness; labels_[at].parent != kNoIndex; at = labels_[at].parent) arcs.push_back(labels_[at].arc);
  space_.trace(arcs, route);
}

}  // namespace graft::cypher
