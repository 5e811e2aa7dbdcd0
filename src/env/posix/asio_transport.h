#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "env/member_transport.h"
#include "env/posix/certificate.h"
#include "env/posix/name_resolver.h"
#include "env/task_runner.h"
#include "env/transport.h"

namespace graft::env {

class TlsContext;

// TCP and TLS on Boost.Asio. Each of `threads` threads is an io role with its own event loop. The first one accepts all
// connections; a listener that spreads them gives each to the thread that has the fewest.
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

  using Transport::listen;
  Result<std::unique_ptr<Listener>> listen_spread(const Address& address, const TlsFiles* tls,
                                                  std::vector<Transport::Accept> accepts) override;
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

  TaskRunner& runner();                // the first io role
  std::vector<TaskRunner*> runners();  // all of them

  // Stops the threads: no handler runs afterwards. The destructor does it too.
  void stop();

  struct Impl;

  using TlsSource = std::function<std::shared_ptr<TlsContext>()>;

 private:
  Result<std::unique_ptr<Listener>> listen_with(const Address& address, TlsSource tls,
                                                std::vector<Transport::Accept> accepts);

  std::unique_ptr<Impl> impl_;
};

}  // namespace graft::env
