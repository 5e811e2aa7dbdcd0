#pragma once

// The one search behind variable lengths, quantified patterns, shortestPath() and the selectors. All paths from a node
// are listed depth first. Everything else begins breadth first, from both ends if both are known; where one path to an
// end is enough and the walk found is a match, the search ends there. Otherwise a depth-first search goes back from the
// end, along the distances, until a table of all paths turns out to be cheaper. See
// docs/internals/adr/0019-path-search.md.

#include <cstdint>
#include <optional>
#include <span>
#include <vector>

#include "cypher/paths/depth_first.h"
#include "cypher/paths/kept_tree.h"
#include "cypher/paths/path_selection.h"
#include "cypher/paths/path_table.h"
#include "cypher/paths/reach.h"

namespace graft::cypher {

class PathSearch {
 public:
  // `backward` is mirrored(forward), and `wanted` marks the slots to bind. All arguments must outlive the search.
  PathSearch(SearchContext* search, const SearchPattern& forward, const SearchPattern& backward,
             const std::vector<bool>& wanted);
  void resolve();

  // to: kNoId for any end node. A nested pattern with a selector requires a known end.
  void start(graph::NodeId from, graph::NodeId to, const PathSelection& selection);
  SearchProgress next();
  // The next methods describe the current path, after the search has returned kFound.
  graph::NodeId end() const { return end_; }
  void bind();  // puts the wanted results into the locals

  PathAutomaton* forward() { return &forward_; }
  PathAutomaton* backward() { return &backward_; }

 private:
  enum class Phase : uint8_t { kListing, kFindingEnds, kSelecting, kReadingTable, kOnePath, kDone };
  bool one_path_is_enough() const;
  bool is_match(const BreadthFirst& tree, uint32_t visit) const;
  bool answer_from(KeptTree* kept, graph::NodeId root, graph::NodeId end);
  void start_between(graph::NodeId to);
  void start_selecting(graph::NodeId to, uint64_t shortest_walk, uint64_t longest = kUnbounded);
  uint64_t max_length_to(graph::NodeId to) const;
  std::optional<SearchProgress> next_end();
  std::optional<SearchProgress> next_reached();
  std::optional<SearchProgress> next_selected();
  bool count_selected(uint64_t length);
  SearchProgress next_listed();
  void note_given(const Route& backward);
  bool was_given(const Route& route) const;
  void read_table();
  std::optional<SearchProgress> next_end_of_table();
  std::optional<SearchProgress> next_of_table();
  void bind_lengths(uint64_t total);
  Phase after_end();

  const std::vector<bool>& wanted_;
  PathAutomaton forward_, backward_;
  const uint64_t min_length_, max_length_;
  const bool nested_, local_;
  bool lengths_only_ = true;  // all wanted results follow from a path's end and its length
  Distances distances_;
  uint64_t least_listed_ = 0, most_listed_ = 0;  // the lengths of the paths that this round of a listing returns
  DepthFirst onward_, back_;
  KeptTree from_tree_, to_tree_;
  PathTable table_;
  Reach reach_;

  PathSelection selection_;
  graph::NodeId from_ = graph::kNoId, end_ = graph::kNoId;
  bool open_end_ = false;
  bool reaching_ = false;  // the ends come from reach_, since no path is wanted
  Phase phase_ = Phase::kDone;
  uint32_t next_visit_ = 0;
  uint64_t found_ = 0, found_length_ = 0;  // found_ counts the paths or groups to the current end node
  uint64_t enough_depth_ = kUnbounded;     // for nearest_end: no end at this distance can improve on those returned
  // The paths of found_length_ that back_ has returned and that table_ must not return again, each stored as its
  // relationships and segment ends. Beyond kMaxGiven, back_ has to finish the current end node itself.
  static constexpr size_t kMaxGiven = 4096;
  std::vector<uint64_t> given_;
  bool given_is_complete_ = true;
  std::span<const PathTable::Path> table_paths_;          // the unread paths to the current end node
  std::optional<std::vector<graph::NodeId>> table_ends_;  // the unread end nodes; the last is read first
  // The present result is that of a depth-first search, or a visit of a tree, or else route_.
  DepthFirst* source_ = nullptr;
  const BreadthFirst* tree_ = nullptr;
  uint32_t visit_ = 0;
  Route route_;
};

}  // namespace graft::cypher
