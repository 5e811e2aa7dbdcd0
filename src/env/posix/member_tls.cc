#include <openssl/ssl.h>
#include <openssl/x509.h>

#include "env/posix/tls.h"

namespace graft::env {
namespace {

constexpr long kMaxCertificateBytes = 4096;  // of a stranger; ours has 300
constexpr long kForever = 20'000L * 24 * 3600;

struct FreeCertificate {
  void operator()(X509* certificate) const { X509_free(certificate); }
};
using Certificate = std::unique_ptr<X509, FreeCertificate>;

// TLS requires a certificate. This one only carries the key.
Certificate certificate_of(const KeyPair& own) {
  Certificate certificate(X509_new());
  X509* x = certificate.get();
  X509_set_version(x, X509_VERSION_3);
  ASN1_INTEGER_set(X509_get_serialNumber(x), 1);
  ASN1_TIME_set(X509_getm_notBefore(x), 0);
  X509_time_adj_ex(X509_getm_notAfter(x), 0, kForever, nullptr);
  X509_NAME* name = X509_get_subject_name(x);
  X509_NAME_add_entry_by_txt(name, "CN", MBSTRING_ASC, reinterpret_cast<const unsigned char*>("graft member"), -1, -1,
                             0);
  X509_set_issuer_name(x, name);
  X509_set_pubkey(x, own.get());
  GRAFT_CHECK(X509_sign(x, own.get(), nullptr) > 0);
  return certificate;
}

// The handshake proves that the peer holds the key. Authorization is left to the layer above.
int accept_any_key(X509_STORE_CTX*, void*) { return 1; }

}  // namespace

// One cipher suite's worth of choices, all of them cheap: a stranger's handshake costs a fraction of a millisecond. No
// session is resumed, since that would skip the proof.
std::shared_ptr<TlsContext> TlsContext::of_member(const KeyPair& own) {
  std::shared_ptr<TlsContext> result(new TlsContext);
  result->context_ = SSL_CTX_new(TLS_method());
  result->for_members_ = true;
  SSL_CTX* context = result->context_;
  GRAFT_CHECK(context != nullptr);
  SSL_CTX_set_min_proto_version(context, TLS1_3_VERSION);
  SSL_CTX_set_options(context, SSL_OP_IGNORE_UNEXPECTED_EOF | SSL_OP_NO_TICKET);
  SSL_CTX_set_num_tickets(context, 0);
  SSL_CTX_set_session_cache_mode(context, SSL_SESS_CACHE_OFF);
  SSL_CTX_set_mode(context,
                   SSL_MODE_ENABLE_PARTIAL_WRITE | SSL_MODE_ACCEPT_MOVING_WRITE_BUFFER | SSL_MODE_RELEASE_BUFFERS);
  GRAFT_CHECK(SSL_CTX_set1_groups_list(context, "X25519") == 1);
  GRAFT_CHECK(SSL_CTX_set1_sigalgs_list(context, "ed25519") == 1);
  GRAFT_CHECK(SSL_CTX_set1_client_sigalgs_list(context, "ed25519") == 1);
  SSL_CTX_set_max_cert_list(context, kMaxCertificateBytes);
  SSL_CTX_set_verify(context, SSL_VERIFY_PEER | SSL_VERIFY_FAIL_IF_NO_PEER_CERT, nullptr);
  SSL_CTX_set_cert_verify_callback(context, accept_any_key, nullptr);
  GRAFT_CHECK(SSL_CTX_use_certificate(context, certificate_of(own).get()) == 1);
  GRAFT_CHECK(SSL_CTX_use_PrivateKey(context, own.get()) == 1);
  return result;
}

std::string TlsSession::peer_key() const {
  const Certificate certificate(SSL_get1_peer_certificate(ssl_));
  EVP_PKEY* key = certificate ? X509_get0_pubkey(certificate.get()) : nullptr;
  return key != nullptr ? fingerprint_of(key) : std::string();
}

}  // namespace graft::env
