#include "graph/access/password.h"

#include <argon2.h>

#include <algorithm>
#include <atomic>
#include <cstring>
#include <new>

#include <absl/strings/ascii.h>
#include <fmt/format.h>

#include "base/check.h"
#include "graph/access/password_cost.h"

namespace graft::graph {
namespace {

// OWASP's advice for argon2id: 19 MiB, two passes, one lane.
constexpr uint32_t kPasses = 2, kMemoryKib = 19 * 1024, kLanes = 1;
constexpr size_t kSaltBytes = 16, kHashBytes = 32;

std::atomic<bool> cheapest_hashes{false};

}  // namespace

void use_cheapest_password_hashes() { cheapest_hashes = true; }

std::string hash_password(std::string_view password, env::Random& random) {
  uint64_t salt[kSaltBytes / sizeof(uint64_t)];
  for (uint64_t& word : salt) word = random.next();
  const uint32_t passes = cheapest_hashes ? ARGON2_MIN_TIME : kPasses;
  const uint32_t memory_kib = cheapest_hashes ? ARGON2_MIN_MEMORY : kMemoryKib;
  std::string encoded(argon2_encodedlen(passes, memory_kib, kLanes, kSaltBytes, kHashBytes, Argon2_id), '\0');
  const int result = argon2id_hash_encoded(passes, memory_kib, kLanes, password.data(), password.size(), salt,
                                           kSaltBytes, kHashBytes, encoded.data(), encoded.size());
  if (result == ARGON2_MEMORY_ALLOCATION_ERROR) throw std::bad_alloc();  // ends the statement, not the server
  GRAFT_CHECK(result == ARGON2_OK);
  encoded.resize(std::strlen(encoded.c_str()));
  return encoded;
}

bool is_password_hash(std::string_view text) {
  constexpr size_t kSaltDigits = (4 * kSaltBytes + 2) / 3, kHashDigits = (4 * kHashBytes + 2) / 3;  // of Base64
  const auto is_base64 = [](std::string_view digits) {
    return std::ranges::all_of(digits, [](char c) { return absl::ascii_isalnum(c) || c == '+' || c == '/'; });
  };
  const auto has_costs = [&](uint32_t memory_kib, uint32_t passes) {
    const std::string costs = fmt::format("$argon2id$v=19$m={},t={},p={}$", memory_kib, passes, kLanes);
    if (!text.starts_with(costs) || text.size() != costs.size() + kSaltDigits + 1 + kHashDigits) return false;
    const std::string_view rest = text.substr(costs.size());
    return is_base64(rest.substr(0, kSaltDigits)) && rest[kSaltDigits] == '$' &&
           is_base64(rest.substr(kSaltDigits + 1));
  };
  return has_costs(kMemoryKib, kPasses) || has_costs(ARGON2_MIN_MEMORY, ARGON2_MIN_TIME);
}

bool verify_password(std::string_view hash, std::string_view password) {
  return argon2id_verify(std::string(hash).c_str(), password.data(), password.size()) == ARGON2_OK;
}

}  // namespace graft::graph
