#pragma once

// Finds the labels that a relationship type connects. A pattern is reported only if a relationship that the user can
// see has been found to match, or if the stored counts prove that one does. A count is exact or absent.

#include <cstdint>
#include <map>
#include <optional>
#include <span>
#include <utility>

#include "cypher/procedures/graph_summary.h"

namespace graft::cypher {

struct TypePatterns {
  static constexpr graph::LabelId kUnlabelled = graph::kNoToken, kAnyNode = graph::kNoToken - 1;

  // By the labels of the start and the end. A relationship counts once for each pair of its nodes' labels.
  std::map<std::pair<graph::LabelId, graph::LabelId>, std::optional<uint64_t>> counts;
  bool complete = false;  // if true, no pattern between two labels is missing
};

// Reads every relationship of the type.
TypePatterns scan_patterns(const ProcedureCall& call, graph::TypeId type);

// Returns the patterns of these relationships, without counts.
TypePatterns sample_patterns(const ProcedureCall& call, std::span<const uint64_t> relationships);

// Returns the patterns whose counts follow from the counts of the type's ends. `total` counts the whole type.
TypePatterns derive_patterns(const EndCounts& ends, uint64_t total);

// Gives each label in `ends` at least one pattern, by looking at about `sample` nodes of each label that has none. If
// that search fails, the pattern's other end is kAnyNode.
void add_rare_patterns(const ProcedureCall& call, graph::TypeId type, const EndCounts& ends, uint64_t sample,
                       TypePatterns* patterns);

}  // namespace graft::cypher
