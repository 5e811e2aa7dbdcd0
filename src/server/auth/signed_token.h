#pragma once

// JSON Web Tokens (RFC 7519) and the keys that sign them (RFC 7517), on cjose. Keys and URLs inside a token are never
// looked at.

#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"

struct _cjose_jwk_int;  // NOLINT(bugprone-reserved-identifier): cjose's own names
struct _cjose_jws_int;  // NOLINT(bugprone-reserved-identifier): the same

namespace graft::server {

// A public key. Cheap to copy; any thread.
struct SigningKey {
  std::string id, algorithm;  // each empty if the provider does not tell
  std::shared_ptr<_cjose_jwk_int> key;
};

// The keys of a JWK set that are for signatures and strong enough. kInvalidArgument: there is none.
Result<std::vector<SigningKey>> parse_signing_keys(std::string_view json);

// One thread at a time.
class SignedToken {
 public:
  // kUnauthorized: it is malformed, or its algorithm is none of RS256, PS256 and ES256.
  static Result<SignedToken> parse(std::string_view text);

  const std::string& key_id() const { return key_id_; }  // empty: it names none
  const std::string& claims() const { return claims_; }  // JSON; anybody's words until is_signed_by()
  bool is_signed_by(const SigningKey& key) const;

 private:
  std::shared_ptr<_cjose_jws_int> signed_;
  std::string algorithm_, key_id_, claims_;
};

}  // namespace graft::server
