#pragma once

// The two messages by which a transaction can continue on another leader (ADR 0037). Only members exchange them, on a
// forwarded connection, and neither gets a reply.

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "env/clock.h"
#include "graph/write/given_ids.h"
#include "replication/commit/handover_record.h"

namespace graft::server {

// The most bytes of requests with which a transaction can move, and the bytes that each request counts beside its own.
inline constexpr size_t kMaxMovableBytes = size_t{4} << 20, kBytesOfKeptRequest = 256;

// The values that a statement has got from the leader, and that a repetition needs to give the same answer.
struct StatementDraws {
  std::vector<env::Duration> times;
  std::vector<uint64_t> numbers;  // random ones
  graph::GivenIds ids;
  graph::DatabaseNo database = 0;  // in which the statement has run
  // When the ids were given. Nullopt: their blocks are committed, so no later leader gives them again.
  std::optional<replication::IdPeriod> period;

  bool has_ids() const { return ids.nodes.size() + ids.relationships.size() != 0; }
  bool empty() const { return times.empty() && numbers.empty() && !has_ids(); }
  size_t bytes() const { return (times.size() + numbers.size()) * sizeof(uint64_t) + ids.heap_bytes(); }
};

// Goes from the leader to the client's member, ahead of a reply, or when the leader ends the transaction.
struct TransactionNote {
  bool can_move = false;
  bool holds_data = false;  // it has written or locked
  std::string bookmark;     // if not empty, a COMMIT would change nothing and return this bookmark
  uint64_t statement = 0;   // counts from 0
  StatementDraws draws;     // of that statement, since the last note about it
};

// Goes from the client's member to the leader, ahead of a BEGIN. The member thereby says that it keeps the
// transaction's requests. All fields are empty unless the transaction has run on an earlier leader.
struct Continuation {
  env::Duration age{0};
  uint64_t statements = 0;  // that have been answered, and follow the BEGIN again
  bool holds_data = false;
  std::map<uint64_t, StatementDraws> draws;  // by statement
};

std::string encode_note(const TransactionNote& note);
std::string encode_continuation(const Continuation& continuation);
bool is_note(std::string_view message);
bool is_continuation(std::string_view message);
// A malformed message gives an empty value.
TransactionNote decode_note(std::string_view message);
Continuation decode_continuation(std::string_view message);

}  // namespace graft::server
