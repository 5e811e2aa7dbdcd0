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

class Client {
 public:
  // kRead stays with the first address that answers. kWrite moves on to the leader if the URI allows that.
  enum class Mode { kRead, kWrite };

  // Takes the password from GRAFT_PASSWORD, or asks for it. Errors name the remedy.
  static Result<Client> connect(const Target& target, Mode mode);

  // Runs a statement, as a transaction of its own unless one is open. Rows are streamed: the server waits for a slow
  // handler. Never retried.
  Status run(std::string_view statement, graph::Map parameters = {}, const RowHandler& on_row = {});
  // The same, for few rows.
  Result<std::vector<graph::List>> rows(std::string_view statement, graph::Map parameters = {});
  // The same, for a statement that may run twice: retried like a transaction, and also if its outcome is unknown.
  Result<std::vector<graph::List>> rows_with_retries(std::string_view statement, const graph::Map& parameters);

  // Calls `work` in one transaction and commits it. kUnknownOutcome: the connection was lost during the commit.
  Status transaction(const std::function<Status()>& work);
  // The same, retried for about half a minute after errors that had no effect: a failover, a conflict.
  Status transaction_with_retries(const std::function<Status()>& work);

  const std::string& bookmark() const { return bookmark_; }  // of the last transaction

 private:
  Client(Target target, Uri uri, std::string password, Mode mode)
      : target_(std::move(target)), uri_(std::move(uri)), password_(std::move(password)), mode_(mode) {}
  Status reconnect();
  Status log_in(const env::Address& address);
  Status learn_members(env::Address current);  // by value: uri_.addresses grows
  Result<std::vector<graph::List>> system_rows(std::string_view statement);
  Status ask(std::string_view request, const RowHandler& on_row = {});
  server::bolt_request::Options transaction_options() const;

  Target target_;
  Uri uri_;  // includes members discovered later
  std::string password_;
  Mode mode_;
  std::unique_ptr<BoltConnection> connection_;  // null after an error
  bool in_transaction_ = false;
  std::string bookmark_;
};

}  // namespace graft::tools
