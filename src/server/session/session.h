#pragma once

// Bolt's state machine. It has many methods, one for each request and transition, since all share its state.
//
//   kHandshake -> kConnected -HELLO-> kAuthentication -LOGON-> kReady <--> kStreaming (an autocommit result)
//                                                                  \-BEGIN-> kTransaction (results open or not)
//   any -error-> kFailed -RESET-> kReady;  kClosed is the end. Before Bolt 5.1 HELLO does LOGON's work too.
//
// kOnLeader: requests are forwarded to the leader until the statement or transaction ends (session_routing.h).
//
// Messages are handled one at a time, in order, and may have to wait (RequestFlow). A RESET takes effect when it
// arrives: it cancels running work, and messages queued ahead of it are ignored.
//
// Everything here runs on the connection's io role; nothing here blocks.

#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "env/transport.h"
#include "graph/access/access_rights.h"
#include "server/auth/authenticator.h"
#include "server/auth/token_verifier.h"
#include "server/bolt/channel.h"
#include "server/bolt/driver_traits.h"
#include "server/bolt/messages.h"
#include "server/cluster/route_lifetime.h"
#include "server/session/session_login.h"
#include "server/session/session_routing.h"
#include "server/statement/request_flow.h"
#include "server/statement/statement_meter.h"
#include "server/transaction/autocommit_statement.h"
#include "server/transaction/client_transaction.h"

namespace graft::server {

class FirstPassword;

// The same for all sessions of a server.
struct SessionOptions {
  Authenticator& authenticator;  // outlives the sessions
  bool disable_auth = false;
  bool require_password_change = false;  // for users with the default password
  bool check_hosts = false;              // graph/access/allowed_hosts.h
  bool server_side_routing = true;       // for clients that do not find the leader themselves
  // A standalone server cannot know how its port is mapped: ROUTE answers with the address that the client used.
  bool route_to_client_address = false;
  size_t max_unauthenticated = 4096;  // connections that have not logged in; the oldest is closed for a new one
  // How long drivers are told to wait for a silent server.
  uint32_t receive_timeout_s = 3;
  uint32_t javascript_receive_timeout_s = 120;
  std::string bolt_address = {};      // of this member
  TokenVerifier* tokens = nullptr;    // outlives the sessions; null: there is no identity provider
  bool workers_can_wait = true;       // see ServerPlatform
  bool checks_created_users = false;  // in spite of disable_auth, a user whom CREATE USER has made is no administrator
  std::vector<std::string> trusted_proxies = {};  // subnets; see client_address()
  FirstPassword* first_password = nullptr;        // outlives the sessions; may be null
  // Both are optional, and are not asked about a client that another member forwards.
  std::function<Status(const std::string& peer)> check_account = nullptr;
  std::function<Status(const std::string& peer, const env::WebHeaders& headers)> check_public_password = nullptr;
};

// What the sessions of one io role use.
struct SessionServices : StatementServices, SessionOptions {
  std::function<void(uint64_t session)> on_logged_in, on_closed;  // optional; called on that role
  std::shared_ptr<LeaderPool> leader_pool;                        // optional
};

class Session final : public env::ConnectionHandler, public RequestFlow {
 public:
  // forwarded: another member forwards this connection for its client.
  Session(std::shared_ptr<SessionServices> services, std::shared_ptr<env::Connection> connection, uint64_t number,
          bool forwarded = false);

  void on_data(std::string_view bytes) override;
  void on_sent() override;
  void on_closed(const Error& reason) override;

  // Call periodically. Sends a keep-alive to a long-waiting client, closes a connection that has not logged in in time,
  // and ends an idle transaction.
  void sweep(env::Duration now);
  // The client has sent no request, awaits no work of the server, and has no result to work through.
  bool is_silent_for(env::Duration time) const;
  void close() { end(false); }
  // For a stop. Tells a forwarding member that a request which is on its way here has had no effect.
  void close_as_member();
  void follow_leader();  // call when another member may have become the leader
  // Whether the request under way changes the cluster's members, here or on the leader to which it was forwarded.
  bool awaits_member_change() const {
    return statement_ != nullptr ? statement_->changes_members()
                                 : state_ == State::kOnLeader && forwards_member_change_;
  }
  // A request or a transaction is under way, or the client is choosing a version. Neo4j's Python driver does not retry
  // if that choice meets a closed socket.
  bool is_busy() const {
    return waits_for() != Wait::kNothing || state_ == State::kStreaming || state_ == State::kTransaction ||
           state_ == State::kOnLeader || routing_.has_deferred_begin() ||
           (state_ == State::kHandshake && channel_.used_manifest());
  }
  env::Duration route_lifetime() const { return routing_.route_lifetime(); }
  // Ends the login if its user's password has changed since, except by this session. The connection stays open until
  // its next request: see SessionLogin::renew(). stamp_of: the stamp of a user's current password.
  void check_login(const std::function<uint64_t(const std::string& user)>& stamp_of);
  bool is_stranger() const { return state_ != State::kClosed && state_ < State::kReady; }  // not logged in
  // The memory that end_work() would free: of a transaction or result of this tenant that has been idle for a while.
  // Null: of any tenant, idle or running.
  uint64_t reclaimable_bytes(env::Duration now, const Tenant* tenant) const;
  // Aborts the current statement or transaction. The client gets the error now if it is waiting, otherwise on its next
  // request.
  void end_work(const Error& why);

  enum class State : uint8_t {
    kHandshake,
    kConnected,
    kAuthentication,
    kReady,
    kStreaming,
    kTransaction,
    kOnLeader,
    kFailed,
    kClosed
  };
  State state() const { return state_; }

 private:
  friend class SessionLogin;
  friend class SessionRouting;

  std::shared_ptr<Session> self() { return std::static_pointer_cast<Session>(shared_from_this()); }

  // session.cc: message handling and interruption
  void process() override;
  void out_of_memory() override;
  bool wait_for_start();
  void handle(std::string message);
  void handle_decoded(Result<Request> request, bool logged_in);
  void dispatch(Request& request);
  void interrupt();
  void handle_reset();
  void drop_work();
  void fail(const Error& error);
  Error client_error(const Error& symptom) const;
  void refuse(const Error& error);
  void fail_and_close(const Error& error);
  void end(bool at_once);

  // session_hello.cc
  void handle_hello(HelloRequest& request);
  graph::Map hello_metadata() const;
  void logged_in();
  void handle_logoff();

  // session_work.cc: statements and transactions
  void handle_run(RunRequest& request);
  void run_autocommit(RunRequest& request);
  void run_in_transaction(RunRequest& request);
  void answer_run(const StatementResult& result, const DatabaseChoice& database, std::optional<int64_t> qid);
  void add_home_database(graph::Map* metadata) const;
  void handle_begin(BeginRequest& request);
  void handle_commit();
  void handle_route(const RouteRequest& request, bool caught_up = false);
  bool may_act_in_other_home(const std::shared_ptr<const graph::AccessRights>& rights,
                             const storage::VersionRef& version);
  void answer_route(const RouteRequest& request);
  Status take_extra(const TransactionExtra& extra);
  std::shared_ptr<RunningTransaction> enter_registry(const TransactionExtra& extra, env::Duration age = {});
  bool is_idle(env::Duration now, env::Duration limit) const;
  // An autocommit write may run for long before it is proposed. Afterwards a cancellation changes nothing.
  bool runs_write() const { return statement_ != nullptr && waits_for() == Wait::kCommit; }
  void release_lost_pin();

  // session_fetch.cc: PULL and DISCARD
  void handle_fetch(const FetchRequest& request);
  void fetch_more();
  void end_fetch();

  const std::shared_ptr<SessionServices> services_owner_;
  SessionServices& services_;
  const uint64_t number_;
  const bool forwarded_;
  BoltChannel channel_;
  State state_ = State::kHandshake;
  bool processing_ = false;
  env::Duration stranger_since_;
  env::Duration last_request_{0};

  SessionLogin login_{*this};
  SessionRouting routing_{*this};

  // Set by the handshake and HELLO.
  ValueFormat format_;
  std::string routing_address_;
  RouteLifetime route_lifetime_;
  env::Duration last_at_work_{0};  // of the last sweep that found a request under way
  struct {
    std::shared_ptr<const graph::AccessRights> known_for;  // any change of a user makes new ones
    bool exists = false;
  } other_home_;
  std::string user_agent_;
  DriverTraits driver_;
  NotificationFilter connection_notifications_;

  // The statement or transaction under way.
  NotificationFilter notifications_;
  bool in_home_database_ = false;  // its request named no database
  bool gives_password_ = false;    // it may change the session user's password
  bool keyed_ = false;             // it has an idempotency key
  StatementMeter meter_{services_};
  std::shared_ptr<RunningTransaction> entry_;       // its entry in the transaction registry
  std::shared_ptr<AutocommitStatement> statement_;  // from RUN to the end of kStreaming
  std::shared_ptr<ClientTransaction> transaction_;  // in kTransaction
  bool forwards_member_change_ = false;             // in kOnLeader
  bool begins_transaction_ = false;                 // a BEGIN waits for its version
  env::TimerId timer_ = 0;                          // ends transaction_

  struct Fetch {
    FetchRequest request;
    int64_t left = 0;  // rows still wanted; -1: all
    int64_t qid = -1;
    std::shared_ptr<StatementResult> result;
  };
  std::optional<Fetch> fetch_;
};

}  // namespace graft::server
