#include "server/auth/signed_token.h"

#include <cjose/cjose.h>
#include <openssl/err.h>
#include <nlohmann/json.hpp>

namespace graft::server {
namespace {

constexpr size_t kLongestToken = 32 << 10;
constexpr size_t kMaxSigningKeys = 100, kLeastRsaBits = 2048;

std::string jwk_text(const nlohmann::json& key, const char* field) {
  const auto found = key.find(field);
  return found != key.end() && found->is_string() ? found->get<std::string>() : std::string();
}

// Null: it is of no use here. Only the public fields reach the library.
std::shared_ptr<cjose_jwk_t> import_public_key(const nlohmann::json& key) {
  const std::string type = jwk_text(key, "kty"), use = jwk_text(key, "use");
  if ((!use.empty() && use != "sig") || (type != "RSA" && (type != "EC" || jwk_text(key, "crv") != "P-256")))
    return nullptr;
  nlohmann::json fields;
  for (const char* field : type == "RSA" ? std::vector{"kty", "n", "e"} : std::vector{"kty", "crv", "x", "y"}) {
    if (jwk_text(key, field).empty()) return nullptr;
    fields[field] = jwk_text(key, field);
  }
  const std::string text = fields.dump();
  cjose_err error{};
  cjose_jwk_t* const made = cjose_jwk_import(text.data(), text.size(), &error);
  ERR_clear_error();
  if (made == nullptr) return nullptr;
  std::shared_ptr<cjose_jwk_t> owned(made, cjose_jwk_release);
  return type == "RSA" && cjose_jwk_get_keysize(made, &error) < kLeastRsaBits ? nullptr : owned;
}

}  // namespace

Result<std::vector<SigningKey>> parse_signing_keys(std::string_view json) {
  const nlohmann::json set = nlohmann::json::parse(json, nullptr, false);
  std::vector<SigningKey> keys;
  if (const auto listed = set.find("keys"); listed != set.end() && listed->is_array()) {
    for (const nlohmann::json& key : *listed) {
      if (keys.size() == kMaxSigningKeys) break;
      if (auto imported = import_public_key(key))
        keys.push_back({jwk_text(key, "kid"), jwk_text(key, "alg"), std::move(imported)});
    }
  }
  if (!keys.empty()) return keys;
  return Error{ErrorCode::kInvalidArgument, "it lists no key for RS256, PS256 (2048 bits or more) or ES256"};
}

Result<SignedToken> SignedToken::parse(std::string_view text) {
  const Error malformed{ErrorCode::kUnauthorized, "it is not a signed JWT. Providers issue those for a named audience"};
  cjose_err error{};
  cjose_jws_t* const made =
      text.empty() || text.size() > kLongestToken ? nullptr : cjose_jws_import(text.data(), text.size(), &error);
  if (made == nullptr) return malformed;
  SignedToken token;
  token.signed_ = {made, cjose_jws_release};
  const auto header = [&](const char* field) {
    const char* value = cjose_header_get(cjose_jws_get_protected(made), field, &error);
    return std::string(value == nullptr ? "" : value);
  };
  token.algorithm_ = header("alg");
  token.key_id_ = header("kid");
  if (token.algorithm_ != "RS256" && token.algorithm_ != "PS256" && token.algorithm_ != "ES256")
    return Error{ErrorCode::kUnauthorized, "its algorithm (alg) is none of RS256, PS256 and ES256"};
  const std::unique_ptr<char, cjose_dealloc_fn_t> critical(
      cjose_header_get_raw(cjose_jws_get_protected(made), "crit", &error), cjose_get_dealloc());
  if (critical != nullptr) return Error{ErrorCode::kUnauthorized, "it demands extensions (crit)"};
  uint8_t* claims = nullptr;
  size_t size = 0;
  if (!cjose_jws_get_plaintext(made, &claims, &size, &error)) return malformed;
  token.claims_.assign(reinterpret_cast<const char*>(claims), size);
  return token;
}

bool SignedToken::is_signed_by(const SigningKey& key) const {
  if ((!key_id_.empty() && key.id != key_id_) || (!key.algorithm.empty() && key.algorithm != algorithm_)) return false;
  cjose_err error{};
  const bool verified = cjose_jws_verify(signed_.get(), key.key.get(), &error);
  ERR_clear_error();
  return verified;
}

}  // namespace graft::server
