#pragma once

// The filters of apoc.path.*. A relationship filter chooses the relationships that a path may follow. A label filter
// decides whether a path is returned and extended. A traversal cycles through a sequence of filters, one for each step.

#include <string>
#include <vector>

#include "graph/read/view.h"

namespace graft::cypher {

// A filter's decision about a path.
struct PathVerdict {
  bool include = true;  // the path is returned
  bool extend = true;   // the traversal continues beyond the path
};

// A parsed relationshipFilter, such as "KNOWS>|<LIKES|OWNS|>". An empty filter allows all relationships.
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

// A parsed labelFilter, such as "+Allowed|-Denied|/Terminator|>End". Each name is a label, a combination (A:B) or *.
class LabelFilter {
 public:
  LabelFilter(const graph::Catalog& catalog, std::string_view text);
  bool has_ends() const { return !terminators_.empty() || !ends_.empty(); }
  // Set `ends_only` if any filter of the sequence has_ends(), and `too_short` if the path is shorter than minLevel.
  PathVerdict judge(const graph::GraphView& view, graph::NodeId node, bool ends_only, bool too_short) const;

 private:
  // A node matches if it has all labels of at least one alternative.
  using Alternatives = std::vector<std::vector<graph::LabelId>>;
  Alternatives allowed_, denied_, terminators_, ends_;
};

// The parts between the separators, without white space around them.
std::vector<std::string_view> filter_parts(std::string_view text, char separator);

}  // namespace graft::cypher
