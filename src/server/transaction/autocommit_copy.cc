// CREATE DATABASE ... AS COPY OF. The statement itself copies the current state or a snapshot, by sharing pages. For a
// past moment, the statement creates an unfinished database (graph/write/databases/database_changes.h). Many short
// commits then fill that database from a pinned version of the source, and a last commit opens it.
//
// FROM TEMPLATE shares pages too, but leaves the database unfinished until further commits have made it ready to run.

#include <fmt/format.h>

#include "cypher/access/copy_warnings.h"
#include "cypher/procedures/schedule.h"
#include "graph/history/history_table.h"
#include "graph/write/databases/database_changes.h"
#include "graph/write/databases/graph_copy.h"
#include "server/statement/keyed_transaction.h"
#include "server/transaction/stepped_write.h"

namespace graft::server {
namespace {

Status check_may_manage(const graph::AccessRights* rights, graph::PrivilegeAction action) {
  if (rights == nullptr || rights->allows(action)) return {};
  return Error{ErrorCode::kForbidden,
               fmt::format("{} is not allowed for {}.", words_of(graph::info_of(action)), rights->description())};
}

// The user may have wider grants in the copy than in the source, and so must be allowed to read the whole source.
// `rights` are the user's rights in the source.
Status check_may_copy(const graph::AccessRights* rights) {
  GRAFT_TRY(check_may_manage(rights, graph::PrivilegeAction::kCreateDatabase));
  if (rights == nullptr || (rights->read_access() == nullptr && rights->check_access().ok())) return {};
  return Error{ErrorCode::kForbidden,
               fmt::format("Copying the database '{}' needs the right to read all of it.", rights->database())};
}

graph::CopyPosition template_position(bool has_idempotency_keys) {
  return {has_idempotency_keys ? graph::CopyPosition::Phase::kReceipts : graph::CopyPosition::Phase::kDone};
}

}  // namespace

class CopyStep final : public replication::ClientWrite {
 public:
  CopyStep(std::shared_ptr<const RunningCopy> copy, graph::CopyPosition from, StatementSetting setting,
           replication::Author author)
      : copy_(std::move(copy)), from_(std::move(from)), setting_(std::move(setting)), author_(std::move(author)) {}
  replication::Author author() const override { return author_; }
  graph::DatabaseNo database() const override { return copy_->target; }

  Result<Outcome> run(graph::GraphTransaction& transaction, Budget) override {
    std::shared_ptr<const graph::AccessRights> rights;
    if (setting_.rights != nullptr)
      rights = setting_.rights_in(copy_->description->source, transaction.view().unrecorded());
    GRAFT_TRY(check_may_copy(rights.get()));
    if (is_last()) {
      GRAFT_TRY(open(transaction, rights.get()));
    } else if (copy_->template_state != nullptr) {
      to_ = template_position(graph::drop_idempotency_keys(transaction));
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
    if (const graph::GraphView* source = copy_->source.get()) {
      graph::KeptChanges(transaction)
          .put_origin(database(), graph::holds_no_values(*source) ? graph::fresh_origin(transaction.view())
                                                                  : graph::origin_of(*source, source->database()));
    }
    graph::DatabaseRecord opened = *unfinished;
    const bool replaces = opened.name.ends_with(graph::kCopyingSuffix);
    if (replaces) opened.name.resize(opened.name.size() - graph::kCopyingSuffix.size());
    if (replaces) {
      GRAFT_TRY(check_may_manage(rights, graph::PrivilegeAction::kDropDatabase));
      GRAFT_TRY_ASSIGN(const auto replaced, graph::database_to_replace(transaction.view(), *unfinished, opened.name));
      if (!replaced) {  // the drop also removed the DENY privileges that would have protected the copy
        return Error{ErrorCode::kDatabaseNotFound,
                     fmt::format("The database '{}' was dropped before its replacement was complete.", opened.name)};
      }
    }
    // The options of the copy and the denials of its source may have changed since the copy began.
    graph::DatabaseDescription description = *copy_->description;
    description.options = unfinished->options;
    description.denials.append_range(graph::denials_for_copy(transaction.view(), description.source));
    const auto now_ms = static_cast<uint64_t>(retention_start(setting_.services->clock, setting_.services->replica) /
                                              std::chrono::milliseconds(1));
    GRAFT_TRY(graph::finish_database(transaction, *unfinished, opened, description, transaction.view(),
                                     {setting_.user, now_ms}));
    if (copy_->template_state == nullptr) return {};
    const auto first_time_ms = [&](const graph::Schedule& schedule) {
      return cypher::next_scheduled_ms(schedule, now_ms);
    };
    return graph::start_stored_statements(
        transaction, {*copy_->template_state, description.source, opened.name, rights, first_time_ms});
  }

  const std::shared_ptr<const RunningCopy> copy_;
  const graph::CopyPosition from_;
  graph::CopyPosition to_;
  const StatementSetting setting_;
  const replication::Author author_;
};

static Result<std::shared_ptr<RunningCopy>> begin_copy(StatementSetting setting, const Statement& statement,
                                                       const std::string& name, const storage::VersionRef& version) {
  GRAFT_TRY(check_may_manage(setting.rights.get(), graph::PrivilegeAction::kCreateDatabase));
  GRAFT_TRY(choose_database(graph::GraphView(version), name, &setting));
  const DatabaseChoice& source = *setting.database;
  if (source.system) return Error{ErrorCode::kArgument, "The database 'system' has no graph to copy."};
  GRAFT_TRY(check_may_copy(setting.rights.get()));
  GRAFT_TRY(graph::check_complete(source.record));
  GRAFT_TRY(graph::check_has_graph(source.record));
  auto copy = std::make_shared<RunningCopy>();
  copy->first_possible_target = graph::database_counts(graph::GraphView(version)).last_number + 1;
  setting.services->copies->add(copy);
  if (source.is_snapshot()) {
    GRAFT_TRY_ASSIGN(copy->root, snapshot_root(graph::GraphView(version), source));
    return copy;
  }
  copy->root = source.number();
  if (!source.is_past()) return copy;
  GRAFT_TRY_ASSIGN(copy->source, past_for_copy(setting, statement, setting.bound(version)));
  const graph::TxId moment = graph::read_history_state(copy->source->reader()).last_tx;
  const graph::GraphView present(setting.bound(version));
  GRAFT_TRY_ASSIGN(copy->receipts, receipts_up_to(present, moment));
  if (const std::shared_ptr<RunningTransaction> entry = statement.entry.lock()) {
    for (cypher::Notification& warning : cypher::copy_warnings(present, moment)) entry->warn(std::move(warning));
  }
  return copy;
}

// cleaned: the unfinished database is known to be gone.
static Error failed_copy(Error why, bool cleaned) {
  if (!cleaned || why.code == ErrorCode::kUnknownOutcome) {
    return {ErrorCode::kUnknownOutcome,
            "The copy was interrupted. Unless it was complete, it has changed nothing: copy again. The cause: " +
                why.message};
  }
  if (why.code == ErrorCode::kDatabaseFull)
    why.message = "It is larger than the maxSize in its OPTIONS, or that of the database to replace.";
  return {why.code, "The copy has failed, and has changed nothing. " + why.message};
}

class AutocommitStatement::Copy final : public SteppedWrite {
 public:
  using SteppedWrite::SteppedWrite;

  void read_source(std::string source) {
    auto then = [this, self = shared_from_this(), source = std::move(source)](Result<replication::ReadVersion> read) {
      if (!read.ok()) return owner_->finish(read.error());
      owner_->flow_.on_worker(
          owner_->statement_.canceller,
          [owner = owner_, source, version = read->version] {
            return begin_copy(owner->setting_, owner->statement_, source, version);
          },
          [this, self](Result<std::shared_ptr<RunningCopy>> copy) {
            copy.ok() ? create_target(std::move(copy).value()) : owner_->finish(copy.error());
          });
    };
    owner_->services_.replica.read(
        read_request(owner_->extra_, true),
        owner_->flow_.callback<replication::ReadVersion>(RequestFlow::Wait::kVersion, std::move(then)));
  }

 private:
  using Outcome = Result<replication::CommitOutcome>;

  void create_target(std::shared_ptr<RunningCopy> copy) {
    copy_ = std::move(copy);
    owner_->statement_.copy =
        std::make_shared<cypher::DatabaseCopy>(cypher::DatabaseCopy{.source = copy_->root, .past = copy_->source});
    // An earlier attempt may still occupy the name.
    drop_abandoned_copies([this, self = shared_from_this()](const Outcome& cleaned) {
      if (cleaned.ok()) return owner_->write([this, self](const Outcome& created) { return fill_target(created); });
      release_source();
      owner_->finish(cleaned.error());
    });
  }

  // Returns false if the statement has not created an unfinished database.
  bool fill_target(const Outcome& created) {
    cypher::DatabaseCopy& command = *owner_->statement_.copy;
    if (!created.ok() || !command.target) {
      release_source();
      return false;
    }
    copy_->description = command.description;
    copy_->template_state = command.template_state;
    copy_->target = *command.target;
    counters_ = created->counters;
    run_step();
    return true;
  }

  Result<Step> next_step() override {
    const graph::CopyPosition first = copy_->template_state == nullptr
                                          ? graph::CopyPosition()
                                          : template_position(copy_->template_state->has_idempotency_keys);
    step_ = std::make_shared<CopyStep>(copy_, step_ == nullptr ? first : step_->reached(), owner_->setting_,
                                       author_of(owner_->setting_, owner_->statement_.entry));
    return Step{.write = step_, .is_visible = step_->is_last()};
  }

  void step_committed(const replication::CommitOutcome& outcome) override {
    if (!step_->is_last()) return run_step();
    release_source();
    owner_->written({outcome.position, counters_});
  }

  void give_up(const Error& why) override {
    copy_->given_up = true;
    release_source();
    drop_abandoned_copies(
        [owner = owner_, why](const Outcome& cleaned) { owner->finish(failed_copy(why, cleaned.ok())); });
  }

  void drop_abandoned_copies(replication::CommitCallback then) {
    owner_->services_.replica.autocommit(
        owner_->services_.copies->cleanup(),
        owner_->flow_.callback<replication::CommitOutcome>(RequestFlow::Wait::kCommit, std::move(then),
                                                           owner_->statement_.canceller));
  }

  // Freeing a past version may take long.
  void release_source() {
    owner_->statement_.copy->past = nullptr;
    owner_->services_.worker.post([copy = std::exchange(copy_, nullptr), step = std::exchange(step_, nullptr)] {});
  }

  std::shared_ptr<RunningCopy> copy_;
  std::shared_ptr<CopyStep> step_;
  graph::WriteCounters counters_;  // of the commit that created the database
};

void AutocommitStatement::run_copy(std::string source) {
  std::make_shared<Copy>(self())->read_source(std::move(source));
}

}  // namespace graft::server
