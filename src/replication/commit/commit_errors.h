#pragma once

// Errors shared by several stages of the commit path. Each of them means that the commit had no effect.

#include <cstdint>
#include <string_view>

#include <fmt/format.h>

#include "base/error.h"

namespace graft::replication {

inline Error conflict_error() {
  return {ErrorCode::kConflict,
          "the transaction read what another one has changed since; it was rolled back and may be run again"};
}

inline Error ended_while_waiting() {
  return {ErrorCode::kTransactionTerminated, "the transaction ended while it waited"};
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

// subject: "statement" or "transaction".
inline Error change_too_large(std::string_view subject, uint64_t bytes, uint64_t limit_bytes) {
  return {ErrorCode::kTransactionTooLarge,
          fmt::format("the {} changes {} bytes, the limit is {}; split it, for instance with CALL {{ ... }} IN "
                      "TRANSACTIONS",
                      subject, bytes, limit_bytes)};
}

}  // namespace graft::replication
