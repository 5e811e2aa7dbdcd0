#include "replication/commit/schema_builder.h"

#include <algorithm>

#include "env/trace.h"
#include "graph/access/database_records.h"
#include "graph/access/kept_graphs.h"
#include "graph/catalog/catalog_data.h"
#include "graph/read/pair_unique.h"
#include "graph/read/stored_format.h"
#include "graph/search/analysis_version.h"
#include "graph/search/search_terms.h"
#include "graph/write/change_prefetcher.h"
#include "replication/commit/lane_jobs.h"
#include "replication/members/member_records.h"

namespace graft::replication {
namespace {

using graph::SchemaTask;
using graph::TaskState;

constexpr size_t kMaxFailuresKept = 256;
constexpr env::Duration kRetryPause = std::chrono::milliseconds(50);

std::string task_name(const SchemaTask& task) {
  if (!task.constraint.empty()) return "constraint " + task.constraint;
  if (task.kind == SchemaTask::Kind::kBuildIndex) return "index " + std::to_string(task.index);
  return (task.entity == graph::EntityKind::kNode ? "label " : "type ") + std::to_string(task.label_or_type);
}

std::string failure_key(const SchemaTask& task) {
  return task.database == 0 ? task_name(task) : task_name(task) + " of database " + std::to_string(task.database);
}

// A restore compares the state sums after each of its steps, so no backfill or rebuild may change them meanwhile.
bool is_being_filled(const graph::GraphView& records, graph::DatabaseNo database) {
  const std::optional<graph::DatabaseRecord> record = graph::database_by_number(records, database);
  return record && record->copying;
}

// Rebuilds come last: nobody waits for them.
std::vector<SchemaTask> tasks_left(const graph::GraphView& view) {
  std::vector<SchemaTask> tasks = graph::schema_tasks(view.catalog());
  if (cluster_format(view) >= graph::kFormatWithAnalysisVersions && !is_being_filled(view, view.database())) {
    const graph::AnalysisVersion wanted = graph::cluster_analysis(view);
    for (const graph::IndexDefinition* index : view.catalog().indexes_of_kind(graph::IndexKind::kFulltext))
      if (graph::successor_of(*index) || graph::needs_successor(*index, wanted)) tasks.push_back({.index = index->id});
  }
  for (const graph::IndexKind kind : {graph::IndexKind::kText, graph::IndexKind::kPoint})
    for (const graph::IndexDefinition* index : view.catalog().indexes_of_kind(kind))
      if (graph::needs_backfill(view, *index) && !is_being_filled(view, view.database()))
        tasks.push_back({.index = index->id});
  for (SchemaTask& task : tasks) task.database = view.database();
  return tasks;
}

}  // namespace

class SchemaBuilder::SliceJob final : public LaneJob {
 public:
  SliceJob(SchemaBuilder& builder, SchemaTask task, uint64_t entities)
      : builder_(builder), life_(builder.background_), task_(std::move(task)), entities_(entities) {
    database = task_.database;
    bulk = true;
    prefetch = [index = task_.index, entities](graph::GraphTransaction& head) {
      graph::ChangePrefetcher prefetcher(head.view());
      prefetcher.add(graph::change::BuildIndexSlice{index, head.slice_size(index, entities)});
      prefetcher.finish();
    };
  }

  Result<Next> run(graph::GraphTransaction& transaction, const Chain::Batch&, const RecentWrites&) override {
    env::Duration begun = builder_.clock_.monotonic();
    failure_.clear();
    const graph::IndexDefinition* index = transaction.view().catalog_data().index(task_.index);
    const std::string name = index != nullptr ? index->name : std::string();
    const bool online = index != nullptr && index->state == graph::IndexState::kOnline;
    origin = online ? Origin::kCluster : Origin::kBackground;  // nobody has asked for a rebuild
    GRAFT_TRY(transaction.index_build_slice(task_.index, transaction.slice_size(task_.index, entities_), &failure_));
    rebuilt_ = online && transaction.view().catalog_data().index(task_.index) == nullptr ? name : std::string();
    // The builder looks for work in the applied version, so it has to wait for the slice that ends a build.
    index = transaction.view().catalog_data().index(task_.index);
    pipelined = index != nullptr &&
                (index->state == graph::IndexState::kPopulating || graph::needs_backfill(transaction.view(), *index));
    took_ = builder_.clock_.monotonic() - begun;
    return Next::kFinish;
  }

  void finish(const Result<raft::LogIndex>& result) override {
    if (!result.ok() && result.error().code == ErrorCode::kDatabaseFull) {
      life_.post([&builder = builder_, task = task_, why = result.error().message] { builder.give_up(task, why); });
      return;
    }
    // Before the version is announced: the index's waiters will ask why it is gone.
    if (result.ok() && !failure_.empty()) builder_.remember_failure(task_, failure_);
    if (result.ok() && !rebuilt_.empty())
      env::trace(env::TraceLevel::kInfo, "search", "full-text index '{}' was rebuilt with {}", rebuilt_,
                 graph::text_libraries());
    life_.post([&builder = builder_, of = database, entities = entities_, took = took_, ok = result.ok()] {
      builder.sliced(of, entities, took, ok);
    });
  }

 private:
  SchemaBuilder& builder_;
  env::RoleHandle life_;
  SchemaTask task_;
  uint64_t entities_;
  env::Duration took_{0};
  std::string failure_;
  std::string rebuilt_;  // the name of the index, if this slice has replaced it by its successor
};

SchemaBuilder::SchemaBuilder(Chain& chain, Lane& lane, env::RoleHandle background, const env::Clock& clock,
                             uint64_t max_in_slice)
    : chain_(chain),
      lane_(lane),
      background_(std::move(background)),
      clock_(clock),
      max_in_slice_(max_in_slice),
      slice_(std::min(kFirstSlice, max_in_slice)) {}

SchemaBuilder::~SchemaBuilder() = default;

void SchemaBuilder::on_applied(const AppliedPoint& point) {
  const graph::GraphView view(point.version);
  std::string analysis = view.system_record(graph::kClusterFormatKey) + view.system_record(graph::kClusterAnalysisKey);
  const bool all = analysis != seen_analysis_;
  seen_analysis_ = std::move(analysis);
  std::vector<graph::DatabaseNo> databases = point.version.changed_roots(&seen_roots_);
  databases.push_back(0);
  if (all) {
    for (const auto& [database, hash] : seen_catalogs_) databases.push_back(database);
  }
  bool changed = false;
  for (const graph::DatabaseNo database : databases) changed |= look_at(view, point.version.in(database), all);
  for (const graph::DatabaseNo database : std::exchange(being_filled_, {})) {
    if (is_being_filled(view, database)) being_filled_.insert(database);
    else changed |= look_at(view, point.version.in(database), true);
  }
  if (changed) settle(point.version);
  bool work_left = false;
  {
    MutexLock lock(mutex_);
    work_left = !with_work_.empty();
  }
  if (work_left && chain_.leadership() != nullptr) background_.post([this] { drive(); });
}

// Notes whether the database has work left. False: its catalog is as before, and nothing was done.
bool SchemaBuilder::look_at(const graph::GraphView& records, const storage::VersionRef& version, bool anyway) {
  const auto seen = seen_catalogs_.find(version.root());
  const bool kept = graph::is_kept(records, version.root());  // nothing is built in it, until it comes back
  const Sum128 hash = kept ? Sum128{} : graph::read_meta(version.reader()).sums.catalog;
  if (!anyway && hash == (seen == seen_catalogs_.end() ? Sum128{} : seen->second)) return false;
  if (is_being_filled(records, version.root())) being_filled_.insert(version.root());
  if (hash == Sum128{}) seen_catalogs_.erase(version.root());
  else seen_catalogs_[version.root()] = hash;
  const bool has_work = !kept && !tasks_left(graph::GraphView(version)).empty();
  MutexLock lock(mutex_);
  if (has_work) with_work_.insert(version.root());
  else with_work_.erase(version.root());
  return true;
}

// Databases take turns, except that a check is finished first.
std::optional<graph::DatabaseNo> SchemaBuilder::next_database() {
  MutexLock lock(mutex_);
  auto next = check_ ? with_work_.lower_bound(check_->task.database) : with_work_.upper_bound(last_served_);
  for (size_t tried = 0; tried < with_work_.size(); ++tried, ++next) {
    if (next == with_work_.end()) next = with_work_.begin();
    if (!waiting_.contains(*next)) return last_served_ = *next;
  }
  return std::nullopt;
}

void SchemaBuilder::drive() {
  GRAFT_CHECK(background_.is_current());
  std::shared_ptr<Leadership> leadership = chain_.leadership();
  if (leadership == nullptr) check_.reset();
  if (busy_ || leadership == nullptr) return;
  const std::optional<graph::DatabaseNo> database = next_database();
  std::vector<SchemaTask> tasks;
  if (database) tasks = tasks_left(graph::GraphView(chain_.applied().version.in(*database)));
  if (tasks.empty() || tasks[0].kind == SchemaTask::Kind::kBuildIndex) check_.reset();
  if (tasks.empty()) return;  // the apply role has yet to look at that version, and then calls again
  busy_ = true;
  if (tasks[0].kind == SchemaTask::Kind::kBuildIndex) submit(std::make_shared<SliceJob>(*this, tasks[0], slice_));
  else drive_check(tasks[0], leadership);
}

void SchemaBuilder::submit(std::shared_ptr<LaneJob> job) {
  job->yields = true;
  job->on_first_wait = [this, life = background_, database = job->database] {
    life.post([this, database] {
      if (waiting_.insert(database).second) go_on(env::Duration(0));
    });
  };
  lane_.submit(std::move(job));
}

void SchemaBuilder::job_ended(graph::DatabaseNo database, env::Duration pause) {
  if (waiting_.erase(database) == 0) return go_on(pause);
  background_.post_after(pause, [this] { drive(); });
}

void SchemaBuilder::sliced(graph::DatabaseNo database, uint64_t entities, env::Duration took, bool ok) {
  GRAFT_CHECK(background_.is_current());
  if (!ok) return job_ended(database, kRetryPause);
  if (took * 2 < kSliceTime) slice_ = std::min({entities * 2, kMaxSlice, max_in_slice_});
  else if (took > kSliceTime * 3 / 2) slice_ = std::max(entities / 2, std::min(kMinSlice, max_in_slice_));
  // Clients have the lane for at least two thirds of the time.
  job_ended(database, std::max<env::Duration>(took * 2, std::chrono::microseconds(500)));
}

void SchemaBuilder::go_on(env::Duration pause) {
  background_.post_after(pause, [this] {
    busy_ = false;
    drive();
  });
}

void SchemaBuilder::begin_check(const SchemaTask& task, const std::shared_ptr<Leadership>& leadership) {
  check_ = std::make_unique<Check>();
  check_->task = task;
  Chain::Standing now = chain_.standing();
  check_->store = std::move(now.store);
  check_->leadership = leadership;
  check_->version = now.applied.version.in(task.database);
  check_->probe = std::make_unique<graph::GraphTransaction>(check_->store->fork(check_->version),
                                                            leadership->ids.of(check_->version), nullptr);
}

void SchemaBuilder::drive_check(const SchemaTask& task, const std::shared_ptr<Leadership>& leadership) {
  GRAFT_CHECK(background_.is_current());
  bool usable =
      check_ && check_->task == task && check_->leadership == leadership && !check_->probe->view().pin_cancelled();
  if (!usable) begin_check(task, leadership);
  Result<uint64_t> next = check_->probe->check_existing(task, check_->next, kCheckedAtOnce);
  if (next.ok() && *next != graph::kNoId) {
    check_->next = *next;
    return go_on(std::chrono::microseconds(100));
  }
  bool cancelled = check_->probe->view().pin_cancelled();  // if so, its reads are invalid
  bool broken = !next.ok() && next.error().code == ErrorCode::kConstraintCreationFailed;
  check_.reset();
  if (cancelled || (!next.ok() && !broken)) return go_on(kRetryPause);
  if (broken) remember_failure(task, next.error().message);
  submit_verdict(task, next.ok());
}

void SchemaBuilder::submit_verdict(const SchemaTask& task, bool kept) {
  submit_end(task, [task, kept](graph::GraphTransaction& transaction) -> Status {
    return kept ? transaction.finish_check(task) : transaction.drop_checked(task);
  });
}

void SchemaBuilder::give_up(const SchemaTask& task, const std::string& why) {
  remember_failure(task, why);
  submit_end(task, [task, why](graph::GraphTransaction& transaction) { return transaction.fail_build(task, why); });
}

void SchemaBuilder::submit_end(const SchemaTask& task, std::function<Status(graph::GraphTransaction&)> work) {
  env::RoleHandle life = background_;
  auto done = [this, life, of = task.database](const Result<raft::LogIndex>& result) {
    life.post([this, of, ok = result.ok()] { job_ended(of, ok ? env::Duration(0) : kRetryPause); });
  };
  submit(std::make_shared<SystemJob>(std::move(work), std::nullopt, std::move(done), task.database));
}

void SchemaBuilder::remember_failure(const SchemaTask& task, std::string why) {
  env::trace(env::TraceLevel::kInfo, "schema", "{} failed: {}", failure_key(task), why);
  MutexLock lock(mutex_);
  if (failures_.size() >= kMaxFailuresKept) failures_.clear();
  failures_[failure_key(task)] = std::move(why);
}

std::optional<Status> SchemaBuilder::outcome_locked(const storage::VersionRef& version,
                                                    const std::vector<SchemaTask>& tasks) const {
  if (tasks.empty()) return Status();
  const graph::GraphView view(version.in(tasks[0].database));
  if (graph::is_kept(view, tasks[0].database)) return Status(graph::dropped_database());
  const graph::Catalog& catalog = view.catalog();
  bool all_done = true;
  for (const SchemaTask& task : tasks) {
    std::string failure;
    TaskState state = graph::task_state(catalog, task, &failure);
    if (state == TaskState::kUnderWay) all_done = false;
    if (state != TaskState::kFailed) continue;
    auto known = failures_.find(failure_key(task));
    if (failure.empty() && known != failures_.end()) failure = known->second;
    bool index_alone = task.kind == SchemaTask::Kind::kBuildIndex && task.constraint.empty();
    if (failure.empty() && index_alone) failure = "the index was dropped before it came online";
    if (failure.empty())
      failure = "the " + task_name(task) + " was dropped, or could not be created because existing data violates it";
    const graph::IndexDefinition* index = index_alone ? view.catalog_data().index(task.index) : nullptr;
    // The reason quotes a value, which the waiter may not be allowed to read.
    if (index != nullptr && graph::is_pair_unique(*index))
      failure = "The index `" + index->name +
                "`, which allows each value once between the same two nodes, has failed: SHOW INDEXES says why";
    return Status(Error{index_alone ? ErrorCode::kProcedureCallFailed : ErrorCode::kConstraintCreationFailed, failure});
  }
  if (all_done) return Status();
  return std::nullopt;
}

void SchemaBuilder::await(std::vector<SchemaTask> tasks, env::Duration deadline, std::function<bool()> given_up,
                          std::function<void(Status)> done) {
  std::optional<Status> outcome;
  {
    MutexLock lock(mutex_);
    if (abandoned_) outcome = Status(*abandoned_);
    // Under the lock, so that every later version settles this waiter.
    else outcome = outcome_locked(chain_.applied().version, tasks);
    if (!outcome) {
      waiters_.push_back(Waiter{std::move(tasks), deadline, std::move(given_up), std::move(done)});
      return;
    }
  }
  done(*outcome);
}

void SchemaBuilder::settle(const storage::VersionRef& version) {
  std::vector<std::pair<std::function<void(Status)>, Status>> settled;
  {
    MutexLock lock(mutex_);
    std::erase_if(waiters_, [&](Waiter& waiter) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_) {
      std::optional<Status> outcome = outcome_locked(version, waiter.tasks);
      if (outcome) settled.emplace_back(std::move(waiter.done), *outcome);
      return outcome.has_value();
    });
  }
  for (auto& [done, status] : settled) done(status);
}

void SchemaBuilder::expire() {
  std::vector<std::function<void(Status)>> late;
  std::vector<Waiter> given_up;
  {
    MutexLock lock(mutex_);
    if (waiters_.empty()) return;
    env::Duration now = clock_.monotonic();
    std::erase_if(waiters_, [&](Waiter& waiter) {
      if (waiter.given_up && waiter.given_up()) {
        given_up.push_back(std::move(waiter));
        return true;
      }
      if (waiter.deadline > now) return false;
      late.push_back(std::move(waiter.done));
      return true;
    });
  }
  for (Waiter& waiter : given_up) {
    drop(waiter.tasks);
    waiter.done(
        Error{ErrorCode::kCancelled,
              "the statement was cancelled while existing data was being checked; what it created is dropped again"});
  }
  for (auto& done : late)
    done(Error{ErrorCode::kProcedureTimedOut,
               "the indexes did not come online in time; they are still being populated"});
}

// Drops constraints and schemas whose statement was cancelled, unless they are finished.
void SchemaBuilder::drop(const std::vector<SchemaTask>& tasks) {
  auto work = [tasks](graph::GraphTransaction& transaction) -> Status {
    for (SchemaTask task : tasks) {
      std::string ignored;
      if (graph::task_state(transaction.view().catalog(), task, &ignored) != TaskState::kUnderWay) continue;
      if (!task.constraint.empty()) task.kind = SchemaTask::Kind::kCheckConstraint;
      GRAFT_TRY(transaction.drop_checked(task));
    }
    return {};
  };
  lane_.submit(std::make_shared<SystemJob>(
      std::move(work), std::nullopt, [](const Result<raft::LogIndex>&) {}, tasks.at(0).database));
}

void SchemaBuilder::abandon(const Error& error) {
  std::vector<Waiter> waiters;
  {
    MutexLock lock(mutex_);
    abandoned_ = error;
    waiters.swap(waiters_);
  }
  for (Waiter& waiter : waiters) waiter.done(error);
}

}  // namespace graft::replication
