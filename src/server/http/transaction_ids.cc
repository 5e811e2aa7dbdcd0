#include "server/http/transaction_ids.h"

#include <fmt/format.h>

#include <algorithm>
#include <charconv>

namespace graft::server {
namespace {

constexpr size_t kRandomIdDigits = 24;  // of a hexadecimal id; the number with the owner's hash follows

// Multiply-shift hashing. The multiplier depends on the serial, so no two members collide for all serials.
uint64_t with_owner_hash(uint64_t serial, uint64_t member) {
  const uint64_t multiplier = serial * 0x9e3779b97f4a7c15 | 1;
  return serial << 8 | (multiplier * member) >> 56;
}

std::optional<uint64_t> other_matching_member(uint64_t number, const MemberIds& members) {
  const auto found = std::ranges::find_if(members.all, [&](uint64_t member) {
    return member != members.self && with_owner_hash(number >> 8, member) == number;
  });
  return found == members.all.end() ? std::nullopt : std::optional(*found);
}

}  // namespace

std::string new_transaction_id(env::Random& random, bool numbered, const MemberIds& members) {
  uint64_t number = 0;
  while (number == 0 || other_matching_member(number, members))
    number = with_owner_hash(1 + random.next() % (INT32_MAX >> 8), members.self);
  if (numbered) return std::to_string(number);
  return fmt::format("{:016x}{:08x}{:08x}", random.next(), random.next() >> 32, number);
}

std::optional<uint64_t> remote_owner(std::string_view id, bool numbered, const MemberIds& members) {
  if (!numbered) id.remove_prefix(std::min(id.size(), kRandomIdDigits));
  uint32_t number = 0;
  const auto [end, error] = std::from_chars(id.data(), id.data() + id.size(), number, numbered ? 10 : 16);
  if (error != std::errc() || end != id.data() + id.size()) return std::nullopt;
  if (with_owner_hash(number >> 8, members.self) == number) return std::nullopt;
  return other_matching_member(number, members);
}

}  // namespace graft::server
