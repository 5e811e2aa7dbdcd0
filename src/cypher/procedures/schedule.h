#pragma once

// The times of a job's schedule. The crate in cron/ reads the expression, and the zones are those of datetime().

#include <cstdint>

#include "base/result.h"
#include "graph/catalog/stored_statement.h"

namespace graft::cypher {

// The first time of the schedule after `after_ms`. Both count from 1970. Fails with kArgument if the expression or the
// zone is invalid, or if no time follows.
Result<uint64_t> next_scheduled_ms(const graph::Schedule& schedule, uint64_t after_ms);

}  // namespace graft::cypher
