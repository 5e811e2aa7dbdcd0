#pragma once

// Finds the nodes or relationships that may have a key (plan/key_lookup.h): by an index if the labels of this row have
// one, else by a KeyTable. The table is built once the operator has spent as much on reading entities one by one as the
// table costs, so the table at most doubles the work and is never built for a few rows.

#include <algorithm>
#include <map>
#include <memory>
#include <span>
#include <vector>

#include "cypher/executor/seek/index_reader.h"
#include "cypher/executor/seek/key_table.h"
#include "cypher/expression/evaluator.h"
#include "cypher/functions/entities.h"
#include "cypher/plan/key_lookup.h"

namespace graft::cypher {

// Returns candidates in portions, as a scan does. The list must outlive it.
class CandidateCursor final : public graph::NodeCursor {
 public:
  explicit CandidateCursor(std::span<const uint64_t> ids) : rest_(ids) {}
  size_t next(std::span<uint64_t> out) override {
    const size_t n = std::min(out.size(), rest_.size());
    std::copy_n(rest_.begin(), n, out.begin());
    rest_ = rest_.subspan(n);
    return n;
  }

 private:
  std::span<const uint64_t> rest_;
};

class EntityFinder {
 public:
  EntityFinder(QueryContext& context, SubqueryFactory* subqueries, graph::EntityKind entity, const EntityKey& key,
               uint64_t few);

  // Null if there is no lookup, or it has no key for this kind of entity.
  static std::unique_ptr<EntityFinder> make(QueryContext& context, SubqueryFactory* subqueries, const KeyLookup* lookup,
                                            graph::EntityKind entity);

  static constexpr uint64_t kWholeScan = ~uint64_t{0};
  // Returns distinct candidates that have all the labels or the type, valid until the next call. Returns null if the
  // caller should read the entities itself; `otherwise_read` is the number that the caller would read then.
  const std::vector<uint64_t>* find(const Frame& frame, uint64_t otherwise_read);
  // After find(), returns the rarest label or the relationship type, or kNoToken if there is neither.
  uint32_t rarest_name() const { return rarest_; }
  // After find(), also if it has returned null: no entity with the key has a smaller id.
  uint64_t least_id() const { return least_id_; }
  uint64_t tabled() const { return tabled_; }  // after find(): the number of entities read into a KeyTable

 private:
  struct Table {
    uint64_t read_without = 0;        // the number of entities that were scanned before the table was built
    std::unique_ptr<KeyTable> built;  // null until the table is built
  };
  enum class Key : uint8_t { kKnown, kUnknown, kMatchesNothing };

  Key evaluate(const Frame& frame);
  Key evaluate_names(const Frame& frame);
  uint64_t count_of(uint32_t name) const;
  const graph::IndexDefinition* best_index() const;
  bool find_in_index(const graph::IndexDefinition& index, uint64_t most);
  bool find_by_seek(uint64_t most);
  bool find_in_table(uint64_t otherwise_read, uint64_t most);
  bool has_all_names(uint64_t id) const;

  QueryContext& context_;
  const graph::EntityKind entity_;
  const EntityKey& key_;
  const uint64_t few_;
  std::vector<LateToken> static_names_, key_tokens_;
  std::vector<EvaluatorPtr> dynamic_names_, value_expressions_;
  std::unique_ptr<IndexReader> seek_;  // null if EntityKey::seek is null
  std::map<uint32_t, Table> tables_;   // by label or type

  // The next fields describe the current input row.
  std::vector<uint32_t> names_;
  uint32_t rarest_ = graph::kNoToken;
  uint64_t tabled_ = 0, least_id_ = 0;
  std::vector<graph::PropertyKeyId> keys_;
  std::vector<graph::Value> values_;
  std::vector<uint64_t> found_;
};

}  // namespace graft::cypher
