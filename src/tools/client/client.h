#pragma once

// A tool's session with a server or a cluster. Calls block; one thread at a time. Each transaction sees what the
// earlier ones did. After an error the next call reconnects, with neo4j:// to any remaining member.

#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "tools/client/bolt_connection.h"
#include "tools/client/target.h"

namespace graft::tools {

// Receives a row. Rows cannot hold nodes, relationships or paths: return their parts. An error ends the statement.
using RowHandler = std::function<Status(const graph::List&)>;

class Client {
 public:
  // kRead stays with the first member that a leader confirms as current, so it sees every commit that was acknowledged
  // before connect(). kWrite moves on to the leader if the URI allows that. Only kRead takes a Neo4j or a TuGraph.
  enum class Mode { kRead, kWrite };

  // Takes the password from the environment, or asks for it. Errors name the remedy.
  static Result<Client> connect(const Target& target, Mode mode);
  // Another session with the same login and members, which connects at its first call.
  Client session_in(std::string_view database) const;

  // Runs a statement, as a transaction of its own unless one is open. Rows are streamed: the server waits for a slow
  // handler. Never retried.
  Status run(std::string_view statement, graph::Map parameters = {}, const RowHandler& on_row = {});
  // The same, for few rows.
  Result<std::vector<graph::List>> rows(std::string_view statement, graph::Map parameters = {});
  // The same, with each row as a map of its columns.
  Result<graph::List> named_rows(std::string_view statement);
  // The same, for many rows that other threads decode.
  Status records(std::string_view statement, const RecordHandler& on_record);
  // The same, for a statement that may run twice: retried like a transaction, and also if its outcome is unknown.
  Result<std::vector<graph::List>> rows_with_retries(std::string_view statement, const graph::Map& parameters);

  // The two halves of run(), for pipelining within a transaction. Receive all results before any other call, and let
  // the transaction fail after an error.
  Status send(std::string_view statement, graph::Map parameters);
  Status receive(const RowHandler& on_row);

  // Calls `work` in one transaction and commits it. kUnknownOutcome: the connection was lost during the commit.
  Status transaction(const std::function<Status()>& work, std::string_view idempotency_key = {});
  // The same, retried for about half a minute after errors that had no effect: a failover, a conflict.
  Status transaction_with_retries(const std::function<Status()>& work);

  // For an attempt that may run twice: retried like a transaction, and also if its outcome is unknown.
  static Status repeat_until_done(const std::function<Status()>& attempt);

  void set_metadata(graph::Map metadata) { metadata_ = std::move(metadata); }  // of all later transactions

  const Target& target() const { return target_; }
  bool is_stale() const { return is_stale_; }  // no leader has confirmed the member; only with Target::allow_stale
  const std::string& bookmark() const { return bookmark_; }  // of the last transaction
  void forget_bookmark() { bookmark_.clear(); }
  const graph::Value& columns() const { return columns_; }  // the names of the last statement's columns
  bool is_graft() const { return is_graft_; }
  bool is_tugraph() const { return is_tugraph_; }
  bool sends_instants() const { return sends_instants_; }  // see BoltConnection
  // Calls `attempt`, and after a retryable error repeats it once on each other member that the URI leads to. The client
  // stays with the member on which the attempt has succeeded. If there is none, the first error is returned.
  Status on_any_member(const std::function<Status()>& attempt);

 private:
  Client(Target target, Uri uri, std::string password, Mode mode)
      : target_(std::move(target)), uri_(std::move(uri)), password_(std::move(password)), mode_(mode) {}
  Status confirm_with_leader();
  // Moves to the member that has applied the most commits, among those that the URI leads to.
  void move_to_furthest_member();
  Status reconnect();
  Status log_in(const env::Address& address);
  Status learn_members(env::Address current);  // by value: uri_.addresses grows
  Status move_to_neo4j_writer(const env::Address& current);
  Result<std::vector<graph::List>> system_rows(std::string_view statement);
  Status ask(std::string_view request, const RecordHandler& on_record = {});
  server::bolt_request::Options transaction_options(std::string_view idempotency_key = {}) const;

  Target target_;
  Uri uri_;  // includes members discovered later
  std::string password_;
  Mode mode_;
  env::Address address_;                        // of the last connection
  std::unique_ptr<BoltConnection> connection_;  // null after an error
  bool in_transaction_ = false, is_graft_ = true, is_tugraph_ = false, sends_instants_ = true;
  bool is_stale_ = false;
  graph::Value columns_;  // of the last statement
  std::string bookmark_;
  graph::Map metadata_;
};

}  // namespace graft::tools
