#pragma once

#include "tools/follow/footprint.h"
#include "tools/follow/source.h"
#include "tools/follow/statements.h"

namespace graft::tools::follow {

struct Checkpoint {
  Lsn lsn = 0;               // the graph has all commits before this position
  SourceCommit last_commit;  // the last one that the current slot has sent, or zero
};

struct Position {
  std::string source;   // Source::identity(); empty if the graph has no position
  std::string options;  // a checksum of the user's mapping and options
  std::string slot;     // empty during the first load
  std::string skipped;  // the ids of the skipped schemas, tables and columns, separated by spaces
  Snapshot snapshot;    // of the last comparison; the graph also has its commits beyond the checkpoint
  Footprint footprint;
  Footprint retired;  // the dropped tables and foreign keys, whose names await their return
  Checkpoint checkpoint;
};

// Keeps the position as a node, which changes in the same transactions as the data. After any error, the outcome may be
// unknown, and only a new object can continue.
class PositionStore {
 public:
  using Work = std::function<Status(const RunStatement& run)>;

  // `token` identifies this object. Once another token is in the graph, this object can no longer commit.
  PositionStore(Client& graph, std::string token) : graph_(graph), token_(std::move(token)) {}

  Status claim();  // writes the token, and reads the position
  const Position& position() const { return position_; }
  bool exists() const { return !position_.source.empty(); }

  // These commit the work together with the new position. The work is repeated after a conflict.
  Status replace(Position next, const Work& work = {});
  Status advance(const Checkpoint& next, const Work& work);

 private:
  Status commit(graph::Map properties, const Checkpoint& next, const Work& work);

  Client& graph_;
  const std::string token_;
  Position position_;
};

// Returns the slot of the graph's position, or nothing if there is no position.
Result<std::optional<std::string>> stored_slot(Client& graph);
Status remove_position(Client& graph);

}  // namespace graft::tools::follow
