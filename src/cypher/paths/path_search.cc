#include "cypher/paths/path_search.h"

#include <algorithm>

#include "base/check.h"

namespace graft::cypher {

PathSearch::PathSearch(SearchContext* search, const SearchPattern& forward, const SearchPattern& backward,
                       const std::vector<bool>& wanted)
    : wanted_(wanted),
      forward_(search, forward),
      backward_(search, backward),
      min_length_(forward.min_length()),
      max_length_(forward.max_length()),
      nested_(forward.is_nested()),
      local_(forward.has_local_conditions_only()),
      distances_(&forward_, &backward_),
      onward_(&forward_),
      back_(&backward_),
      from_tree_(&forward_, &backward_),
      to_tree_(&backward_, &forward_),
      table_(&forward_),
      reach_(&forward_) {
  const auto wants = [&](Slot slot) { return slot != kNoSlot && wanted[static_cast<size_t>(slot)]; };
  int variable = 0;
  bool lengths = false;
  for (size_t i = 0; i < forward.segments.size(); ++i) {
    const PathSegment& segment = forward.segments[i];
    variable += segment.has_fixed_length() ? 0 : 1;
    lengths |= wants(segment.length);
    lengths_only_ &= !wants(forward.junctions[i].node) && !wants(segment.relationships);
    for (const auto& group : segment.groups) lengths_only_ &= !wants(group.second);
  }
  lengths_only_ &= !wants(forward.path) && (!lengths || variable <= 1);
}

void PathSearch::resolve() {
  forward_.resolve();
  backward_.resolve();
}

void PathSearch::start(graph::NodeId from, graph::NodeId to, const PathSelection& selection) {
  selection_ = selection;
  from_ = from;
  end_ = to;
  open_end_ = to == graph::kNoId;
  found_ = 0;
  enough_depth_ = kUnbounded;
  least_listed_ = 0;
  most_listed_ = max_length_;
  source_ = &onward_;
  tree_ = nullptr;
  table_ends_.reset();
  if (selection.kind != PathSelection::kAll) table_.start(from, to, selection);
  // If any one path will do and no end is refused, the first that the depth-first search comes upon is the cheapest.
  const SearchPattern& pattern = forward_.pattern();
  const bool any = selection.one_end && pattern.segments.size() == 1 && pattern.junctions[1].conditions.empty();
  if (selection.count == 0) {
    phase_ = Phase::kDone;
  } else if (selection.kind == PathSelection::kAll ? open_end_ || nested_ : open_end_ && any) {
    onward_.start({from, to, nullptr, kUnbounded, max_length_});
    phase_ = Phase::kListing;
  } else if (nested_) {
    GRAFT_CHECK(!open_end_);
    onward_.start({from, to, nullptr, 0, max_length_to(to)});
    phase_ = Phase::kSelecting;
  } else if (open_end_) {
    reaching_ =
        lengths_only_ && one_path_is_enough() && reach_.covers_pattern() && !forward_.context().options().row_by_row;
    if (reaching_) reach_.start(from);
    else distances_.start_at(from);
    next_visit_ = 0;
    phase_ = Phase::kFindingEnds;
  } else {
    start_between(to);
  }
}

bool PathSearch::one_path_is_enough() const {
  return selection_.kind == PathSelection::kShortest && selection_.count == 1 && local_;
}

uint64_t PathSearch::max_length_to(graph::NodeId to) const {
  return to == from_ && (!selection_.round_trips || forward_.pattern().acyclic) ? 0 : max_length_;
}

bool PathSearch::is_match(const BreadthFirst& tree, uint32_t visit) const {
  return one_path_is_enough() && tree[visit].exact && tree[visit].rounds >= tree.automaton().step(tree[visit].step).min;
}

// Returns false if the tree has no answer, or if the tree's walk is unacceptable while another path may be acceptable.
bool PathSearch::answer_from(KeptTree* kept, graph::NodeId root, graph::NodeId end) {
  const uint32_t visit = kept->find(root, end);
  phase_ = Phase::kDone;
  if (visit == BreadthFirst::kNone) return kept->is_complete();
  const std::vector<graph::RelationshipId>& excluded = forward_.search().excluded;
  const auto is_used = [&](graph::RelationshipId id) { return kept->tree().walk_includes(visit, id); };
  if (!is_match(kept->tree(), visit) || std::any_of(excluded.begin(), excluded.end(), is_used)) return false;
  source_ = nullptr;
  tree_ = &kept->tree();
  visit_ = visit;
  phase_ = Phase::kOnePath;
  return true;
}

void PathSearch::start_between(graph::NodeId to) {
  const bool keeps_trees =
      one_path_is_enough() && !forward_.pattern().reads_row && to != from_ && !forward_.context().options().row_by_row;
  if (keeps_trees && (answer_from(&from_tree_, from_, to) || answer_from(&to_tree_, to, from_))) return;
  if (table_.is_complete()) return read_table();
  const uint64_t before = forward_.search().work;
  const std::optional<Meeting> meeting = distances_.start_between(from_, to, max_length_to(to));
  const uint64_t work = forward_.search().work - before;
  from_tree_.earn(work);
  to_tree_.earn(work);
  // A kept tree cannot avoid excluded relationships.
  if (keeps_trees && !forward_.search().excluded.empty()) table_.earn(work);
  if (!meeting) {
    phase_ = Phase::kDone;
  } else if (selection_.kind == PathSelection::kAll) {
    // Short paths need far less search than the longest ones, so a few rounds that list only short paths may suffice.
    const uint64_t shortest = std::max(meeting->length, min_length_), longest = std::max(shortest, least_listed_);
    const bool is_last_round = !selection_.short_first || longest > shortest + 3;
    most_listed_ = is_last_round ? max_length_ : std::min(longest, max_length_);
    back_.start({to, from_, &distances_, kUnbounded, most_listed_});
    source_ = &back_;
    phase_ = Phase::kListing;
  } else if (one_path_is_enough() && distances_.trace(*meeting, &route_)) {
    source_ = nullptr;
    found_length_ = meeting->length;
    phase_ = Phase::kOnePath;
  } else {
    // If the shortest walk is a match, no longer path is needed, and the search need not list the neighbours of hubs.
    const bool length_is_known = selection_.count == 1 && local_ && distances_.trace(*meeting, &route_);
    start_selecting(to, meeting->length, length_is_known ? meeting->length : kUnbounded);
  }
}

void PathSearch::start_selecting(graph::NodeId to, uint64_t shortest_walk, uint64_t longest) {
  back_.start({to, from_, &distances_, std::max(shortest_walk, min_length_), std::min(longest, max_length_to(to))});
  source_ = &back_;
  given_is_complete_ = true;
  phase_ = Phase::kSelecting;
}

SearchProgress PathSearch::next() {
  std::optional<SearchProgress> progress;
  while (!progress) {
    switch (phase_) {
      case Phase::kDone: return SearchProgress::kDone;
      case Phase::kOnePath: phase_ = Phase::kDone; return SearchProgress::kFound;
      case Phase::kFindingEnds:
        progress = reaching_ ? next_reached() : table_.is_complete() ? next_end_of_table() : next_end();
        break;
      case Phase::kReadingTable: progress = next_of_table(); break;
      case Phase::kSelecting: progress = next_selected(); break;
      case Phase::kListing: progress = next_listed(); break;
    }
  }
  return *progress;
}

SearchProgress PathSearch::next_listed() {
  const SearchProgress progress = source_->next();
  if (progress == SearchProgress::kDone && most_listed_ < max_length_) {
    least_listed_ = most_listed_ + 1;
    start_between(end_);
    return SearchProgress::kPaused;
  }
  if (progress != SearchProgress::kFound) return progress;
  if (source_->route().relationships.size() < least_listed_) return SearchProgress::kPaused;
  if (open_end_) end_ = source_->route().nodes.back();
  if (selection_.one_end) phase_ = Phase::kDone;
  return progress;
}

PathSearch::Phase PathSearch::after_end() {
  if (selection_.nearest_end && found_ > 0) enough_depth_ = std::min(enough_depth_, found_length_);
  return open_end_ && !(selection_.one_end && found_ > 0) ? Phase::kFindingEnds : Phase::kDone;
}

// None: the phase has changed.
std::optional<SearchProgress> PathSearch::next_end() {
  BreadthFirst& tree = distances_.tree();
  while (next_visit_ < tree.size()) {
    forward_.context().tick();
    const BreadthFirst::Visit visit = tree[next_visit_];
    if (visit.depth >= enough_depth_) return SearchProgress::kDone;
    if (!tree.is_first_end(next_visit_++) || visit.depth > max_length_to(visit.node) ||
        !forward_.may_end_segment(visit.state()))
      continue;
    end_ = visit.node;
    found_ = 0;
    if (!is_match(tree, next_visit_ - 1)) {
      start_selecting(visit.node, visit.depth);
      return std::nullopt;
    }
    found_ = 1;
    found_length_ = visit.depth;
    source_ = nullptr;
    tree_ = &tree;
    visit_ = next_visit_ - 1;
    phase_ = after_end();
    return SearchProgress::kFound;
  }
  if (tree.exhausted()) return SearchProgress::kDone;
  const bool relaxed = !local_ || !tree.next().exact;  // a listing may never come here
  const uint64_t before = forward_.search().work;
  tree.expand_next();
  if (relaxed) table_.earn(forward_.search().work - before);
  return SearchProgress::kPaused;
}

std::optional<SearchProgress> PathSearch::next_reached() {
  Reach::End end;
  const SearchProgress progress = reach_.next(&end);
  if (progress != SearchProgress::kFound) return progress;
  forward_.context().tick();
  if (end.depth >= enough_depth_) return SearchProgress::kDone;
  if (end.depth > max_length_to(end.node) || !forward_.may_end_segment({end.node, {}})) return SearchProgress::kPaused;
  end_ = end.node;
  found_ = 0;
  const bool may_have_turned_back = forward_.step(0).pattern->direction == graph::Direction::kBoth;
  if (end_ == from_ && end.depth > 0 && may_have_turned_back && forward_.pattern().trail) {
    distances_.start_at(from_);
    start_selecting(from_, end.depth);
    return std::nullopt;
  }
  found_ = 1;
  found_length_ = end.depth;
  source_ = nullptr;
  phase_ = after_end();
  return SearchProgress::kFound;
}

std::optional<SearchProgress> PathSearch::next_selected() {
  constexpr uint64_t kWorkPerTurn = 64;
  if (table_.is_complete() && given_is_complete_) {
    read_table();
    return std::nullopt;
  }
  const uint64_t before = forward_.search().work;
  const SearchProgress progress = source_->next(before + kWorkPerTurn);
  if (!nested_) table_.earn(forward_.search().work - before);
  if (progress == SearchProgress::kDone) {
    phase_ = after_end();
    return std::nullopt;
  }
  if (progress == SearchProgress::kPaused) return progress;
  note_given(source_->route());
  if (count_selected(source_->route().relationships.size())) source_->stop_at_this_length();
  return progress;
}

// Returns true if the selector needs no path that is longer than this path.
bool PathSearch::count_selected(uint64_t length) {
  const bool groups = selection_.kind == PathSelection::kShortestGroups;
  if (!groups || found_ == 0 || length != found_length_) ++found_;
  found_length_ = length;
  if (found_ == selection_.count && !groups) phase_ = after_end();
  return found_ == selection_.count;
}

// ---- From the table -----------------------------------------------------------------------------------------------

void PathSearch::note_given(const Route& backward) {
  const uint32_t length = backward.end().hops;
  if (found_ == 0 || length != found_length_) given_.clear();
  given_is_complete_ = given_.size() < kMaxGiven;
  if (!given_is_complete_) return;
  given_.insert(given_.end(), backward.relationships.rbegin(), backward.relationships.rend());
  for (size_t i = backward.segment_ends.size(); i-- > 0;) given_.push_back(length - backward.segment_begin(i).hops);
}

bool PathSearch::was_given(const Route& route) const {
  const size_t length = route.relationships.size(), segments = route.segment_ends.size();
  for (std::span<const uint64_t> rest = given_; !rest.empty(); rest = rest.subspan(length + segments)) {
    if (std::ranges::equal(route.relationships, rest.first(length)) &&
        std::ranges::equal(route.segment_ends, rest.subspan(length, segments), {}, &Route::Mark::hops))
      return true;
  }
  return false;
}

void PathSearch::read_table() {
  table_paths_ = table_.paths_to(end_);
  source_ = nullptr;
  tree_ = nullptr;
  phase_ = Phase::kReadingTable;
}

std::optional<SearchProgress> PathSearch::next_end_of_table() {
  if (!table_ends_) {
    std::vector<graph::NodeId> ends = table_.ends();
    std::erase_if(ends, [&](graph::NodeId end) {  // drop the ends that next_end() has already handled
      return distances_.tree().nearest_match(backward_, {end, {}}) < next_visit_;
    });
    table_ends_.emplace(ends.rbegin(), ends.rend());
  }
  if (table_ends_->empty()) return SearchProgress::kDone;
  end_ = table_ends_->back();
  table_ends_->pop_back();
  found_ = 0;
  read_table();
  return std::nullopt;
}

std::optional<SearchProgress> PathSearch::next_of_table() {
  SearchContext& search = forward_.search();
  const auto is_excluded = [&](graph::RelationshipId id) { return std::ranges::binary_search(search.excluded, id); };
  while (!table_paths_.empty()) {
    const PathTable::Path path = table_paths_.front();
    table_paths_ = table_paths_.subspan(1);
    if (found_ > 0 && path.length < found_length_) continue;
    if (found_ == selection_.count && path.length > found_length_) break;
    if (found_ == 0 || path.length > found_length_) given_.clear();
    // Tracing every path would make the ends of a chain quadratic
    if (!lengths_only_ || !given_.empty() || !search.excluded.empty()) {
      ++search.work;
      table_.trace(path, &route_);
      if (was_given(route_) || std::ranges::any_of(route_.relationships, is_excluded)) continue;
    }
    count_selected(path.length);
    return SearchProgress::kFound;
  }
  phase_ = after_end();
  return std::nullopt;
}

// ---- Results ------------------------------------------------------------------------------------------------------

void PathSearch::bind() {
  graph::Value* locals = forward_.search().frame.locals;
  if (source_ != nullptr)
    return bind_results((source_ == &back_ ? backward_ : forward_).pattern(), source_->route(), wanted_, locals);
  if (lengths_only_) return bind_lengths(tree_ != nullptr ? (*tree_)[visit_].depth : found_length_);
  if (tree_ != nullptr) {
    tree_->trace(visit_, &route_);
    route_.segment_ends.push_back(route_.end());
  }
  bind_results((tree_ != nullptr ? tree_->automaton() : forward_).pattern(), route_, wanted_, locals);
}

// Without going back through the tree, which would make the ends of a chain quadratic.
void PathSearch::bind_lengths(uint64_t total) {
  const uint64_t beyond_min = total - min_length_;
  for (const PathSegment& segment : forward_.pattern().segments) {
    if (segment.length == kNoSlot) continue;
    const uint64_t length = segment.rounds.min * segment.steps.size() + (segment.has_fixed_length() ? 0 : beyond_min);
    forward_.search().frame.locals[segment.length] = graph::Value::integer(static_cast<int64_t>(length));
  }
}

}  // namespace graft::cypher
