#pragma once

// Selects the index terms that match a prefix, wildcard, range, regular expression or fuzzy word of a full-text query.

#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include "cypher/runtime/query_context.h"
#include "cypher/search/text_query.h"
#include "graph/search/text_analyzer.h"

namespace graft::cypher {

struct TermPattern {
  std::string from;                              // no smaller term matches
  std::function<bool(std::string_view)> passed;  // whether neither this term nor a greater one matches
  // Returns a negative number if the term does not match. A match gives 1, or for a fuzzy word its similarity, up to 1.
  std::function<float(std::string_view)> weight;
};

// Returns one pattern for each spelling that the analyzer's terms may have, or no pattern if the query is of another
// kind. Throws QueryError.
std::vector<TermPattern> term_patterns(QueryContext& context, const TextQuery& query,
                                       const graph::TextAnalyzer& analyzer);

}  // namespace graft::cypher
