#pragma once

// Checks, from a client's point of view, that writes make progress on a busy graph. A transaction of one statement must
// never get a conflict, and a transaction of several statements may get at most two.

#include <optional>
#include <string>

#include "sim/client/driver.h"

namespace graft::sim {

// Describes how the transaction was starved, or returns nullopt. `reservation_timeout` is the servers' setting.
std::optional<std::string> check_progress(size_t statements, const Completion& completion,
                                          Duration reservation_timeout);

}  // namespace graft::sim
