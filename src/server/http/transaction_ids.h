#pragma once

// The id of an HTTP transaction identifies the member that owns the transaction, so a client needs to send no other
// hint. A member's id can have 63 bits, and a transaction's id as few as 31. The last byte of a transaction's id is
// therefore a hash of the owner's id. All members must compute the same hash, whatever their versions.

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "env/random.h"

namespace graft::server {

struct MemberIds {
  uint64_t self = 0;
  std::vector<uint64_t> all;
};

// Returns a random id that matches only `members.self`. numbered: the id is a positive integer of 31 bits, as clients
// of the transactional API expect. Otherwise the id has 32 hexadecimal digits.
std::string new_transaction_id(env::Random& random, bool numbered, const MemberIds& members);

// Returns nothing if the id matches this member, or no member.
std::optional<uint64_t> remote_owner(std::string_view id, bool numbered, const MemberIds& members);

}  // namespace graft::server
