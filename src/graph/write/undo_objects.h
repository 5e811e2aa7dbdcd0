#pragma once

#include <string>

#include "graph/write/change_reader.h"
#include "graph/write/writer.h"

namespace graft::graph {

// Objects of the undo log, beside the old catalog.
struct DroppedGraph {
  GraphWriter::Dropped graph;
  std::string window;  // see end_window
};
struct ExchangedGraph {
  change::ExchangeGraph change;
  GraphWriter::Dropped before;
  std::string window;
};
struct OldSystemRecord {
  std::string key, value;
};

}  // namespace graft::graph
