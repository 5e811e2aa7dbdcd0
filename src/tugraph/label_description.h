#pragma once

#include <string>
#include <utility>
#include <vector>

#include "graph/catalog/catalog.h"

namespace graft::cypher {

enum class Uniqueness : uint8_t { kNone, kInPair, kGlobal };

// A label as TuGraph's procedures describe it.
struct DescribedLabel {
  std::string name;
  graph::LabelSchema schema;                                // label_or_type is not set
  std::vector<std::pair<std::string, Uniqueness>> indexes;  // by field; without the primary key
};

// {"label": ..., "primary": ..., "type": "VERTEX", "properties": [{"name", "type", "optional", "index", "unique"}]},
// {"label": ..., "type": "EDGE", "constraints": [["a", "b"]], "properties": [...]}. Throws kArgument with what is
// wrong.
DescribedLabel parse_label_description(std::string_view json, graph::EntityKind entity);

// The range index on this field alone; null: there is none.
const graph::IndexDefinition* field_index(const graph::Catalog& catalog, const graph::LabelSchema& schema,
                                          std::string_view field);

// Of an index with these two flags. Throws kArgument if they do not go together.
Uniqueness uniqueness_of(bool unique, bool pair_unique, graph::EntityKind entity);

// [["person", "city"], ...]. Throws kArgument.
std::vector<std::pair<std::string, std::string>> parse_end_labels(std::string_view json);

}  // namespace graft::cypher
