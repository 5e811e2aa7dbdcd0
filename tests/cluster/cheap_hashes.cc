// The tests preload this library into their servers, which then hash new passwords at the lowest cost that Argon2 allows.
// A hash names its own cost, so logins become cheap too. The product itself has no way to lower the cost.

#include <argon2.h>

int argon2id_hash_encoded(const uint32_t /*passes*/, const uint32_t /*memory_kib*/, const uint32_t lanes,
                          const void* password, const size_t password_bytes, const void* salt, const size_t salt_bytes,
                          const size_t hash_bytes, char* encoded, const size_t encoded_bytes) {
  return argon2_hash(ARGON2_MIN_TIME, ARGON2_MIN_MEMORY, lanes, password, password_bytes, salt, salt_bytes, nullptr,
                     hash_bytes, encoded, encoded_bytes, Argon2_id, ARGON2_VERSION_NUMBER);
}
