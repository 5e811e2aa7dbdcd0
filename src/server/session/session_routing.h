#pragma once

// Server-side routing: forwards leader-only work for clients that do no routing themselves or whose routing table is
// outdated, and reads that this member is too far behind to serve. Runs on the connection's io role.

#include <memory>
#include <string>
#include <string_view>

#include "server/bolt/channel.h"
#include "server/cluster/leader_client.h"

namespace graft::server {

class Session;
struct SessionServices;

class SessionRouting {
 public:
  // `session` owns this object. Its services and its channel must have been constructed.
  explicit SessionRouting(Session& session);

  void note_routing_client() { routes_itself_ = true; }
  // How long the client may keep coming after this member has left the routing tables.
  env::Duration route_lifetime() const;

  // Keeps a copy of a raw request that starts a statement or transaction, in case the request must be forwarded.
  void keep_for_leader(std::string_view message);
  void note_mode(AccessMode mode) { reads_only_ = mode == AccessMode::kRead; }
  void forget_kept_request();
  bool knows_leader_elsewhere() const;
  bool should_forward_after(const Error& error) const;
  // Forwards the kept request. The session is in the state kOnLeader until the statement or transaction ends.
  void begin_on_leader();
  void ask_leader(std::string request);  // for the requests that follow
  // Call periodically while the kept request waits for a version.
  void redirect_late_read(env::Duration waited);

  bool defer_begin(const TransactionExtra& extra);
  bool has_deferred_begin() const { return !deferred_begin_.empty(); }
  void resume_deferred_begin();

  // A transaction that has begun on the leader can move to the next leader until its first statement is answered.
  void keep_begin();
  // Returns true if the BEGIN and that statement are going to be handled again, instead of failing with the error.
  bool try_restart_transaction(const Error& error);

  LeaderClient* leader() const { return leader_.get(); }  // null: nothing has been forwarded under this login
  void drop_work();
  void log_off() { leader_ = nullptr; }
  void close();

 private:
  bool may_forward_write() const;
  void make_leader_client();
  LeaderClient::Answered when_leader_answers();
  void take_leaders_answer(Result<LeaderClient::Answer> answer);

  Session& session_;
  SessionServices& services_;
  BoltChannel& channel_;
  bool routes_itself_ = false;      // the client asks for routing tables
  std::string for_leader_;          // the kept request
  bool arrived_at_leader_ = false;  // this member led when that request arrived
  bool reads_only_ = false;         // that request has the access mode READ
  std::string deferred_begin_;      // a BEGIN that was answered here, and goes to the leader with the next request
  std::string answered_begin_;      // see keep_begin(); the kept request is then the first RUN
  bool has_restarted_ = false;      // the present transaction
  std::shared_ptr<LeaderClient> leader_;
};

}  // namespace graft::server
