#include "env/posix/tls.h"

#include <fcntl.h>
#include <openssl/err.h>
#include <openssl/pem.h>
#include <openssl/ssl.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstring>

#include "base/secret.h"
#include "env/posix/client_authorities.h"

namespace graft::env {
namespace {

std::string openssl_text() {
  const unsigned long code = ERR_peek_last_error();
  ERR_clear_error();
  if (code == 0) return "unknown TLS error";
  const char* reason = ERR_reason_error_string(code);
  return reason != nullptr ? reason : "TLS error " + std::to_string(code);
}

// SSL_get_error() needs an empty queue of errors. Looking is cheaper than clearing, which visits every slot.
void forget_earlier_errors() {
  if (ERR_peek_error() != 0) ERR_clear_error();
  errno = 0;
}

// Leaves OpenSSL's errors in their queue.
std::string fault_of_certificate(const SSL* ssl) {
  if (const long verdict = SSL_get_verify_result(ssl); verdict != X509_V_OK)
    return X509_verify_cert_error_string(verdict);
  const unsigned long code = ERR_peek_last_error();
  if (ERR_GET_LIB(code) != ERR_LIB_SSL) return {};
  if (ERR_GET_REASON(code) == SSL_R_PEER_DID_NOT_RETURN_A_CERTIFICATE) return "it has shown none";
  return ERR_GET_REASON(code) == SSL_R_BAD_SIGNATURE ? "it does not have the certificate's key" : "";
}

Status check_readable(const char* what, const std::string& path) {
  if (::access(path.c_str(), R_OK) == 0) return {};
  return Error{ErrorCode::kInvalidArgument,
               std::string(what) + " " + path + " cannot be read: " + std::strerror(errno)};
}

void set_rules(SSL_CTX* context) {
  SSL_CTX_set_min_proto_version(context, TLS1_2_VERSION);
  GRAFT_CHECK(SSL_CTX_set_cipher_list(context, "ECDHE+AESGCM:ECDHE+CHACHA20") == 1);  // of TLS 1.2
  // Session tickets would be readable with a key that lives as long as the process.
  SSL_CTX_set_options(context, SSL_OP_NO_RENEGOTIATION | SSL_OP_NO_COMPRESSION | SSL_OP_IGNORE_UNEXPECTED_EOF |
                                   SSL_OP_NO_TICKET | SSL_OP_CLEANSE_PLAINTEXT);
  SSL_CTX_set_num_tickets(context, 0);
  SSL_CTX_set_session_cache_mode(context, SSL_SESS_CACHE_OFF);
  SSL_CTX_set_mode(context,
                   SSL_MODE_ENABLE_PARTIAL_WRITE | SSL_MODE_ACCEPT_MOVING_WRITE_BUFFER | SSL_MODE_RELEASE_BUFFERS);
}

int no_passphrase(char*, int, int, void*) { return 0; }  // never ask on the terminal: an encrypted key is an error

// OpenSSL's own function reads with stdio, whose buffers would keep the key.
EVP_PKEY* read_key(const std::string& path) {
  constexpr int kMaxReads = 256;
  const int file = ::open(path.c_str(), O_RDONLY | O_CLOEXEC);
  BIO* bio = BIO_new(BIO_s_mem());
  char buffer[4096];
  for (int i = 0; i < kMaxReads; ++i) {
    const ssize_t n = ::read(file, buffer, sizeof(buffer));
    if (n <= 0) break;
    BIO_write(bio, buffer, static_cast<int>(n));
  }
  wipe(buffer, sizeof(buffer));
  if (file >= 0) ::close(file);
  EVP_PKEY* key = PEM_read_bio_PrivateKey(bio, nullptr, no_passphrase, nullptr);
  BIO_free(bio);
  return key;
}

// The revocation lists come from the operator's own file, so they count whatever their dates are. OpenSSL's own check
// would refuse all clients of an authority whose list is overdue or absent.
int refuse_revoked(int is_valid, X509_STORE_CTX* chain) {
  if (is_valid != 1) return 0;
  X509* certificate = X509_STORE_CTX_get_current_cert(chain);
  STACK_OF(X509_CRL)* lists = X509_STORE_CTX_get1_crls(chain, X509_get_issuer_name(certificate));
  bool is_revoked = false;
  for (int i = 0; i < sk_X509_CRL_num(lists); ++i)
    is_revoked |= X509_CRL_get0_by_cert(sk_X509_CRL_value(lists, i), nullptr, certificate) == 1;
  sk_X509_CRL_pop_free(lists, X509_CRL_free);
  if (is_revoked) X509_STORE_CTX_set_error(chain, X509_V_ERR_CERT_REVOKED);
  return is_revoked ? 0 : 1;
}

Status ask_for_client_certificates(SSL_CTX* context, const TlsFiles& files) {
  GRAFT_TRY(trust_client_authorities(context, files.client_ca));
  // An issuing authority is trusted without its root, which would admit the clients of its siblings too.
  X509_VERIFY_PARAM_set_flags(SSL_CTX_get0_param(context), X509_V_FLAG_PARTIAL_CHAIN);
  SSL_CTX_set_verify(context, SSL_VERIFY_PEER | (files.client_cert_required ? SSL_VERIFY_FAIL_IF_NO_PEER_CERT : 0),
                     refuse_revoked);
  return {};
}

}  // namespace

Status use_certificate(SSL_CTX* context, const std::string& certificate, const std::string& key_file) {
  GRAFT_TRY(check_readable("certificate", certificate));
  GRAFT_TRY(check_readable("private key", key_file));
  ERR_clear_error();
  if (SSL_CTX_use_certificate_chain_file(context, certificate.c_str()) != 1) {
    return Error{ErrorCode::kInvalidArgument,
                 "certificate " + certificate + " is not a PEM certificate chain: " + openssl_text()};
  }
  EVP_PKEY* key = read_key(key_file);
  const bool used = key != nullptr && SSL_CTX_use_PrivateKey(context, key) == 1;
  EVP_PKEY_free(key);
  if (!used) {
    const std::string reason = openssl_text();  // OpenSSL compares the key with the certificate here
    const bool mismatch = reason.find("mismatch") != std::string::npos;
    return Error{ErrorCode::kInvalidArgument, "private key " + key_file +
                                                  (mismatch ? " does not belong to certificate " + certificate
                                                            : " is not a PEM private key: " + reason)};
  }
  if (SSL_CTX_check_private_key(context) != 1) {
    ERR_clear_error();
    return Error{ErrorCode::kInvalidArgument,
                 "private key " + key_file + " does not belong to certificate " + certificate};
  }
  return {};
}

Result<std::shared_ptr<TlsContext>> TlsContext::create(const TlsFiles& files) {
  std::shared_ptr<TlsContext> result(new TlsContext);
  result->context_ = SSL_CTX_new(TLS_server_method());
  GRAFT_CHECK(result->context_ != nullptr);
  result->refuses_plain_ = files.required;
  set_rules(result->context_);
  GRAFT_TRY(use_certificate(result->context_, files.certificate, files.key));
  if (!files.client_ca.empty()) GRAFT_TRY(ask_for_client_certificates(result->context_, files));
  return result;
}

TlsContext::ClientAuthorities TlsContext::client_authorities() const {
  ClientAuthorities counts;
  const STACK_OF(X509_OBJECT)* objects = X509_STORE_get0_objects(SSL_CTX_get_cert_store(context_));
  for (int i = 0; i < sk_X509_OBJECT_num(objects); ++i) {
    X509_CRL* const list = X509_OBJECT_get0_X509_CRL(sk_X509_OBJECT_value(objects, i));
    if (list == nullptr) ++counts.authorities;
    else counts.revoked += std::max(sk_X509_REVOKED_num(X509_CRL_get_REVOKED(list)), 0);
  }
  return counts;
}

TlsContext::~TlsContext() { SSL_CTX_free(context_); }

TlsSession::TlsSession(const TlsContext& context, int socket, TlsSide side) : ssl_(SSL_new(context.get())) {
  GRAFT_CHECK(ssl_ != nullptr);
  SSL_set_fd(ssl_, socket);
  SSL_set_read_ahead(ssl_, 1);  // otherwise a record's header takes a system call of its own
  side == TlsSide::kServer ? SSL_set_accept_state(ssl_) : SSL_set_connect_state(ssl_);
}

TlsSession::~TlsSession() { SSL_free(ssl_); }

bool TlsSession::has_pending() const { return SSL_has_pending(ssl_) == 1; }

IoResult TlsSession::outcome_of(int r, size_t bytes) {
  if (r > 0) return {IoOutcome::kDone, bytes, {}};
  const int failure = errno;
  switch (SSL_get_error(ssl_, r)) {
    case SSL_ERROR_WANT_READ: return {IoOutcome::kWantRead, 0, {}};
    case SSL_ERROR_WANT_WRITE: return {IoOutcome::kWantWrite, 0, {}};
    case SSL_ERROR_ZERO_RETURN: return {IoOutcome::kClosed, 0, {}};
    case SSL_ERROR_SYSCALL:
      if (ERR_peek_last_error() == 0) {
        if (failure == 0) return {IoOutcome::kClosed, 0, {}};
        return {IoOutcome::kFailed, 0, std::strerror(failure)};
      }
      [[fallthrough]];
    default: return {IoOutcome::kFailed, 0, "TLS: " + openssl_text()};
  }
}

IoResult TlsSession::handshake() {
  forget_earlier_errors();
  const int r = SSL_do_handshake(ssl_);
  if (r <= 0) certificate_fault_ = fault_of_certificate(ssl_);
  return outcome_of(r, 0);
}

IoResult TlsSession::read(char* out, size_t n) {
  forget_earlier_errors();
  size_t got = 0;
  const int r = SSL_read_ex(ssl_, out, n, &got);
  return outcome_of(r, got);
}

IoResult TlsSession::write(const char* bytes, size_t n) {
  forget_earlier_errors();
  size_t written = 0;
  const int r = SSL_write_ex(ssl_, bytes, n, &written);
  return outcome_of(r, written);
}

void TlsSession::keep_buffers() { SSL_clear_mode(ssl_, SSL_MODE_RELEASE_BUFFERS); }

void TlsSession::shutdown() {
  ERR_clear_error();
  SSL_shutdown(ssl_);
  ERR_clear_error();
}

}  // namespace graft::env
