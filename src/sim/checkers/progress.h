#pragma once

// Writes make progress on a busy graph: a transaction of one statement never gets a conflict, and one of several gets
// at most two. Judged from what its client saw.

#include <optional>
#include <string>

#include "sim/client/driver.h"

namespace graft::sim {

// Says how the transaction was starved, if it was. reservation_timeout: the servers'.
std::optional<std::string> check_progress(size_t statements, const Completion& completion,
                                          Duration reservation_timeout);

}  // namespace graft::sim
