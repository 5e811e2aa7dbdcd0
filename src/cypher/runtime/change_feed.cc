#include "cypher/runtime/change_feed.h"

#include "cypher/runtime/query_context.h"

namespace graft::cypher {

void ChangeFeed::restart() {
  ground_changes_ = context_.ground_changes();
  position_ = context_.transaction() == nullptr ? 0 : context_.transaction()->change_position();
}

const std::vector<graph::EntityChange>* ChangeFeed::next() {
  changes_.clear();
  const graph::GraphMutations* transaction = context_.transaction();
  const bool known = ground_changes_ == context_.ground_changes() &&
                     (transaction == nullptr || transaction->changes_since(position_, &changes_));
  restart();
  return known ? &changes_ : nullptr;
}

}  // namespace graft::cypher
