#pragma once

#include <cstdint>

namespace graft::graph {

// How a database takes over the graph of another root. The numbers are part of the replicated format.
enum class GraphExchange : uint8_t {
  kRestore,           // it keeps its history, whose window ends
  kRecordedShadow,    // it takes the history too, which has the commit's record
  kUnrecordedShadow,  // it takes the history too, and the window ends
};

}  // namespace graft::graph
