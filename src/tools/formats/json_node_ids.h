#pragma once

#include <map>
#include <set>
#include <string>

#include "graph/value/value.h"

namespace graft::tools {

// The id key for files whose links refer to a node by its position in the list, as in D3 and NetworkX 1.
inline constexpr const char* kPositionKey = "@position";

// Infers the node property to which the links of a JSON graph refer, since the file does not declare that. Call
// see_end() for all links before the first call of see_node().
class JsonNodeIds {
 public:
  struct Choice {
    std::string key;
    std::string warning;  // empty unless another choice is plausible and would join other nodes
  };

  void see_end(const graph::Value& end);
  void see_node(const graph::Map& properties);
  Choice choose() const;

 private:
  using Matches = std::map<std::string, int64_t>;  // maps a link's end to the position of the matching node

  std::set<std::string> ends_;  // a sample
  bool numeric_ends_ = true, has_ids_ = false;
  double highest_end_ = 0;
  int64_t nodes_ = 0;
  std::map<std::string, Matches> matches_;  // by key
  std::set<std::string> repeating_keys_;
};

}  // namespace graft::tools
