#pragma once

// A digest of nodes and relationships that does not depend on their order: sums of hashes, for each combination of
// labels, each type and each property key. So two graphs are compared without holding either, and a difference has a
// name.

#include <map>
#include <span>
#include <string>
#include <vector>

#include "base/checksum.h"
#include "env/task_runner.h"
#include "graph/read/view.h"
#include "tools/import/row_parser.h"

namespace graft::tools {

class GraphDigest {
 public:
  GraphDigest() = default;
  // Row::start is a node's id, and with Row::end a relationship's ends: all as the source numbers its nodes.
  GraphDigest(graph::EntityKind entity, const ImportBatch& batch);
  // source_ids: by the view's ids of nodes.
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
  std::map<std::string, Part> parts_;  // by their descriptions
};

}  // namespace graft::tools
