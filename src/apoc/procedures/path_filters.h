#pragma once

// The filters of apoc.path.*: which relationships a path may follow, and what its nodes' labels mean for it. Each is a
// sequence of filters, one for each step, that repeats.

#include <string>
#include <vector>

#include "graph/read/view.h"

namespace graft::cypher {

// What a filter says about a path.
struct PathVerdict {
  bool include = true;  // it is returned
  bool extend = true;   // longer paths may begin with it
};

// KNOWS> | <LIKES | OWNS | >; empty: all.
class RelationshipFilter {
 public:
  struct Hop {
    graph::RelationshipId relationship;
    graph::NodeId node;
    auto operator<=>(const Hop&) const = default;
  };
  RelationshipFilter(const graph::Catalog& catalog, std::string_view text);
  std::vector<Hop> hops(const graph::GraphView& view, graph::NodeId from) const;

 private:
  struct Choice {
    graph::Direction direction;
    std::vector<graph::TypeId> type;  // empty: any
  };
  std::vector<Choice> choices_;
};

// +Allowed | -Denied | /Terminator | >End, where each is a label, several (A:B) or *.
class LabelFilter {
 public:
  LabelFilter(const graph::Catalog& catalog, std::string_view text);
  bool has_ends() const { return !terminators_.empty() || !ends_.empty(); }
  // ends_only: some filter of the sequence has_ends(). too_short: the path is below minLevel.
  PathVerdict judge(const graph::GraphView& view, graph::NodeId node, bool ends_only, bool too_short) const;

 private:
  using Alternatives = std::vector<std::vector<graph::LabelId>>;  // a node has all labels of one of them
  Alternatives allowed_, denied_, terminators_, ends_;
};

// The parts between the separators, without white space around them.
std::vector<std::string_view> filter_parts(std::string_view text, char separator);

}  // namespace graft::cypher
