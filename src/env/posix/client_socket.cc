#include "env/posix/client_socket.h"

#include <netdb.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <openssl/err.h>
#include <openssl/ssl.h>
#include <sys/socket.h>
#include <unistd.h>

#include <cerrno>
#include <csignal>
#include <cstring>
#include <optional>

#include "env/posix/tls.h"

namespace graft::env {
namespace {

Error client_socket_error() {
  if (errno == 0) return {ErrorCode::kUnavailable, "the server closed the connection"};
  const bool timed_out = errno == EAGAIN || errno == EINPROGRESS;
  return {ErrorCode::kUnavailable, timed_out ? "no answer" : std::strerror(errno)};
}

// The server's alert about our certificate, if that is why the last call has failed.
std::optional<Error> certificate_refusal() {
  const auto refusal = [](const char* text) { return Error{ErrorCode::kForbidden, text}; };
  const unsigned long code = ERR_peek_last_error();
  ERR_clear_error();
  if (ERR_GET_LIB(code) != ERR_LIB_SSL) return std::nullopt;
  switch (ERR_GET_REASON(code) - SSL_AD_REASON_OFFSET) {
    case SSL_AD_CERTIFICATE_REQUIRED:
      return refusal("the server requires a client certificate: give --client-cert and --client-key");
    case SSL_AD_CERTIFICATE_EXPIRED:
      return refusal("the client certificate or its authority has expired: give --client-cert a new one");
    case SSL_AD_UNKNOWN_CA:
    case SSL_AD_DECRYPT_ERROR:
    case SSL_AD_BAD_CERTIFICATE:
    case SSL_AD_UNSUPPORTED_CERTIFICATE:
    case SSL_AD_CERTIFICATE_UNKNOWN:
      return refusal(
          "the server refused the client certificate: give --client-cert one that is valid for clients now, and signed "
          "by an authority in the server's client_ca");
    default: return std::nullopt;
  }
}

Error untrusted_server(long verdict) {
  const bool other_name = verdict == X509_V_ERR_HOSTNAME_MISMATCH || verdict == X509_V_ERR_IP_ADDRESS_MISMATCH;
  const char* const remedy = verdict == X509_V_ERR_CERT_HAS_EXPIRED ? "renew server_cert on the server"
                             : other_name ? "give --uri a host that the certificate names"
                                          : "name the certificate's authority in SSL_CERT_FILE";
  return {ErrorCode::kForbidden, std::string("the server's certificate is not trusted: ") +
                                     X509_verify_cert_error_string(verdict) + "; " + remedy};
}

Result<int> connected_descriptor(const addrinfo& to, Duration timeout) {
  const int descriptor = ::socket(to.ai_family, SOCK_STREAM | SOCK_CLOEXEC, 0);
  if (descriptor < 0) return client_socket_error();
  const timeval limit{std::chrono::ceil<std::chrono::seconds>(timeout).count(), 0};
  const int on = 1;
  ::setsockopt(descriptor, SOL_SOCKET, SO_SNDTIMEO, &limit, sizeof limit);
  ::setsockopt(descriptor, SOL_SOCKET, SO_RCVTIMEO, &limit, sizeof limit);
  ::setsockopt(descriptor, IPPROTO_TCP, TCP_NODELAY, &on, sizeof on);
  if (::connect(descriptor, to.ai_addr, to.ai_addrlen) == 0) return descriptor;
  Error error = client_socket_error();
  ::close(descriptor);
  return error;
}

}  // namespace

Result<std::unique_ptr<ClientSocket>> ClientSocket::connect(const Address& address, ClientTls tls,
                                                            const ClientCertificate& own, Duration timeout) {
  std::signal(SIGPIPE, SIG_IGN);
  const addrinfo hints{.ai_socktype = SOCK_STREAM};
  addrinfo* found = nullptr;
  if (const int failure = ::getaddrinfo(address.host.c_str(), std::to_string(address.port).c_str(), &hints, &found))
    return Error{ErrorCode::kUnavailable, ::gai_strerror(failure)};
  Result<int> descriptor = connected_descriptor(*found, timeout);
  for (const addrinfo* next = found->ai_next; !descriptor.ok() && next != nullptr; next = next->ai_next)
    descriptor = connected_descriptor(*next, timeout);
  ::freeaddrinfo(found);
  if (!descriptor.ok()) return descriptor.error();
  std::unique_ptr<ClientSocket> socket(new ClientSocket(*descriptor));
  if (tls != ClientTls::kOff) GRAFT_TRY(socket->start_tls(address.host, tls, own));
  return socket;
}

ClientSocket::ClientSocket(int descriptor) : stream_(BIO_new_socket(descriptor, BIO_CLOSE)) {
  GRAFT_CHECK(stream_ != nullptr);
}

ClientSocket::~ClientSocket() { BIO_free_all(stream_); }

Status ClientSocket::start_tls(const std::string& host, ClientTls tls, const ClientCertificate& own) {
  const std::unique_ptr<SSL_CTX, decltype(&SSL_CTX_free)> context(SSL_CTX_new(TLS_client_method()), SSL_CTX_free);
  GRAFT_CHECK(context != nullptr);
  SSL_CTX_set_min_proto_version(context.get(), TLS1_2_VERSION);
  if (tls == ClientTls::kVerified) {
    SSL_CTX_set_default_verify_paths(context.get());
    SSL_CTX_set_verify(context.get(), SSL_VERIFY_PEER, nullptr);
  }
  if (!own.chain.empty()) {
    if (const Status used = use_certificate(context.get(), own.chain, own.key.empty() ? own.chain : own.key);
        !used.ok())
      return Error{used.error().code,
                   used.error().message + "; give --client-cert and --client-key PEM files that belong together"};
  }
  stream_ = BIO_push(BIO_new_ssl(context.get(), /*client=*/1), stream_);
  SSL* session = nullptr;
  BIO_get_ssl(stream_, &session);
  GRAFT_CHECK(session != nullptr && SSL_set1_host(session, host.c_str()) == 1);
  SSL_set_tlsext_host_name(session, host.c_str());
  if (BIO_do_handshake(stream_) == 1) return {};
  const long verdict = SSL_get_verify_result(session);
  if (tls == ClientTls::kVerified && verdict != X509_V_OK) return untrusted_server(verdict);
  if (std::optional<Error> refusal = certificate_refusal()) return *std::move(refusal);
  return Error{ErrorCode::kUnavailable, "the TLS handshake failed; is ssl_auth set on the server?"};
}

Status ClientSocket::write(std::string_view bytes) {
  while (!bytes.empty()) {
    size_t written = 0;
    errno = 0;
    if (BIO_write_ex(stream_, bytes.data(), bytes.size(), &written) != 1 && errno != EINTR) return failed_write();
    bytes.remove_prefix(written);
  }
  return {};
}

Result<size_t> ClientSocket::read(char* out, size_t capacity) {
  do {
    size_t count = 0;
    errno = 0;
    if (BIO_read_ex(stream_, out, capacity, &count) == 1) return count;
  } while (errno == EINTR);
  Error error = client_socket_error();
  return certificate_refusal().value_or(std::move(error));
}

// In TLS 1.3 the server judges the client's certificate after the client's handshake has ended. Its alert may be
// waiting on a connection that it has closed.
Error ClientSocket::failed_write() {
  const bool closed = errno == EPIPE || errno == ECONNRESET;
  Error error = client_socket_error();
  char byte = 0;
  const Result<size_t> alert = closed ? read(&byte, 1) : Result<size_t>(error);
  return !alert.ok() && alert.error().code == ErrorCode::kForbidden ? alert.error() : error;
}

}  // namespace graft::env
