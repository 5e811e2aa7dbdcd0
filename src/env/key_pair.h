#pragma once

#include <memory>
#include <string>
#include <string_view>

#include "base/result.h"
#include "env/random.h"

struct evp_pkey_st;

namespace graft::env {

// An Ed25519 key pair (RFC 8032), by which a process proves who it is. Cheap to copy; any thread.
class KeyPair {
 public:
  static KeyPair generate(Random& random);
  // PKCS #8 in PEM, as `openssl pkey` reads and writes it. kCorruption: not such a key.
  static Result<KeyPair> parse(std::string_view pem);
  std::string to_pem() const;

  // See fingerprint_of.
  const std::string& fingerprint() const { return fingerprint_; }
  evp_pkey_st* get() const { return key_.get(); }

 private:
  explicit KeyPair(evp_pkey_st* key);

  std::shared_ptr<evp_pkey_st> key_;
  std::string fingerprint_;
};

// The first 128 bits of SHA-256 over the public key (SubjectPublicKeyInfo, DER), as 32 hexadecimal digits.
std::string fingerprint_of(evp_pkey_st* key);

// HMAC-SHA-256 (RFC 2104), 32 bytes.
std::string keyed_hash(std::string_view secret, std::string_view text);
// Compares two such hashes in constant time.
bool same_hash(std::string_view a, std::string_view b);

}  // namespace graft::env
