#pragma once

// Listens for Bolt connections, and gives each its session on one of the io roles. What concerns the sessions of all
// roles is decided here, and carried out by a task on the session's own role.

#include <atomic>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <vector>

#include "base/mutex.h"
#include "env/transport.h"
#include "server/io_sessions.h"

namespace graft::server {

class BoltServer {
 public:
  // services: one for each io role, in the transport's order; the server sets their callbacks. Listens at once. Errors:
  // the address is in use or not this machine's, the certificate or key cannot be used. The transport outlives the
  // server.
  static Result<std::unique_ptr<BoltServer>> start(std::vector<SessionServices> services, env::Transport& transport,
                                                   const env::Address& address, const env::TlsFiles* tls);

  // Call after the io roles and the workers have stopped. Frees what sessions hold, even if something still refers to
  // them.
  ~BoltServer();

  size_t connections() const { return connections_; }  // any thread

  // Call the others on the first io role. `done` runs there too.

  // Stops accepting connections and closes each open one when its transaction ends. Drivers do not retry a transaction
  // whose COMMIT hit a closed connection, even a read. Calls `done` when all are closed or the timeout has expired.
  // Clients that keep silent get only `idle_timeout`.
  void drain(env::Duration idle_timeout, env::Duration timeout, std::function<void()> done);
  // Goes on serving until the routing tables that connected drivers may hold have expired.
  void await_expired_routes(std::function<void()> done);
  // For a removal, which may still be refused. Closes each present connection when its transaction ends, but goes on
  // accepting new ones. Calls `done` when the present connections are closed, or at the monotonic `deadline`.
  void dismiss_clients(env::Duration deadline, std::function<void()> done);
  void follow_leader();  // call when another member has become the leader
  // Stops accepting connections, closes the open ones and cancels their work.
  void stop(std::function<void()> done);
  // Accepts an in-process connection, or one that another member forwards for its client.
  std::shared_ptr<env::ConnectionHandler> accept(std::shared_ptr<env::Connection> connection, bool forwarded = false);

  // For a stop: after this time, transactions that have been idle for as long are rolled back.
  void end_idle_work_after(env::Duration time);

 private:
  struct DrainLimits {
    env::Duration idle_timeout, idle_deadline, deadline;
  };
  BoltServer() = default;
  const SessionServices& services() const { return groups_.front().services(); }

  // These three run on the role of their group.
  std::shared_ptr<env::ConnectionHandler> accept_into(IoSessions& group, std::shared_ptr<env::Connection> connection,
                                                      bool forwarded);
  void sweep_later(IoSessions& group);
  void drain_group(IoSessions& group, DrainLimits limits, const std::function<void()>& done);

  void note_stranger(IoSessions& group, uint64_t number);
  void forget_stranger(uint64_t number);
  void sweep_shared();
  void end_largest(const Tenant* tenant, size_t next, IoSessions* holder, IoSessions::Holder largest);
  std::function<void()> when_all_groups_done(std::function<void()> done);

  std::deque<IoSessions> groups_;  // one for each io role
  std::atomic<uint64_t> next_number_{1};
  std::atomic<size_t> connections_{0};
  Mutex mutex_;
  std::map<uint64_t, IoSessions*> strangers_ ABSL_GUARDED_BY(mutex_);  // not logged in yet; by number: oldest first

  // First io role.
  std::unique_ptr<env::Listener> listener_;
  std::map<graph::DatabaseNo, uint64_t> seen_erasures_;
  bool was_beyond_memory_ = false;  // the process, at the last sweep
};

}  // namespace graft::server
