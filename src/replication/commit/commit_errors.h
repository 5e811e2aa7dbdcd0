#pragma once

// Errors shared by several stages of the commit path. Each of them means that the commit had no effect.

#include "base/error.h"

namespace graft::replication {

// The message of a conflict names only its cause. Reservation::explain completes it for the client.
inline Error conflict_error() {
  return {ErrorCode::kConflict, "another transaction has changed data that this one had read"};
}

inline Error ended_while_waiting() {
  return {ErrorCode::kTransactionTerminated, "the transaction was ended and rolled back while it waited"};
}

inline Error leadership_lost_in_statement() {
  return {ErrorCode::kLeadershipLost, "leadership moved while the statement ran; it had no effect"};
}

inline Error leadership_lost_in_transaction() {
  return {ErrorCode::kLeadershipLost,
          "leadership moved since the transaction began; it was rolled back and may be run again"};
}

inline Error closes_own_database() {
  return {ErrorCode::kSemantic,
          "A transaction cannot write to a database and also drop it, replace it, stop it or make it read-only. It was "
          "rolled back: send that command in a transaction of its own."};
}

}  // namespace graft::replication
