#pragma once

// Projections by labels and types, which are copied from the pages. Throws QueryError.

#include <string>
#include <vector>

#include "gds/catalog.h"

namespace graft::cypher::gds {

enum class Orientation : uint8_t { kNatural, kReverse, kUndirected };
inline Names orientation_names() { return {"NATURAL", "REVERSE", "UNDIRECTED"}; }

enum class Merging : uint8_t { kDefault, kNone, kSingle, kSum, kMin, kMax, kCount };  // of parallel relationships
inline Names merging_names() { return {"DEFAULT", "NONE", "SINGLE", "SUM", "MIN", "MAX", "COUNT"}; }
algorithms::Aggregation aggregation_for(Merging merging);

struct PropertySpec {
  std::string name, key;  // in the projection, and in the database
  Value otherwise;
  Merging merging = Merging::kDefault;
};
struct LabelSpec {
  std::string name, label;  // label: may be kEverything
  std::vector<PropertySpec> properties;
};
struct TypeSpec {
  std::string name, type;  // type: may be kEverything
  Orientation orientation = Orientation::kNatural;
  Merging merging = Merging::kDefault;
  bool index_inverse = false;  // only reported: incoming lists are made when they are needed
  std::vector<PropertySpec> properties;
};

struct ProjectionSpec {
  std::vector<LabelSpec> labels;
  std::vector<TypeSpec> types;

  // From the arguments of gds.graph.project; also reads the keys nodeProperties and relationshipProperties.
  static ProjectionSpec parse(const Value& nodes, const Value& relationships, Config* config);
  Value described_nodes() const;
  Value described_relationships() const;
};

// Fails if a relationship of a projected type has an end that the projection lacks.
void require_all_ends(const graph::GraphView& view, const ProjectionSpec& spec, const Projection& projection);

struct ProjectionSize {
  uint64_t nodes = 0, relationships = 0, bytes = 0;
};
// Estimates the size from the graph's counts, without a scan. The figures are upper bounds, except that the length of
// list properties is unknown.
ProjectionSize expected_size(const graph::GraphView& view, const ProjectionSpec& spec);
// Like expected_size(), but uses nodeCount and relationshipCount if `config` has them. Reads the remaining keys too.
ProjectionSize size_for_estimate(QueryContext& query, const ProjectionSpec& spec, Config* config);

Projection project(QueryContext& query, const graph::GraphView& view, const ProjectionSpec& spec, Job* job);

// One property of these nodes.
Column read_node_property(const graph::GraphView& view, std::span<const uint64_t> ids, const std::string& key);

}  // namespace graft::cypher::gds
