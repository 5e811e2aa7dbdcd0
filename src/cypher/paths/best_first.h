#pragma once

// Finds the best path of each class by Dijkstra's method. A label is a walk. It is dropped if another label at the same
// node and place is no worse in any ordered fold, equal in all other folds, and has used no more of an upper bound.
//
// The best walk is a bound for all trails, so it is the answer if it is a trail itself. If it is not, the search runs
// again for that class, and this time remembers the use of the relationships that the walk has repeated. This is the
// decremental state-space relaxation of Righini and Salani.

#include <absl/container/flat_hash_map.h>
#include <absl/container/flat_hash_set.h>

#include <vector>

#include "cypher/paths/state_space.h"

namespace graft::cypher {

class BestFirst {
 public:
  // max_remembered: the most relationships, at most 64. round_trips: see PathSelection.
  BestFirst(StateSpace* space, uint32_t max_remembered, bool round_trips);
  // Returns true when the answer is known, or false if SearchContext::work has reached `until`. Throws NoSummary.
  bool run(uint64_t until);
  void write_rows(SummaryRows* out);
  void trace(uint32_t witness, Route* route) const;
  size_t state_count() const { return labels_.size(); }

 private:
  struct Label {
    ProductState state;
    uint64_t used = 0;  // a bit for each remembered relationship
    uint32_t parent = kNoIndex;
    uint32_t arc = kNoIndex;    // kNoIndex: the end of a segment, or the origin
    uint32_t rival = kNoIndex;  // the next label with the same key
    bool is_dominated = false;
    bool is_trail = true;  // known once the label has left the queue
  };
  struct Queued {
    graph::Value priority;
    uint32_t label;
  };
  struct Class {
    uint32_t best = kNoIndex;  // in the present run, unless it is settled
    bool is_settled = false;
  };
  using Key = std::pair<graph::NodeId, uint32_t>;

  const graph::Value* values_of(uint32_t label) const { return values_.data() + label * folds_.size(); }
  bool comes_later(const Queued& a, const Queued& b) const;
  void begin_run();
  bool end_run();
  void expand(uint32_t label);
  uint32_t key_of_place(const Place& place);
  void offer(const Label& label, uint32_t place_key);
  bool dominates(const Label& a, const graph::Value* a_values, const Label& b, const graph::Value* b_values) const;
  bool repeats_last_arc(uint32_t label);
  void reach_end(uint32_t label);
  bool may_stop_at_first_end() const;
  void remember_repetitions(uint32_t label);

  StateSpace& space_;
  const PathSummary& summary_;
  const uint32_t max_remembered_;
  const bool round_trips_;
  std::vector<uint32_t> folds_;            // all of them
  std::vector<uint32_t> ordered_, exact_;  // the objective is the first ordered fold
  std::vector<Label> labels_;              // of all runs
  std::vector<graph::Value> values_;       // by label and fold
  std::vector<graph::Value> candidate_;    // the values of the label that is being offered
  std::vector<Queued> queue_;              // a heap
  absl::flat_hash_map<Key, uint32_t> first_rivals_;
  absl::flat_hash_set<uint64_t> expanded_resources_;
  absl::flat_hash_map<uint64_t, uint64_t> remembered_;  // the bit of each relationship
  absl::flat_hash_map<Key, uint32_t> class_numbers_;
  std::vector<Class> classes_;
  uint32_t runs_ = 0;
  size_t unreached_ = 0;  // the classes that this run still has to reach, if it knows them
  bool may_stop_ = false;
};

}  // namespace graft::cypher
