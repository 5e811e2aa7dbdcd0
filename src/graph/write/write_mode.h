#pragma once

#include <cstdint>

namespace graft::graph {

// What a transaction does for each change, besides writing the pages.
//
//   mode                checks rules  change set and write set  undo log
//   kChecked            yes           yes                       for rollbacks and the history
//   kReplayWithHistory  no            no                        only for the history
//   kReplay             no            no                        no
//
// Statements and the lane's replay of a transaction are kChecked. The other modes apply committed changes, which cannot
// be rolled back: after an error, the fork must be discarded.
enum class WriteMode : uint8_t { kChecked, kReplayWithHistory, kReplay };

constexpr bool keeps_undo_log(WriteMode mode) { return mode != WriteMode::kReplay; }

}  // namespace graft::graph
