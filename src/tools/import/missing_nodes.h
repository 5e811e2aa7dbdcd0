#pragma once

#include <functional>

#include "tools/import/key_linker.h"

namespace graft::tools {

// For --create-nodes: collects the ids in relationships that match no node, and creates a node for each.
class MissingNodes {
 public:
  explicit MissingNodes(KeyLinker::Index& index) : index_(index) {}

  // `is_text`: the file declares the key as a string, though the key may look like a number.
  void see(const graph::Value& key, bool is_text);
  // Creates the nodes, with ids that are either all integers or all strings. `add` must set Row::node.
  Status create(const std::function<Status(ImportBatch*)>& add);

 private:
  KeyLinker::Index& index_;
  IdSpace seen_;
  graph::List keys_;
};

}  // namespace graft::tools
