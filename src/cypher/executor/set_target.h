#pragma once

// The left side of an item of SET or REMOVE, without its last key: `u` in `u.name`, or `u.address` in `u.address.town`.
// Whether such a path leads to an entity or into a stored map is only known when a row reaches it.

#include <span>
#include <string>
#include <vector>

#include "cypher/expression/evaluator.h"

namespace graft::cypher {

class SetTarget {
 public:
  struct Place {
    graph::Value subject;              // the last entity on the path; without an entity, the path's value
    std::vector<graph::Value> keys{};  // from that entity on. The first one names a property
  };

  SetTarget(SubqueryFactory& subqueries, QueryContext& context, const Expr& target);
  Place find(const Frame& frame) const { return steps_.empty() ? Place{base_->eval(frame)} : follow_steps(frame); }
  Slot plain_slot() const { return steps_.empty() ? base_->plain_slot() : kNoSlot; }

 private:
  struct Step {
    graph::Value key;    // of `.key`
    EvaluatorPtr index;  // of `[index]`; null for a key
  };
  Place follow_steps(const Frame& frame) const;

  EvaluatorPtr base_;
  std::vector<Step> steps_;
};

// Returns a copy of a stored value in which the map at the end of the keys has got the entries. A null entry removes
// its key. Missing maps on the way are created if an entry needs them and `creates` is set. `property` is for messages.
graph::Value with_entries(const graph::Value& stored, std::span<const graph::Value> keys, const graph::Map& entries,
                          bool creates, const std::string& property);

}  // namespace graft::cypher
