#include "libraries/model_patterns.h"

#include <algorithm>
#include <set>

#include "cypher/runtime/query_context.h"

namespace graft::cypher {
namespace {

using graph::LabelId;
using graph::NodeId;

constexpr uint32_t kNeighboursPerProbe = 10;

// Adds the patterns of one relationship.
void add_patterns_between(const ProcedureCall& call, NodeId start, NodeId end, bool counting, TypePatterns* patterns) {
  const auto labels_of = [&](NodeId node) {
    std::vector<LabelId> labels = call.caller.view->labels(node);
    if (labels.empty()) labels.push_back(TypePatterns::kUnlabelled);
    return labels;
  };
  const std::vector<LabelId> end_labels = labels_of(end);
  for (const LabelId from : labels_of(start)) {
    for (const LabelId to : end_labels) {
      call.query.tick();
      std::optional<uint64_t>& count = patterns->counts[{from, to}];
      if (counting) count = count.value_or(0) + 1;
    }
  }
}

// Returns whether any of the nodes has such a relationship.
bool probe_neighbours(const ProcedureCall& call, std::span<const NodeId> nodes, graph::TypeId type, bool outgoing,
                      TypePatterns* patterns) {
  const graph::Direction direction = outgoing ? graph::Direction::kOutgoing : graph::Direction::kIncoming;
  bool found = false;
  graph::NeighbourCursor cursor;
  for (const NodeId node : nodes) {
    call.query.tick();
    call.caller.view->expand(node, direction, {&type, 1}, &cursor);
    graph::NeighbourRun run;
    if (!cursor.next(&run)) continue;
    for (uint32_t i = 0; i < std::min(run.count, kNeighboursPerProbe); ++i) {
      const NodeId other = run.neighbour(i);
      add_patterns_between(call, outgoing ? node : other, outgoing ? other : node, /*counting=*/false, patterns);
      found = true;
    }
  }
  return found;
}

}  // namespace

TypePatterns scan_patterns(const ProcedureCall& call, graph::TypeId type) {
  TypePatterns patterns{.complete = true};
  const auto cursor = call.caller.view->scan_relationships(type);
  graph::RelationshipCursor::Item some[256];
  while (const size_t n = cursor->next(some))
    for (size_t i = 0; i < n; ++i) add_patterns_between(call, some[i].start, some[i].end, /*counting=*/true, &patterns);
  return patterns;
}

TypePatterns sample_patterns(const ProcedureCall& call, std::span<const uint64_t> relationships) {
  TypePatterns patterns;
  for (const uint64_t id : relationships) {
    const graph::RelationshipRecord record = call.caller.view->relationship(id);
    add_patterns_between(call, record.start, record.end, /*counting=*/false, &patterns);
  }
  return patterns;
}

TypePatterns derive_patterns(const EndCounts& ends, uint64_t total) {
  const auto has_unlabelled_nodes = [total](const std::map<LabelId, uint64_t>& side) {
    uint64_t labelled = 0;
    for (const auto& [label, count] : side) labelled += count;
    return labelled < total;
  };
  TypePatterns patterns{.complete = !has_unlabelled_nodes(ends.starts) && !has_unlabelled_nodes(ends.ends)};
  for (const auto& [from, leaving] : ends.starts) {
    WorkMeter::steps(ends.ends.size());
    for (const auto& [to, arriving] : ends.ends) {
      // If all relationships have one of the two labels, the other label alone decides which of them match.
      if (std::max(leaving, arriving) == total) patterns.counts[{from, to}] = std::min(leaving, arriving);
      else patterns.complete = false;
    }
  }
  return patterns;
}

void add_rare_patterns(const ProcedureCall& call, graph::TypeId type, const EndCounts& ends, uint64_t sample,
                       TypePatterns* patterns) {
  for (const bool outgoing : {true, false}) {
    std::set<LabelId> known;
    for (const auto& [labels, count] : patterns->counts) known.insert(outgoing ? labels.first : labels.second);
    for (const auto& [label, count] : outgoing ? ends.starts : ends.ends) {
      if (known.contains(label)) continue;
      const std::vector<NodeId> nodes = call.caller.view->sample(graph::EntityKind::kNode, label, sample);
      if (probe_neighbours(call, nodes, type, outgoing, patterns)) continue;
      patterns->counts[{outgoing ? label : TypePatterns::kAnyNode, outgoing ? TypePatterns::kAnyNode : label}] = count;
    }
  }
}

}  // namespace graft::cypher
