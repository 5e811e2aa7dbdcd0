#pragma once

// Searches in a version in which the index is still being built. A transaction cannot wait for the build, since its
// version does not change; so it reads the entities themselves, and gets the answer that the index would give.

#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "cypher/runtime/query_context.h"
#include "graph/search/fulltext.h"

namespace graft::cypher {

// Calls visit for each visible entity with one of the index's labels or types, once for each key of the index.
void scan_indexed_properties(QueryContext& context, const graph::IndexDefinition& index,
                             const std::function<void(uint64_t id, size_t field, const graph::Value& value)>& visit);

// Computes the postings of the wanted terms by scanning the entities. The postings count towards the statement's
// memory.
class ScannedPostings final : public graph::PostingSource {
 public:
  ScannedPostings(QueryContext& context, const graph::IndexDefinition& index,
                  const std::function<bool(std::string_view term)>& wanted);

  graph::FulltextStatistics statistics(uint8_t field) const override { return fields_[field].statistics; }
  void postings(uint8_t field, std::string_view term, bool positions,
                const std::function<bool(const graph::FulltextPosting&)>& visit) const override;
  void documents(uint8_t field, const std::function<bool(uint64_t id)>& visit) const override;
  void terms(uint8_t field, std::string_view from,
             const std::function<bool(std::string_view term)>& visit) const override;

 private:
  struct Field {
    graph::FulltextStatistics statistics;
    std::vector<uint64_t> documents;
    std::map<std::string, std::vector<graph::FulltextPosting>, std::less<>> postings;
  };
  MemoryAccount memory_;
  std::vector<Field> fields_;
};

}  // namespace graft::cypher
