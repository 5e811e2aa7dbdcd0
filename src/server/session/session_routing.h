#pragma once

// Server-side routing: forwards leader-only work for clients that do no routing themselves or whose routing table is
// outdated, and reads that this member is too far behind to serve. Moves an open transaction to the next leader.
// Runs on the connection's io role.

#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "server/bolt/channel.h"
#include "server/cluster/leader_client.h"
#include "server/session/kept_transaction.h"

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
  bool can_forward_later() const;  // the kept RUN, if it fails because the leader has changed
  bool should_begin_elsewhere() const;
  bool should_forward_after(const Error& error) const;
  // Forwards the kept request. The session is in the state kOnLeader until the statement or transaction ends.
  void begin_on_leader();
  void ask_leader(std::string request);  // for the requests that follow
  // Call periodically while the kept request waits for a version.
  void redirect_late_read(env::Duration waited);

  bool defer_begin(const TransactionExtra& extra);
  bool has_deferred_begin() const { return has_deferred_begin_; }
  void resume_deferred_begin();

  // ---- moving a transaction that may write (ADR 0037)
  KeptTransaction& kept() { return kept_; }
  void take_announcement(std::string_view message) { announced_ = decode_continuation(message); }
  void keep_begin();
  std::optional<Continuation> take_continuation();  // for a transaction that begins on this member
  // Call before each SUCCESS about a result of such a transaction.
  void tell_keeper(int64_t result);
  void tell_keeper_now(TransactionNote note);  // also between two requests
  void forbid_move() { tell_keeper_now({}); }  // the transaction has been ended for good
  // Returns true if the transaction is going to continue on the next leader, instead of failing with the error.
  bool try_move_after(const Error& error);
  // Call between requests. A transaction that holds data moves at once, so that it gets its data back before others do.
  void follow_leader();

  LeaderClient* leader() const { return leader_.get(); }  // null: nothing has been forwarded under this login
  void drop_work();
  void log_off() { leader_ = nullptr; }
  void close();

 private:
  bool may_forward_write() const;
  void make_leader_client();
  void move_transaction();
  bool has_other_leader() const;
  LeaderClient::Queued queued() const { return {channel_.queued(), kept_.most_sent_along()}; }
  LeaderClient::Answered when_leader_answers();
  void take_leaders_answer(Result<LeaderClient::Answer> answer);

  Session& session_;
  SessionServices& services_;
  BoltChannel& channel_;
  bool routes_itself_ = false;       // the client asks for routing tables
  std::string for_leader_;           // the kept request
  bool arrived_at_leader_ = false;   // this member led when that request arrived
  bool reads_only_ = false;          // that request has the access mode READ
  bool has_deferred_begin_ = false;  // it was answered here, and goes to the leader with the next request
  KeptTransaction kept_;
  std::optional<Continuation> announced_;  // by the member that forwards this session, for its next BEGIN
  bool is_kept_elsewhere_ = false;         // that member keeps the present transaction
  std::shared_ptr<LeaderClient> leader_;
};

}  // namespace graft::server
