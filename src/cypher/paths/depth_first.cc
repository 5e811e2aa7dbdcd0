#include "cypher/paths/depth_first.h"

#include <algorithm>

namespace graft::cypher {

namespace {

constexpr uint32_t kScannedHops = 16;  // comparing with so few is faster than hashing
constexpr uint32_t kNotOnRoute = ~uint32_t{0};
constexpr int kMovesPerPause = 1024;

}  // namespace

void DepthFirst::start(const Task& task) {
  task_ = task;
  task_.max_length = std::min(task.max_length, kUnbounded - 1);  // so that an estimate of kUnbounded is too long
  task_.bound = std::min(task.bound, task_.max_length);
  route_.clear();
  levels_.clear();
  spent_ = 0;
  nodes_.clear();
  relationships_.clear();
  positions_.clear();
  route_nodes_.clear();
  links_.clear();
  if (!deferred_.empty()) deferred_ = {};
  last_progress_ = automaton_.search().work;
  push({{task.origin, {}}, graph::kNoId, Move::kOrigin}, kNoLink, Level::kEndSegment);
}

SearchProgress DepthFirst::next(uint64_t until) {
  for (int moves = 0; moves < kMovesPerPause && automaton_.search().work < until; ++moves) {
    automaton_.context().tick();
    Move move;
    uint32_t link = kNoLink;
    if (levels_.size() == spent_) {
      if (deferred_.empty() || deferred_.top().estimate > task_.max_length) return SearchProgress::kDone;
      link = deferred_.top().link;
      task_.bound = deferred_.top().estimate;
      deferred_.pop();
      if (!restore_prefix(link)) continue;
      move = links_[link].move;
    } else if (!next_move(&levels_.back(), &move)) {
      pop();
      continue;
    }
    if (!take(move, link)) continue;
    const uint64_t work = automaton_.search().work;
    if (automaton_.is_end(move.state.place)) {
      last_progress_ = work;
      return SearchProgress::kFound;
    }
    if (task_.distances != nullptr && work - last_progress_ > patience_ && automaton_.pattern().trail) leave_dead_end();
  }
  const size_t held = held_bytes();
  if (held > charged_) memory_.charge(held - std::exchange(charged_, held));
  return SearchProgress::kPaused;
}

size_t DepthFirst::held_bytes() const {
  return levels_.size() * (sizeof(Level) + 48) + nodes_.size() * 16 + links_.size() * (sizeof(Link) + 16);
}

void DepthFirst::trace(uint32_t kept, Route* route) const {
  std::vector<const Move*> moves(size_t{links_[kept].level} + 1);
  for (uint32_t at = kept; at != kNoLink; at = links_[at].parent) moves[links_[at].level] = &links_[at].move;
  route->clear();
  for (const Move* move : moves) {
    automaton_.context().tick();
    if (move->kind == Move::kHop) route->relationships.push_back(move->relationship);
    if (move->kind == Move::kEndSegment) route->segment_ends.push_back(route->end());
    else route->nodes.push_back(move->state.node);
  }
  route->segment_ends.push_back(route->end());
}

// ---- The stack ----------------------------------------------------------------------------------------------------

inline bool DepthFirst::next_move(Level* level, Move* move) {
  if (level->stage == Level::kHops) return next_hop(level, move);
  if (level->stage == Level::kSpent) return false;
  const ProductState& state = level->move.state;
  const Place& place = state.place;
  const PathAutomaton::Step& step = automaton_.step(place.step);
  if (level->stage == Level::kEndSegment) {
    level->stage = Level::kEndStep;
    *move = {{state.node, automaton_.after_segment(place)}, graph::kNoId, Move::kEndSegment};
    const bool astray = automaton_.is_end(move->state.place) && task_.goal != graph::kNoId && state.node != task_.goal;
    if (!astray && automaton_.between_rounds(place) && place.rounds >= step.min && automaton_.may_end_segment(state))
      return true;
  }
  if (level->stage == Level::kEndStep) {
    level->stage = Level::kExpand;
    if (step.segment->nested && place.hops >= step.pattern->hops.min && automaton_.may_go_on(place)) {
      *move = {{state.node, automaton_.after_step(place)}, graph::kNoId, Move::kEndStep};
      return true;
    }
  }
  level->stage = Level::kHops;
  if (automaton_.pattern().acyclic && state.node == task_.goal) return false;  // no second visit to the goal
  if (level->depth < task_.max_length && place.hops < step.pattern->hops.max.value_or(kUnbounded)) {
    if (task_.distances == nullptr) automaton_.expand(state, &nodes_, &relationships_);
    else task_.distances->expand_back(state, level->depth, task_.bound, task_.max_length, &nodes_, &relationships_);
  }
  return next_hop(level, move);
}

inline bool DepthFirst::next_hop(Level* level, Move* move) {
  const ProductState& state = level->move.state;
  const PathAutomaton::Step& step = automaton_.step(state.place.step);
  while (level->next < nodes_.size()) {
    automaton_.context().tick();
    const graph::NodeId node = nodes_[level->next];
    const graph::RelationshipId relationship = relationships_[level->next++];
    if (automaton_.pattern().trail && position_of(relationship) != kNotOnRoute) continue;
    if (automaton_.pattern().acyclic && position_of_node(node) != kNotOnRoute) continue;
    if (!automaton_.may_take(step, state.node, relationship, node)) continue;
    const Place& p = state.place;
    const Place after = step.segment->nested ? Place{p.step, p.rounds, p.hops + 1} : automaton_.after_step(p);
    *move = {{node, after}, relationship, Move::kHop};
    return true;
  }
  return false;
}

// Pushes the move, unless it has to wait or breaks a condition.
inline bool DepthFirst::take(const Move& move, uint32_t link) {
  const Place& place = move.state.place;
  const bool end = automaton_.is_end(place);
  uint64_t estimate = route_.relationships.size() + (move.kind == Move::kHop ? 1 : 0);
  if (task_.distances != nullptr && !end) estimate = task_.distances->estimate(move.state, estimate, task_.bound);
  if (estimate > task_.bound) {
    defer(move, estimate);
    return false;
  }
  bool holds = push(move, link, end ? Level::kSpent : Level::kEndSegment);
  if (holds && end) {
    holds = automaton_.path_holds(route_);
  } else if (holds && ends_round(move)) {
    holds = automaton_.round_holds(automaton_.step(place.step).segment_index, route_);
  }
  if (!holds) pop();
  return holds;
}

inline bool DepthFirst::ends_round(const Move& move) const {
  return (move.kind == Move::kHop || move.kind == Move::kEndStep) && automaton_.between_rounds(move.state.place);
}

// Returns false if a reduction or a fold rejects the move. The move is pushed in either case.
inline bool DepthFirst::push(const Move& move, uint32_t link, Level::Stage stage) {
  const Route::Mark end = route_.end();
  switch (move.kind) {
    case Move::kHop:
      if (end.hops >= kScannedHops && automaton_.pattern().trail) positions_.emplace(move.relationship, end.hops);
      if (end.hops >= kScannedHops && automaton_.pattern().acyclic) route_nodes_.emplace(move.state.node, end.hops + 1);
      route_.relationships.push_back(move.relationship);
      [[fallthrough]];
    case Move::kOrigin: route_.nodes.push_back(move.state.node); break;
    case Move::kEndStep: route_.step_ends.push_back(end.hops); break;
    case Move::kEndSegment: route_.segment_ends.push_back(end); break;
  }
  levels_.push_back({move, nodes_.size(), nodes_.size(), route_.end().hops, link, stage});
  const size_t level = levels_.size() - 1;
  const bool hop = move.kind == Move::kHop;
  if (!accumulators_.empty() && !accumulators_.advance(level, route_, hop, ends_round(move))) return false;
  return folds_.empty() ||
         folds_.advance(level, route_, hop ? std::optional(levels_[level - 1].move.state.place.step) : std::nullopt);
}

inline void DepthFirst::pop() {
  const Level& level = levels_.back();
  switch (level.move.kind) {
    case Move::kHop:
      if (level.depth > kScannedHops) {
        positions_.erase(level.move.relationship);
        route_nodes_.erase(level.move.state.node);
      }
      route_.relationships.pop_back();
      [[fallthrough]];
    case Move::kOrigin: route_.nodes.pop_back(); break;
    case Move::kEndStep: route_.step_ends.pop_back(); break;
    case Move::kEndSegment: route_.segment_ends.pop_back(); break;
  }
  nodes_.resize(level.begin);
  relationships_.resize(level.begin);
  levels_.pop_back();
}

inline uint32_t DepthFirst::position_of(graph::RelationshipId relationship) const {
  const uint32_t hops = route_.end().hops;
  for (uint32_t i = 0; i < std::min(hops, kScannedHops); ++i) {
    if (route_.relationships[i] == relationship) return i;
  }
  if (hops <= kScannedHops) return kNotOnRoute;
  const auto found = positions_.find(relationship);
  return found == positions_.end() ? kNotOnRoute : found->second;
}

inline uint32_t DepthFirst::position_of_node(graph::NodeId node) const {
  for (uint32_t i = 0; i <= std::min(route_.end().hops, kScannedHops); ++i) {
    if (route_.nodes[i] == node) return i;
  }
  const auto found = route_nodes_.find(node);
  return found == route_nodes_.end() ? kNotOnRoute : found->second;
}

// ---- Moves that are put off ---------------------------------------------------------------------------------------

void DepthFirst::defer(const Move& move, uint64_t estimate) {
  if (estimate > task_.max_length) return;
  deferred_.push({estimate, add_link(move, link_levels(levels_.size()), levels_.size())});
}

// Gives links to the lowest `count` levels, and returns the last link.
uint32_t DepthFirst::link_levels(size_t count) {
  size_t linked = count;
  while (linked > 0 && levels_[linked - 1].link == kNoLink) --linked;
  uint32_t parent = linked == 0 ? kNoLink : levels_[linked - 1].link;
  for (; linked < count; ++linked) parent = levels_[linked].link = add_link(levels_[linked].move, parent, linked);
  return parent;
}

uint32_t DepthFirst::add_link(const Move& move, uint32_t parent, size_t level) {
  if (links_.size() >= kNoLink) throw_error(ErrorCode::kQueryMemory, "The path search has too many open paths");
  links_.push_back({move, parent, static_cast<uint32_t>(level), false});
  return static_cast<uint32_t>(links_.size() - 1);
}

// Rebuilds the stack as the path to the link, reusing the common prefix. Returns false if that path is a dead end.
bool DepthFirst::restore_prefix(uint32_t link) {
  prefix_.clear();
  uint32_t at = links_[link].parent;
  const auto on_stack = [&](uint32_t l) {
    return links_[l].level < levels_.size() && levels_[links_[l].level].link == l;
  };
  for (; at != kNoLink && !links_[at].dead && !on_stack(at); at = links_[at].parent) prefix_.push_back(at);
  automaton_.search().work += prefix_.size();
  if (at != kNoLink && links_[at].dead) {
    for (uint32_t below : prefix_) links_[below].dead = true;
    return false;
  }
  for (const size_t kept = at == kNoLink ? 0 : size_t{links_[at].level} + 1; levels_.size() > kept;) pop();
  for (size_t i = prefix_.size(); i-- > 0;) {
    automaton_.context().tick();
    push(links_[prefix_[i]].move, prefix_[i], Level::kSpent);
  }
  spent_ = levels_.size();
  return true;
}

// A lower bound for the paths that begin with the stack up to this level. It does not fall from one level to the next.
uint64_t DepthFirst::length_without_reuse(size_t level) {
  const uint32_t depth = levels_[level].depth;
  const BreadthFirst::Blocked used = [&](graph::RelationshipId id, graph::NodeId node) {
    return (automaton_.pattern().acyclic ? position_of_node(node) : position_of(id)) < depth;
  };
  const uint64_t rest = task_.distances->remaining(levels_[level].move.state, used, task_.max_length - depth);
  return rest == kUnbounded ? kUnbounded : depth + rest;
}

void DepthFirst::leave_dead_end() {
  const uint64_t& work = automaton_.search().work;
  const uint64_t before = work;
  size_t dead = levels_.size() - 1;
  uint64_t length = length_without_reuse(dead);
  if (length > task_.bound) {
    for (size_t alive = 0; alive < dead;) {  // bisection; all levels below `alive` can still keep the bound
      const size_t middle = (alive + dead) / 2;
      if (const uint64_t there = length_without_reuse(middle); there > task_.bound) {
        dead = middle;
        length = there;
      } else {
        alive = middle + 1;
      }
    }
    // All paths through this move exceed the bound, so none has been listed, and the move can be deferred as a whole.
    const Move move = levels_[dead].move;
    if (levels_[dead].link != kNoLink) links_[levels_[dead].link].dead = true;
    while (levels_.size() > dead) pop();
    spent_ = std::min(spent_, dead);
    defer(move, length);
  }
  patience_ = std::max(patience_ / 2, 2 * (work - before));
  last_progress_ = work;
}

}  // namespace graft::cypher
