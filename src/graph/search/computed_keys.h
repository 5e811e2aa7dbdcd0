#pragma once

// Indexes that compute their keys from one whole property: the value at a path into it (IndexKind::kInnerKey), or each
// item of the list at such a path (IndexKind::kItems). Writes, conflicts and privileges still concern the property.
//
// Such an index only finds candidates, on which a reader has to test its predicate. An entity whose property does not
// have the expected shape gets the single key irregular_key(), and is a candidate of every seek. So the parts of dates
// and points, and the errors of other values, need no second implementation here.

#include <cstdint>
#include <span>
#include <string>
#include <vector>

#include "graph/catalog/catalog.h"

namespace graft::graph {

inline bool has_computed_keys(IndexKind kind) { return kind == IndexKind::kInnerKey || kind == IndexKind::kItems; }

// The keys that lead into the property. Empty for all other kinds of index.
std::vector<std::string> inner_path_of(const IndexDefinition& index);
void set_inner_path(std::span<const std::string> path, IndexDefinition* index);

// NaN, which no comparison can ask for.
Value irregular_key();

// The encoded keys for a value of the index's property, sorted and distinct.
std::vector<std::string> computed_keys(const IndexDefinition& index, const Value& property);

// The keys that an entity loses and gains when that property changes, each sorted and distinct.
struct ChangedKeys {
  std::vector<std::string> removed, added;
};
ChangedKeys changed_keys(const IndexDefinition& index, const Value& before, const Value& after);

}  // namespace graft::graph
