#pragma once

// The OPTIONS of CREATE FULLTEXT INDEX and CREATE VECTOR INDEX, stored encoded in IndexDefinition::options.

#include <string>
#include <string_view>

#include "base/result.h"
#include "graph/catalog/catalog.h"
#include "graph/search/text_analyzer.h"
#include "graph/value/value.h"
#include "graph/value/vector.h"

namespace graft::graph {

enum class VectorSimilarity : uint8_t { kCosine, kEuclidean, kInnerProduct };

struct VectorOptions {
  uint32_t dimensions = 0;  // 0: any
  VectorSimilarity similarity = VectorSimilarity::kCosine;
  uint32_t links = 16, build_effort = 100;  // of the derived index: vector.hnsw.m and .ef_construction
  bool quantized = true;                    // the derived index may use 8 bits for a coordinate
  double search_expansion = 1;              // it examines at least this many candidates for each hit
  bool operator==(const VectorOptions&) const = default;
};

// Checks the given options (a map with indexConfig and indexProvider, or null) and returns them with missing settings
// at their defaults. kInvalidArgument names the setting and its valid values.
Result<Value> complete_options(IndexKind kind, const Value& written);
void set_options(const Value& complete, IndexDefinition* definition);
Value options_of(const IndexDefinition& definition);  // as returned by complete_options; null: none

// The analyzer of an index with completed options, or else the default one.
const TextAnalyzer& analyzer_of(const IndexDefinition& definition);
VectorOptions vector_options_of(const IndexDefinition& definition);

}  // namespace graft::graph
