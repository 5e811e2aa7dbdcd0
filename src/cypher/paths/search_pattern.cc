#include "cypher/paths/search_pattern.h"

#include <algorithm>

namespace graft::cypher {

namespace {

template <class Bound>
uint64_t length_by(const std::vector<PathSegment>& segments, Bound bound) {
  uint64_t total = 0;
  for (const PathSegment& segment : segments) {
    for (const PathStep& step : segment.steps) {
      uint64_t length = 0;
      if (__builtin_mul_overflow(bound(segment.rounds), bound(step.hops), &length) ||
          __builtin_add_overflow(total, length, &total))
        return kUnbounded;
    }
  }
  return total;
}

}  // namespace

uint64_t SearchPattern::min_length() const {
  return length_by(segments, [](const Quantifier& q) { return q.min; });
}

uint64_t SearchPattern::max_length() const {
  return length_by(segments, [](const Quantifier& q) { return q.max.value_or(kUnbounded); });
}

bool SearchPattern::is_nested() const {
  return std::any_of(segments.begin(), segments.end(), [](const PathSegment& segment) { return segment.nested; });
}

bool SearchPattern::has_local_conditions_only() const {
  return path_conditions.empty() && reductions.empty() &&
         std::all_of(segments.begin(), segments.end(), [](const PathSegment& segment) {
           return segment.round_conditions.empty() && segment.late_conditions.empty();
         });
}

std::vector<Slot> SearchPattern::variables() const {
  std::vector<Slot> out = {path};
  const auto add = [&](const std::vector<Slot>& slots) { out.insert(out.end(), slots.begin(), slots.end()); };
  for (const PathJunction& junction : junctions) out.push_back(junction.node);
  for (const PathSegment& segment : segments) {
    out.insert(out.end(), {segment.round_path, segment.relationships, segment.length});
    add(segment.inner_node);
    for (const auto& group : segment.groups) out.push_back(group.second);
    for (const PathStep& step : segment.steps) {
      add(step.from);
      add(step.relationship);
      add(step.to);
      out.push_back(step.list);
    }
  }
  std::erase(out, kNoSlot);
  return out;
}

std::vector<Expr*> SearchPattern::conditions() const {
  std::vector<Expr*> out;
  each_condition_list(*this, [&](const std::vector<Expr*>& list) { out.insert(out.end(), list.begin(), list.end()); });
  return out;
}

PathSegment mirrored(PathSegment segment) {
  std::reverse(segment.steps.begin(), segment.steps.end());
  for (PathStep& step : segment.steps) {
    step.direction = graph::reversed(step.direction);
    step.from.swap(step.to);
  }
  segment.reversed = !segment.reversed;
  return segment;
}

SearchPattern mirrored(SearchPattern pattern) {
  std::reverse(pattern.segments.begin(), pattern.segments.end());
  std::reverse(pattern.junctions.begin(), pattern.junctions.end());
  for (PathSegment& segment : pattern.segments) segment = mirrored(std::move(segment));
  const size_t last = pattern.segments.size() - 1;
  for (PathReduction& r : pattern.reductions)
    r.first_segment = last - std::exchange(r.last_segment, last - r.first_segment);
  pattern.folds.clear();
  pattern.reversed = !pattern.reversed;
  return pattern;
}

}  // namespace graft::cypher
