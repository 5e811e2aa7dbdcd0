#pragma once

// The neighbours of one node as a set, so that an intersection costs time in proportion to the shorter list. Marking a
// list in a bitmap takes one step per entry and makes lookups immediate. Searching an unmarked list takes a few steps
// per lookup. A list is therefore marked only once the lookups so far would have cost as much as marking.

#include <vector>

#include "cypher/executor/neighbour_lists.h"

namespace graft::cypher {

// The work that PROFILE may report. Restricted users get 0, because the count would reveal hidden relationships.
inline uint64_t visible_work(const QueryContext& context, uint64_t work) {
  return context.view().restriction() == nullptr ? work : 0;
}

class NeighbourSet {
 public:
  static constexpr uint64_t kSearchCost = 16;  // searching a list for a node costs as much as reading this many entries

  // With `reversed`, the edge is followed against its direction. *work counts the entries read and the searches.
  NeighbourSet(const ListReader& list, uint64_t* work, bool reversed = false)
      : list_(list), work_(*work), reversed_(reversed) {}

  // Chooses the node whose neighbours form the set, without reading them yet. kNoId has no neighbours.
  void open(graph::NodeId owner) {
    if (owner != owner_) reset(owner);
  }
  void forget() { reset(graph::kNoId); }  // the graph has changed
  graph::NodeId owner() const { return owner_; }

  // The number of relationships between the owner and the node.
  uint64_t count(graph::NodeId node) { return marked_ ? marks_.count(node) : count_unmarked(node); }
  // An upper bound on the number of distinct neighbours.
  uint64_t size() { return marked_ ? marks_.nodes().size() : length(); }
  // Announces `questions` calls of count(). Returns whether the list is now marked.
  bool expect(uint64_t questions) { return marked_ || pay(questions); }

  // Calls visit(node, Walked) for each relationship in the other list that leads into this set, in that list's order.
  template <class Visit>
  void meet(const ListReader& other, graph::NodeId from, Visit&& visit) {
    const uint64_t entries = size() == 0 ? 0 : other.rough_length(from, kSearchCost * size());
    if (entries == 0) return;
    if (entries > kSearchCost * size()) {
      for (const Walked& over : search_in(other, from)) visit(over.start == from ? over.end : over.start, over);
    } else if (expect(entries)) {
      scan(other, from, visit);
    } else {
      other.each(from, [&](const graph::NeighbourRun& run, graph::NodeId node, uint32_t i) {
        if (search(node) > 0) visit(node, walked_of(run, from, node, i));
      });
    }
  }

  // As meet(), but always reads the whole other list. Only after expect() was true.
  template <class Visit>
  [[gnu::always_inline]] void scan(const ListReader& other, graph::NodeId from, Visit&& visit) {
    graph::NeighbourCursor cursor;
    graph::NeighbourRun run;
    const auto met = [&](uint32_t i) __attribute__((noinline)) {  // keeps the loop tight
      const graph::NodeId node = run.neighbour(i);
      if (node == from && other.edge.direction == graph::Direction::kBoth &&
          run.direction == graph::Direction::kIncoming)
        return;  // a self-loop counts once
      visit(node, walked_of(run, from, node, i));
    };
    other.view().expand(from, other.edge.direction, other.ids(), &cursor);
    while (cursor.next(&run)) {
      work_ += run.count;
      if (run.wide) [[unlikely]] {
        each_marked(reinterpret_cast<const uint64_t*>(run.neighbours), run.count, met);
      } else {
        each_marked(reinterpret_cast<const uint32_t*>(run.neighbours), run.count, met);
      }
    }
  }

 private:
  static constexpr uint64_t kUnknown = ~uint64_t{0};

  template <class Id, class Met>
  [[gnu::always_inline]] void each_marked(const Id* ids, uint32_t count, const Met& met) const {
    const NodeMarks::Reader marks = marks_.reader();
    for (uint32_t i = 0; i < count; ++i) {
      if (marks.count(ids[i]) != 0) [[unlikely]]
        met(i);
    }
  }
  void reset(graph::NodeId owner) {
    owner_ = owner;
    marked_ = false;
    length_ = kUnknown;
    paid_ = 0;
  }
  graph::Direction direction() const {
    return reversed_ ? graph::reversed(list_.edge.direction) : list_.edge.direction;
  }
  uint64_t length();
  bool pay(uint64_t questions);
  void mark();
  uint64_t count_unmarked(graph::NodeId node);
  uint64_t search(graph::NodeId node);
  const std::vector<Walked>& search_in(const ListReader& other, graph::NodeId from);

  const ListReader& list_;
  uint64_t& work_;
  const bool reversed_;
  graph::NodeId owner_ = graph::kNoId;
  bool marked_ = false;
  uint64_t length_ = kUnknown, paid_ = 0;
  NodeMarks marks_;
  std::vector<graph::RelationshipId> between_;
  std::vector<Walked> found_;
};

}  // namespace graft::cypher
