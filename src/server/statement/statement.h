#pragma once

// The inputs of a statement: the client's request, the user it runs as, and the server's services.

#include <atomic>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "cypher/query.h"
#include "cypher/runtime/spill_space.h"
#include "env/clock.h"
#include "env/memory_shortage.h"
#include "env/random.h"
#include "env/task_runner.h"
#include "graph/write/transaction.h"
#include "replication/replica.h"
#include "server/auth/user_rights.h"
#include "server/bolt/messages.h"
#include "server/bolt/value_codec.h"
#include "server/statement/canceller.h"
#include "server/statement/client_metrics.h"
#include "server/statement/connection_registry.h"
#include "server/statement/database_choice.h"
#include "server/statement/disk_wait_backoff.h"
#include "server/statement/io_statement.h"
#include "server/statement/past_versions.h"
#include "server/statement/running_copies.h"
#include "server/statement/start_action.h"
#include "server/statement/statement_sources.h"
#include "server/statement/statement_statistics.h"
#include "server/statement/tenants.h"
#include "server/statement/transaction_registry.h"

namespace graft::backup {
class Sessions;
}

namespace graft::server {

class AuditLog;
class MemberClients;
class OrphanWatch;

using Parameters = std::vector<std::pair<std::string, graph::Value>>;
using Prepared = std::shared_ptr<const cypher::PreparedQuery>;

// Resource limits for a statement.
struct StatementLimits {
  uint64_t memory_bytes = uint64_t{1} << 30;
  cypher::MemoryPool* request_pool = nullptr;  // for messages, until their database is known; null: no limit
  uint64_t change_bytes = uint64_t{64} << 20;  // maximum size of a transaction's changes: the replica's limit
  env::Duration transaction_timeout{0};        // 0: none
  env::Duration idle_timeout = std::chrono::minutes(10);  // without a request in between; 0: none
  env::Duration slow_time{0};                             // from which a statement is logged; 0: none is
};

// Services shared by all statements of a server, and so by all io roles: each has to be thread-safe. The referenced
// objects outlive the statements.
struct SharedServices {
  env::Clock& clock;
  env::Random& random;
  env::TaskRunner& worker;
  replication::Replica& replica;
  cypher::QueryEngine& engine;
  StatementLimits limits;
  cypher::ServerInformation* information = nullptr;
  const cypher::ImportDirectory* imports = nullptr;
  const cypher::ImportHosts* import_hosts = nullptr;
  cypher::SpillSpace* spill = nullptr;
  backup::Sessions* backups = nullptr;
  // SHOW and TERMINATE run here, so that they get through when all workers are busy. Null: on a worker.
  env::TaskRunner* control = nullptr;
  env::TaskRunner* timers = nullptr;                   // see ExecutionOptions
  std::vector<env::Processors*> processors = {};       // for loops of one thread, of two, and so on
  const cypher::MemoryPool* process_memory = nullptr;  // null: no limit
  std::shared_ptr<Tenants> tenants = std::make_shared<Tenants>(worker);
  std::shared_ptr<TransactionRegistry> transactions = std::make_shared<TransactionRegistry>();
  std::shared_ptr<ConnectionRegistry> connections = std::make_shared<ConnectionRegistry>();
  std::shared_ptr<UserRights> rights = std::make_shared<UserRights>();
  std::shared_ptr<PastVersions> past = std::make_shared<PastVersions>();
  std::shared_ptr<RunningCopies> copies = std::make_shared<RunningCopies>();
  AuditLog* audit = nullptr;  // null: nothing is recorded
  std::shared_ptr<ClientMetrics> metrics = std::make_shared<ClientMetrics>();
  const cypher::ProcedureRegistry* registry = nullptr;  // the engine's; null: its libraries are not swept
  std::shared_ptr<StatementStatistics> statistics;      // null: none are kept
  std::shared_ptr<const replication::Quarantine> quarantine = std::make_shared<replication::Quarantine>();
  std::shared_ptr<OrphanWatch> orphans = nullptr;  // null: there is no authentication
  std::shared_ptr<const replication::Problems> problems = nullptr;

  Status check_not_fenced() const { return problems ? problems->check(replication::ProblemKind::kFenced) : Status(); }
};

// What the statements of one io role use.
struct StatementServices : SharedServices {
  env::TaskRunner& io;                  // their clients are served there
  IoStatement* io_statement = nullptr;  // null: no watchdog for the role
  std::shared_ptr<DiskWaitBackoff> io_backoff = std::make_shared<DiskWaitBackoff>();
  StatementStatistics::Shard* statistics_shard = nullptr;  // of `statistics`
};

// Context shared by all statements of one client.
struct StatementSetting {
  std::shared_ptr<const StatementServices> services;
  ValueFormat format;
  std::string user;          // whose rights apply
  std::string impersonator;  // who has logged in, if that is not `user`
  const std::string& authenticated_user() const { return impersonator.empty() ? user : impersonator; }
  const std::string& identity() const { return rights == nullptr ? user : rights->identity(); }  // see graph::Owner
  std::shared_ptr<const ExternalLogin> external;  // of whoever has logged in; null: by a password
  // Those of `user` in any database, as of `newest`.
  std::shared_ptr<const graph::AccessRights> rights_in(std::string_view name, const graph::GraphView& newest) const {
    return services->rights->of(user, impersonator.empty() ? external.get() : nullptr, newest, name);
  }
  std::string client;             // address and port
  uint64_t password_stamp = 0;    // of the password with which the client has logged in; 0: it is not compared
  bool password_expired = false;  // the configuration forbids the default password
  std::shared_ptr<const graph::AccessRights> rights;  // null: there is no authentication
  std::weak_ptr<MemberClients> members;               // io role; valid while the client is logged in
  std::shared_ptr<const DatabaseChoice> database = DatabaseChoice::first();  // `rights` are those in it
  storage::VersionRef bound(const storage::VersionRef& version) const { return version.in(database->graph_root()); }
  std::shared_ptr<cypher::OtherMembers> other_members;
  // Who is charged for the statement: its database, unless it is about the server.
  Tenant* about_server = nullptr;
  Tenant& tenant() const {
    return about_server != nullptr ? *about_server : services->tenants->of(database->graph_root());
  }
  // Sets about_server and `account`, and gives the database's pool the limit that its record has now.
  void choose_tenant(bool is_about_server);
  cypher::MemoryPool* memory_pool() const { return &tenant().memory(); }
  std::shared_ptr<cypher::MemoryPool> account;  // of the transaction; null for a statement about the server
  std::shared_ptr<cypher::MemoryPool> charged_pool() const { return account ? account : env::unowned(memory_pool()); }
  cypher::MemoryShare new_share() const { return cypher::MemoryShare::of(charged_pool()); }
  bool has_limits() const;  // on the size or the memory of its database
  cypher::SpillSpace::Owner spill_owner(uint64_t transaction) const {
    return {std::string(database->name()), transaction, has_limits()};
  }
  struct MemoryLimit {
    uint64_t bytes = 0;
    std::string_view setting;
  };
  MemoryLimit memory_limit() const;  // of one statement
  bool is_stored = false;            // the statement is a trigger or job, and `user` is its owner
  bool is_tugraph_client = false;    // it uses TuGraph's REST API, and so may expect TuGraph's dialect
  bool must_change_password() const {
    if (is_stored) return false;
    return password_expired || (rights != nullptr && impersonator.empty() && rights->password_change_required());
  }
  // Restrictions on graph writes; null: none.
  std::shared_ptr<const graph::AccessRights> limits() const {
    return rights == nullptr || rights->unlimited() ? nullptr : rights;
  }
  // The part of the graph visible to the user; null: all of it.
  std::shared_ptr<const graph::ReadAccess> read_access() const {
    return rights == nullptr ? nullptr : rights->read_access();
  }
};

struct Statement {
  std::string text;
  Parameters parameters;
  std::shared_ptr<const SecretParameters> secrets = nullptr;  // of parameters that are passwords
  env::Duration timeout{0};
  std::shared_ptr<Canceller> canceller = std::make_shared<Canceller>();
  ErrorCode timeout_code = ErrorCode::kTimeout;
  bool can_be_forwarded = false;                // if the leader changes before the statement has had an effect
  std::string_view timeout_setting = {};        // see ExecutionOptions
  std::shared_ptr<StatementSources> sources;    // null: the server's clock and random numbers
  std::shared_ptr<cypher::MemoryShare> memory;  // of text and parameters; null: they are small
  uint64_t transaction_number = 0;              // in the TransactionRegistry
  std::weak_ptr<RunningTransaction> entry;      // there
  mutable std::shared_ptr<cypher::LibraryEffects> effects;  // made by the first run in a transaction
  std::shared_ptr<cypher::ChangeWait> change_wait;          // see ExecutionOptions for these three
  std::shared_ptr<cypher::ServerCalls> server_calls;
  std::shared_ptr<cypher::DatabaseCopy> copy;
  std::shared_ptr<cypher::OtherGraphs> other_graphs;  // likewise; only for a statement with parts
  std::shared_ptr<StatementRun> run;                  // null: it is not measured
  mutable std::optional<uint64_t> digest;             // of text and parameters, once a KeyedTransaction has needed it
  const graph::DeletedEntities* deleted_entities = nullptr;  // see ExecutionOptions
  // If set, runs first in the transaction of each batch, on any thread. An error refuses the batch.
  using BatchCheck = std::function<Status(graph::GraphTransaction&)>;
  BatchCheck check_batch = nullptr;
  std::shared_ptr<env::Duration> transaction_time = nullptr;  // see ExecutionOptions
};

env::Duration retention_start(const env::Clock& clock, const replication::Replica& replica);  // see ServerInformation

replication::Author author_of(const StatementSetting& setting, const std::weak_ptr<RunningTransaction>& registered);

// A client's time limit or the server's, whichever is shorter, and the error that tells them apart.
struct TimeLimit {
  env::Duration time{0};  // 0: none
  ErrorCode code = ErrorCode::kTimeout;
};
TimeLimit time_limit(env::Duration clients, env::Duration servers);

// How long ROUTE, BEGIN and writes are held while no leader is known.
inline constexpr env::Duration kLeaderWait = std::chrono::seconds(1);

// Requests a version that includes everything the client must see.
replication::ReadRequest read_request(const TransactionExtra& extra, bool linearizable);

// Of planning, and then of a whole read. What takes longer is repeated on a worker.
inline constexpr env::Duration kTimeOnControl = std::chrono::milliseconds(500);

// Plans the statement against `view`. Null: a worker has to do it; the io role only takes plans from the cache. A large
// plan counts as query memory while it is held. time: a limit below the statement's own, beyond which it fails with
// kTimeout; 0: none.
Result<Prepared> prepare(const StatementSetting& setting, const Statement& statement, const graph::GraphView& view,
                         RunOn role = RunOn::kWorker, env::Duration time = env::Duration(0));

// time: as above.
cypher::ExecutionOptions execution_options(const StatementSetting& setting, const Statement& statement,
                                           const graph::GraphView& view, graph::GraphTransaction* transaction,
                                           env::Duration time = env::Duration(0));

// The message is complete already.
Error to_error(const cypher::QueryError& error);

// The result of work(), or an error if memory runs out. That ends a statement, never the server.
template <class Work>
auto with_memory_errors(Work&& work) -> decltype(work()) {
  using Result = decltype(work());
  return env::expendable(work, []() -> Result {
    return Error{ErrorCode::kOutOfMemory, "The server does not have enough memory for this request."};
  });
}

}  // namespace graft::server
