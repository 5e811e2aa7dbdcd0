#pragma once

// A graph and a query engine in one process, without replication or Bolt: for tests of Cypher.

#include <absl/cleanup/cleanup.h>

#include <algorithm>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "cypher/query.h"
#include "env/posix/clock.h"
#include "env/posix/random.h"
#include "graph/access/access_rights.h"
#include "graph/read/read_access.h"
#include "graph/read/read_set.h"
#include "graph/write/transaction.h"
#include "libraries/libraries.h"
#include "storage/store.h"
#include "testing/memory_file_system.h"

namespace graft::cypher {

using Parameters = std::vector<std::pair<std::string, graph::Value>>;

struct QueryAnswer {
  std::vector<std::string> columns;
  std::vector<std::vector<graph::Value>> rows;
  graph::WriteCounters counters;
  std::optional<PlanDescription> profile;  // of a statement with PROFILE
};

inline bool has_operator(const PlanDescription& plan, std::string_view name) {
  return plan.operator_name == name ||
         std::ranges::any_of(plan.children, [&](const PlanDescription& child) { return has_operator(child, name); });
}

class InProcessDatabase {
 private:
  struct Transaction : BatchTransaction {
    storage::VersionNo base = 0;
    std::shared_ptr<graph::ReadSet> read_set;
    std::unique_ptr<graph::GraphTransaction> work;
    std::string called;
    graph::GraphTransaction& graph() override { return *work; }
    std::string name() const override { return called; }
  };

 public:
  // A client's statements, one after another. Several sessions see one another's commits; an explicit transaction whose
  // reads another has changed since fails at its commit with kConflict, as in the server.
  class Session {
   public:
    explicit Session(InProcessDatabase& database) : database_(database) {}
    // Every statement until commit or rollback works in one transaction.
    void begin() { open_ = database_.make_transaction(true); }
    Status commit() {
      std::unique_ptr<Transaction> tx = std::move(open_);
      return database_.finish(*tx);
    }
    void rollback() { open_.reset(); }
    bool open() const { return open_ != nullptr; }

    // Further statements are this user's, with the rights that the newest state gives. Empty: they may do everything.
    void log_in(std::string user) { user_ = std::move(user); }

    // A statement of its own, or one of the open transaction.
    Result<QueryAnswer> run(std::string_view text, const Parameters& parameters = {}) {
      std::unique_ptr<Transaction> own;
      if (open_ == nullptr) own = database_.make_transaction(false);
      Transaction& tx = open_ != nullptr ? *open_ : *own;
      Result<QueryAnswer> answer = database_.run_in(tx, text, parameters, own != nullptr, user_);
      if (!answer.ok()) {
        open_.reset();
        return answer;
      }
      if (own != nullptr) GRAFT_TRY(database_.finish(tx));
      return answer;
    }

   private:
    friend class InProcessDatabase;
    InProcessDatabase& database_;
    std::unique_ptr<Transaction> open_;
    std::string user_;
  };

  explicit InProcessDatabase(PlannerOptions options = {})
      : store_(storage::Store::open(files_, "db", {.map_reserve_bytes = uint64_t{1} << 30}).value()),
        ids_(graph::GraphView(store_->applied())),
        procedures_(make_procedure_registry()),
        engine_(QueryEngine::create(procedures_, options)) {}

  const std::shared_ptr<ProcedureRegistry>& procedures() { return procedures_; }
  QueryEngine& engine() { return *engine_; }
  void set_planner(PlannerOptions options) { engine_ = QueryEngine::create(procedures_, options); }
  storage::Store& store() { return *store_; }
  graph::GraphView view() { return graph::GraphView(store_->applied()); }
  // The options of every statement, apart from its parameters.
  ExecutionOptions& options() { return options_; }
  // For all further statements.
  void set_limits(env::Duration timeout, uint64_t memory_bytes) {
    options_.timeout = timeout, options_.memory_budget_bytes = memory_bytes;
  }

  // Read access for all later statements; null: unrestricted.
  void restrict(std::shared_ptr<const graph::ReadAccess> access) { access_ = std::move(access); }

  // Called with each committed change set, in order, as replication would send them to followers.
  void set_follower(std::function<void(const graph::ChangeSetBytes&)> follower) { follower_ = std::move(follower); }

  // A session of the database's own.
  void begin() { own_.begin(); }
  Status commit() { return own_.commit(); }
  void rollback() { own_.rollback(); }
  Result<QueryAnswer> run(std::string_view text, const Parameters& parameters = {}) {
    return own_.run(text, parameters);
  }

  // The value of a Cypher literal.
  graph::Value value(std::string_view literal) {
    return run("RETURN " + std::string(literal) + " AS v").value().rows.at(0).at(0);
  }

 private:
  struct Batches : BatchTransactions {
    Batches(InProcessDatabase& owner, std::shared_ptr<const graph::AccessRights> users)
        : database(owner), rights(std::move(users)) {}
    Result<std::unique_ptr<BatchTransaction>> begin() override {
      std::unique_ptr<Transaction> transaction = database.make_transaction(true);
      transaction->work->act_for(rights);
      return std::unique_ptr<BatchTransaction>(std::move(transaction));
    }
    InProcessDatabase& database;
    const std::shared_ptr<const graph::AccessRights> rights;
  };

  std::unique_ptr<Transaction> make_transaction(bool with_read_set) {
    auto tx = std::make_unique<Transaction>();
    tx->base = store_->head().number();
    if (with_read_set) tx->read_set = std::make_shared<graph::ReadSet>();
    tx->work = std::make_unique<graph::GraphTransaction>(store_->fork(store_->head()), ids_, tx->read_set);
    tx->called = "neo4j-transaction-" + std::to_string(++transactions_);
    return tx;
  }

  Status finish(Transaction& tx) {
    GRAFT_TRY(tx.work->check_constraints());
    if (!tx.work->has_changes()) return {};
    std::vector<graph::SchemaTask> unfinished = tx.work->counters().unfinished;
    graph::ChangeSetBytes changes = tx.work->take_change_set();
    if (store_->head().number() == tx.base) {
      append(*tx.work, changes);
      return finish_schema(unfinished);
    }
    GRAFT_TRY_ASSIGN(const std::unique_ptr<Transaction> again, replay(tx, changes));
    append(*again->work, again->work->take_change_set());
    return finish_schema(unfinished);
  }

  // Validates a transaction, and makes its changes on the head.
  Result<std::unique_ptr<Transaction>> replay(const Transaction& tx, const graph::ChangeSetBytes& changes) {
    for (const auto& [version, terms] : written_) {
      if (version > tx.base && tx.read_set != nullptr && graph::conflicts(*tx.read_set, terms)) {
        return Error{ErrorCode::kConflict, "what the transaction read was changed by another one"};
      }
    }
    std::unique_ptr<Transaction> again = make_transaction(false);
    GRAFT_TRY(again->work->replay(changes, true));
    return again;
  }

  void append(graph::GraphTransaction& work, const graph::ChangeSetBytes& changes) {
    graph::WriteSet terms = work.take_write_set();
    store_->append_head(work.release_fork());
    store_->advance_applied();
    written_.emplace_back(store_->head().number(), std::move(terms));
    if (follower_ != nullptr) follower_(changes);
  }

  // Builds indexes and checks constraints, as the leader's background role does in a server.
  Status finish_schema(const std::vector<graph::SchemaTask>& waited_for) {
    Status status;
    for (auto tasks = graph::schema_tasks(view().catalog()); !tasks.empty();
         tasks = graph::schema_tasks(view().catalog())) {
      std::unique_ptr<Transaction> step = make_transaction(false);
      graph::GraphTransaction& work = *step->work;
      std::string failure;
      if (tasks[0].kind == graph::SchemaTask::Kind::kBuildIndex) {
        GRAFT_TRY(work.index_build_slice(tasks[0].index, 500, &failure));
      } else {
        Result<uint64_t> checked = work.check_existing(tasks[0], 0, graph::kNoId);
        if (!checked.ok()) failure = checked.error().message;
        GRAFT_TRY(checked.ok() ? work.finish_check(tasks[0]) : work.drop_checked(tasks[0]));
      }
      append(work, work.take_change_set());
      const bool waits = std::ranges::any_of(waited_for, [&](const graph::SchemaTask& task) {
        return task == tasks[0] || (!task.constraint.empty() && task.constraint == tasks[0].constraint);
      });
      if (!failure.empty() && waits && status.ok()) status = Error{ErrorCode::kConstraintCreationFailed, failure};
    }
    return status;
  }

  Result<std::shared_ptr<const PreparedQuery>> prepare(std::string_view text, const graph::GraphView& view,
                                                       const Parameters& parameters = {}) {
    ExecutionOptions options;
    options.parameters = parameters;
    Planning planning(options);
    auto prepared = engine_->prepare(text, view, &planning);
    if (auto* error = std::get_if<QueryError>(&prepared)) return Error{error->code, error->message};
    return std::get<std::shared_ptr<const PreparedQuery>>(std::move(prepared));
  }

  Result<QueryAnswer> run_in(Transaction& tx, std::string_view text, const Parameters& parameters, bool alone,
                             const std::string& user) {
    graph::GraphTransaction& work = *tx.work;
    std::shared_ptr<const graph::AccessRights> rights;
    if (!user.empty()) rights = std::make_shared<const graph::AccessRights>(view(), user);
    const absl::Cleanup end_of_statement = [&] {
      if (access_ == nullptr) work.act_for(nullptr);
    };
    if (access_ == nullptr) work.act_for(rights);
    else work.restrict(access_);
    GRAFT_TRY_ASSIGN(const auto query, prepare(text, work.view(), parameters));
    ExecutionOptions options = options_;
    options.parameters = parameters;
    options.procedure_context.database = work.view().database();
    options.clock = &clock_;
    options.random = &random_;
    if (!user.empty()) {
      options.procedure_context.user = user;
      options.procedure_context.rights = rights.get();
    }
    bool reads = query->type() == QueryType::kRead;  // as in the server: a read goes straight to the pages
    Batches batches(*this, rights);
    bool in_batches = alone && query->commits_in_batches() && !reads;
    if (in_batches) options.batches = &batches;
    graph::GraphTransaction* writer =
        reads || in_batches || query->effects().has(Effect::kCommitsBatches) ? nullptr : &work;
    std::optional<graph::GraphView> version;
    if (alone && reads) version = view().restricted(access_ != nullptr ? access_ : work.view().access());
    const graph::GraphView& seen = version ? *version : work.view();
    options.procedure_context.view = &seen;
    options.procedure_context.transaction = writer;
    QueryAnswer answer;
    answer.columns = query->columns();
    std::unique_ptr<Execution> execution = engine_->start(query, seen, writer, options);
    GRAFT_TRY(drain(*execution, &answer));
    if (query->mode() == QueryMode::kProfile) answer.profile = execution->profile();
    if (!in_batches) answer.counters = work.counters();
    return answer;
  }

  Status drain(Execution& execution, QueryAnswer* answer) {
    for (bool done = false; !done;) {
      GRAFT_TRY_ASSIGN(RowBatch batch, execution.next(1000, &done));
      if (std::unique_ptr<BatchTransaction> ended = execution.batch_to_commit()) {
        answer->counters += ended->graph().counters();
        Status status = ended->asks_for_reservation ? Status() : finish(static_cast<Transaction&>(*ended));
        execution.batch_committed(status.ok()
                                      ? BatchOutcome(std::make_shared<const graph::GraphView>(store_->applied()))
                                      : BatchOutcome(status.error()));
        continue;
      }
      for (size_t r = 0; batch.columns > 0 && r < batch.rows(); ++r) {
        auto begin = batch.values.begin() + static_cast<ptrdiff_t>(r * batch.columns);
        answer->rows.emplace_back(begin, begin + static_cast<ptrdiff_t>(batch.columns));
      }
    }
    return {};
  }

  MemoryFileSystem files_;
  env::PosixClock clock_;
  env::KernelRandom random_;
  std::unique_ptr<storage::Store> store_;
  graph::IdAllocator ids_;
  std::shared_ptr<ProcedureRegistry> procedures_;
  std::unique_ptr<QueryEngine> engine_;
  ExecutionOptions options_ = [] {
    ExecutionOptions options;
    options.procedure_context.user = "admin";
    return options;
  }();
  std::shared_ptr<const graph::ReadAccess> access_;
  uint64_t transactions_ = 0;
  std::function<void(const graph::ChangeSetBytes&)> follower_;
  std::vector<std::pair<storage::VersionNo, graph::WriteSet>> written_;
  Session own_{*this};
};

}  // namespace graft::cypher
