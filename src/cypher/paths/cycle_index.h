#pragma once

// Tells which nodes lie on a cycle, for the rows that ask for a path from a node back to itself. A search for each row
// would read the same relationships again and again. The strong components are found once instead, on a share of the
// work that those searches do.

#include <absl/container/flat_hash_map.h>

#include <optional>
#include <vector>

#include "cypher/paths/automaton.h"
#include "cypher/paths/strong_components.h"

namespace graft::cypher {

class CycleIndex {
 public:
  // Whether the pattern repeats one directed step at least once, with conditions that are the same for all rows. A
  // node that is on no cycle of such steps has no match.
  static bool covers(const SearchPattern& pattern);
  // Whether a node that is on such a cycle always has a match.
  static bool decides(const SearchPattern& pattern);

  explicit CycleIndex(PathAutomaton* automaton)
      : automaton_(*automaton), memory_(automaton->context()), generation_(automaton->context().graph_generation()) {}
  bool is_current() const { return generation_ == automaton_.context().graph_generation(); }
  // Works until SearchContext::work reaches `until`. Returns nothing if that is not enough for an answer.
  std::optional<bool> is_on_cycle(graph::NodeId node, uint64_t until);
  size_t size() const { return nodes_.size(); }

 private:
  uint32_t vertex_of(graph::NodeId node);

  PathAutomaton& automaton_;
  MemoryAccount memory_;
  const uint64_t generation_;
  bool has_failed_ = false;
  absl::flat_hash_map<graph::NodeId, uint32_t> vertices_;
  std::vector<graph::NodeId> nodes_;  // by vertex
  StrongComponents components_;
  std::vector<uint64_t> neighbours_, relationships_;
};

}  // namespace graft::cypher
