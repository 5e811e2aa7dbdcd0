#pragma once

// Changes that a transaction has made, but not yet written to their pages: adjacency entries with their degrees,
// entries of range, text and point indexes, and counts. They are gathered, sorted, and merged into each page at once
// (write/write_batch.h). A transaction that is replayed elsewhere, or rolled back, may never write them.
//
//   P1  Before reading such a page of an open fork, a reader must flush the changes that could affect its answer.
//   P2  A reader that keeps pointers into adjacency pages (a NeighbourCursor) must flush all adjacency changes. Then
//       only the transaction's next change can make another read move those pages.

#include <string_view>

#include "graph/value/ids.h"

namespace graft::graph {

class PendingWrites {
 public:
  virtual void write_all() = 0;
  virtual void write_counts() = 0;
  virtual void write_adjacency() = 0;
  virtual void write_adjacency_of(NodeId node) = 0;
  virtual void write_adjacency_between(NodeId a, NodeId b) = 0;  // in either direction
  virtual void write_index(IndexId index) = 0;
  // values: the encoded values of the index's first keys.
  virtual void write_index_entries(IndexId index, std::string_view values) = 0;

 protected:
  ~PendingWrites() = default;
};

}  // namespace graft::graph
