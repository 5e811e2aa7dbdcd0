#pragma once

// Finds the best matches of a full-text query with block-max MaxScore (Ding and Suel, 2011), one window of ids at a
// time. If the upper bounds of some lists add up to less than the k-th best score so far, those lists alone cannot
// produce a hit. They are only probed for the candidates of the other lists. The surviving candidates are scored as in
// an exhaustive search, so both searches round their sums identically.

#include <cstdint>
#include <optional>
#include <span>
#include <vector>

#include "cypher/runtime/query_context.h"
#include "cypher/search/score_list.h"

namespace graft::cypher {

// A clause is either one ScoreList or a sum of clauses. The sum adds `must` in order, and then `should`.
struct TextClause {
  std::optional<ScoreList> list;
  std::vector<TextClause> must, should, must_not;
  float boost = 1;  // multiplies the sum
};

// Calls visit for every ScoreList in the clause and in its nested clauses.
template <class F>
void for_each_list(TextClause& clause, const F& visit) {
  if (clause.list) visit(*clause.list);
  for (std::vector<TextClause>* part : {&clause.must, &clause.should, &clause.must_not})
    for (TextClause& inner : *part) for_each_list(inner, visit);
}

class TextRanking {
 public:
  TextRanking(QueryContext& context, TextClause query);
  TextRanking(const TextRanking&) = delete;

  uint64_t postings() const { return postings_; }  // an upper bound of the number of matches
  uint64_t scored() const { return scored_; }      // matches that best() has computed the score of

  // The k best matches, best first; equal scores in order of ids. Throws QueryError.
  std::vector<Scored> best(size_t k);
  // The same among some entities, whose ids ascend.
  std::vector<Scored> best_among(std::span<const uint64_t> ids, size_t k);
  void copy_blocks();  // copies the postings, so that the index may change afterwards

 private:
  struct Weighted {
    const ScoreList* list;
    double weight;  // the product of the boosts of the enclosing clauses
    double bound() const { return weight * list->bound(); }
  };
  void weigh(const TextClause& clause, double weight);
  void cut_windows();
  Scores candidates(float threshold);

  QueryContext& context_;
  MemoryAccount memory_;
  TextClause query_;
  std::vector<ScoreList*> lists_;
  std::vector<Weighted> scoring_;  // omits the lists that only exclude matches
  bool may_skip_ = true;
  std::vector<uint64_t> window_ends_;
  uint64_t postings_ = 0, scored_ = 0;
};

}  // namespace graft::cypher
