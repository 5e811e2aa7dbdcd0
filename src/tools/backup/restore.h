#pragma once

#include <optional>
#include <string>

#include "backup/archive.h"
#include "tools/backup/seed_builder.h"

namespace graft::tools {

// An RFC 3339 time with its zone; the seconds may be left out.
std::optional<env::Duration> parse_zoned_time(const std::string& text);

// The moment to restore. With neither field, the latest one.
struct RestoreTarget {
  std::optional<env::Duration> time;
  std::optional<replication::Position> position;
};
// text: empty, a bookmark, or a time. kInvalidArgument.
Result<RestoreTarget> parse_restore_target(const std::string& text);

// Brings the builder to exactly the target, from the last backup before it and the archived log, and returns that
// backup's manifest. `files` has a backup, and is of the target's cluster. kNotFound: the repository cannot prove what
// the state was then; the message says why, and what can be restored instead.
Result<backup::Manifest> restore_moment(backup::Repository& repository, const backup::ClusterFiles& files,
                                        const RestoreTarget& target, SeedBuilder& builder);

}  // namespace graft::tools
