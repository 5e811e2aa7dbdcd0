#pragma once

#include <cstdint>

namespace graft::graph {

// How a database takes over the graph of another root. The numbers are part of the replicated format.
enum class GraphExchange : uint8_t {
  kRestore,           // the database keeps its own history table, and the history window is emptied
  kRecordedShadow,    // the database also takes the shadow's history, which includes this commit's record
  kUnrecordedShadow,  // the database also takes the shadow's history, and the history window is emptied
  kRewrite,           // from format 6 on: the graphs have the same data, so the history stays and no txId is taken
};

constexpr bool exchanges_history(GraphExchange how) {
  return how == GraphExchange::kRecordedShadow || how == GraphExchange::kUnrecordedShadow;
}

constexpr bool ends_history_window(GraphExchange how) {
  return how == GraphExchange::kRestore || how == GraphExchange::kUnrecordedShadow;
}

}  // namespace graft::graph
