#pragma once

// The entities that a PlanIndexSeek asks for, in the order of its index unless it has `any_order`. Where the index
// is not exact (a range includes only values that are comparable with its bounds), each entry is checked again.
// An index with computed keys returns candidates instead, each once, which a filter above has to test.

#include <memory>
#include <span>
#include <string>
#include <tuple>
#include <vector>

#include "cypher/expression/evaluator.h"
#include "cypher/plan/plan.h"
#include "graph/value/id_set.h"

namespace graft::cypher {

// Returns an equal value that a property can hold, or null. A stored list has only floats or only integers.
graph::Value storable_equal(const graph::Value& value);

class IndexReader {
 public:
  IndexReader(QueryContext& context, SubqueryFactory* subqueries, const PlanIndexSeek& seek);

  // Starts over, with the keys' values in this row. False: a key has failed, and the seek has to give up.
  bool open(const Frame& frame);
  // Reads at most `most` entries, and sets *ids to the matching entities. Returns the number read, or 0 at the end.
  size_t read(size_t most, std::vector<uint64_t>* ids);
  // After open(): how many values of the first key are sought.
  size_t seeks() const { return choices_.empty() ? 1 : choices_[0].size(); }

 private:
  struct Key {
    EvaluatorPtr lower, upper;
    std::vector<EvaluatorPtr> further, cursor;
  };
  struct Bound {
    graph::Value value;  // null: open
    bool inclusive = true;
  };
  // The entries of one combination of sought values, in a k-way merge.
  struct Run {
    std::unique_ptr<graph::NodeCursor> cursor;
    uint64_t id = graph::kNoId;  // the entity of the run's next entry
    std::string sort_key;
  };
  struct ComesLater {
    bool descending;
    bool operator()(const Run& a, const Run& b) const {
      const auto order = std::tie(a.sort_key, a.id) <=> std::tie(b.sort_key, b.id);
      return descending ? order < 0 : order > 0;
    }
  };

  // These return false if no entity can match.
  bool evaluate_keys(const Frame& frame);
  bool evaluate_values(size_t key, const Frame& frame);
  bool evaluate_bounds(const Frame& frame);
  void evaluate_cursor(const Frame& frame);
  bool has_bounds() const { return choices_.size() < keys_.size(); }
  bool index_holds_matches() const;

  void open_entities(bool failed);
  void open_candidates(bool may_match);
  void keep_rarest_value();
  size_t read_candidates(size_t most, std::vector<uint64_t>* ids);
  void open_runs();
  void advance_run(Run run);
  size_t read_merged(std::span<uint64_t> out);

  bool read_ahead_by_id();
  bool all_match(std::span<const uint64_t> entries) const;
  void open_next_cursor();
  bool has_fewer_entries_than_seeks() const;
  std::unique_ptr<graph::NodeCursor> all_with_prefix() const;
  std::unique_ptr<graph::NodeCursor> within_bounds() const;
  std::unique_ptr<graph::NodeCursor> between(const graph::List& prefix, const Bound& least,
                                             const Bound& greatest) const;
  std::unique_ptr<graph::NodeCursor> points_nearby() const;
  graph::Value stored_value_of(size_t key, uint64_t id) const;
  bool matches(size_t key, uint64_t id) const;

  QueryContext& context_;
  const PlanIndexSeek& seek_;
  const bool nodes_;
  bool defers_errors_ = false;  // see planner/rewrite/deferred_errors.h
  std::vector<Key> keys_;
  std::vector<graph::List> choices_;  // for each leading key with = or IN: its values, distinct and ascending
  std::vector<size_t> chosen_;        // the next combination, as indexes into choices_
  Bound lower_, upper_;               // the bounds of the first key that is not in choices_
  graph::List keyset_;                // the values of SeekKey::cursor, as far as they can be sought
  bool more_ = false;                 // further combinations remain to be sought
  graph::List prefix_;
  std::unique_ptr<graph::NodeCursor> cursor_;
  size_t exact_keys_ = 0;  // the number of leading keys that the cursor matches exactly
  // The cursor reads a range of numbers or times in their order, so the entries between two matches match too.
  bool sorted_by_word_ = false;
  bool merges_ = false;          // the entries come from runs_ instead of cursor_
  std::vector<Run> runs_;        // a heap
  uint64_t cursor_entries_ = 0;  // read from cursor_ so far
  std::vector<uint64_t> ahead_;  // entries of cursor_ in the order of their ids
  size_t next_ahead_ = 0;
  bool all_ahead_match_ = false;
  bool reads_candidates_ = false;
  graph::IdSet returned_;  // with reads_candidates_
};

}  // namespace graft::cypher
