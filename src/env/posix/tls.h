#pragma once

// Internal to env/posix: OpenSSL behind two small classes.

#include <sys/uio.h>

#include <cstddef>
#include <memory>
#include <string>

#include "base/result.h"
#include "env/key_pair.h"
#include "env/transport.h"

struct ssl_ctx_st;
struct ssl_st;

namespace graft::env {

// The result of a non-blocking read or write.
enum class IoOutcome { kDone, kWantRead, kWantWrite, kClosed, kFailed };
struct IoResult {
  IoOutcome outcome = IoOutcome::kDone;
  size_t bytes = 0;
  std::string failure;  // kFailed
};

// A certificate, its key, and the policy for connections that use them. Every connection has ephemeral keys (forward
// secrecy): a private key stolen later cannot decrypt recorded traffic.
class TlsContext {
 public:
  // The server context for client connections; TLS 1.2 and 1.3. kInvalidArgument: names the file and what is wrong with
  // it.
  static Result<std::shared_ptr<TlsContext>> create(const TlsFiles& files);
  // The context for both ends of connections between members: see MemberTransport.
  static std::shared_ptr<TlsContext> of_member(const KeyPair& own);
  ~TlsContext();
  ssl_ctx_st* get() const { return context_; }
  bool refuses_plain() const { return refuses_plain_; }  // connections
  bool for_members() const { return for_members_; }      // no plain connections
  struct ClientAuthorities {
    int authorities = 0, revoked = 0;
  };
  ClientAuthorities client_authorities() const;  // counts what client_ca has; only before the first connection

 private:
  TlsContext() = default;
  ssl_ctx_st* context_ = nullptr;
  bool refuses_plain_ = false;
  bool for_members_ = false;
};

// Gives a context its PEM certificate chain and key. kInvalidArgument: names the file and what is wrong with it.
Status use_certificate(ssl_ctx_st* context, const std::string& certificate, const std::string& key_file);

enum class TlsSide { kServer, kClient };

// One side of a TLS session over a non-blocking socket, which the caller keeps owning.
class TlsSession {
 public:
  TlsSession(const TlsContext& context, int socket, TlsSide side = TlsSide::kServer);
  ~TlsSession();
  TlsSession(const TlsSession&) = delete;
  TlsSession& operator=(const TlsSession&) = delete;

  IoResult handshake();
  IoResult read(char* out, size_t n);
  bool has_pending() const;  // bytes that have left the socket, but have not been read
  IoResult write(const char* bytes, size_t n);
  void keep_buffers();  // see MemberConnection
  void shutdown();
  // After handshake() has failed on a server's side: what was wrong with the client's certificate. Empty: nothing.
  const std::string& certificate_fault() const { return certificate_fault_; }
  std::string peer_key() const;  // after the handshake: see MemberConnection::peer_key

 private:
  IoResult outcome_of(int r, size_t bytes);
  ssl_st* ssl_ = nullptr;
  std::string certificate_fault_;
};

}  // namespace graft::env
