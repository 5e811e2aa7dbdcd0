#pragma once

// What the best-first search and the state graph share for one input row: the relationships that have been read, with
// the inputs of all folds, the rules for moving on, and the account of their memory.

#include <absl/container/flat_hash_map.h>

#include <span>
#include <utility>
#include <vector>

#include "cypher/paths/path_summary.h"
#include "cypher/paths/sign_check.h"

namespace graft::cypher {

// Thrown if a mechanism cannot vouch for its answer, or has no room for its states. PathShortcuts catches it.
struct NoSummary {};

inline constexpr uint32_t kNoIndex = ~uint32_t{0};

// The rows of a summary. The cells of a row are the results of the folds, the measures and the positions, in the order
// of summary_slots().
struct SummaryRows {
  struct Row {
    graph::NodeId end = graph::kNoId;
    uint64_t weight = 1;
    uint32_t witness = kNoIndex;  // if set, the row is the path that the mechanism traces for it, and has no cells
    size_t first_cell = 0;
  };
  std::vector<Row> rows;
  std::vector<graph::Value> cells;
};
std::vector<Slot> summary_slots(const PathSummary& summary);

class StateSpace {
 public:
  struct Arc {
    graph::NodeId to;
    graph::RelationshipId relationship;
  };
  struct ArcRange {
    uint32_t begin = 0, end = 0;
  };
  using Folds = std::span<const uint32_t>;  // positions in PathSummary::folds; value i belongs to folds[i]

  // `goal` is kNoId if the end is open.
  StateSpace(PathAutomaton* automaton, const PathSummary& summary, graph::NodeId origin, graph::NodeId goal,
             uint64_t max_bytes);

  PathAutomaton& automaton() const { return automaton_; }
  const PathSummary& summary() const { return summary_; }
  graph::NodeId origin() const { return origin_; }
  graph::NodeId goal() const { return goal_; }

  // ---- Moves
  ArcRange arcs_from(const ProductState& state);  // the hops that the local conditions allow
  const Arc& arc(uint32_t index) const { return arcs_[index]; }
  size_t arc_count() const { return arcs_.size(); }
  // What a path may use only once: the arc's relationship, or its node if the pattern is acyclic.
  uint64_t resource_of(uint32_t index) const { return acyclic_ ? arcs_[index].to : arcs_[index].relationship; }
  // The rounds that decide what a path must still do, as opposed to what an upper bound lets it do.
  uint32_t required_rounds(const Place& place) const;
  Place after_hop(const Place& place) const;  // counts the rounds only as far as they matter
  bool may_end_segment(const ProductState& state) const;
  // The path that takes these arcs. kNoIndex stands for the end of a segment.
  void trace(std::span<const uint32_t> arcs_backward, Route* route) const;

  // ---- Folds. The methods that return bool return false if the path cannot match.
  const FoldSteps& steps(size_t fold) const { return folds_[fold].steps; }
  const InputRange& range(size_t fold) const { return folds_[fold].range; }
  const graph::Value* inputs(size_t fold, uint32_t arc) const {
    return inputs_.data() + arc * input_count_ + folds_[fold].first_input;
  }
  static constexpr uint32_t kOriginArc = 0;  // has the inputs for the origin as an element
  bool start(Folds folds, graph::Value* values) const;
  bool advance(Folds folds, uint32_t step, uint32_t arc, graph::Value* values) const;
  bool accepts(Folds folds, const graph::Value* values) const;
  // Negative if `a` is better than `b` in the given order. Both must have passed require_ordered().
  static int rank(Preference order, const graph::Value& a, const graph::Value& b) {
    if (a.type() != graph::ValueType::kInteger || b.type() != graph::ValueType::kInteger) return rank_any(order, a, b);
    const auto x = static_cast<int64_t>(a.word()), y = static_cast<int64_t>(b.word());
    return x == y ? 0 : (x < y) == (order == Preference::kLess) ? -1 : 1;
  }
  void require_ordered(size_t fold, const graph::Value& value) const;

  // ---- Keys. Equal sequences of a place and of values get equal numbers.
  uint32_t key_of(const Place& place) const {
    const uint64_t key = uint64_t{place.rounds} * (automaton_.step_count() + 1) + place.step;
    if (key >= kFirstValueKey) throw NoSummary();
    return static_cast<uint32_t>(key);
  }
  uint32_t key_with(uint32_t key, size_t fold, const graph::Value& value);

  // Counts memory for the statement. Throws NoSummary if it does not fit.
  void hold(size_t bytes) {
    held_ += bytes;
    if (held_ > allowed_) allow_more();
  }
  void count_work(uint64_t steps) {
    automaton_.search().work += steps;
    WorkMeter::steps(steps);
  }
  void add_row(SummaryRows* out, graph::NodeId end, uint64_t weight, uint32_t witness = kNoIndex);

 private:
  struct Fold {
    FoldSteps steps;
    InputReader reader;
    InputRange range;
    size_t first_input;
  };
  struct KeyPart {
    uint32_t prefix;
    graph::Value value;
    bool operator==(const KeyPart& other) const {
      return prefix == other.prefix && graph::identical(value, other.value);
    }
    template <class H>
    friend H AbslHashValue(H h, const KeyPart& part) {  // NOLINT(readability-identifier-naming): Abseil's name
      return H::combine(std::move(h), part.prefix,
                        part.value.fits_word() ? part.value.word() : graph::hash_equivalent(part.value));
    }
  };
  static constexpr uint32_t kFirstValueKey = uint32_t{1} << 31;
  static int rank_any(Preference order, const graph::Value& a, const graph::Value& b);
  bool have_same_arcs(uint32_t step, uint32_t other) const;
  ArcRange read_arcs(graph::NodeId node, uint32_t step);
  void read_inputs(size_t fold, PathElements::Source source, std::span<const uint64_t> ids, size_t first_arc);
  void allow_more();

  PathAutomaton& automaton_;
  const PathSummary& summary_;
  const graph::NodeId origin_, goal_;
  const bool acyclic_;
  const uint64_t max_bytes_;
  MemoryAccount memory_;
  size_t held_ = 0, allowed_ = 0;
  std::vector<Fold> folds_;
  std::vector<bool> is_total_only_;    // by fold
  size_t input_count_ = 0;             // of all folds together
  std::vector<uint32_t> first_alike_;  // by step: the first step with the same arcs
  std::vector<Arc> arcs_;
  std::vector<graph::Value> inputs_;                                          // by arc and input
  absl::flat_hash_map<std::pair<graph::NodeId, uint32_t>, ArcRange> ranges_;  // by node and step
  absl::flat_hash_map<KeyPart, uint32_t> keys_;
  std::vector<uint64_t> nodes_, relationships_, origins_;
};

}  // namespace graft::cypher
