#include "backup/schedule.h"

#include <algorithm>

#include <fmt/format.h>

#include "backup/create.h"
#include "backup/encrypted_store.h"
#include "backup/history_check.h"
#include "backup/lease.h"
#include "backup/maintenance.h"
#include "env/trace.h"

namespace graft::backup {
namespace {

constexpr env::Duration kScheduleTick = std::chrono::seconds(1);
constexpr env::Duration kArchiveInterval = std::chrono::seconds(5);
constexpr env::Duration kRetryInterval = std::chrono::seconds(30);
constexpr env::Duration kConfirmTime = std::chrono::seconds(5);
// A step that takes a whole interval makes the next backup overdue. The log archive cannot wait for a long interval.
constexpr env::Duration kLeastPatience = 2 * kConfirmTime, kMostPatience = std::chrono::minutes(1);

bool is_serving_leader(const replication::ReplicaStatus& status) {
  return status.state == replication::ReplicaState::kServing && status.raft.role == raft::Role::kLeader;
}

double in_seconds(env::Duration duration) { return std::chrono::duration<double>(duration).count(); }

auto& add_metric(auto builder, prometheus::Registry& metrics, const char* name, const char* help) {
  return builder.Name(name).Help(help).Register(metrics).Add({});
}

}  // namespace

Schedule::Schedule(Options options, replication::Replica& replica, env::TaskRunner& role, const env::Clock& clock,
                   env::Random& random, prometheus::Registry& metrics, replication::Problems& problems)
    : options_(std::move(options)),
      replica_(replica),
      role_(role),
      clock_(clock),
      random_(random),
      problems_(problems),
      last_success_(add_metric(prometheus::BuildGauge(), metrics, "graft_backup_last_success_timestamp_seconds",
                               "The time of the newest backup that this member took or found as the leader; 0: none.")),
      failures_(add_metric(prometheus::BuildCounter(), metrics, "graft_backup_failures_total",
                           "Failures of scheduled backups, of their retention and of log archiving.")) {
  add_metric(prometheus::BuildGauge(), metrics, "graft_backup_interval_seconds",
             "The time between scheduled backups; 0: there is no schedule.")
      .Set(options_.location.empty() ? 0 : in_seconds(options_.interval));
}

Status Schedule::start(env::FileSystem& fs) {
  if (options_.location.empty()) return {};
  const auto on_delay = [this](const std::string& reason) {
    note_failure(reason);
    env::trace(env::TraceLevel::kWarning, "backup", "{}", reason);
  };
  GRAFT_TRY_ASSIGN(auto files, open_object_store(options_.location, fs, random_, {&cancelled_, on_delay}));
  GRAFT_TRY_ASSIGN(store_, with_encryption(std::move(files), fs, options_.key_file, random_));
  repository_ = std::make_unique<Repository>(*store_);
  if (options_.archive) replica_.set_archived(0);
  role_.post([this] { tick(); });
  return {};
}

void Schedule::watch_on(env::TaskRunner& watch) {
  if (options_.location.empty()) return;
  watch.post_after(kScheduleTick, [this, &watch] { watch_on(watch); });
  const env::Duration patience = std::clamp(options_.interval, kLeastPatience, kMostPatience);
  if (++ticks_without_step_ != patience / kScheduleTick || cancelled_) return;
  if (options_.archive) replica_.set_archived(replication::kNoArchive);  // as after a failure
  if (problems_.has(replication::ProblemKind::kBackup)) return;
  const std::string reason = fmt::format("{} has not answered for {} s", options_.location, in_seconds(patience));
  note_failure(reason);
  env::trace(env::TraceLevel::kError, "backup", "{}", reason);
}

std::string Schedule::report() const {
  if (options_.location.empty()) return {};
  MutexLock lock(mutex_);
  if (!health_.leads) return fmt::format("to {}, taken by the leader", options_.location);
  const std::string last =
      health_.last_backup == env::Duration(0) ? "none known" : "the last at " + time_text(health_.last_backup);
  if (!health_.failure.empty())
    return fmt::format("failing since {}, {}: {}", time_text(health_.failing_since), last, health_.failure);
  if (health_.retention_failure.empty()) return fmt::format("to {}, {}", options_.location, last);
  return fmt::format("to {}, {}; removing old ones is failing: {}", options_.location, last, health_.retention_failure);
}

void Schedule::note_backup(env::Duration time) {
  last_success_.Set(in_seconds(time));
  MutexLock lock(mutex_);
  health_.last_backup = time;
}

void Schedule::note_failure(const std::string& reason) {
  problems_.raise(replication::ProblemKind::kBackup, "scheduled backups or the archiving of the log fail", reason);
  {
    MutexLock lock(mutex_);
    if (std::exchange(health_.failure, reason).empty()) health_.failing_since = clock_.wall();
  }
  failures_.Increment();
}

void Schedule::tick() {
  GRAFT_CHECK(role_.is_current());
  const replication::ReplicaStatus status = replica_.status();
  const raft::Term term = status.raft.term;
  {
    MutexLock lock(mutex_);
    health_.leads = is_serving_leader(status);
  }
  if (!is_serving_leader(status)) {
    problems_.clear(replication::ProblemKind::kBackupRetention);
    return end_tick({});
  }
  if (known_in_ == term && clock_.wall() < known_.due) return end_tick(keep_up());
  const Result<std::vector<ClusterFiles>> clusters = list_clusters(*repository_);
  if (!clusters.ok()) return end_tick(clusters.error());
  // A leader may be behind: it is new, or has been replaced without knowing. Its backup would be older than its name.
  auto then = [this, term,
               files = files_of(*clusters, status.cluster_id)](const Result<replication::ReadVersion>& read) {
    role_.post([this, term, files, confirmed = read.ok()] { end_tick(lead(term, files, confirmed)); });
  };
  replica_.read({.linearizable = true, .timeout = kConfirmTime}, std::move(then));
}

void Schedule::end_tick(const Status& done) {
  if (cancelled_) return;
  // A failing archive must not keep erased values on the disks.
  if (options_.archive) replica_.set_archived(done.ok() ? known_.archived : replication::kNoArchive);
  const env::Duration pause = done.ok() ? kScheduleTick : std::min(kRetryInterval, options_.interval);
  if (done.ok()) {
    problems_.clear(replication::ProblemKind::kBackup);
    MutexLock lock(mutex_);
    health_.failure.clear();
  } else {
    known_in_ = 0;
    note_failure(done.error().message);
    env::trace(env::TraceLevel::kError, "backup", "backing up to {} failed, and resumes in {} s: {}", options_.location,
               in_seconds(pause), done.error().message);
  }
  ticks_without_step_ = -(pause / kScheduleTick);
  role_.post_after(pause, [this] { tick(); });
}

void Schedule::read_files(const ClusterFiles& files) {
  known_ = {.archived = files.end(), .base = files.backups.empty() ? 0 : files.furthest_backup()->position.index};
  for (const Moment& backup : files.backups) {
    if (backup.time > clock_.wall()) continue;  // it was taken with a wrong clock
    known_.due = backup.time + options_.interval;
    note_backup(backup.time);
  }
}

Status Schedule::lead(raft::Term term, const ClusterFiles& files, bool confirmed) {
  if (const auto status = replica_.status(); !is_serving_leader(status) || status.raft.term != term) return {};
  {
    GRAFT_TRY_ASSIGN(const Source source, pin(confirmed));  // not held during the retention
    GRAFT_TRY(check_same_history(source, *repository_, files));
    if (std::exchange(known_in_, term) != term || files.end() < known_.archived) read_files(files);
    GRAFT_TRY(archive(source));
    if (clock_.wall() < known_.due) return {};
    if (!confirmed)
      return Error{ErrorCode::kUnavailable, "no majority confirms that this member has the latest writes"};
    GRAFT_TRY(take_backup(source));
  }
  if (options_.keep != 0) remove_old_backups(files.cluster);
  return {};
}

void Schedule::remove_old_backups(const std::string& cluster) {
  const Result<size_t> removed =
      prune(*repository_, cluster, options_.keep, clock_, random_, [this](uint64_t, uint64_t) { return keep_up(); });
  if (!removed.ok())
    env::trace(env::TraceLevel::kWarning, "backup", "old backups were not removed: {}", removed.error().message);
  const bool failed = !removed.ok() && removed.error().code != ErrorCode::kConflict;
  if (failed) {
    failures_.Increment();
    problems_.raise(replication::ProblemKind::kBackupRetention, "old backups are not removed", removed.error().message);
  } else {
    problems_.clear(replication::ProblemKind::kBackupRetention);
  }
  MutexLock lock(mutex_);
  health_.retention_failure = failed ? removed.error().message : "";
}

Result<Source> Schedule::pin(bool confirmed) const {
  GRAFT_TRY_ASSIGN(PinnedVersion version, PinnedVersion::pin(replica_, clock_));
  auto answer = [this, version = std::move(version)](std::string_view request) -> Result<std::string> {
    GRAFT_TRY(check_running());
    return version.answer(request);
  };
  return Source::open(std::move(answer), confirmed);
}

Status Schedule::check_running() const {
  ticks_without_step_ = 0;
  return cancelled_ ? Error{ErrorCode::kCancelled, "the server is stopping"} : Status();
}

// Archived log is useless without a backup before it. Retention removes a backup only in favour of a later one.
Status Schedule::check_base(const std::string& cluster) {
  if (known_.base == 0) return {};
  GRAFT_TRY_ASSIGN(const std::vector<Moment> backups, repository_->backups());
  for (const Moment& backup : backups) {
    if (backup.position.cluster == cluster && backup.position.index >= known_.base) return {};
  }
  return Error{ErrorCode::kNotFound,
               "the repository has been replaced, or has lost its newest backup. The next attempt reads it anew"};
}

Status Schedule::archive(const Source& source) {
  if (!options_.archive || known_.archived == 0) return {};
  const replication::Position& pinned = source.header().moment.position;
  if (pinned.index <= known_.archived) return {};
  GRAFT_TRY(check_base(pinned.cluster));
  GRAFT_TRY_ASSIGN(const std::optional<LogRange> gap, archive_log(source, *repository_, known_.archived));
  known_.archived = pinned.index;
  replica_.set_archived(known_.archived);
  if (!gap) return {};
  known_ = {};
  failures_.Increment();
  env::trace(env::TraceLevel::kError, "backup",
             "{}, as this member no longer has them. A new backup follows. Unless an erasure has cut the log while the "
             "archive was failing, raise backup_log_keep_mb",
             describe_gap(*gap));
  return {};
}

// Also called between the steps of long work, so that the archive does not fall behind.
Status Schedule::keep_up() {
  GRAFT_TRY(check_running());
  if (!options_.archive || clock_.monotonic() < next_archive_) return {};
  next_archive_ = clock_.monotonic() + kArchiveInterval;
  GRAFT_TRY_ASSIGN(const Source source, pin(false));
  return archive(source);
}

Status Schedule::take_backup(const Source& source) {
  Lease lease(*repository_, Lease::Kind::kBackup, clock_, random_);
  GRAFT_TRY(lease.acquire());
  const Moment& moment = source.header().moment;
  known_ = {moment.time + options_.interval, std::max(known_.archived, moment.position.index)};
  const auto between_steps = [&](uint64_t, uint64_t) -> Status {
    GRAFT_TRY(keep_up());
    return lease.renew();
  };
  GRAFT_TRY_ASSIGN(const Manifest manifest, create_backup(source, *repository_, false, between_steps));
  known_.base = moment.position.index;
  note_backup(moment.time);
  env::trace(env::TraceLevel::kInfo, "backup", "backed up {} to {} in {:.1f} s: {} bytes added", describe(moment),
             options_.location, in_seconds(clock_.wall() - moment.time), manifest.added_bytes);
  return {};
}

}  // namespace graft::backup
