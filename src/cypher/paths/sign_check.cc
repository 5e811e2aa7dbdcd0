#include "cypher/paths/sign_check.h"

#include <algorithm>
#include <cmath>

#include "cypher/expression/data_error.h"
#include "cypher/expression/mentions.h"

namespace graft::cypher {

using graph::Value;
using graph::ValueType;

void InputRange::note_initial(const Value& value) {
  has_only_integers_ &= value.type() == ValueType::kInteger;
  if (!fold_->shape.computes) return;
  is_regular_ &= value.is_number() && std::isfinite(value.as_number());
  if (!is_regular_) return;
  if (value.type() == ValueType::kInteger) integer_total_ += std::abs(value.as_number());
  const auto scales = [](const FoldInput& input) { return input.role >= FoldInput::kFactor; };
  is_regular_ &= value.as_number() >= 0 || std::ranges::none_of(fold_->inputs, scales);
}

void InputRange::note(FoldInput::Role role, const Value& value) {
  if (role == FoldInput::kOther || value.is_null()) return;
  const bool is_integer = value.type() == ValueType::kInteger;
  has_only_integers_ &= is_integer;
  if (role == FoldInput::kCompared) return;
  if (!value.is_number() || !std::isfinite(value.as_number())) {
    is_regular_ = false;
    return;
  }
  const double number = value.as_number();
  if (role == FoldInput::kTerm) {
    changes_direction_ |= number < 0;
    if (is_integer) integer_total_ += std::abs(number);
  } else if (role == FoldInput::kFactor) {
    changes_direction_ |= number > 1;
    // A product that loses against a lesser one might overflow unseen.
    is_regular_ &= number >= 0 && (!is_integer || number <= 1 || fold_->order != Preference::kLess);
  } else {
    changes_direction_ |= number < 1;
    is_regular_ &= number > 0 && !is_integer;  // which rounds down only integers: 7 / 2 is less than 6.5 / 2
    has_integer_divisor_ |= is_integer;
  }
}

SignCheck::SignCheck(PathAutomaton* automaton) : automaton_(*automaton), memory_(automaton->context()) {
  SearchContext* search = &automaton->search();
  reads_row_ = automaton->pattern().reads_row;
  for (const PathFold& fold : automaton->pattern().folds) {
    if (fold.signed_tests.empty()) continue;
    folds_.push_back({&fold, FoldSteps(search, fold), InputReader(search, fold), InputRange(fold)});
    SlotSet reads;
    for (const FoldInput& input : fold.inputs) collect_slots(input.value, &reads);
    reads.erase(fold.element);
    reads_row_ |= !reads.empty();
  }
}

void SignCheck::start(graph::NodeId origin) {
  const bool keeps_proof = !reads_row_ && closed_in_generation_ == automaton_.context().graph_generation();
  if (!keeps_proof) {
    seen_ = {};
    memory_.reset();
    for (Fold& fold : folds_) fold.range = InputRange(*fold.fold);
  }
  closed_in_generation_ = 0;
  origin_ = origin;
  frontier_.clear();
  next_.clear();
  if (seen_.insert(origin).second) frontier_.push_back(origin);
  depth_ = 0;
  has_begun_ = false;
  has_failed_ = false;
}

bool SignCheck::holds() const {
  return !has_failed_ && std::ranges::all_of(folds_, [](const Fold& fold) { return fold.range.keeps_direction(); });
}

bool SignCheck::run(uint64_t until) {
  SearchContext& search = automaton_.search();
  const uint64_t max_length = automaton_.pattern().max_length();
  has_failed_ |= !HeldError().attempt([&] {
    if (!std::exchange(has_begun_, true)) {
      for (Fold& fold : folds_) {
        fold.range.note_initial(fold.steps.initial());
        if (fold.fold->elements.with_origin) note(&fold, PathElements::kTo, {&origin_, 1});
      }
    }
    while (holds() && !frontier_.empty() && depth_ < max_length && search.work < until) check_some_nodes(until);
  });
  if (!holds()) return true;
  if (!frontier_.empty() && depth_ < max_length) return false;
  if (frontier_.empty() && search.excluded.empty()) closed_in_generation_ = automaton_.context().graph_generation();
  search.signs_hold = true;
  return true;
}

// Every step is tried at every node, so the check covers more than the pattern can reach.
void SignCheck::check_some_nodes(uint64_t until) {
  constexpr size_t kNodesAtOnce = 64, kBytesPerNode = 32;
  const size_t count = std::clamp<uint64_t>((until - automaton_.search().work) / kNodesAtOnce, 1, kNodesAtOnce);
  const std::span<const graph::NodeId> nodes = std::span(frontier_).last(std::min(count, frontier_.size()));
  const size_t seen_before = seen_.size();
  for (uint32_t step = 0; step < automaton_.step_count(); ++step) {
    from_.clear();
    to_.clear();
    relationships_.clear();
    for (const graph::NodeId node : nodes) {
      automaton_.expand_allowed({node, {step, 0, 0}}, &to_, &relationships_);
      from_.resize(to_.size(), node);
    }
    for (Fold& fold : folds_) {
      const PathElements::Source source = fold.fold->elements.by_step[step];
      if (source == PathElements::kNothing) continue;
      note(&fold, source,
           source == PathElements::kRelationship ? relationships_
           : source == PathElements::kTo         ? to_
                                                 : from_);
    }
    for (const graph::NodeId node : to_) {
      if (seen_.insert(node).second) next_.push_back(node);
    }
  }
  frontier_.resize(frontier_.size() - nodes.size());
  if (frontier_.empty()) {
    frontier_.swap(next_);
    ++depth_;
  }
  has_failed_ = !automaton_.context().memory().can_grow(seen_.size() * kBytesPerNode);
  if (!has_failed_) memory_.charge((seen_.size() - seen_before) * kBytesPerNode);
}

void SignCheck::note(Fold* fold, PathElements::Source source, std::span<const uint64_t> ids) {
  while (!ids.empty()) {
    const auto count = static_cast<uint32_t>(std::min<size_t>(ids.size(), kBatchRows));
    const std::vector<Column>& columns = fold->reader.read(source, ids.first(count));
    for (size_t i = 0; i < columns.size(); ++i) {
      for (uint32_t row = 0; row < count; ++row) fold->range.note(fold->fold->inputs[i].role, columns[i].get(row));
    }
    WorkMeter::steps(count);
    ids = ids.subspan(count);
  }
}

}  // namespace graft::cypher
