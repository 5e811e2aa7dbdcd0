#include "graph/access/password.h"

#include <argon2.h>

#include <cstring>
#include <new>

#include "base/check.h"

namespace graft::graph {
namespace {

// OWASP's advice for argon2id: 19 MiB, two passes, one lane.
constexpr uint32_t kPasses = 2, kMemoryKib = 19 * 1024, kLanes = 1;
constexpr size_t kSaltBytes = 16, kHashBytes = 32;

}  // namespace

std::string hash_password(std::string_view password, env::Random& random) {
  uint64_t salt[kSaltBytes / sizeof(uint64_t)];
  for (uint64_t& word : salt) word = random.next();
  std::string encoded(argon2_encodedlen(kPasses, kMemoryKib, kLanes, kSaltBytes, kHashBytes, Argon2_id), '\0');
  const int result = argon2id_hash_encoded(kPasses, kMemoryKib, kLanes, password.data(), password.size(), salt,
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
