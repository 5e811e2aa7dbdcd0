#pragma once

// A summary of a graph: labels, relationship types and their endpoints, and the properties of each. Entity counts are
// exact; the rest comes from an evenly spread sample, which covers all of a small graph.

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "cypher/procedures/registry.h"

namespace graft::cypher {

// The config of apoc.meta.*: includeLabels, includeRels, excludeLabels, excludeRels, and sample, the number of nodes to
// look at for each label.
struct SummaryConfig {
  explicit SummaryConfig(const graph::Value& config);  // throws kArgument
  bool wants_label(const std::string& name) const { return wanted(name, include_labels, exclude_labels); }
  bool wants_type(const std::string& name) const { return wanted(name, include_types, exclude_types); }

  std::set<std::string> include_labels, include_types;  // empty: all
  std::set<std::string> exclude_labels, exclude_types;
  uint64_t sample = 1000;

 private:
  static bool wanted(const std::string& name, const std::set<std::string>& include,
                     const std::set<std::string>& exclude) {
    return (include.empty() || include.contains(name)) && !exclude.contains(name);
  }
};

struct GraphSummary {
  using PropertyTypes = std::map<std::string, graph::ValueType>;  // the most frequent type of each property
  struct Label {
    graph::LabelId id = graph::kNoToken;
    uint64_t count = 0;
    PropertyTypes properties;
    std::set<std::string> others;  // that its nodes also have
  };
  struct Type {
    graph::TypeId id = graph::kNoToken;
    uint64_t count = 0;
    PropertyTypes properties;
    std::map<std::string, std::set<std::string>> ends;  // from the labels of start nodes to those of end nodes
  };
  std::map<std::string, Label> labels;  // without those that no node has
  std::map<std::string, Type> types;
};

// How many relationships of one type start and end at nodes with each label. Exact; labels without any are left out.
struct EndCounts {
  std::map<graph::LabelId, uint64_t> starts, ends;
};
// labels: all of the view's catalog. Takes time for each relationship or for each label, whichever are fewer.
EndCounts count_ends(const ProcedureCall& call, graph::TypeId type, const std::vector<std::string>& labels);

GraphSummary summarize_graph(const ProcedureCall& call, const SummaryConfig& config);

}  // namespace graft::cypher
