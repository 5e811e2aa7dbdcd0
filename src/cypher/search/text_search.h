#pragma once

// Runs a full text query on an index. Scores are BM25 as Lucene computes it, with the exact statistics of the reader's
// version. Prefixes, wildcards, ranges and regular expressions score 1 per property.

#include <cstdint>
#include <memory>
#include <string_view>

#include "cypher/runtime/query_context.h"
#include "cypher/search/text_ranking.h"
#include "graph/catalog/catalog.h"
#include "graph/search/text_analyzer.h"

namespace graft::cypher {

// Reads what the query needs of the index. analyzer: for the words of the query; null: that of the index. Throws
// QueryError.
std::unique_ptr<TextRanking> search_text(QueryContext& context, const graph::IndexDefinition& index,
                                         std::string_view query, const graph::TextAnalyzer* analyzer);

}  // namespace graft::cypher
