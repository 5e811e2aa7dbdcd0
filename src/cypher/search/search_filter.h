#pragma once

// The WHERE inside SEARCH: tests of an entity's properties against values, all of which have to be true.

#include <absl/container/flat_hash_set.h>

#include <cstdint>
#include <vector>

#include "graph/read/view.h"
#include "graph/value/value.h"

namespace graft::cypher {

enum class PropertyTest : uint8_t {
  kEqual,
  kNotEqual,
  kLess,
  kLessEqual,
  kGreater,
  kGreaterEqual,
  kIn,
  kIsNull,
  kIsNotNull,
};

class SearchFilter {
 public:
  // tests: a list of [name of the key, PropertyTest as an integer, value]. Throws QueryError if a key is no filter key
  // of the index.
  SearchFilter(const graph::GraphView& view, const graph::IndexDefinition& index, const graph::Value& tests);

  bool passes(uint64_t id) const;

 private:
  struct Hash {
    size_t operator()(const graph::Value& v) const { return graph::hash_equivalent(v); }
  };
  struct Equal {
    bool operator()(const graph::Value& a, const graph::Value& b) const { return graph::equivalent(a, b); }
  };
  struct Condition {
    graph::PropertyKeyId key;
    PropertyTest test;
    graph::Value value;
    absl::flat_hash_set<graph::Value, Hash, Equal> items;  // kIn

    bool holds_for(const graph::Value& property) const;
  };

  const graph::GraphView& view_;
  graph::EntityKind entity_;
  std::vector<Condition> conditions_;
};

}  // namespace graft::cypher
