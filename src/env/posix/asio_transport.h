#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>

#include "env/member_transport.h"
#include "env/posix/certificate.h"
#include "env/posix/name_resolver.h"
#include "env/task_runner.h"
#include "env/transport.h"

namespace graft::env {

class TlsContext;

// TCP and TLS on Boost.Asio: the io role. Each connection belongs to one of `threads` threads for its whole life; with
// one thread, all handlers and everything posted to runner() run one after another.
//
// An idle connection holds no buffers (each thread has one read buffer), so ten thousand of them cost little memory.
// Everything made here must be finished before the transport is destroyed; handlers of connections still open then are
// released without on_closed.
class AsioTransport final : public Transport, public MemberTransport {
 public:
  // descriptors: listeners refuse connections while more files than that are open, so that the process can still open
  // others.
  explicit AsioTransport(const std::string& name, size_t threads = 1, uint64_t descriptors = UINT64_MAX,
                         NameLookup lookup = look_up_in_system);
  ~AsioTransport() override;

  Result<std::unique_ptr<Listener>> listen(const Address& address, const TlsFiles* tls,
                                           Transport::Accept accept) override;
  void connect(const Address& address, Duration timeout, std::shared_ptr<ConnectionHandler> handler,
               std::function<void(std::shared_ptr<Connection>)> connected) override;

  // Reloads listeners' TLS files that have changed and been stable since the last call. Open connections are
  // unaffected. Unusable files are reported, and the previous ones stay in use. Blocks on disk I/O: call periodically
  // from a single non-io thread. Returns the validity of what the newest listener with TLS uses, if there is one.
  std::optional<TlsValidity> renew_certificates();

  // Between members.
  Result<std::unique_ptr<Listener>> listen(const Address& address, const KeyPair& own,
                                           MemberTransport::Accept accept) override;
  void connect(const Address& address, const KeyPair& own, Duration timeout, std::shared_ptr<ConnectionHandler> handler,
               std::function<void(std::shared_ptr<MemberConnection>)> connected) override;

  // The first io thread as a serial runner.
  TaskRunner& runner();

  // Stops the threads: no handler runs afterwards. The destructor does it too.
  void stop();

  struct Impl;

  using TlsSource = std::function<std::shared_ptr<TlsContext>()>;

 private:
  Result<std::unique_ptr<Listener>> listen_with(const Address& address, TlsSource tls, Transport::Accept accept);

  std::unique_ptr<Impl> impl_;
};

}  // namespace graft::env
