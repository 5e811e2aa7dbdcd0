#pragma once

// A large change set reaches the log in parts: each part is a small change set that only stores the part's bytes, in
// pages that are otherwise unread; a last one makes the joined parts take effect. So parts are in checkpoints and
// snapshots like everything else, and no log entry is large. All these change sets are applied by
// GraphTransaction::replay.

#include <cstdint>
#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include "graph/value/ids.h"
#include "storage/store.h"

namespace graft::graph {

class ChangeReader;

// Numbers of large transactions are never reused; those of later terms are greater.
using StagedId = uint64_t;
inline constexpr uint64_t kMaxStagedId = (uint64_t{1} << 47) - 1;
inline constexpr uint64_t kMaxStagedParts = 1 << 16;

// Where the parts are stored, in their database's root: page id << 16 | part. Separate from the tables of layout.h, and
// not in the state sums.
inline constexpr storage::TableId kStagedTable = 3;

struct StagedChanges {
  StagedId id = 0;
  uint64_t parts = 0;
  uint64_t bytes = 0;  // of all parts
};

std::string stage_part(StagedId id, uint64_t part, std::string_view bytes);
bool is_part_of(StagedId id, std::string_view change_set);
// A change set that makes the parts take effect and removes them. With `check`: kConflict when one is missing.
std::string apply_staged(const StagedChanges& staged);
// A change set that removes any parts of the transactions in [from, to).
std::string drop_staged(StagedId from, StagedId to);
// Calls `read_changes` once for each part. Each call has to read as many changes as the reader has.
Status read_staged(const storage::PageReader& version, const StagedChanges& staged,
                   const std::function<Status(ChangeReader*)>& read_changes);
// Whether a transaction before `to` has parts in this version.
bool has_staged(const storage::PageReader& version, StagedId to);
std::vector<DatabaseNo> databases_with_staged(const storage::VersionRef& version, StagedId to);

}  // namespace graft::graph
