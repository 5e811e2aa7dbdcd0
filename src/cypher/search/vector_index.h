#pragma once

// The derived indexes of a process (ADR 0024). A role of their own, the builder, loads or makes one for each vector
// index, brings it up to the newest version block by block, and saves it now and then. They are no part of the
// replicated state, and a search is right without them: see vector_search.h.

#include <atomic>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <vector>

#include "base/mutex.h"
#include "cypher/search/vector_files.h"
#include "env/clock.h"
#include "env/memory/memory_pool.h"
#include "env/processors.h"
#include "env/task_runner.h"
#include "graph/read/view.h"

namespace graft::cypher {

class DerivedIndex;
struct IndexedVectors;

// Valid as long as the view and the definition.
IndexedVectors indexed_vectors(const graph::GraphView& view, const graph::IndexDefinition& index);

// Thread-safe. Held by shared_ptr.
class VectorIndexes : public std::enable_shared_from_this<VectorIndexes> {
 public:
  static constexpr uint64_t kMinVectors = 256;  // fewer are compared one by one

  struct Services {
    env::TaskRunner& builder;  // a serial role
    const env::Clock& clock;
    // The newest version of each database. None: nothing can be read at present.
    std::function<std::vector<graph::GraphView>()> newest;
    VectorFiles files;
    uint64_t memory_bytes = 0;              // for all indexes; vectors beyond are compared one by one
    env::Processors* processors = nullptr;  // null: only the builder's thread works
    env::MemoryPool* pool = nullptr;        // is charged for them; may be null
  };
  explicit VectorIndexes(Services services);
  ~VectorIndexes();

  // From now on the builder looks for changes a few times a second.
  void start();
  // Makes it look at once.
  void wake();
  // Saves what is worth it. Only when the builder's role has been stopped.
  void save_at_stop();

  // Null: there is none yet.
  std::shared_ptr<const DerivedIndex> find(const graph::GraphView& view, graph::IndexId index) const;
  // Below 100 while searches of this member are slow because the builder is behind.
  double built_percent(const graph::GraphView& view, const graph::IndexDefinition& index) const;
  uint64_t bytes_of(graph::DatabaseNo database) const;

 private:
  struct Build;
  struct Published {
    std::shared_ptr<const DerivedIndex> index;
    bool out_of_memory = false;
    uint64_t bytes = 0;
  };

  // These are the builder's. True: there is more to do.
  void work();
  bool maintain(Build& build, const graph::GraphView& view, const graph::IndexDefinition& index);
  bool build_some(Build& build, const graph::GraphView& view, const graph::IndexDefinition& index);
  bool replace_if_worn(Build& build, const graph::GraphView& view, const graph::IndexDefinition& index);
  std::shared_ptr<DerivedIndex> make_empty(const graph::GraphView& view, const graph::IndexDefinition& index) const;
  bool catch_up(Build& build, DerivedIndex& derived, const graph::GraphView& view, const graph::IndexDefinition& index);
  void save_if_worth_it(Build& build);
  void forget_others(const std::vector<VectorIndexKey>& present);
  void publish(const Build& build);
  uint64_t used_bytes() const;
  uint64_t free_bytes() const;

  Services services_;
  env::MemoryShare memory_{services_.pool};                  // builder only
  std::atomic<bool> awake_ = false;                          // work() is posted
  std::map<VectorIndexKey, std::unique_ptr<Build>> builds_;  // builder only
  std::optional<env::Duration> next_sweep_;                  // builder only
  mutable Mutex mutex_;
  std::map<VectorIndexKey, Published> published_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace graft::cypher
