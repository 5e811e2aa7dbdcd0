#pragma once

// Detects whether a text file holds a table or a whole graph, and in which format. Thread-safe.

#include <cstdint>
#include <string_view>

namespace graft::tools {

struct GraphFormat {
  enum class Kind : uint8_t { kGraphml, kGexf, kApocJson, kApocTable, kJsonDocument, kCypher, kForeign };
  Kind kind;
  const char* name;    // completes the message "FILE is ..."
  const char* remedy;  // for a file that was given as a table, or that cannot be read at all
};

// Recognises a format from the beginning of a file. Returns null if no graph format matches.
const GraphFormat* find_graph_format(std::string_view start);

}  // namespace graft::tools
