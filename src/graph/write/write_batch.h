#pragma once

// Buffers a fork's changes to adjacency lists, indexes and counts (pending_writes.h), and writes them in page order.

#include <span>
#include <string>
#include <vector>

#include <absl/container/flat_hash_set.h>
#include <absl/container/inlined_vector.h>

#include "graph/pages/adjacency_writer.h"
#include "graph/read/open_graph.h"
#include "graph/read/pending_writes.h"

namespace graft::graph {

class GraphWriter;

class WriteBatch final : public PendingWrites {
 public:
  // The most buffered changes of relationships, and of each index. Larger batches touch fewer pages per change, but
  // take more memory, and a flush cannot be interrupted.
  static constexpr size_t kMaxChanges = 1 << 15;

  WriteBatch(OpenGraph* graph, const GraphWriter* writer) : graph_(*graph), writer_(*writer) {}
  WriteBatch(const WriteBatch&) = delete;
  WriteBatch& operator=(const WriteBatch&) = delete;
  ~WriteBatch() = default;

  void change_relationship(RelationshipId id, TypeId type, NodeId start, NodeId end, int32_t sign);
  // `values` holds the encoded key values, and `ends` their end offsets. Adding an existing entry or erasing a missing
  // entry has no effect.
  void change_index(IndexId index, std::string_view values, std::span<const size_t> ends, uint64_t id, bool add);
  void change_count(LocalTable table, storage::PageNo page, uint32_t place, int64_t change);

  void write_all() override;
  void write_counts() override;
  void write_adjacency() override;
  void write_adjacency_of(NodeId node) override;
  void write_adjacency_between(NodeId a, NodeId b) override;
  void write_index(IndexId index) override;
  void write_index_entries(IndexId index, std::string_view values) override;

 private:
  // Hashes of the nodes or keys that have buffered changes, for deciding whether a read needs a flush. Filled lazily,
  // since a replay never needs them. A hash collision only causes an early flush.
  struct Concerned {
    absl::flat_hash_set<uint64_t> hashes;
    size_t covered = 0;  // how many buffered items have been hashed
  };
  struct IndexChanges {
    struct Change {
      uint64_t head;
      uint32_t begin;  // in `keys`
      uint16_t size;
      bool add;
    };
    struct Prefix {
      uint32_t begin, size;
    };
    IndexId index;
    std::string keys;
    std::vector<Change> changes;
    std::vector<Prefix> prefixes;
    Concerned values;
  };
  struct Count {
    LocalTable table;
    uint32_t place;
    storage::PageNo page;
    int64_t change;
  };

  void write_direction(Direction direction);
  IndexChanges* changes_of(IndexId index);
  void write(IndexChanges* pending);

  OpenGraph& graph_;
  const GraphWriter& writer_;
  std::vector<AdjacencyChange> relationships_;  // each as an entry in its start node's adjacency list
  Concerned nodes_, pairs_;
  std::vector<IndexChanges> indexes_;
  absl::InlinedVector<Count, 8> counts_;
};

}  // namespace graft::graph
