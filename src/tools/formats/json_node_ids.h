#pragma once

#include <map>
#include <set>
#include <string>

#include "base/result.h"
#include "graph/value/value.h"

namespace graft::tools {

// The id key for files whose links refer to a node by its position in the list, as in D3 and NetworkX 1.
inline constexpr const char* kPositionKey = "@position";

// The links of a JSON graph refer to the nodes' `id`, or else to their `key`, or else to their position. Checks that
// convention against the values. Call see_end() for all links before the first call of see_node().
class JsonNodeIds {
 public:
  void see_end(const graph::Value& end);
  void see_node(const graph::Map& properties);
  // Fails if the convention does not fit the links, or if another key fits too and would join other nodes.
  Result<std::string> key() const;

 private:
  using Matches = std::map<std::string, int64_t>;  // maps a link's end to the position of the matching node

  std::set<std::string> ends_;  // a sample
  bool numeric_ends_ = true, has_ids_ = false, has_keys_ = false;
  double highest_end_ = 0;
  int64_t nodes_ = 0;
  std::map<std::string, Matches> matches_;  // by key
  std::set<std::string> repeating_keys_;
};

}  // namespace graft::tools
