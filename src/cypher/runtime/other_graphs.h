#pragma once

// The server's service to the parts of a statement that read another database, or the past (see GraphPart).

#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "cypher/runtime/execution.h"

namespace graft::cypher {

// What the server has to know of a statement's parts before they run.
struct PartGraphs {
  bool needs_latest = false;                 // a part names a moment, or may read a database with linearizable reads
  std::optional<std::string> other_present;  // describes a part that may read the present of another database
};

struct OpenedGraph {
  std::shared_ptr<const graph::GraphView> view;  // a version, as the user may see it
  ExecutionOptions options;                      // with the user's rights in that database, and with its limits
  std::shared_ptr<const void> admission;         // counts as a transaction there, and owns what the options point to
};

// All runs of a statement share this object, and so read the same states. One thread at a time.
class OtherGraphs {
 public:
  virtual ~OtherGraphs() = default;
  // `name` may be "name@moment". The `now` of the first call fixes all relative moments. May take long, and fails if
  // the user could not run a read in that database.
  virtual Result<OpenedGraph> open(std::string_view name, env::Duration now) = 0;
};

}  // namespace graft::cypher
