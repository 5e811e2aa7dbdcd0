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

std::string task_name(const SchemaTask& task) {
  if (!task.constraint.empty()) return "constraint " + task.constraint;
  if (task.kind == SchemaTask::Kind::kBuildIndex) return "index " + std::to_string(task.index);
  return (task.entity == graph::EntityKind::kNode ? "label " : "type ") + std::to_string(task.label_or_type);
}

std::string failure_key(const SchemaTask& task) {
  return task.database == 0 ? task_name(task) : task_name(task) + " of database " + std::to_string(task.database);
}

// Rebuilds come last: nobody waits for them.
std::vector<SchemaTask> tasks_left(const graph::GraphView& view) {
  std::vector<SchemaTask> tasks = graph::schema_tasks(view.catalog());
  const graph::AnalysisVersion wanted = graph::cluster_analysis(view);
  for (const graph::IndexDefinition* index : view.catalog().indexes_of_kind(graph::IndexKind::kFulltext))
    if (graph::successor_of(*index) || graph::needs_successor(*index, wanted)) tasks.push_back({.index = index->id});
  for (const graph::IndexKind kind : {graph::IndexKind::kText, graph::IndexKind::kPoint})
    for (const graph::IndexDefinition* index : view.catalog().indexes_of_kind(kind))
      if (graph::needs_backfill(view, *index)) tasks.push_back({.index = index->id});
  for (SchemaTask& task : tasks) task.database = view.database();
  return tasks;
}

}  // namespace

// Works on the first of a database's tasks, until none is left.
class SchemaBuilder::Build final : public SlicedWork {
 public:
  explicit Build(SchemaBuilder& builder) : builder_(builder) {}

  Step prepare(const graph::GraphView& applied, const Status& last) override {
    if (!last.ok() && last.error().code == ErrorCode::kDatabaseFull)
      return choose(Action::kGiveUp, last.error().message);
    const std::vector<SchemaTask> tasks = tasks_left(applied);
    if (tasks.empty()) return Step::kEnd;
    if (std::exchange(task_, tasks[0]) != tasks[0]) check_.reset();
    if (task_.kind != SchemaTask::Kind::kBuildIndex) return check_further();
    // Nobody has asked for the rebuild of an index that is online, so a full database does not refuse the rebuild.
    const bool is_online = applied.catalog_data().index(task_.index)->state == graph::IndexState::kOnline;
    return choose(is_online ? Action::kRebuild : Action::kBuild);
  }

  void prefetch(graph::GraphTransaction& head, uint64_t size) override {
    if (!bulk) return;
    graph::ChangePrefetcher prefetcher(head.view());
    prefetcher.add(graph::change::BuildIndexSlice{task_.index, entities(head, size)});
    prefetcher.finish();
  }

  Result<bool> run(graph::GraphTransaction& transaction, uint64_t size) override {
    switch (action_) {
      case Action::kBuild:
      case Action::kRebuild: return build(transaction, size);
      case Action::kGiveUp: GRAFT_TRY(transaction.fail_build(task_, failure_)); break;
      case Action::kAccept: GRAFT_TRY(transaction.finish_check(task_)); break;
      case Action::kReject: GRAFT_TRY(transaction.drop_checked(task_)); break;
    }
    return false;
  }

  void on_success() override {
    if (!failure_.empty()) builder_.remember_failure(task_, failure_);  // the waiters will ask why the rule is gone
    if (rebuilt_.empty()) return;
    env::trace(env::TraceLevel::kInfo, "search", "full-text index '{}' was rebuilt with {}", rebuilt_,
               graph::text_libraries());
  }

 private:
  enum class Action : uint8_t { kBuild, kRebuild, kGiveUp, kAccept, kReject };
  struct Check {  // a scan of the existing data
    Check(Chain::Standing now, graph::DatabaseNo database)
        : standing(std::move(now)),
          version(standing.applied.version.in(database)),
          probe(standing.store->fork(version), standing.leadership->ids.of(version), nullptr) {}
    Chain::Standing standing;
    storage::VersionRef version;
    graph::GraphTransaction probe;
    uint64_t next = 0;
  };

  Step choose(Action action, std::string failure = {}) {
    action_ = action;
    failure_ = std::move(failure);
    rebuilt_.clear();
    origin = action == Action::kBuild ? LaneJob::Origin::kBackground : LaneJob::Origin::kCluster;
    bulk = action == Action::kBuild || action == Action::kRebuild;
    return Step::kSlice;
  }

  Step check_further() {
    if (check_ == nullptr || check_->probe.view().pin_cancelled()) {
      Chain::Standing now = builder_.chain_.standing();
      if (now.leadership == nullptr) return Step::kEnd;
      check_ = std::make_unique<Check>(std::move(now), task_.database);
    }
    const Result<uint64_t> next = check_->probe.check_existing(task_, check_->next, kCheckedAtOnce);
    if (next.ok() && *next != graph::kNoId) {
      check_->next = *next;
      return Step::kPrepareAgain;
    }
    // The reads of a cancelled pin are invalid. The next tick starts the check again.
    if (std::exchange(check_, nullptr)->probe.view().pin_cancelled()) return Step::kEnd;
    if (next.ok()) return choose(Action::kAccept);
    if (next.error().code != ErrorCode::kConstraintCreationFailed) return Step::kEnd;
    return choose(Action::kReject, next.error().message);
  }

  uint64_t entities(const graph::GraphTransaction& transaction, uint64_t size) const {
    return transaction.slice_size(task_.index, std::min(size, builder_.max_in_slice_));
  }

  Result<bool> build(graph::GraphTransaction& transaction, uint64_t size) {
    failure_.clear();
    const graph::IndexDefinition* index = transaction.view().catalog_data().index(task_.index);
    const std::string name = index != nullptr ? index->name : std::string();
    GRAFT_TRY(transaction.index_build_slice(task_.index, entities(transaction, size), &failure_));
    index = transaction.view().catalog_data().index(task_.index);
    rebuilt_ = action_ == Action::kRebuild && index == nullptr ? name : std::string();
    // prepare() looks for work in the applied version, so it has to wait for the slice that ends a build.
    return index != nullptr &&
           (index->state == graph::IndexState::kPopulating || graph::needs_backfill(transaction.view(), *index));
  }

  SchemaBuilder& builder_;
  SchemaTask task_;
  Action action_ = Action::kBuild;
  std::unique_ptr<Check> check_;
  std::string failure_;
  std::string rebuilt_;  // the name of the index, if this slice has replaced it by its successor
};

SchemaBuilder::SchemaBuilder(Chain& chain, Lane& lane, SliceDriver& slices, env::RoleHandle background,
                             const env::Clock& clock, uint64_t max_in_slice)
    : chain_(chain),
      lane_(lane),
      slices_(slices),
      background_(std::move(background)),
      clock_(clock),
      max_in_slice_(max_in_slice) {}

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
  if (!changed) return;
  settle(point.version);
  start_builds();
}

// Notes whether the database has work left. False: its catalog is as before, and nothing was done.
bool SchemaBuilder::look_at(const graph::GraphView& records, const storage::VersionRef& version, bool anyway) {
  const auto seen = seen_catalogs_.find(version.root());
  const bool kept = graph::is_kept(records, version.root());  // nothing is built in it, until it comes back
  const Sum128 hash = kept ? Sum128{} : graph::read_meta(version.reader()).sums.catalog;
  if (!anyway && hash == (seen == seen_catalogs_.end() ? Sum128{} : seen->second)) return false;
  if (hash == Sum128{}) seen_catalogs_.erase(version.root());
  else seen_catalogs_[version.root()] = hash;
  const bool has_work = !kept && !tasks_left(graph::GraphView(version)).empty();
  MutexLock lock(mutex_);
  if (has_work) with_work_.insert(version.root());
  else with_work_.erase(version.root());
  return true;
}

void SchemaBuilder::start_builds() {
  std::vector<graph::DatabaseNo> databases;
  {
    MutexLock lock(mutex_);
    databases.assign(with_work_.begin(), with_work_.end());
  }
  if (databases.empty() || chain_.leadership() == nullptr) return;
  background_.post([this, databases = std::move(databases)] {
    for (const graph::DatabaseNo database : databases) {
      if (!slices_.is_running(SlicedWork::Kind::kSchema, database))
        slices_.start(SlicedWork::Kind::kSchema, database, std::make_shared<Build>(*this));
    }
  });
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
  if (!all_done) return std::nullopt;
  for (const SchemaTask& task : tasks)
    if (task.joined && !task.joined->refusal.empty())
      return Status(Error{task.joined->code, task.joined->refusal, task.joined->detail});
  return Status();
}

bool SchemaBuilder::is_joined_locked(const SchemaTask& task) const {
  const auto joins = [&](const SchemaTask& other) {
    return other.joined && other.database == task.database && other.constraint == task.constraint;
  };
  return task.joined ||
         std::ranges::any_of(waiters_, [&](const Waiter& waiter) { return std::ranges::any_of(waiter.tasks, joins); });
}

void SchemaBuilder::await(std::vector<SchemaTask> tasks, env::Duration deadline, Requester::Interruption interruption,
                          std::function<void(Status)> done) {
  std::optional<Status> outcome;
  {
    MutexLock lock(mutex_);
    if (abandoned_) outcome = Status(*abandoned_);
    // Under the lock, so that every later version settles this waiter.
    else outcome = outcome_locked(chain_.applied().version, tasks);
    if (!outcome) {
      waiters_.push_back(Waiter{std::move(tasks), deadline, std::move(interruption), std::move(done)});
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

void SchemaBuilder::on_tick() {
  start_builds();
  std::vector<std::function<void(Status)>> late;
  std::vector<std::pair<Waiter, ErrorCode>> given_up;
  {
    MutexLock lock(mutex_);
    if (waiters_.empty()) return;
    env::Duration now = clock_.monotonic();
    std::erase_if(waiters_, [&](Waiter& waiter) {
      if (const std::optional<Error> why = waiter.interruption ? waiter.interruption() : std::nullopt) {
        given_up.emplace_back(std::move(waiter), why->code);
        return true;
      }
      if (waiter.deadline > now) return false;
      late.push_back(std::move(waiter.done));
      return true;
    });
    for (auto& [waiter, code] : given_up) {
      std::erase_if(waiter.tasks, [this](const SchemaTask& task)
                                      ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_) { return is_joined_locked(task); });
    }
  }
  for (auto& [waiter, code] : given_up) {
    if (!waiter.tasks.empty()) drop(waiter.tasks);
    waiter.done(Error{
        code,
        std::string("the statement was cancelled, or reached its timeout, while existing data was being checked; ") +
            (waiter.tasks.empty() ? "the check goes on for another statement" : "what it created is dropped again")});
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
