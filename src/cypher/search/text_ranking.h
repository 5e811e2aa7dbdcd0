#pragma once

// Finds the best matches of a full-text query by block-max MaxScore (Ding and Suel, 2011), a window of ids at a time.
// Lists whose bounds add up to less than the k-th best score so far cannot make a winner by themselves. They are only
// probed, for those entities of the other lists that can still win. Whatever remains is scored like any match of an
// exhaustive search, so the sums are rounded alike.

#include <cstdint>
#include <optional>
#include <vector>

#include "cypher/runtime/query_context.h"
#include "cypher/search/score_list.h"

namespace graft::cypher {

// A list, or a sum of clauses: those of `must` in order, then those of `should`.
struct TextClause {
  std::optional<ScoreList> list;
  std::vector<TextClause> must, should, must_not;
  float boost = 1;  // multiplies the sum
};

// Calls visit for the lists of the clause and of all within it.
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

  uint64_t postings() const { return postings_; }  // at least as many as there are matches
  uint64_t scored() const { return scored_; }      // matches that best() has computed the score of

  // The k best matches, best first; equal scores in order of ids. Throws QueryError.
  std::vector<Scored> best(size_t k);
  void copy_blocks();  // from now on the index may change

 private:
  struct Weighted {
    const ScoreList* list;
    double weight;  // the product of the boosts around it
    double bound() const { return weight * list->bound(); }
  };
  void weigh(const TextClause& clause, double weight);
  void cut_windows();
  Scores candidates(float threshold);

  QueryContext& context_;
  MemoryAccount memory_;
  TextClause query_;
  std::vector<ScoreList*> lists_;
  std::vector<Weighted> scoring_;  // without the lists that exclude
  bool may_skip_ = true;
  std::vector<uint64_t> window_ends_;
  uint64_t postings_ = 0, scored_ = 0;
};

}  // namespace graft::cypher
