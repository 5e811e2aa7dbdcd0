#pragma once

// Checks, from a client's point of view, that writes make progress on a busy graph. A transaction of one statement must
// never get a conflict, and a transaction of several statements must commit before its client gives up.

#include <optional>
#include <string>

#include "sim/client/driver.h"

namespace graft::sim {

// Describes how the transaction was starved, or returns nullopt. `reservation_timeout` is the servers' setting.
std::optional<std::string> check_progress(size_t statements, const Completion& completion,
                                          Duration reservation_timeout);

// The same statement, after work that no server keeps for a repetition: it draws too many random numbers. Like any long
// transaction, the statement's transaction can then reach a newer version only by a refresh.
inline std::string lengthened(const std::string& statement) {
  return "WITH [i IN range(0, 65536) WHERE rand() < 0] AS none WHERE none = [] " + statement;
}

}  // namespace graft::sim
