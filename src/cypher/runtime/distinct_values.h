#pragma once

#include <absl/container/flat_hash_set.h>

#include <cstdint>

#include "graph/value/made_entities.h"
#include "graph/value/value.h"

namespace graft::cypher {

// The values that DISTINCT has passed; equality is Cypher's equivalence.
class DistinctValues {
 public:
  // False: there was an equivalent one. May throw when the statement has to end.
  bool insert(const graph::Value& v) {
    if (v.type() == graph::ValueType::kNode) return nodes_.insert(graph::entity_id(v)).second;
    return others_.insert(Hashed{v, hash_equivalent(v)}).second;
  }
  bool contains(const graph::Value& v) const {
    if (v.type() == graph::ValueType::kNode) return nodes_.contains(graph::entity_id(v));
    return !others_.empty() && others_.contains(Hashed{v, hash_equivalent(v)});
  }

 private:
  // Hashing may throw, so it is done before the table is touched.
  struct Hashed {
    graph::Value value;
    uint64_t hash;
  };
  struct HashOf {
    size_t operator()(const Hashed& v) const { return v.hash; }
  };
  struct Equivalent {
    bool operator()(const Hashed& a, const Hashed& b) const { return a.hash == b.hash && equivalent(a.value, b.value); }
  };

  absl::flat_hash_set<graph::NodeId> nodes_;  // the most frequent ones, kept as ids
  absl::flat_hash_set<Hashed, HashOf, Equivalent> others_;
};

}  // namespace graft::cypher
