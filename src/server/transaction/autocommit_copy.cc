// CREATE DATABASE ... AS COPY OF. The statement makes an empty database that refuses clients. Many short commits then
// fill it from a pinned version of the source, and a last one opens it.

#include <fmt/format.h>

#include "graph/write/graph_copy.h"
#include "server/statement/refusals.h"
#include "server/transaction/autocommit_statement.h"
#include "server/transaction/lane_statement.h"

namespace graft::server {
namespace {

class CopyStep final : public replication::ClientWrite {
 public:
  CopyStep(PastVersions::View source, graph::CopyPosition from, graph::DatabaseNo target, replication::Author author)
      : source_(std::move(source)), from_(from), target_(target), author_(std::move(author)) {}
  replication::Author author() const override { return author_; }
  graph::DatabaseNo database() const override { return target_; }

  Result<Outcome> run(graph::GraphTransaction& transaction, Budget) override {
    if (!is_last()) {
      GRAFT_TRY_ASSIGN(to_, graph::copy_step(*source_, from_, transaction));
      return Outcome::kDone;
    }
    // By itself, so that no part of the copy gets into the new history.
    std::optional<graph::DatabaseRecord> record = graph::database_by_number(transaction.view(), target_);
    if (!record) return graph::dropped_database();
    record->copying = false;
    transaction.set_system_record(graph::database_key(record->name), graph::encode_database(*record));
    return Outcome::kDone;
  }
  bool is_last() const { return from_.phase == graph::CopyPosition::Phase::kDone; }
  const graph::CopyPosition& reached() const { return to_; }

 private:
  const PastVersions::View source_;
  const graph::CopyPosition from_;
  graph::CopyPosition to_;
  const graph::DatabaseNo target_;
  const replication::Author author_;
};

// Drops an unfinished copy, whether or not its user may drop databases.
class CopyCleanup final : public replication::ClientWrite {
 public:
  CopyCleanup(const StatementSetting& setting, graph::DatabaseNo target)
      : setting_(std::make_shared<const StatementSetting>(StatementSetting{.services = setting.services})),
        target_(target) {}

  Result<Outcome> run(graph::GraphTransaction& transaction, Budget budget) override {
    const std::optional<graph::DatabaseRecord> record = graph::database_by_number(transaction.view(), target_);
    if (!record || !record->copying) return Outcome::kDone;
    const auto drop = std::make_shared<const Statement>(
        Statement{.text = "DROP DATABASE $name", .parameters = {{"name", graph::Value::string(record->name)}}});
    GRAFT_TRY_ASSIGN(Prepared prepared, prepare(*setting_, *drop, transaction.view()));
    return LaneStatement(setting_, drop, std::move(prepared), transaction.view().catalog().version())
        .run(transaction, budget);
  }

 private:
  const std::shared_ptr<const StatementSetting> setting_;
  const graph::DatabaseNo target_;
};

// The copy has none of the source's rules for reading.
Result<PastVersions::View> copy_source(StatementSetting setting, const Statement& statement, const std::string& name,
                                       const storage::VersionRef& version) {
  if (setting.rights != nullptr && !setting.rights->allows(graph::PrivilegeAction::kCreateDatabase))
    return Error{ErrorCode::kForbidden, "CREATE DATABASE is not allowed for " + setting.rights->description() + "."};
  GRAFT_TRY(choose_database(graph::GraphView(version), name, &setting));
  const DatabaseChoice& source = *setting.database;
  if (source.system) return Error{ErrorCode::kArgument, "The database 'system' has no graph to copy."};
  if (setting.read_access() != nullptr) {
    return Error{ErrorCode::kForbidden,
                 fmt::format("Copying the database '{}' needs the right to read all of it.", source.name())};
  }
  GRAFT_TRY(graph::check_complete(source.record));
  if (source.is_past()) return setting.services->past->at(setting, statement, setting.bound(version));
  return PastVersions::View(std::make_shared<const graph::GraphView>(setting.bound(version)));
}

}  // namespace

void AutocommitStatement::run_copy(std::string source) {
  auto found = [self = shared_from_this()](Result<PastVersions::View> view) {
    if (!view.ok()) return self->finish(view.error());
    self->copied_ = std::move(view).value();
    self->statement_.copy = std::make_shared<cypher::DatabaseCopy>(cypher::DatabaseCopy{self->copied_->database(), {}});
    self->write();
  };
  auto then = [self = shared_from_this(), source = std::move(source),
               found = std::move(found)](Result<replication::ReadVersion> read) {
    if (!read.ok()) return self->finish(read.error());
    self->flow_.on_worker(
        self->statement_.canceller,
        [self, source, version = read->version] {
          return copy_source(self->setting_, self->statement_, source, version);
        },
        found);
  };
  services_.replica.read(read_request(extra_, true),
                         flow_.callback<replication::ReadVersion>(RequestFlow::Wait::kVersion, std::move(then)));
}

void AutocommitStatement::fill_copy(graph::DatabaseNo target, const graph::CopyPosition& from,
                                    const graph::WriteCounters& counters) {
  const auto step = std::make_shared<CopyStep>(copied_, from, target, author_of(setting_, statement_));
  auto then = [self = shared_from_this(), step, target, counters](Result<replication::CommitOutcome> outcome) {
    if (outcome.ok() && step->is_last()) return self->written({outcome->position, counters});
    if (auto cancelled = self->statement_.canceller->error(); cancelled && outcome.ok())
      outcome = *std::move(cancelled);
    if (outcome.ok()) return self->fill_copy(target, step->reached(), counters);
    self->give_up_copy(target, outcome.error());
  };
  services_.replica.autocommit(step, flow_.callback<replication::CommitOutcome>(RequestFlow::Wait::kCommit,
                                                                                std::move(then), statement_.canceller));
}

void AutocommitStatement::give_up_copy(graph::DatabaseNo target, const Error& why) {
  auto then = [self = shared_from_this(), why](const Result<replication::CommitOutcome>& dropped) {
    if (dropped.ok() && why.code != ErrorCode::kUnknownOutcome) return self->finish(why);
    self->finish(Error{ErrorCode::kUnknownOutcome,
                       "The copy was interrupted. If SHOW DATABASES lists it as 'store copying', drop it and copy "
                       "again. The cause: " +
                           why.message});
  };
  services_.replica.autocommit(std::make_shared<CopyCleanup>(setting_, target),
                               flow_.callback<replication::CommitOutcome>(RequestFlow::Wait::kCommit, std::move(then)));
}

}  // namespace graft::server
