#include "backup/schedule.h"

#include <algorithm>

#include "backup/archive.h"
#include "backup/create.h"
#include "backup/lease.h"
#include "backup/maintenance.h"
#include "env/trace.h"

namespace graft::backup {
namespace {

constexpr env::Duration kScheduleTick = std::chrono::seconds(1);
constexpr env::Duration kArchiveInterval = std::chrono::seconds(5);
constexpr env::Duration kRetryInterval = std::chrono::seconds(30);

double in_seconds(env::Duration duration) { return std::chrono::duration<double>(duration).count(); }

auto& add_metric(auto builder, prometheus::Registry& metrics, const char* name, const char* help) {
  return builder.Name(name).Help(help).Register(metrics).Add({});
}

}  // namespace

Schedule::Schedule(Options options, const replication::Replica& replica, env::TaskRunner& role, const env::Clock& clock,
                   env::Random& random, prometheus::Registry& metrics)
    : options_(std::move(options)),
      replica_(replica),
      role_(role),
      clock_(clock),
      random_(random),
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
  GRAFT_TRY_ASSIGN(store_, open_object_store(options_.location, fs, random_, {&cancelled_}));
  repository_ = std::make_unique<Repository>(*store_);
  role_.post([this] { tick(); });
  return {};
}

void Schedule::tick() {
  GRAFT_CHECK(role_.is_current());
  const replication::ReplicaStatus status = replica_.status();
  Status done;
  if (status.state == replication::ReplicaState::kServing && status.raft.role == raft::Role::kLeader) {
    if (std::exchange(known_in_, status.raft.term) != status.raft.term) done = read_repository(status.cluster_id);
    if (done.ok()) done = lead(status.cluster_id);
  }
  if (cancelled_) return;
  const env::Duration pause = done.ok() ? kScheduleTick : std::min(kRetryInterval, options_.interval);
  if (!done.ok()) {
    known_in_ = 0;
    failures_.Increment();
    env::trace(env::TraceLevel::kError, "backup", "backing up to {} failed, and resumes in {} s: {}", options_.location,
               in_seconds(pause), done.error().message);
  }
  role_.post_after(pause, [this] { tick(); });
}

Status Schedule::read_repository(const std::string& cluster) {
  known_ = {};
  GRAFT_TRY_ASSIGN(const std::vector<Moment> backups, repository_->backups());
  for (const Moment& backup : backups) {
    // A backup dated in the future was taken with a wrong clock.
    if (backup.position.cluster != cluster || backup.time > clock_.wall()) continue;
    known_.due = backup.time + options_.interval;
    last_success_.Set(in_seconds(backup.time));
  }
  GRAFT_TRY_ASSIGN(known_.archived, archive_end(*repository_, cluster));
  return {};
}

Status Schedule::lead(const std::string& cluster) {
  GRAFT_TRY(keep_up());
  if (clock_.wall() < known_.due) return {};
  GRAFT_TRY(take_backup());
  if (options_.keep == 0) return {};
  const Result<size_t> removed =
      prune(*repository_, cluster, options_.keep, clock_, random_, [this](uint64_t, uint64_t) { return keep_up(); });
  if (removed.ok()) return {};
  if (removed.error().code != ErrorCode::kConflict) failures_.Increment();
  env::trace(env::TraceLevel::kWarning, "backup", "old backups were not removed: {}", removed.error().message);
  return {};
}

Result<Source> Schedule::pin() const {
  GRAFT_TRY_ASSIGN(PinnedVersion version, PinnedVersion::pin(replica_, clock_));
  return Source::open([this, version = std::move(version)](std::string_view request) -> Result<std::string> {
    GRAFT_TRY(check_running());
    return version.answer(request);
  });
}

Status Schedule::check_running() const {
  return cancelled_ ? Error{ErrorCode::kCancelled, "the server is stopping"} : Status();
}

Status Schedule::archive(const Source& source) {
  if (!options_.archive || known_.archived == 0) return {};
  GRAFT_TRY_ASSIGN(const std::optional<LogRange> gap, archive_log(source, *repository_, known_.archived));
  known_.archived = std::max(known_.archived, source.header().moment.position.index);
  if (!gap) return {};
  known_ = {};
  failures_.Increment();
  env::trace(env::TraceLevel::kError, "backup",
             "{}, as this member no longer has them. A new backup follows. If this recurs, raise backup_log_keep_mb",
             describe_gap(*gap));
  return {};
}

// Also called between the steps of long work, so that the archive does not fall behind.
Status Schedule::keep_up() {
  GRAFT_TRY(check_running());
  if (!options_.archive || clock_.monotonic() < next_archive_) return {};
  next_archive_ = clock_.monotonic() + kArchiveInterval;
  GRAFT_TRY_ASSIGN(const Source source, pin());
  return archive(source);
}

Status Schedule::take_backup() {
  Lease lease(*store_, Lease::Kind::kBackup, clock_, random_);
  GRAFT_TRY(lease.acquire());
  GRAFT_TRY_ASSIGN(const Source source, pin());
  GRAFT_TRY(archive(source));
  const Moment& moment = source.header().moment;
  known_ = {moment.time + options_.interval, std::max(known_.archived, moment.position.index)};
  const auto between_steps = [&](uint64_t, uint64_t) -> Status {
    GRAFT_TRY(keep_up());
    return lease.renew();
  };
  GRAFT_TRY_ASSIGN(const Manifest manifest, create_backup(source, *repository_, false, between_steps));
  last_success_.Set(in_seconds(moment.time));
  env::trace(env::TraceLevel::kInfo, "backup", "backed up {} to {} in {:.1f} s: {} bytes added", describe(moment),
             options_.location, in_seconds(clock_.wall() - moment.time), manifest.added_bytes);
  return {};
}

}  // namespace graft::backup
