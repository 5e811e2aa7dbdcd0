#pragma once

// A blocking TCP connection with optional TLS, for command-line programs. One thread at a time.

#include <memory>
#include <string>
#include <string_view>

#include "base/result.h"
#include "env/transport.h"

struct bio_st;

namespace graft::env {

enum class ClientTls {
  kOff,
  kVerified,        // the certificate names the host, and the system (or SSL_CERT_FILE) trusts it
  kAnyCertificate,  // encrypted only
};

// PEM files that a client shows to a server that asks for a certificate.
struct ClientCertificate {
  std::string chain;  // empty: none
  std::string key;    // empty: it is in the same file
};

// Errors are kUnavailable, with the system's reason. With cause and remedy: kForbidden, one side has refused the
// other's certificate; kInvalidArgument, the own one cannot be used.
class ClientSocket {
 public:
  // timeout: the longest wait of any call. Makes the process ignore SIGPIPE.
  static Result<std::unique_ptr<ClientSocket>> connect(const Address& address, ClientTls tls,
                                                       const ClientCertificate& own, Duration timeout);
  ~ClientSocket();
  ClientSocket(const ClientSocket&) = delete;
  ClientSocket& operator=(const ClientSocket&) = delete;

  Status write(std::string_view bytes);
  Result<size_t> read(char* out, size_t capacity);  // at least one byte

 private:
  explicit ClientSocket(int descriptor);
  Status start_tls(const std::string& host, ClientTls tls, const ClientCertificate& own);
  Error failed_write();

  bio_st* stream_;
};

}  // namespace graft::env
