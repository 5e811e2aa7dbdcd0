#pragma once

// The internal procedures that analysis lowers SEARCH to (semantic/analyze_search.cc). Both take the index's name,
// whether it is for nodes, what to search for, an analyzer or null, SKIP and LIMIT. Both yield an entity and its score.

#include <memory>
#include <span>
#include <vector>

#include "cypher/procedures/registry.h"
#include "cypher/search/nearest_vectors.h"

namespace graft::cypher {

inline constexpr const char* kVectorSearchProcedure = "SEARCH VECTOR INDEX";
inline constexpr const char* kFulltextSearchProcedure = "SEARCH FULLTEXT INDEX";

// What these procedures return, unless there is nothing to search for. Its own rows are the hits without a filter. The
// other methods serve executor/filtered_search.h instead, and return hits with the best first. All may throw.
class OpenSearch : public ProcedureRows {
 public:
  bool next(std::vector<graph::Value>* row) final;

  const graph::IndexDefinition& index() const { return index_; }
  size_t wanted() const;  // SKIP plus LIMIT; above 0
  // Call first. A read in a transaction may change pages, since it writes the changes that are still pending.
  virtual void allow_other_reads() {}
  // The depth to give best() in place of n. Returns 0 if best_among() is the faster way by then.
  virtual size_t depth_for(size_t n) const = 0;
  // How many entities each call of best() has to score one by one.
  virtual uint64_t entities_scanned() const { return 0; }
  // How many hits a search of the depth n finds reliably.
  virtual size_t reliable_hits(size_t n) const { return n; }
  // Returns fewer than reliable_hits(n) only if there are no more.
  virtual std::vector<VectorHit> best(size_t n) = 0;
  // The wanted() best hits among entities that have one of the index's labels or types. The ids ascend.
  virtual std::vector<VectorHit> best_among(std::span<const uint64_t> ids) = 0;
  // Applies SKIP and LIMIT.
  std::unique_ptr<ProcedureRows> rows_of(const std::vector<VectorHit>& hits) const;

 protected:
  OpenSearch(const ProcedureCall& call, graph::IndexKind kind);
  virtual std::unique_ptr<ProcedureRows> unfiltered_rows() = 0;

  QueryContext& context_;
  const graph::IndexDefinition& index_;
  const size_t skip_, limit_;

 private:
  std::unique_ptr<ProcedureRows> rows_;
};

void add_search_clause_procedures(ProcedureRegistry& registry, const std::shared_ptr<VectorIndexes>& indexes);

}  // namespace graft::cypher
