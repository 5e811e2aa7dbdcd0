#pragma once

// One step of a multiway join: the candidates for its node, given the earlier bindings.

#include <vector>

#include "cypher/executor/multiway/counted_branch.h"
#include "cypher/executor/operator.h"

namespace graft::cypher {

class MultiwayLevel {
 public:
  MultiwayLevel(Executor& executor, const MultiwayStep& step, uint64_t* work);  // work: as for NeighbourSet
  void start();
  // Finds the candidates. advance() then binds the next one and returns how many matches it stands for; 0 at the end.
  void open(const MultiwayBindings& bindings);
  uint64_t advance(MultiwayBindings* bindings);
  Slot node() const { return step_.node; }
  const ListReader& last_edge() const { return edges_.back(); }

  // For callers that go through all candidates themselves.
  struct Candidate {
    graph::NodeId node;
    uint64_t times;
  };
  const std::vector<Candidate>& candidates() const { return candidates_; }
  void bind(size_t candidate, MultiwayBindings* bindings) const;
  void unbind(MultiwayBindings* bindings) const;

 private:
  void add(graph::NodeId node, const Walked& first, const MultiwayBindings& bindings);
  void join(size_t edge, graph::NodeId node, uint64_t times, const MultiwayBindings& bindings);
  bool walked_before(const ListReader& edge, graph::RelationshipId id, const MultiwayBindings& bindings) const;
  void filter(const MultiwayBindings& bindings);

  QueryContext& context_;
  const MultiwayStep& step_;
  std::vector<ListReader> edges_;
  StepSets sets_;
  StepLabels labels_;
  StepFilter filter_;
  std::vector<Walked> chosen_;  // by edge, for the candidate under construction
  std::vector<Candidate> candidates_;
  std::vector<Walked> walked_;  // edges_.size() per candidate
  size_t at_ = 0;
};

}  // namespace graft::cypher
