#pragma once

#include <span>
#include <string_view>

namespace graft::graph {

// Returns the sorted stop words of the Lucene analyzer with this name, or no words if it has no list of its own.
// cmake/stop_words.py generates the implementation.
std::span<const std::string_view> lucene_stop_words(std::string_view analyzer);

}  // namespace graft::graph
