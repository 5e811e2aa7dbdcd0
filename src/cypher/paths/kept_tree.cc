#include "cypher/paths/kept_tree.h"

#include <algorithm>

namespace graft::cypher {

uint32_t KeptTree::find(graph::NodeId root, graph::NodeId end) {
  SearchContext& search = tree_.automaton().search();
  QueryContext& context = search.frame.context;
  if (root != root_ || context.graph_generation() != graph_generation_) {
    root_ = root;
    graph_generation_ = context.graph_generation();
    started_ = false;
    credit_ = 0;
  }
  if (!started_ && credit_ == 0) return BreadthFirst::kNone;
  std::vector<graph::RelationshipId> excluded = std::exchange(search.excluded, {});
  if (!std::exchange(started_, true)) tree_.start({root, {}});
  // The tree is only a cache, so it must not push the statement over its memory limit.
  const uint64_t most_visits = context.memory().budget() / (16 * sizeof(BreadthFirst::Visit));
  const uint64_t before = search.work;
  uint32_t visit = BreadthFirst::kNone;
  while ((visit = tree_.nearest_match(mirrored_, {end, {}})) == BreadthFirst::kNone && !tree_.exhausted() &&
         search.work - before < credit_ && tree_.size() < most_visits) {
    if (tree_.expand_next(credit_) != 0) break;  // a hub waits until enough credit has been saved
  }
  credit_ -= std::min(credit_, search.work - before);
  search.excluded = std::move(excluded);
  return visit;
}

}  // namespace graft::cypher
