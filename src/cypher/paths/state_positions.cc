// The distinct nodes and relationships at given positions of all paths. Each value of a position costs one traversal of
// the states behind it, unless it is the last position and all paths are of one class.

#include <algorithm>

#include "cypher/paths/state_passes.h"

namespace graft::cypher {

namespace {

class PositionPass {
 public:
  PositionPass(StateSpace* space, const StateGraph& graph, SummaryRows* out)
      : space_(*space),
        graph_(graph),
        positions_(space->summary().positions),
        out_(*out),
        visits_(graph.states().size()) {}

  void run() {
    if (graph_.finals().empty()) return;
    const uint32_t origin = 0;
    visit_behind({&origin, 1});
  }

 private:
  struct Crossing {
    uint64_t id;
    uint32_t to;
  };

  // The node or relationship that a move puts at the position, or kNoId.
  uint64_t id_at(const PathPosition& position, uint32_t from, const StateGraph::Move& move) const {
    const ProductState& state = graph_.states()[from].at;
    const bool is_hop = move.arc != kNoIndex;
    if (position.kind == PathPosition::kElements) {
      const PathElements::Source source = position.elements.by_step[state.place.step];
      if (!is_hop || source == PathElements::kNothing) return graph::kNoId;
      const StateSpace::Arc& arc = space_.arc(move.arc);
      return element_of(source, state.node, arc.relationship, arc.to).word();
    }
    if (space_.automaton().step(state.place.step).segment_index != position.segment) return graph::kNoId;
    if (position.kind == PathPosition::kJunction) return is_hop ? graph::kNoId : state.node;
    return is_hop ? space_.arc(move.arc).relationship : graph::kNoId;
  }

  static graph::Value value_at(const PathPosition& position, uint64_t id) {
    const bool is_relationship = position.kind == PathPosition::kRelationship ||
                                 std::ranges::contains(position.elements.by_step, PathElements::kRelationship);
    return is_relationship ? graph::Value::relationship(id) : graph::Value::node(id);
  }

  // Visits each state that the starts lead to. follow(state, move) says whether to go on along a move.
  template <class Follow>
  void traverse(std::span<const uint32_t> starts, const Follow& follow) {
    ++visit_;
    reached_.clear();
    const auto reach = [&](uint32_t state) {
      if (std::exchange(visits_[state], visit_) != visit_) reached_.push_back(state);
    };
    for (const uint32_t state : starts) reach(state);
    for (size_t i = 0; i < reached_.size(); ++i) {
      WorkMeter::steps(1);
      for (const StateGraph::Move& move : graph_.moves_from(reached_[i])) {
        if (follow(reached_[i], move)) reach(move.to);
      }
    }
  }

  // The starts are the states right behind the positions that have their values.
  void visit_behind(std::span<const uint32_t> starts) {
    if (values_.size() == positions_.size()) {
      traverse(starts, [](uint32_t, const StateGraph::Move&) { return true; });
      for (const uint32_t state : reached_) {
        if (graph_.moves_from(state).empty()) write_row(state);
      }
      return;
    }
    const PathPosition& position = positions_[values_.size()];
    std::vector<Crossing> crossings;
    if (position.elements.with_origin) crossings.push_back({space_.origin(), 0});
    traverse(starts, [&](uint32_t state, const StateGraph::Move& move) {
      const uint64_t id = id_at(position, state, move);
      if (id != graph::kNoId) crossings.push_back({id, move.to});
      return id == graph::kNoId || position.kind == PathPosition::kElements;
    });
    values_.emplace_back();
    if (values_.size() == positions_.size() && graph_.finals().size() == 1) {
      for (const Crossing& crossing : crossings) {
        values_.back() = value_at(position, crossing.id);
        write_row(graph_.finals()[0]);
      }
    } else {
      visit_each_value(position, &crossings);
    }
    values_.pop_back();
  }

  void visit_each_value(const PathPosition& position, std::vector<Crossing>* crossings) {
    std::ranges::sort(*crossings, [](const Crossing& a, const Crossing& b) {
      WorkMeter::steps(1);
      return a.id < b.id;
    });
    std::vector<uint32_t> starts;
    for (size_t i = 0; i < crossings->size(); ++i) {
      starts.push_back((*crossings)[i].to);
      if (i + 1 < crossings->size() && (*crossings)[i + 1].id == (*crossings)[i].id) continue;
      values_.back() = value_at(position, (*crossings)[i].id);
      visit_behind(starts);
      starts.clear();
    }
  }

  void write_row(uint32_t final) {
    WorkMeter::steps(1);
    space_.add_row(&out_, graph_.states()[final].at.node, 1);
    graph_.append_fold_results(final, &out_.cells);
    for (const graph::Value& value : values_) out_.cells.push_back(value);
  }

  StateSpace& space_;
  const StateGraph& graph_;
  const std::vector<PathPosition>& positions_;
  SummaryRows& out_;
  std::vector<graph::Value> values_;  // of the first positions
  std::vector<uint64_t> visits_;      // by state: the last traversal that has reached it
  uint64_t visit_ = 0;
  std::vector<uint32_t> reached_;
};

}  // namespace

void write_positions(StateSpace* space, const StateGraph& graph, SummaryRows* out) {
  PositionPass(space, graph, out).run();
}

}  // namespace graft::cypher
