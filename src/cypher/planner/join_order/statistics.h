#pragma once

// The counts of the graph on which the choice of a plan was based. They are kept with the plan: if one of them changes
// a lot, another plan may be better, and the statement is planned again.

#include <vector>

#include "graph/read/unrecorded_counts.h"

namespace graft::cypher {

struct CountUsed {
  enum class Kind : uint8_t { kNodes, kLabel, kRelationships, kType, kLabelAndType, kIndexEntries, kIndexDistinct };
  Kind kind = Kind::kNodes;
  uint32_t first = 0, second = 0;                            // label, type or index; of kLabelAndType label and type
  graph::Direction direction = graph::Direction::kOutgoing;  // of kLabelAndType
  uint64_t count = 0;                                        // then

  uint64_t now(const graph::GraphView& view) const;
};

// Whether the count has changed its order of magnitude.
bool changed_much(uint64_t then, uint64_t now);
bool still_hold(const std::vector<CountUsed>& counts, const graph::GraphView& view);

// Every relationship of the type has a node with the label at one of its ends, so the plan does not check that label.
// Unlike a count that has changed, a proof that fails makes the plan wrong.
struct LabelProof {
  graph::LabelId label = graph::kNoToken;
  graph::TypeId type = graph::kNoToken;
  graph::Direction end = graph::Direction::kOutgoing;  // kOutgoing: the start
  // The plan finds the type's relationships by a scan of the label, and so has to record a read of the whole type.
  bool replaces_type_scan = false;

  bool holds(const graph::GraphView& view) const {
    const graph::UnrecordedCounts counts(view);
    return counts.relationships(label, type, end) == counts.relationships(type);
  }
  bool operator==(const LabelProof&) const = default;
};

// The counts of a view, including data hidden from the user: only unrestricted counts are free. Records each one used.
class Statistics {
 public:
  explicit Statistics(const graph::GraphView& view) : view_(view.everything()) {}
  uint64_t node_count() const { return ask({CountUsed::Kind::kNodes}); }
  uint64_t node_count(graph::LabelId label) const { return ask({CountUsed::Kind::kLabel, label}); }
  uint64_t relationship_count() const { return ask({CountUsed::Kind::kRelationships}); }
  uint64_t relationship_count(graph::TypeId type) const { return ask({CountUsed::Kind::kType, type}); }
  uint64_t relationship_count(graph::LabelId label, graph::TypeId type, graph::Direction direction) const {
    return ask({CountUsed::Kind::kLabelAndType, label, type, direction});
  }
  uint64_t index_entries(graph::IndexId index) const { return ask({CountUsed::Kind::kIndexEntries, index}); }
  uint64_t index_distinct(graph::IndexId index) const { return ask({CountUsed::Kind::kIndexDistinct, index}); }
  const graph::GraphView& view() const { return view_; }  // not noted
  std::vector<CountUsed> take_used() { return std::move(used_); }

 private:
  uint64_t ask(CountUsed what) const;
  const graph::GraphView& view_;
  mutable std::vector<CountUsed> used_;  // each once
};

}  // namespace graft::cypher
