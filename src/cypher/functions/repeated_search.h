#pragma once

// `x IN list` and `map[key]` on the same list or map, row after row: by hash from the second time on. The results are
// exactly those of `=`.

#include <absl/container/flat_hash_map.h>
#include <absl/container/flat_hash_set.h>

#include <map>
#include <memory>
#include <string_view>
#include <utility>
#include <vector>

#include "cypher/runtime/query_context.h"
#include "cypher/runtime/recent_values.h"
#include "graph/value/value.h"

namespace graft::cypher {

// The items of one list by hash.
class ItemSet {
 public:
  explicit ItemSet(QueryContext& context) : context_(context), memory_(context) {}
  void clear();
  // Adds the items that the list has gained since the last call.
  void follow(std::span<const graph::Value> list);
  // `item IN list` for the list that was followed: true, false or null.
  graph::Value contains(const graph::Value& item, std::span<const graph::Value> list);

 private:
  struct Hash {
    size_t operator()(const graph::Value& v) const {
      const uint64_t h = hash_equivalent(v);
      return h ^ h >> 32;
    }
  };
  struct Equal {
    bool operator()(const graph::Value& a, const graph::Value& b) const { return compare_equal(a, b) == 1; }
  };
  struct Equivalent {
    bool operator()(const graph::Value& a, const graph::Value& b) const { return equivalent(a, b); }
  };
  using Shape = std::vector<bool>;  // which items of a list are null
  using Blanked = absl::flat_hash_set<graph::Value, Hash, Equivalent>;

  void add(const graph::Value& item);
  bool may_equal_lists(const graph::Value& item);

  QueryContext& context_;
  MemoryAccount memory_;
  size_t followed_ = 0;
  bool has_null_ = false;
  absl::flat_hash_set<graph::Value, Hash, Equal> known_;  // without a null inside
  std::map<Shape, graph::List> lists_;                    // lists without a null deeper inside
  std::map<std::pair<Shape, Shape>, Blanked>
      blanked_;         // lists of the first shape, with null wherever one of the two has it
  graph::List others_;  // other values with a null inside
};

class ListSearch {
 public:
  explicit ListSearch(QueryContext& context) : context_(context) {}
  // `item IN list`. Throws kType if `list` is not a list.
  graph::Value contains(const graph::Value& item, const graph::Value& list);

 private:
  QueryContext& context_;
  RecentValues<std::unique_ptr<ItemSet>, 8> known_;
};

class MapSearch {
 public:
  // The entry, or null. `map` must be a map.
  graph::Value find(const graph::Value& map, std::string_view key);

 private:
  RecentValues<absl::flat_hash_map<std::string_view, const graph::Value*>, 2> known_;
};

}  // namespace graft::cypher
