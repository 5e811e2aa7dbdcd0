#include "cypher/paths/path_table.h"

#include <algorithm>

#include "base/check.h"
#include "cypher/expression/data_error.h"

namespace graft::cypher {

void PathTable::start(graph::NodeId from, graph::NodeId to, const PathSelection& selection) {
  shared_ = to != graph::kNoId && !automaton_.pattern().reads_row && !automaton_.context().options().row_by_row;
  Contents wanted{from, shared_ ? graph::kNoId : to, selection, automaton_.context().graph_generation()};
  if (shared_ && !automaton_.search().excluded.empty()) wanted.selection.count = kUnbounded;
  if (shared_ && wanted == contents_) return;
  contents_ = wanted;
  credit_ = std::min<int64_t>(credit_, 0);
  if (state_ != State::kIdle) clear(State::kIdle);
}

void PathTable::clear(State state) {
  state_ = state;
  listing_.reset();
  ends_.clear();
}

void PathTable::earn(uint64_t work) {
  if (state_ == State::kComplete || state_ == State::kGivenUp) return;
  const int64_t price = contents_.selection.work_per_listing;
  credit_ += static_cast<int64_t>(work);
  if (credit_ < price) return;
  if (std::exchange(state_, State::kListing) == State::kIdle) {
    listing_ = std::make_unique<DepthFirst>(&automaton_);
    listing_->start({.origin = contents_.from, .goal = contents_.to});
  }
  SearchContext& search = automaton_.search();
  const uint64_t before = search.work;
  std::vector<graph::RelationshipId> excluded;
  if (shared_) excluded.swap(search.excluded);
  try {
    list(before + static_cast<uint64_t>(credit_ / price));
  } catch (const QueryError& error) {
    if (!is_data_error(error.code)) throw;
    clear(State::kGivenUp);  // the searches may never come to that path
  }
  if (shared_) excluded.swap(search.excluded);
  credit_ -= static_cast<int64_t>(search.work - before) * price;
}

void PathTable::list(uint64_t until) {
  // The table is only a shortcut, so it must not push the statement over its memory limit.
  const uint64_t most_bytes = automaton_.context().memory().budget() / 8;
  while (state_ == State::kListing && automaton_.search().work < until) {
    const SearchProgress progress = listing_->next(until);
    if (progress == SearchProgress::kFound) add(listing_->route());
    if (progress == SearchProgress::kDone) {
      for (auto& entry : ends_) trim(&entry.second);
      state_ = State::kComplete;
    } else if (listing_->held_bytes() + ends_.size() * (sizeof(graph::NodeId) + sizeof(End)) > most_bytes) {
      clear(State::kGivenUp);
    }
  }
}

void PathTable::add(const Route& route) {
  const uint32_t length = route.end().hops;
  if (!contents_.selection.round_trips && length > 0 && route.nodes.back() == contents_.from) return;
  End& end = ends_[route.nodes.back()];
  if (length >= end.too_long) return;
  end.paths.push_back({length, listing_->keep_route()});
  if (end.paths.size() >= size_t{2} * end.trimmed) trim(&end);
}

// Sorts the paths, and drops those that are not selected.
void PathTable::trim(End* end) const {
  automaton_.context().tick();
  auto& paths = end->paths;
  std::ranges::sort(paths, {}, [](const Path& path) { return std::pair(path.length, path.route); });
  const bool groups = contents_.selection.kind == PathSelection::kShortestGroups;
  uint64_t count = 0;
  for (size_t i = 0; i < paths.size(); ++i) {
    if (groups && i + 1 < paths.size() && paths[i + 1].length == paths[i].length) continue;
    if (++count < contents_.selection.count) continue;
    end->too_long = paths[i].length + (groups ? 1 : 0);
    paths.resize(i + 1);
  }
  end->trimmed = static_cast<uint32_t>(paths.size());
}

std::vector<graph::NodeId> PathTable::ends() const {
  GRAFT_CHECK(is_complete());
  std::vector<std::pair<uint32_t, graph::NodeId>> by_length;
  by_length.reserve(ends_.size());
  for (const auto& [node, end] : ends_) by_length.emplace_back(end.paths[0].length, node);
  std::ranges::sort(by_length);
  std::vector<graph::NodeId> nodes;
  nodes.reserve(by_length.size());
  for (const auto& entry : by_length) nodes.push_back(entry.second);
  return nodes;
}

std::span<const PathTable::Path> PathTable::paths_to(graph::NodeId end) const {
  GRAFT_CHECK(is_complete());
  const auto found = ends_.find(end);
  if (found == ends_.end()) return {};
  return {found->second.paths.data(), found->second.paths.size()};
}

}  // namespace graft::cypher
