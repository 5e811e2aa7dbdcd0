#pragma once

// The paths from one node, by their ends. A search for each end can cost far more than listing all paths once: beside a
// hub, each search reads the hub again. Which is cheaper cannot be known beforehand, so the listing runs alongside, on
// a share of the work that the searches have done. If the listing finishes first, the table replaces the searches.

#include <absl/container/flat_hash_map.h>
#include <absl/container/inlined_vector.h>

#include <cstdint>
#include <memory>
#include <span>
#include <utility>
#include <vector>

#include "cypher/paths/depth_first.h"
#include "cypher/paths/path_selection.h"

namespace graft::cypher {

// The table does not support nested patterns.
class PathTable {
 public:
  struct Path {
    uint32_t length, route;
  };

  explicit PathTable(PathAutomaton* automaton) : automaton_(*automaton) {}
  // Call for each row. Consecutive rows with the same start and a known end share the table, unless conditions read the
  // row. A shared table also holds paths with the row's excluded relationships.
  void start(graph::NodeId from, graph::NodeId to, const PathSelection& selection);
  // Goes on listing, in return for work that a search has done. Gives up if the table takes too much memory.
  void earn(uint64_t work);
  bool is_complete() const { return state_ == State::kComplete; }

  // These three require is_complete().
  std::vector<graph::NodeId> ends() const;                  // sorted by distance
  std::span<const Path> paths_to(graph::NodeId end) const;  // sorted by length; includes all selected paths
  void trace(const Path& path, Route* route) const { listing_->trace(path.route, route); }

 private:
  enum class State : uint8_t { kIdle, kListing, kComplete, kGivenUp };
  struct Contents {
    graph::NodeId from = graph::kNoId, to = graph::kNoId;
    PathSelection selection;
    uint64_t graph_generation = 0;
    bool operator==(const Contents&) const = default;
  };
  struct End {
    absl::InlinedVector<Path, 2> paths;
    uint32_t too_long = ~uint32_t{0};  // no further path of this length or more is selected
    uint32_t trimmed = 0;              // the number of paths that the last trim() left
  };
  void list(uint64_t until);
  void add(const Route& route);
  void trim(End* end) const;
  void clear(State state);

  PathAutomaton& automaton_;
  Contents contents_;
  bool shared_ = false;
  State state_ = State::kIdle;
  // The work that listing may still do, in units of the searches' work. Starts negative, so that small statements never
  // list. A debt, as after reading a hub, passes to the next row.
  int64_t credit_ = -128;
  std::unique_ptr<DepthFirst> listing_;
  absl::flat_hash_map<graph::NodeId, End> ends_;
};

}  // namespace graft::cypher
