#pragma once

// An index in memory that makes vector search fast. It is derived from the graph, belongs to the process and is not
// part of replicated state. It may be behind, ahead, incomplete or absent, since only the recall of an answer depends
// on it:
//
//   - for each block of 256 ids it knows the VectorBlock (count and sum) that it has indexed;
//   - a search uses its hits in blocks that have the same VectorBlock in the reader's version, and compares every
//     vector of all other blocks itself;
//   - if those are many, the search asks for a sync: the background role updates one block after another to `current`.

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <span>
#include <vector>

#include "base/mutex.h"
#include "cypher/search/vector_search.h"
#include "env/task_runner.h"
#include "graph/read/view.h"

namespace graft::cypher {

class VectorIndex;

// Thread-safe. Held by shared_ptr: its tasks keep it.
class VectorIndexes : public std::enable_shared_from_this<VectorIndexes> {
 public:
  // The newest version. Nothing: none can be read at present.
  using CurrentView = std::function<std::optional<graph::GraphView>()>;

  // background: a serial role. Vectors beyond the memory budget are not indexed but compared one by one.
  VectorIndexes(env::TaskRunner& background, CurrentView current, uint64_t memory_budget_bytes);
  ~VectorIndexes();

  std::vector<VectorHit> nearest(QueryContext& context, const graph::IndexDefinition& index,
                                 std::span<const float> query, size_t k);
  // The number of vectors in the derived index.
  size_t indexed(graph::IndexId index) const;

 private:
  std::shared_ptr<VectorIndex> find(graph::IndexId index) const;
  std::shared_ptr<VectorIndex> find_or_make(const graph::IndexDefinition& index);
  void request_sync(const graph::IndexDefinition& index);
  void post_sync(graph::IndexId index);
  // Updates one block. False: there is nothing more to do.
  bool sync_some(graph::IndexId index);
  uint64_t bytes() const;

  env::TaskRunner& background_;
  CurrentView current_;
  uint64_t budget_;
  bool complained_ = false;  // background only
  mutable Mutex mutex_;
  std::map<graph::IndexId, std::shared_ptr<VectorIndex>> indexes_ ABSL_GUARDED_BY(mutex_);
};

// The k nearest vectors in the statement's version. indexes may be null.
std::vector<VectorHit> nearest_vectors(QueryContext& context, VectorIndexes* indexes,
                                       const graph::IndexDefinition& index, std::span<const float> query, size_t k);

}  // namespace graft::cypher
