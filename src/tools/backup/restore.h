#pragma once

#include <optional>
#include <string>

#include "backup/repository.h"
#include "tools/backup/seed_builder.h"

namespace graft::tools {

// The moment to restore. With neither field, the latest one.
struct RestoreTarget {
  std::optional<env::Duration> time;
  std::optional<replication::Position> position;
};
// text: empty, a bookmark, or an RFC 3339 time. kInvalidArgument.
Result<RestoreTarget> parse_restore_target(const std::string& text);

// Brings the builder to exactly the target, from the last backup before it and the archived log. kNotFound: the
// repository cannot prove what the state was then; the message names the nearest restorable moments.
Status restore_moment(backup::Repository& repository, const std::vector<backup::Moment>& backups,
                      const RestoreTarget& target, SeedBuilder& builder);

}  // namespace graft::tools
