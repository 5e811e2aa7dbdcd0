#pragma once

// The caller's view of a running statement: its inputs, its result rows, and the server's services to it while it runs.

#include <any>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/result.h"
#include "cypher/parser/position.h"
#include "cypher/runtime/run_report.h"
#include "env/clock.h"
#include "env/file.h"
#include "env/memory/memory_pool.h"
#include "env/processors.h"
#include "env/random.h"
#include "env/task_runner.h"
#include "graph/history/commit_header.h"
#include "graph/read/view.h"
#include "graph/value/value.h"
#include "graph/write/mutations.h"

namespace graft::graph {
class AccessRights;
struct DatabaseDescription;
struct TemplateState;
struct DeletedEntities;
struct DeletedEntity;
class MadeEntities;
}  // namespace graft::graph

namespace graft::cypher {

using env::MemoryPool;
using env::MemoryShare;

class NestedStatements;
class OtherGraphs;
class OtherMembers;
class ProcedureRegistry;
class ScanTallies;
class ServerCalls;
class SpillSpace;
struct ImportHosts;

struct Notification {
  std::string code, title, description, severity, category;  // Neo4j's
  std::optional<Position> position;
  std::string gql_status, gql_description;  // for Bolt 5.6 and later; empty: derived from the others
};

// One operator of a plan as EXPLAIN and PROFILE show it.
struct PlanDescription {
  std::string operator_name;                                    // NodeByLabelScan, Expand(All) ...
  std::vector<std::pair<std::string, graph::Value>> arguments;  // Details, EstimatedRows, Rows, DbHits, Time ...
  std::vector<std::string> identifiers;
  std::vector<PlanDescription> children;
};

// A statement's access mode, which determines where it runs.
enum class QueryType : uint8_t { kRead, kReadWrite, kWrite, kSchema };

// The user and the environment of a statement.
struct ProcedureContext {
  const graph::GraphView* view = nullptr;
  graph::GraphMutations* transaction = nullptr;  // null in a read
  std::string user;
  const graph::AccessRights* rights = nullptr;  // null: there is no authentication, and everything is allowed
  graph::DatabaseNo database = 0;               // a statement that needs no graph may have the view of another one
};

// CALL { } IN TRANSACTIONS. The statement itself reads a pinned version; each batch runs in a transaction of its own,
// begun here on the newest version. Execution::next() returns early when a batch is to be committed. The caller then
// takes the batch (batch_to_commit), commits it without holding a thread, reports the outcome (batch_committed) and
// calls next() again. If the commit conflicts, the caller first runs the batch again (repeat_batch).
class BatchTransaction {
 public:
  virtual ~BatchTransaction() = default;  // rolls back
  virtual graph::GraphMutations& graph() = 0;
  virtual std::string name() const = 0;  // "neo4j-transaction-12", for REPORT STATUS
  // The user's when the batch began; they outlive the statement. Null: those that the statement began with.
  const graph::AccessRights* rights = nullptr;
  bool repeatable = false;  // false: the writes of clauses outside the subquery
  // Instead of a commit, the caller reserves the whole database for the transaction that is begun next.
  bool asks_for_reservation = false;
  size_t heap_before = 0;  // the statement's memory when the batch began; for BatchRunner
};
class BatchTransactions {
 public:
  virtual ~BatchTransactions() = default;
  // Called on the thread that runs the statement. Does not block.
  virtual Result<std::unique_ptr<BatchTransaction>> begin() = 0;
};
// The newest version after the commit: clauses behind the batch read it.
using BatchOutcome = Result<std::shared_ptr<const graph::GraphView>>;

// Answers SHOW TRANSACTIONS | SETTINGS and TERMINATE TRANSACTIONS. A row is a map by column name. Thread-safe.
// Throws QueryError.
class ServerInformation {
 public:
  virtual ~ServerInformation() = default;
  virtual std::vector<graph::Map> transactions(const ProcedureContext& caller) = 0;
  virtual std::vector<graph::Map> terminate(const std::vector<std::string>& names, const ProcedureContext& caller) = 0;
  virtual std::vector<graph::Map> servers(const ProcedureContext& caller) = 0;
  virtual std::vector<graph::Map> settings(const ProcedureContext& caller) = 0;
  // Adds a warning to the summary of the running statement of that transaction.
  virtual void warn(uint64_t transaction_number, Notification warning) = 0;
  // The name of the transaction that may still commit batches with this graph::BatchOrigin::token, or an empty string.
  virtual std::string transaction_with_batches(uint64_t token) = 0;
  // What a database uses of this member now, for SHOW DATABASES.
  struct Usage {
    uint64_t memory_bytes = 0, transactions = 0;
  };
  virtual Usage usage(graph::DatabaseNo database) = 0;
  // The present time as the start of a retention period. One slow clock does not make it early.
  virtual env::Duration retention_start() = 0;
  // How often an index has been read on this member, for SHOW INDEXES. Times are since 1970. nullopt: nobody counts.
  struct IndexUse {
    uint64_t statements = 0;
    env::Duration last{0}, tracked_since{0};
  };
  virtual std::optional<IndexUse> index_use(graph::DatabaseNo database, graph::IndexId index) = 0;
};

// The folder that LOAD CSV may read from.
struct ImportDirectory {
  env::FileSystem* files = nullptr;
  std::string path;
};

// What a statement has done to the state of libraries, which no rollback undoes, in the libraries' own types. The runs
// of one statement share it, so that a repeated run does nothing twice.
using LibraryEffects = std::vector<std::any>;

// Connects the runs of a statement with db.cdc.wait. A call that finds no change sets `seen` and has no rows. The
// server discards the result, waits for the next commit, and runs the statement again.
struct ChangeWait {
  bool may_wait = true;  // false: the client has got an answer, so the statement cannot run again
  std::optional<std::pair<graph::TxId, Sum128>> seen;  // the database's last commit, and the sum of the system records
  std::optional<env::Duration> deadline;               // monotonic
  std::map<std::string, std::string> cursors;          // how far each call has looked, by its arguments
};

// Connects CREATE DATABASE ... AS COPY OF or FROM TEMPLATE with the server, which completes the new database.
struct DatabaseCopy {
  // Set by the server. The command copies a database or a snapshot at once. For a past state of `source`, it only
  // creates an unfinished database, which the server fills.
  graph::DatabaseNo source = 0;
  std::shared_ptr<const graph::GraphView> past;
  // Set by the command if it has created an unfinished database.
  std::optional<graph::DatabaseNo> target;
  std::shared_ptr<const graph::DatabaseDescription> description;
  // Set too if that database has got the pages of a template. The server then starts its jobs and triggers.
  std::shared_ptr<const graph::TemplateState> template_state;
};

// What a statement may take.
struct ExecutionLimits {
  env::Duration timeout{0};                      // 0: none
  ErrorCode timeout_code = ErrorCode::kTimeout;  // the error at the time limit
  bool brief = false;  // others wait for this thread: long library calls also fail with timeout_code
  uint64_t memory_budget_bytes = uint64_t{1} << 30;
  MemoryPool* memory_pool = nullptr;    // of its database; null: no common limit
  std::shared_ptr<MemoryPool> account;  // of its transaction, below memory_pool; null: memory_pool is charged directly
  bool shares_temp_space = false;       // see SpillSpace::Owner
  uint64_t change_bytes = 0;            // encoded size up to which its transaction may grow; 0: no limit
  // For errors: the settings behind memory_budget_bytes and, unless it is empty, `timeout`.
  std::string_view memory_setting = "query_memory_mb", timeout_setting;
};

// What the server and the engine provide. All of it outlives the execution.
struct ExecutionServices {
  const env::Clock* clock = nullptr;              // required
  env::Random* random = nullptr;                  // required: rand(), randomUUID()
  env::TaskRunner* timers = nullptr;              // stops library calls at the time limit; null: they run to their end
  env::Processors* processors = nullptr;          // null: only the caller's thread works
  ServerInformation* server = nullptr;            // null: there is no server to ask
  OtherMembers* other_members = nullptr;          // null: there are none
  const ImportDirectory* imports = nullptr;       // null: no file is loaded
  const ImportHosts* import_hosts = nullptr;      // null: nothing is downloaded
  SpillSpace* spill = nullptr;                    // null: all rows have to fit into memory
  ScanTallies* scans = nullptr;                   // null: nobody gives advice
  BatchTransactions* batches = nullptr;           // null: IN TRANSACTIONS may not write
  const ProcedureRegistry* procedures = nullptr;  // set by QueryEngine::start
  NestedStatements* nested = nullptr;             // the same
};

// What outlasts one run of a statement that the server runs again, or completes.
struct StateBetweenRuns {
  std::shared_ptr<LibraryEffects> effects;    // null: the statement is not run again
  mutable size_t effects_passed = 0;          // by this run
  std::shared_ptr<ChangeWait> change_wait;    // null where the statement cannot be restarted
  std::shared_ptr<ServerCalls> server_calls;  // the same
  std::shared_ptr<DatabaseCopy> copy;         // null where no server would fill the copy
  std::shared_ptr<OtherGraphs> other_graphs;  // null: parts can read only the statement's own graph
  std::shared_ptr<RunReport> report;          // null: it is not measured
};

struct ExecutionOptions : ExecutionLimits, ExecutionServices, StateBetweenRuns {
  std::vector<std::pair<std::string, graph::Value>> parameters;
  const graph::DeletedEntities* deleted_entities = nullptr;  // among the parameters of a trigger; null: none
  // The first time that a statement of an explicit transaction has read from the clock, and 0 before that. Null: the
  // statement is a transaction of its own.
  std::shared_ptr<env::Duration> transaction_time;
  env::Duration statement_time{0};  // of the statement around a part; 0: read from the clock
  std::string database = "neo4j";
  std::string composite;  // that database if it is a composite one, or the one through which it was reached
  std::string moment;     // of the database's past that the view shows (moment_text.h); empty: the present
  ProcedureContext procedure_context;
  bool is_stored = false;                                // the statement is a job or a trigger
  uint64_t transaction_number = 0;                       // the server's, as in SHOW TRANSACTIONS
  LanguageVersion language = LanguageVersion::kCypher5;  // set by QueryEngine::start
  std::string_view statement;                            // the same; of a long text only the first bytes
  std::string_view shape;                                // the same: parser/shape.h
  uint64_t fingerprint = 0;                              // the same: parser/fingerprint.h
  std::string client;                                    // address and port, for the report of a bug
  int nesting = 0;                                       // the nested statements that are running, one within the other
  uint64_t morsel_rows = 32768;                          // the work of one morsel: executor/parallel/morsels.h
  bool row_by_row = false;                               // the oracle of tests: boxed values, one row at a time
};

// Rows in row-major order, with the columns of PreparedQuery::columns().
struct RowBatch {
  size_t columns = 0;
  std::vector<graph::Value> values;
  size_t rows() const { return columns == 0 ? zero_column_rows : values.size() / columns; }
  size_t zero_column_rows = 0;
  const graph::MadeEntities* made_entities = nullptr;  // null: there are none; lives as long as the execution
};

// The error of work that is cancelled with kOutOfMemory.
Error ended_for_memory();

// Work on a statement, as other threads see it. Thread-safe.
class Cancellable {
 public:
  virtual ~Cancellable() = default;
  // The work fails within 100 ms, with kCancelled or, ended by an administrator, kTransactionTerminated.
  virtual void cancel(ErrorCode why = ErrorCode::kCancelled) = 0;
  virtual uint64_t memory_bytes() const { return 0; }
};

// A running statement. Used by one thread at a time. Works on a view (read) or a transaction (write).
class Execution : public Cancellable {
 public:
  // Returns up to about max_rows more rows; sets *done after the last. A write has taken full effect once done.
  // Errors: a QueryError as Error, its message with the position. After an error only destruction is allowed.
  virtual Result<RowBatch> next(size_t max_rows, bool* done) = 0;
  // After next() has failed: the QueryError::cause of that failure.
  virtual std::optional<ErrorCode> failure_cause() const { return std::nullopt; }
  // Runs work on rows of next(), on the same thread and under the statement's limits. Memory that it leaves behind
  // belongs to the caller. Errors: those of work and of next().
  virtual Status run_within(const std::function<Status()>& work) { return work(); }
  // The view from which to read entities in the rows that next() returned last. Valid until the next call.
  virtual const graph::GraphView* view() const { return nullptr; }  // null: the one it was started with
  // The batch for which next() returned early, or null. Requires batch_committed() before the next call.
  virtual std::unique_ptr<BatchTransaction> batch_to_commit() { return nullptr; }
  // Runs a repeatable batch again in another transaction, on any thread, before batch_committed(). The rows of the last
  // run are the batch's. After an error the caller undoes the run.
  virtual Status repeat_batch(graph::GraphMutations&) { return {}; }
  virtual void batch_committed(BatchOutcome) {}
  virtual PlanDescription profile() const = 0;  // with real rows, after done
};

}  // namespace graft::cypher
