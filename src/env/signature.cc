#include "env/signature.h"

#include <memory>

#include <openssl/err.h>
#include <openssl/evp.h>

#include "base/check.h"

namespace graft::env {
namespace {

constexpr size_t kEd25519KeyBytes = 32, kEd25519SignatureBytes = 64;

using SignatureContext = std::unique_ptr<EVP_MD_CTX, decltype(&EVP_MD_CTX_free)>;

const unsigned char* octets_of(std::string_view text) { return reinterpret_cast<const unsigned char*>(text.data()); }

}  // namespace

std::string sign(const KeyPair& key, std::string_view message) {
  std::string signature(kEd25519KeyBytes + kEd25519SignatureBytes, '\0');
  auto* out = reinterpret_cast<unsigned char*>(signature.data());
  size_t key_bytes = kEd25519KeyBytes, signature_bytes = kEd25519SignatureBytes;
  const SignatureContext context(EVP_MD_CTX_new(), EVP_MD_CTX_free);
  const bool ok =
      context != nullptr && EVP_PKEY_get_raw_public_key(key.get(), out, &key_bytes) == 1 &&
      EVP_DigestSignInit(context.get(), nullptr, nullptr, nullptr, key.get()) == 1 &&
      EVP_DigestSign(context.get(), out + kEd25519KeyBytes, &signature_bytes, octets_of(message), message.size()) == 1;
  GRAFT_CHECK(ok);
  return signature;
}

std::optional<std::string> signer_of(std::string_view message, std::string_view signature) {
  if (signature.size() != kEd25519KeyBytes + kEd25519SignatureBytes) return std::nullopt;
  const std::unique_ptr<EVP_PKEY, decltype(&EVP_PKEY_free)> key(
      EVP_PKEY_new_raw_public_key(EVP_PKEY_ED25519, nullptr, octets_of(signature), kEd25519KeyBytes), EVP_PKEY_free);
  const SignatureContext context(EVP_MD_CTX_new(), EVP_MD_CTX_free);
  const bool ok = key != nullptr && context != nullptr &&
                  EVP_DigestVerifyInit(context.get(), nullptr, nullptr, nullptr, key.get()) == 1 &&
                  EVP_DigestVerify(context.get(), octets_of(signature) + kEd25519KeyBytes, kEd25519SignatureBytes,
                                   octets_of(message), message.size()) == 1;
  ERR_clear_error();
  return ok ? std::optional(fingerprint_of(key.get())) : std::nullopt;
}

}  // namespace graft::env
