#pragma once

// The production Server, as lgraph_server runs it: with the real clock, files and sockets, and threads for the roles.

#include <cstdint>

#include "env/posix/asio_transport.h"
#include "env/posix/clock.h"
#include "env/posix/curl_downloader.h"
#include "env/posix/file_system.h"
#include "env/posix/random.h"
#include "env/posix/thread_runner.h"
#include "env/posix/web_socket.h"
#include "server/server.h"

namespace graft::server {

class PosixServer {
 public:
  using AddProcedures = decltype(ServerPlatform::add_procedures);

  // `descriptors` is the limit on open file descriptors.
  PosixServer(const Config& config, uint64_t descriptors, AddProcedures add_procedures = nullptr);

  // Preflight checks, made before anything is written. `running` skips the check that the ports are free.
  Status probe(bool running = false);
  void report_crash() { server_.report_crash(); }
  // `first_password` becomes the default user's password if this start founds the cluster.
  Status start(std::string_view first_password);
  std::string status() const { return server_.status(); }  // any thread, after start
  // Whether a server that has no other members takes writes yet. An error says why it never will. After start.
  Result<bool> is_ready_alone();
  // Main thread, after env::take_signals. Returns when the server has stopped.
  void stop();

 private:
  ServerDoors doors();
  ServerRoles roles();
  ServerPlatform platform(uint64_t descriptors, AddProcedures add_procedures);
  void stop_role(env::TaskRunner& role);
  Status try_port(const char* key, uint16_t port, const env::TlsFiles* tls);
  void renew_certificates();
  void grow_pools(size_t max_workers);
  void sum_up_trace();

  const Config config_;
  env::PosixClock clock_;
  env::KernelRandom random_;
  env::PosixFileSystem files_;
  env::CurlDownloader downloader_;
  env::ThreadRunner log_{"log"}, lane_{"lane"}, apply_{"apply"}, background_{"background"}, prefetch_{"prefetch"};
  env::ThreadRunner helper_, worker_, control_{"control"}, login_, watch_{"watch"}, load_{"load"}, audit_{"audit"},
      backup_{"backup"}, vector_{"vector"}, identity_{"identity"};
  // The raft role runs on raft_transport_'s thread, because nearly all its work starts or ends with a message.
  env::AsioTransport raft_transport_, bolt_transport_;
  env::WebSocketTransport web_sockets_;
  Server server_;  // declared last, so that its destructor stops the threads before other fields are destroyed
};

}  // namespace graft::server
