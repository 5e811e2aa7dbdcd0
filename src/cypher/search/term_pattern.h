#pragma once

// The terms that a prefix, wildcard, range, regular expression or fuzzy word of a full-text query stands for.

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
  // Negative: the term does not match. Else its similarity to a fuzzy word, up to 1; for the other kinds 1.
  std::function<float(std::string_view)> weight;
};

// One for each spelling that the analyzer's terms may have. None for the other kinds of query. Throws QueryError.
std::vector<TermPattern> term_patterns(QueryContext& context, const TextQuery& query,
                                       const graph::TextAnalyzer& analyzer);

}  // namespace graft::cypher
