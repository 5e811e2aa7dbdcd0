#include "graph/access/password.h"

#include <argon2.h>

#include <atomic>
#include <cstring>
#include <new>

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

bool verify_password(std::string_view hash, std::string_view password) {
  return argon2id_verify(std::string(hash).c_str(), password.data(), password.size()) == ARGON2_OK;
}

}  // namespace graft::graph
