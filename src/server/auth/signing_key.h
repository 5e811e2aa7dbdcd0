#pragma once

// The public keys of identity providers (JSON Web Keys, RFC 7517). OpenSSL verifies their signatures.

#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"

struct evp_pkey_st;

namespace graft::server {

// Cheap to copy; any thread.
struct SigningKey {
  std::string id, algorithm;  // each is empty if the provider does not state it
  std::shared_ptr<evp_pkey_st> key;

  // Returns false if the signature is wrong, or if the key is not meant for the token's algorithm.
  bool verifies(std::string_view token_algorithm, std::string_view text, std::string_view signature) const;
};

inline constexpr std::string_view kSignatureAlgorithms = "RS256, PS256, ES256 or EdDSA";  // for messages
bool is_signature_algorithm(std::string_view name);

// Returns the keys of a JWK set that are meant for signatures and strong enough, which may be none.
// kInvalidArgument: the text is not a JWK set.
Result<std::vector<SigningKey>> parse_signing_keys(std::string_view json);

}  // namespace graft::server
