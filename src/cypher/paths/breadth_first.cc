#include "cypher/paths/breadth_first.h"

#include <algorithm>
#include <array>
#include <bit>
#include <span>

#include "base/dcheck.h"

namespace graft::cypher {

namespace {

// The table stays at most a quarter full, so that looking up an absent node usually probes one slot.
constexpr size_t kSlotsPerVisit = 4, kFirstSlots = 512;
// Looking up a degree, or the relationships between two nodes, costs about as much as visiting this many neighbours.
constexpr uint64_t kNeighboursPerLookup = 8;

}  // namespace

void BreadthFirst::start(const ProductState& origin, const Blocked* blocked) {
  blocked_ = blocked;
  visits_.clear();
  expanded_ = prefetched_ = 0;
  next_degree_ = 0;
  resize(kFirstSlots);
  add({origin.node, graph::kNoId, kNone, 0, origin.place.rounds, origin.place.step & 0x7FFFFFFFu, 1});
}

void BreadthFirst::resize(size_t slots) {
  const size_t room = slots / kSlotsPerVisit;
  if (room > visits_.capacity()) {
    if (room >= kNone) throw_error(ErrorCode::kQueryMemory, "The path search has too many states: bound its length");
    memory_.charge((room - visits_.capacity()) * (sizeof(Visit) + kSlotsPerVisit * sizeof(uint32_t)));
    visits_.reserve(room);
  }
  table_.assign(slots, kNone);
  shift_ = 64 - std::countr_zero(slots);
  for (uint32_t i = 0; i < size(); ++i) {
    size_t at = home(visits_[i].node);
    while (table_[at] != kNone) at = (at + 1) & (slots - 1);
    table_[at] = i;
  }
}

template <class F>
void BreadthFirst::each_visit(graph::NodeId node, F&& each) const {
  for (size_t at = home(node); table_[at] != kNone; at = (at + 1) & (table_.size() - 1)) {
    if (visits_[table_[at]].node == node) each(table_[at]);
  }
}

// ---- Expanding ----------------------------------------------------------------------------------------------------

void BreadthFirst::expand_level() {
  const uint32_t depth = next().depth;
  while (!exhausted() && next().depth == depth) expand_next();
}

uint64_t BreadthFirst::level_cost(uint64_t enough) const {
  uint64_t cost = 0;
  for (uint32_t i = expanded_; i < size() && visits_[i].depth == next().depth && cost < enough; ++i)
    cost += 1 + (i == expanded_ && next_degree_ != 0 ? next_degree_ : automaton_.degree(visits_[i].state()));
  return cost;
}

uint64_t BreadthFirst::expand_next(uint64_t max_degree) {
  if (next_degree_ > max_degree) return next_degree_;
  if (expanded_ >= prefetched_) prefetch();
  nodes_.clear();
  relationships_.clear();
  next_degree_ = automaton_.expand(next().state(), &nodes_, &relationships_, max_degree);
  if (next_degree_ == 0) add_neighbours_of_next();
  return next_degree_;
}

bool BreadthFirst::expand_next_towards(const BreadthFirst& other, uint64_t levels) {
  if (expanded_ >= prefetched_) prefetch();
  nodes_.clear();
  relationships_.clear();
  const bool is_partial = other.expand_into_visited(&automaton_, next().state(), levels, &nodes_, &relationships_);
  add_neighbours_of_next();
  return is_partial;
}

bool BreadthFirst::expand_into_visited(PathAutomaton* automaton, const ProductState& state, uint64_t levels,
                                       std::vector<uint64_t>* nodes, std::vector<uint64_t>* relationships) const {
  const std::span<const Visit> near(visits_.begin(), std::ranges::lower_bound(visits_, levels, {}, &Visit::depth));
  if (automaton->expand(state, nodes, relationships, kNeighboursPerLookup * near.size()) == 0) return false;
  std::vector<graph::NodeId> visited(near.size());
  std::ranges::transform(near, visited.begin(), &Visit::node);
  std::ranges::sort(visited);
  visited.erase(std::unique(visited.begin(), visited.end()), visited.end());
  automaton->expand_into(state, visited, nodes, relationships);
  return true;
}

void BreadthFirst::add_neighbours_of_next() {
  const uint32_t parent = expanded_;
  skip_next();
  const Visit from = visits_[parent];
  const ProductState state = from.state();
  const PathAutomaton::Step& step = automaton_.step(from.step);
  const Place after = automaton_.after_step(state.place);
  Visit visit{graph::kNoId, graph::kNoId, parent, from.depth + 1, after.rounds, after.step & 0x7FFFFFFFu, from.exact};
  QueryContext& context = automaton_.context();
  for (size_t i = 0; i < nodes_.size(); ++i) {
    context.tick();
    visit.node = nodes_[i];
    visit.relationship = relationships_[i];
    if (blocked_ != nullptr && (*blocked_)(visit.relationship, visit.node)) continue;
    if (automaton_.may_take(step, from.node, visit.relationship, visit.node)) add(visit);
  }
}

// Most of the time goes into waiting for neighbour lists, so those of many nodes are asked for at once.
void BreadthFirst::prefetch() {
  std::array<graph::NodeId, 16> nodes{};
  const auto count = std::min<uint32_t>(frontier(), nodes.size());
  prefetched_ = expanded_ + count;
  if (count < 2 || !automaton_.may_go_on(next().state().place)) return;
  for (uint32_t i = 0; i < count; ++i) nodes[i] = visits_[expanded_ + i].node;
  automaton_.context().view().prefetch_adjacency({nodes.data(), count},
                                                 automaton_.step(next().step).pattern->direction);
}

// Adds the visit, and those of the same node in the segments that may follow at once.
inline void BreadthFirst::add(Visit visit) {
  while (insert(&visit)) {
    const PathAutomaton::Step& step = automaton_.step(visit.step);
    const uint32_t following = step.first + step.count;
    if (following == automaton_.step_count() || !may_leave_segment(visit) || !automaton_.may_end_segment(visit.state()))
      return;
    visit.exact = visit.exact && visit.rounds >= step.min;
    visit.relationship = graph::kNoId;
    visit.parent = size() - 1;
    visit.rounds = 0;
    visit.step = following & 0x7FFFFFFFu;
  }
}

// Returns false if the visit is redundant.
inline bool BreadthFirst::insert(Visit* visit) {
  if (visits_.size() * kSlotsPerVisit >= table_.size()) resize(table_.size() * 2);
  uint32_t first_depth = kNone;
  size_t at = home(visit->node);
  for (; table_[at] != kNone; at = (at + 1) & (table_.size() - 1)) {
    const Visit& known = visits_[table_[at]];
    if (known.node != visit->node) continue;
    if (reaches_as_much(known, *visit)) return false;
    first_depth = std::min(first_depth, known.depth);
  }
  // An earlier use of the relationship touches this node, so it cannot lie before the node's first visit
  if (first_depth != kNone && visit->exact && visit->relationship != graph::kNoId && automaton_.pattern().trail &&
      (automaton_.pattern().acyclic ? passes_from_depth(visit->parent, visit->node, first_depth)
                                    : includes_from_depth(visit->parent, visit->relationship, first_depth)))
    visit->exact = 0;
  table_[at] = size();
  visits_.push_back(*visit);
  return true;
}

// Whether every way to go on from `visit` is also open to `known`, which is at the same node and no deeper.
inline bool BreadthFirst::reaches_as_much(const Visit& known, const Visit& visit) const {
  if (known.step != visit.step) return false;
  if (known.rounds == visit.rounds) return true;
  if (visit.rounds == 0) return false;  // the segment begins here, so the conditions on inner nodes do not apply
  const PathAutomaton::Step& step = automaton_.step(visit.step);
  if (step.max == kUnbounded) return known.rounds >= std::min<uint64_t>(visit.rounds, step.counted_min);
  return known.rounds >= step.counted_min && known.rounds < visit.rounds;
}

bool BreadthFirst::may_leave_segment(const Visit& visit) const {
  const PathAutomaton::Step& step = automaton_.step(visit.step);
  return visit.step == step.first && visit.rounds >= step.counted_min;
}

bool BreadthFirst::includes_from_depth(uint32_t index, graph::RelationshipId relationship, uint32_t depth) const {
  for (uint32_t at = index; at != kNone && visits_[at].depth >= depth; at = visits_[at].parent) {
    automaton_.context().tick();
    if (visits_[at].relationship == relationship) return true;
  }
  return false;
}

bool BreadthFirst::passes_from_depth(uint32_t index, graph::NodeId node, uint32_t depth) const {
  for (uint32_t at = index; at != kNone && visits_[at].depth >= depth; at = visits_[at].parent) {
    automaton_.context().tick();
    if (visits_[at].node == node) return true;
  }
  return false;
}

// ---- Results ------------------------------------------------------------------------------------------------------

bool BreadthFirst::is_first_end(uint32_t index) const {
  const auto is_end = [&](const Visit& visit) {
    return may_leave_segment(visit) && automaton_.is_end(automaton_.after_segment(visit.state().place));
  };
  if (!is_end(visits_[index])) return false;
  bool first = true;
  each_visit(visits_[index].node, [&](uint32_t other) { first &= other >= index || !is_end(visits_[other]); });
  return first;
}

uint32_t BreadthFirst::nearest_match(const PathAutomaton& mirrored, const ProductState& state) const {
  const PathAutomaton::Step& step = mirrored.step(state.place.step);
  const uint32_t wanted = mirrored.mirrored_step(state.place);
  const uint64_t rounds = uint64_t{state.place.rounds} + (state.place.step == step.first ? 0 : 1);
  uint32_t best = kNone;
  each_visit(state.node, [&](uint32_t index) {
    const Visit& visit = visits_[index];
    const uint64_t total = rounds + visit.rounds;
    if (index < best && visit.step == wanted && total >= step.counted_min && total <= step.max) best = index;
  });
  return best;
}

bool BreadthFirst::walk_includes(uint32_t index, graph::RelationshipId relationship) const {
  const graph::RelationshipRecord record = automaton_.context().view().relationship(relationship);
  uint32_t earliest = 0;  // both of its ends have been visited by then
  for (const graph::NodeId node : {record.start, record.end}) {
    uint32_t first = kNone;
    each_visit(node, [&](uint32_t visit) { first = std::min(first, visits_[visit].depth); });
    earliest = std::max(earliest, first);
  }
  return includes_from_depth(index, relationship, earliest);
}

void BreadthFirst::trace(uint32_t index, Route* route) const {
  route->clear();
  const uint32_t depth = visits_[index].depth;
  route->nodes.resize(size_t{depth} + 1);
  route->relationships.resize(depth);
  for (uint32_t at = index; at != kNone; at = visits_[at].parent) {
    automaton_.context().tick();
    const Visit& visit = visits_[at];
    route->nodes[visit.depth] = visit.node;
    if (visit.relationship != graph::kNoId) {
      route->relationships[visit.depth - 1] = visit.relationship;
    } else if (visit.parent != kNone) {
      route->segment_ends.push_back({visit.depth, 0});
    }
  }
  std::reverse(route->segment_ends.begin(), route->segment_ends.end());
}

// ---- From both ends -----------------------------------------------------------------------------------------------

uint64_t BidirectionalSearch::unknown_length() const {
  if (forward_->exhausted() || backward_->exhausted()) return kUnbounded;
  return uint64_t{forward_->next().depth} + backward_->next().depth + 1;
}

const BreadthFirst& BidirectionalSearch::expand_next() {
  GRAFT_DCHECK(unknown_length() != kUnbounded);
  if (side_ == nullptr || side_->next().depth != depth_)
    turn_to(waiting_ != nullptr ? waiting_ : forward_->frontier() <= backward_->frontier() ? forward_ : backward_);
  BreadthFirst* const other = side_ == forward_ ? backward_ : forward_;
  if (waiting_ == nullptr) {
    credit_ = side_->expand_next(kNeighboursPerLookup * other->frontier());
    if (credit_ == 0) return *side_;
    waiting_ = side_;
  }
  if (waiting_ == side_) {
    credit_ -= std::min(credit_, other->level_cost(credit_));
    if (credit_ > 0) turn_to(other);
    else waiting_ = nullptr;
  }
  side_->expand_next();
  return *side_;
}

// A side that waits at a hub has finished only a part of its level, so the first meeting need not be the shortest.
std::optional<Meeting> meet(BreadthFirst* forward, BreadthFirst* backward, uint64_t max_length) {
  Meeting best{0, 0, kUnbounded};
  const auto try_visits = [&](const BreadthFirst& grown, uint32_t begin, uint64_t least_length) {
    const BreadthFirst& other = &grown == forward ? *backward : *forward;
    for (uint32_t i = begin; i < grown.size() && best.length > least_length; ++i) {
      if (!other.has_visited(grown[i].node)) continue;
      const ProductState state = grown[i].state();
      const uint32_t match = other.nearest_match(grown.automaton(), state);
      if (match == BreadthFirst::kNone) continue;
      const uint64_t length = uint64_t{grown[i].depth} + other[match].depth;
      const bool inner = other.automaton().has_moved_in_segment(other[match].state().place);
      if (length < best.length && (!inner || grown.automaton().may_pass_through(state)))
        best = &grown == forward ? Meeting{i, match, length} : Meeting{match, i, length};
    }
  };
  try_visits(*forward, 0, 0);
  BidirectionalSearch search(forward, backward);
  for (uint64_t least = search.unknown_length(); least < best.length && least <= max_length;
       least = search.unknown_length()) {
    const uint32_t known_forward = forward->size(), known_backward = backward->size();
    const BreadthFirst& grown = search.expand_next();
    try_visits(grown, &grown == forward ? known_forward : known_backward, least);
  }
  return best.length != kUnbounded && best.length <= max_length ? std::optional(best) : std::nullopt;
}

}  // namespace graft::cypher
