// CREATE DATABASE ... AS COPY OF. The statement itself copies the current state or a snapshot, by sharing pages. For a
// past moment, or before format 4, the statement creates an unfinished database (graph/write/database_changes.h). Many
// short commits then fill that database from a pinned version of the source, and a last commit opens it.

#include <fmt/format.h>

#include "graph/history/history_table.h"
#include "graph/read/stored_format.h"
#include "graph/write/database_changes.h"
#include "graph/write/graph_copy.h"
#include "server/statement/admission.h"
#include "server/statement/keyed_transaction.h"
#include "server/transaction/autocommit_statement.h"

namespace graft::server {
namespace {

Status check_may_manage(const graph::AccessRights* rights, graph::PrivilegeAction action) {
  if (rights == nullptr || rights->allows(action)) return {};
  return Error{ErrorCode::kForbidden,
               fmt::format("{} is not allowed for {}.", words_of(graph::info_of(action)), rights->description())};
}

// A copy does not inherit the source's read restrictions, so the user must be allowed to read the whole source.
// `rights` are the user's rights in the source.
Status check_may_copy(const graph::AccessRights* rights) {
  GRAFT_TRY(check_may_manage(rights, graph::PrivilegeAction::kCreateDatabase));
  if (rights == nullptr || (rights->read_access() == nullptr && rights->check_access().ok())) return {};
  return Error{ErrorCode::kForbidden,
               fmt::format("Copying the database '{}' needs the right to read all of it.", rights->database())};
}

class CopyStep final : public replication::ClientWrite {
 public:
  CopyStep(std::shared_ptr<const RunningCopy> copy, graph::CopyPosition from, StatementSetting setting,
           replication::Author author)
      : copy_(std::move(copy)), from_(std::move(from)), setting_(std::move(setting)), author_(std::move(author)) {}
  replication::Author author() const override { return author_; }
  graph::DatabaseNo database() const override { return copy_->target; }

  Result<Outcome> run(graph::GraphTransaction& transaction, Budget) override {
    std::shared_ptr<const graph::AccessRights> rights;
    if (setting_.rights != nullptr) rights = setting_.rights_in(copy_->source_name, transaction.view().unrecorded());
    GRAFT_TRY(check_may_copy(rights.get()));
    if (is_last()) {
      GRAFT_TRY(open(transaction, rights.get()));
    } else {
      GRAFT_TRY_ASSIGN(to_, graph::copy_step(*copy_->source, from_, transaction, copy_->receipts));
    }
    return Outcome::kDone;
  }
  bool is_last() const { return from_.phase == graph::CopyPosition::Phase::kDone; }
  const graph::CopyPosition& reached() const { return to_; }

 private:
  // Runs as a separate commit, so that no copied data enters the new database's history.
  Status open(graph::GraphTransaction& transaction, const graph::AccessRights* rights) const {
    const std::optional<graph::DatabaseRecord> unfinished = graph::database_by_number(transaction.view(), database());
    if (!unfinished) return graph::dropped_database();
    graph::DatabaseRecord opened = *unfinished;
    if (!opened.name.ends_with(graph::kCopyingSuffix))
      return graph::open_with_content(transaction, opened, transaction.view());
    GRAFT_TRY(check_may_manage(rights, graph::PrivilegeAction::kDropDatabase));
    opened.name.resize(opened.name.size() - graph::kCopyingSuffix.size());
    GRAFT_TRY_ASSIGN(const auto replaced, graph::database_to_replace(transaction.view(), *unfinished, opened.name));
    if (!replaced) {  // the drop also removed the DENY privileges that would have protected the copy
      return Error{ErrorCode::kDatabaseNotFound,
                   fmt::format("The database '{}' was dropped before its replacement was complete.", opened.name)};
    }
    const auto now_ms = static_cast<uint64_t>(retention_start(setting_.services->clock, setting_.services->replica) /
                                              std::chrono::milliseconds(1));
    return graph::swap_in(transaction, *unfinished, std::move(opened), transaction.view(), {setting_.user, now_ms});
  }

  const std::shared_ptr<const RunningCopy> copy_;
  const graph::CopyPosition from_;
  graph::CopyPosition to_;
  const StatementSetting setting_;
  const replication::Author author_;
};

Result<std::shared_ptr<RunningCopy>> begin_copy(StatementSetting setting, const Statement& statement,
                                                const std::string& name, const storage::VersionRef& version) {
  GRAFT_TRY(check_may_manage(setting.rights.get(), graph::PrivilegeAction::kCreateDatabase));
  GRAFT_TRY(choose_database(graph::GraphView(version), name, &setting));
  const DatabaseChoice& source = *setting.database;
  if (source.system) return Error{ErrorCode::kArgument, "The database 'system' has no graph to copy."};
  GRAFT_TRY(check_may_copy(setting.rights.get()));
  GRAFT_TRY(graph::check_complete(source.record));
  auto copy = std::make_shared<RunningCopy>();
  if (source.is_snapshot()) {
    GRAFT_TRY_ASSIGN(copy->root, snapshot_root(graph::GraphView(version), source));
    return copy;
  }
  if (source.is_past()) {
    GRAFT_TRY_ASSIGN(copy->source, past_for_copy(setting, statement, setting.bound(version)));
    const graph::TxId moment = graph::read_history_state(copy->source->reader()).last_tx;
    GRAFT_TRY_ASSIGN(copy->receipts, receipts_up_to(graph::GraphView(setting.bound(version)), moment));
  } else if (graph::may_write_format(graph::GraphView(version), graph::kFormatWithKeptGraphs)) {
    copy->root = source.number();
    return copy;
  } else {
    copy->source = std::make_shared<const graph::GraphView>(setting.bound(version));
  }
  copy->source_name = source.record.name;
  copy->first_possible_target = graph::database_counts(graph::GraphView(version)).last_number + 1;
  setting.services->copies->add(copy);
  return copy;
}

// cleaned: the unfinished database is known to be gone.
Error failed_copy(Error why, bool cleaned) {
  if (!cleaned || why.code == ErrorCode::kUnknownOutcome) {
    return {ErrorCode::kUnknownOutcome,
            "The copy was interrupted. Unless it was complete, it has changed nothing: copy again. The cause: " +
                why.message};
  }
  if (why.code == ErrorCode::kDatabaseFull)
    why.message = "It is larger than the maxSize in its OPTIONS, or that of the database to replace.";
  return {why.code, "The copy has failed, and has changed nothing. " + why.message};
}

}  // namespace

void AutocommitStatement::run_copy(std::string source) {
  auto cleaned = [self = shared_from_this()](const Result<replication::CommitOutcome>& outcome) {
    outcome.ok() ? self->write() : self->finish(outcome.error());
  };
  auto begun = [self = shared_from_this(), cleaned](Result<std::shared_ptr<RunningCopy>> copy) {
    if (!copy.ok()) return self->finish(copy.error());
    self->copied_ = std::move(copy).value();
    self->statement_.copy = std::make_shared<cypher::DatabaseCopy>(cypher::DatabaseCopy{.root = self->copied_->root});
    // First drop abandoned copies, since an earlier attempt may still occupy the name.
    self->services_.replica.autocommit(self->services_.copies->cleanup(),
                                       self->flow_.callback<replication::CommitOutcome>(
                                           RequestFlow::Wait::kCommit, cleaned, self->statement_.canceller));
  };
  auto then = [self = shared_from_this(), source = std::move(source),
               begun = std::move(begun)](Result<replication::ReadVersion> read) {
    if (!read.ok()) return self->finish(read.error());
    self->flow_.on_worker(
        self->statement_.canceller,
        [self, source, version = read->version] {
          return begin_copy(self->setting_, self->statement_, source, version);
        },
        begun);
  };
  services_.replica.read(read_request(extra_, true),
                         flow_.callback<replication::ReadVersion>(RequestFlow::Wait::kVersion, std::move(then)));
}

void AutocommitStatement::fill_copy(graph::DatabaseNo target, const graph::CopyPosition& from,
                                    const graph::WriteCounters& counters) {
  copied_->target = target;
  if (const auto cancelled = statement_.canceller->error()) return give_up_copy(*cancelled);
  if (const Status admitted = admit_again(&setting_, statement_, *prepared_); !admitted.ok())
    return give_up_copy(admitted.error());
  const auto step = std::make_shared<CopyStep>(copied_, from, setting_, author_of(setting_, statement_));
  auto then = [self = shared_from_this(), step, target, counters](const Result<replication::CommitOutcome>& outcome) {
    if (!outcome.ok()) return self->give_up_copy(outcome.error());
    if (step->is_last()) return self->written({outcome->position, counters});
    self->fill_copy(target, step->reached(), counters);
  };
  // For the audit log only the last commit counts: a client that leaves before it has changed nothing.
  if (audited_) audited_->note(Error{step->is_last() ? ErrorCode::kUnknownOutcome : ErrorCode::kCancelled, ""});
  services_.replica.autocommit(step, step->is_last()
                                         ? on_commit(std::move(then))
                                         : flow_.callback<replication::CommitOutcome>(
                                               RequestFlow::Wait::kCommit, std::move(then), statement_.canceller));
}

void AutocommitStatement::give_up_copy(const Error& why) {
  copied_->given_up = true;
  auto then = [self = shared_from_this(), why](const Result<replication::CommitOutcome>& cleaned) {
    self->finish(failed_copy(why, cleaned.ok()));
  };
  services_.replica.autocommit(services_.copies->cleanup(),
                               flow_.callback<replication::CommitOutcome>(RequestFlow::Wait::kCommit, std::move(then)));
}

}  // namespace graft::server
