#pragma once

// A digest of nodes and relationships that does not depend on their order: a sum of hashes for each combination of
// labels, each type and each property key. Two graphs can thus be compared without holding either in memory, and a
// difference is reported by its label, type or key.

#include <map>
#include <span>
#include <string>
#include <vector>

#include "base/checksum.h"
#include "env/task_runner.h"
#include "graph/read/view.h"
#include "tables/row_parser.h"

namespace graft::tools {

class GraphDigest {
 public:
  GraphDigest() = default;
  // For a node, Row::start is its id. For a relationship, Row::start and Row::end are its ends. All are the source's
  // ids.
  GraphDigest(graph::EntityKind entity, const ImportBatch& batch);
  // `source_ids` maps the view's node ids to the source's.
  static GraphDigest of_graph(const graph::GraphView& view, std::span<const uint64_t> source_ids,
                              env::TaskRunner& pool);

  void add(const GraphDigest& other);
  std::vector<std::string> differences(const GraphDigest& copy) const;  // a line for each

 private:
  struct Part {
    uint64_t count = 0;
    Sum128 sum;

    void add(const Part& other) {
      count += other.count;
      sum += other.sum;
    }
  };
  std::map<std::string, Part> parts_;  // keyed by each part's description
};

}  // namespace graft::tools
