#pragma once

// Rewrites a database's column pages and property indexes in their newest forms, in place and in short slices
// (ADR 0035). A slice is a change in the log, which each member applies to its own pages. A slice changes no value, so
// it conflicts with no transaction, and needs no rollback.
//
// A system record orders the repacking. The progress lies in a page of the graph, so a new leader continues at the same
// place, and a graph that replaces the database's content brings the progress of its own pages.

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "graph/read/view.h"
#include "graph/write/change_reader.h"
#include "storage/page_batch.h"

namespace graft::graph {

class GraphMutations;
class GraphTransaction;
class GraphWriter;

struct RepackStatus {
  enum class State : uint8_t { kRunning, kStopped, kFinished };
  State state;
  uint64_t started_ms;
  double percent;  // each column and each index has an equal share
};

// Does nothing if a repacking is running. Otherwise begins at the first column.
void start_repack(GraphMutations& transaction, uint64_t now_ms);
void stop_repack(GraphMutations& transaction, DatabaseNo database);
std::optional<RepackStatus> repack_status(const GraphView& view);  // nullopt if the graph has never been repacked
std::vector<DatabaseNo> databases_being_repacked(const GraphView& records);

// Returns nullopt unless a repacking is running. The slice's key points into a page of the view.
std::optional<change::RepackSlice> next_repack_slice(const GraphView& view);
// Adds the next slice to the transaction. Returns false if no further slice follows.
Result<bool> repack_next_slice(GraphTransaction& transaction);

bool ends_repack(const change::RepackSlice& slice);
void prefetch_repack_slice(const GraphView& view, const change::RepackSlice& slice, storage::PageBatch& batch);
void apply_repack_slice(GraphWriter& writer, const change::RepackSlice& slice);
void encode_repack_slice(const change::RepackSlice& slice, ByteWriter& out);

}  // namespace graft::graph
