#pragma once

// From format 10 on, the origin of a commit that contains an undo ends with a mark. The undo of a selection needs it to
// tell a change that was undone from one that was overwritten with the old value.

#include "graph/history/commit_header.h"

namespace graft::graph {

void encode_header(const CommitHeader& header, bool is_undo, std::string* out);
bool has_undo_mark(std::string_view origin);

}  // namespace graft::graph
