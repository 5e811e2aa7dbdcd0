#pragma once

#include <cstdint>

namespace graft::graph {

// How a database takes over the graph of another root. The numbers are part of the replicated format.
enum class GraphExchange : uint8_t {
  kRestore,           // the database keeps its own history table, and the history window is emptied
  kRecordedShadow,    // the database also takes the shadow's history, which includes this commit's record
  kUnrecordedShadow,  // the database also takes the shadow's history, and the history window is emptied
};

}  // namespace graft::graph
