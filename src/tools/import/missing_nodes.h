#pragma once

#include <functional>

#include "tools/import/node_ids.h"

namespace graft::tools {

// For --create-nodes: collects the ends of relationships that no node has, and makes nodes of them.
class MissingNodes {
 public:
  explicit MissingNodes(NodeIds::Index& index) : index_(index) {}

  // is_text: the file declares it a string, though it may look like a number.
  void see(const graph::Value& key, bool is_text);
  // Their ids are all integers or all strings, as in a column. `add` sets Row::node.
  Status create(const std::function<Status(ImportBatch*)>& add);

 private:
  NodeIds::Index& index_;
  IdSpace seen_;
  graph::List keys_;
};

}  // namespace graft::tools
