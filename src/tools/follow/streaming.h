#pragma once

#include "tools/follow/batch.h"
#include "tools/follow/position.h"

namespace graft::tools::follow {

// The state that lasts as long as the connections to both sides.
struct Session {
  Source& source;
  Client& graph;
  PositionStore& store;
  const std::string& scratch;
  Model model;
  std::set<std::string> misfits;  // the object ids of the tables with a change that the stream could not apply
};

// Reads the catalog into the session's model. Returns false instead if the stream cannot continue with the new model.
using RefreshModel = std::function<Result<bool>()>;

// Applies the slot's transactions from the stored position on, and prints the lag now and then. Returns at a misfit, or
// when `refresh` returns false.
Status stream_changes(Session& session, const RefreshModel& refresh);

// Adds the transactions to the batch that the snapshot has and the position lacks, and moves *position to the snapshot.
// Returns false at a new misfit.
Result<bool> read_up_to(Session& session, const Snapshot& snapshot, Position* position, Batch* batch);

}  // namespace graft::tools::follow
