#include "replication/health/cluster_monitor.h"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include "base/checksum.h"
#include "base/version.h"
#include "env/duration_text.h"
#include "env/printable.h"
#include "env/trace_limited.h"

namespace graft::replication {
namespace {

constexpr env::Duration kMonitorInterval = std::chrono::milliseconds(100);
// Within this time every live member is heard, and its history is fetched.
constexpr env::Duration kHearAllTime = std::chrono::seconds(1);

// Empty: no change worth reporting.
std::string_view membership_change(const Member* before, const Member& now) {
  if (before == nullptr) return now.learner ? "was added as a learner" : "was added";
  if (before->has_vote() != now.has_vote()) return now.has_vote() ? "has a vote" : "gave up its vote";
  const bool moved =
      before->ip != now.ip || before->bolt_port != now.bolt_port || before->bolt_raft_port != now.bolt_raft_port;
  return moved ? "has a new address" : "";
}

void trace_event(env::TraceLevel level, const ClusterEvent& event) {
  env::trace(level, "cluster", "{} (term {}){}{}", event.summary, event.term, event.detail.empty() ? "" : ": ",
             event.detail);
}

void trace_health_change(const MemberHealth& before, const MemberHealth& now) {
  if (!before.last_seen || before.health == now.health) return;
  if (now.health == Health::kUp) {
    return env::trace_limited(env::TraceLevel::kInfo, "cluster", "node {} is up again: it was {} for {}", now.member.id,
                              health_name(before.health), env::duration_text(now.since - before.since));
  }
  env::trace_limited(env::TraceLevel::kWarning, "cluster", "node {} {} {}: {}", now.member.id,
                     now.health == Health::kFailed ? "has" : "is", health_name(now.health), now.reason);
}

}  // namespace

ClusterMonitor::ClusterMonitor(Options options, StatusBoard& board, const PeerDirectory& directory, env::FileSystem& fs,
                               const env::Clock& clock, env::RoleHandle raft_role, env::RoleHandle background)
    : options_(std::move(options)),
      board_(board),
      directory_(directory),
      clock_(clock),
      role_(std::move(raft_role)),
      file_(fs, options_.directory + "/history", background),
      quarantine_file_(fs, options_.directory + "/quarantine", background),
      leaders_(options_.self, options_.election_timeout, clock.monotonic()),
      cluster_id_(options_.cluster_id),
      started_wall_(clock.wall()),
      last_poll_(clock.monotonic()) {
  if (const std::string bytes = file_.load(); !bytes.empty()) {
    Result<History> history = decode_history(bytes, cluster_id_);
    if (history.ok()) history_ = std::move(*history);
    else
      env::trace(env::TraceLevel::kInfo, "cluster", "{}/history is not used: {}", options_.directory,
                 history.error().message);
  }
  on_quarantine(quarantine_file_.load());
  options_.quarantine->merge(read_crash_record(fs, options_.directory, options_.self), clock.wall());
}

void ClusterMonitor::start() {
  ClusterEvent started = event(event_kind::kStarted, options_.self, "started", fmt::format("version {}", kVersion));
  started.time = started_wall_;
  record(std::move(started));
  last_poll_ = clock_.monotonic();
  poll();
}

std::vector<MemberHealth> ClusterMonitor::health() const {
  MutexLock lock(mutex_);
  return health_;
}

ClusterProblems ClusterMonitor::problems() const {
  return cluster_problems(board_.status(), health(), board_.problems().list(), clock_.wall());
}

std::vector<ClusterEvent> ClusterMonitor::events() const {
  MutexLock lock(mutex_);
  return events_;
}

// ---- health

void ClusterMonitor::poll() {
  if (stopped_) return;
  const env::Duration now = clock_.monotonic();
  if (now - std::exchange(last_poll_, now) > kHearAllTime) attentive_from_ = now + kHearAllTime;
  look();
  role_.post_after(kMonitorInterval, [this] { poll(); });
}

// After a stall of this process, the peers only appear silent, and the queued messages are stale.
bool ClusterMonitor::is_attentive() const {
  const env::Duration now = clock_.monotonic();
  return now >= attentive_from_ && now - last_poll_ <= kHearAllTime;
}

void ClusterMonitor::look() {
  GRAFT_CHECK(role_.is_current());
  if (stopped_) return;
  const ReplicaStatus status = board_.status();
  if (!status.cluster_id.empty()) cluster_id_ = status.cluster_id;
  commit_ = std::max(commit_, status.raft.commit);
  publish_quarantine();
  board_.problems().set(ProblemKind::kQuarantine, options_.quarantine->warning());
  for (ClusterEvent& change : problem_events_.observe(board_.problems().list(), clock_.wall()))
    record(std::move(change));
  report_self(status);
  if (status.state != ReplicaState::kServing || options_.filling()) leaders_.on_out_of_service(clock_.monotonic());
  if (is_attentive()) {
    judge_members(status);
    check_outage();
  }
  publish_history();
}

void ClusterMonitor::report_self(const ReplicaStatus& status) {
  Health health = Health::kUp;
  std::string reason = status.reason;
  if (status.state == ReplicaState::kFailed || status.state == ReplicaState::kRemoved) {
    health = Health::kFailed;
  } else if (status.state == ReplicaState::kHealing) {
    health = Health::kHealing;
  } else if (options_.filling()) {
    health = Health::kFilling;
    reason = "it receives a snapshot";
  }
  if (health != self_report_.health && (status.state == ReplicaState::kFailed || health == Health::kHealing))
    record(event(event_kind::kFailed, options_.self, "stopped serving", reason));
  const std::optional<Branch> branch = self_report_.branch;
  self_report_ = {health,       status.raft.term,   self_report_.history_checksum, std::move(reason), status.leader,
                  status.ready, status.is_cut_off()};
  self_report_.fence = options_.fence();
  self_report_.version = kVersion;
  self_report_.branch = branch;
  HealthTracker& tracker = watched_[options_.self].tracker;
  tracker.on_report(self_report_);
  tracker.on_applied(status.raft.applied, commit_, clock_.monotonic());
}

void ClusterMonitor::judge_members(const ReplicaStatus& status) {
  const env::Duration now = clock_.monotonic(), wall = clock_.wall();
  const bool records = status.leader == options_.self && leaders_.leader() != 0 && now - elected_at_ > kHearAllTime;
  std::vector<MemberHealth> all;
  for (const Member& member : status.members) {
    Watched& watched = watched_[member.id];
    MemberHealth health = watched.tracker.judge(board_.presence(member.id), commit_, now, wall);
    health.member = member;
    health.leads = member.id == status.leader;
    if (status.leader == 0) health.lag.reset();  // only a leader can tell how much has been committed
    const bool is_cut_off = member.id == options_.self && status.is_cut_off() && health.reason.empty();
    if (is_cut_off) health.reason = "it has no contact with a leader, so its lag is unknown";
    board_.set_lagging(member.id, health.health == Health::kLagging);
    const MemberSpeed& speed = *status.speed(member.id);
    health.profile = speed.profile;
    health.round_trip = speed.round_trip;
    if (speed.slow && health.reason.empty() && watched.shown.health != Health::kLagging)
      health.reason = "its disk or its links are much slower than those of the other members";
    // Where nobody leads, `no_leader` is the problem, and this member is not at fault.
    const bool is_at_fault = !health.reason.empty() && (!is_cut_off || status.reported_leader != 0);
    if ((health.health == Health::kUp || health.health == Health::kLagging) && is_at_fault)
      health.degraded_since = watched.shown.degraded_since.value_or(wall);
    if (!health.last_seen) health.since = history_.away_since(member.id).value_or(health.since);
    if (member.id != options_.self && status.state != ReplicaState::kRemoved)
      trace_health_change(watched.shown, health);
    if (records) record_absence(health);
    watched.shown = health;
    all.push_back(std::move(health));
  }
  self_report_.branch = options_.review_branch(all);
  MutexLock lock(mutex_);
  health_.swap(all);
}

// Compares with the history, not with the last check: an absence may begin under one leader and end under another.
void ClusterMonitor::record_absence(const MemberHealth& health) {
  const raft::MemberId id = health.member.id;
  const std::optional<env::Duration> recorded = history_.away_since(id);
  const bool away = health.health == Health::kAway;
  if (!health.last_seen || away == recorded.has_value()) return;
  ClusterEvent change = away ? event(event_kind::kAway, id, "stopped answering", health.reason)
                             : event(event_kind::kBack, id, "is back", "");
  change.time = health.since;
  if (recorded) {
    if (change.time <= *recorded) change.time = std::max(clock_.wall(), *recorded + kMonitorInterval);
    change.duration = change.time - *recorded;
    change.detail = "it was away for " + env::duration_text(*change.duration);
  }
  // Another member's clock may have dated a return after this absence, which must not be recorded again and again.
  const auto same = [&](const ClusterEvent& known) {
    return known.time == change.time && known.kind == change.kind && known.member == id;
  };
  if (std::ranges::none_of(history_.events(), same)) record(std::move(change));
}

void ClusterMonitor::on_peer_applied(raft::MemberId id, raft::LogIndex applied) {
  GRAFT_CHECK(role_.is_current());
  // A member with entries that the leader lacks must not make the others look as if they lagged.
  if (const raft::MemberId leader = board_.leader(); leader == 0 || leader == id) commit_ = std::max(commit_, applied);
  watched_[id].tracker.on_applied(applied, commit_, clock_.monotonic());
}

// ---- leaders

void ClusterMonitor::on_message(raft::MemberId from) {
  if (from == leaders_.leader() && is_attentive()) leaders_.on_contact(from, clock_.monotonic());
}

// A leader can commit for as long as it hears a majority.
void ClusterMonitor::note_majority() {
  std::vector<env::Duration> heard;
  for (const Member& member : members_) {
    if (!member.has_vote()) continue;
    heard.push_back(board_.presence(member.id).last_contact(clock_.monotonic()).value_or(env::Duration::min()));
  }
  std::ranges::sort(heard, std::greater());
  if (!heard.empty()) leaders_.on_contact(options_.self, heard[heard.size() / 2]);
}

void ClusterMonitor::on_raft_state(raft::Term term, raft::MemberId leader) {
  if (leaders_.leader() == options_.self && is_attentive()) note_majority();
  leaders_.on_raft_state(term, leader, clock_.monotonic());
  if (leader != 0) commit_ = 0;  // without a leader, the index may have come from a member with another history
  look();
}

void ClusterMonitor::on_applied(raft::Term term, raft::LogIndex index) {
  GRAFT_CHECK(role_.is_current());
  commit_ = std::max(commit_, index);
  std::optional<ClusterEvent> election = leaders_.on_applied(term, clock_.monotonic());
  if (!election) return;
  elected_at_ = clock_.monotonic();
  election->time = clock_.wall();
  if (election->member == options_.self) {
    trace_event(election->duration ? env::TraceLevel::kWarning : env::TraceLevel::kInfo, *election);
  } else {
    // A member that was cut off has missed more than the cluster has.
    env::trace(env::TraceLevel::kInfo, "cluster", "node {} leads (term {}){}", election->member, term,
               election->duration ? ": this node had no leader for " + env::duration_text(*election->duration) : "");
    if (!election->duration) return;  // it may have been long ago
  }
  record(std::move(*election));
}

void ClusterMonitor::check_outage() {
  if (leaders_.leader() == options_.self) note_majority();
  const env::Duration now = clock_.monotonic();
  std::optional<ClusterEvent> outage = leaders_.check_outage(now - board_.latency().failover());
  if (!outage) return;
  std::vector<raft::MemberId> missing;
  for (const Member& member : members_) {
    const Health health = watched_[member.id].shown.health;
    if (member.has_vote() && (health == Health::kAway || health == Health::kFailed)) missing.push_back(member.id);
  }
  outage->time = clock_.wall() - leaders_.silence(now);
  outage->detail = missing.empty() ? "all voters answer, but none wins an election"
                                   : fmt::format("it misses the votes of node {}", fmt::join(missing, " and node "));
  trace_event(env::TraceLevel::kError, *outage);
  record(std::move(*outage));
}

// ---- the history

// Only a leader is sure not to be replaying old entries.
void ClusterMonitor::on_members_changed() {
  const std::vector<Member> before = std::exchange(members_, board_.cluster().members);
  const auto note = [this](const Member& member, std::string_view what) {
    if (what.empty() || leaders_.leader() != options_.self) return;
    ClusterEvent change =
        event(event_kind::kMembership, member.id, what, env::Address{member.ip, member.bolt_port}.to_string());
    trace_event(env::TraceLevel::kInfo, change);
    record(std::move(change));
  };
  for (const Member& member : members_) note(member, membership_change(find_member(before, member.id), member));
  for (const Member& member : before) {
    if (find_member(members_, member.id) == nullptr) note(member, "was removed");
  }
  look();
}

void ClusterMonitor::on_snapshot_installed(raft::MemberId from, raft::LogIndex index, env::Duration took) {
  ClusterEvent installed =
      event(event_kind::kSnapshot, options_.self, "was filled with a snapshot",
            fmt::format("from node {}, up to log index {}, in {}", from, index, env::duration_text(took)));
  installed.duration = took;
  trace_event(env::TraceLevel::kInfo, installed);
  record(std::move(installed));
}

void ClusterMonitor::on_peer_report(raft::MemberId id, SelfReport report) {
  GRAFT_CHECK(role_.is_current());
  Watched& watched = watched_[id];
  if (!report.quarantine.empty()) on_quarantine(report.quarantine);
  const uint64_t theirs = report.history_checksum;
  watched.tracker.on_report(std::move(report));
  const bool news = theirs != 0 && theirs != self_report_.history_checksum && theirs != watched.fetched;
  if (!news || watched.fetching || cluster_id_.empty()) return;
  watched.fetching = directory_.call(id, CallKind::kHistory, "", [this, id, theirs](const Result<std::string>& answer) {
    watched_[id].fetching = false;
    if (!answer.ok()) return;
    watched_[id].fetched = theirs;
    if (const Result<History> other = decode_history(*answer, cluster_id_); other.ok()) merge(*other);
  });
}

std::string ClusterMonitor::self_report() const {
  SelfReport report = self_report_;
  report.wall = clock_.wall();
  report.profile = board_.speed(options_.self).profile;
  report.profile.may_doubt = board_.in_doubt();
  if (!options_.quarantine->empty()) report.quarantine = encode_quarantine(options_.quarantine->entries());
  report.problems = board_.problems().list();
  if (board_.is_leaving()) {
    report.ready = false;
    report.cut_off = true;  // older programs keep a member in their routing tables unless it is cut off
  }
  return encode_self_report(report);
}

void ClusterMonitor::merge(const History& other) {
  for (const ClusterEvent& event : other.events()) {
    if (!history_.add(event)) continue;
    history_changed_ = true;
    if (event.kind == event_kind::kMembership && event.time > started_wall_) trace_event(env::TraceLevel::kInfo, event);
  }
}

ClusterEvent ClusterMonitor::event(const char* kind, raft::MemberId member, std::string_view what,
                                   std::string detail) const {
  return {clock_.wall(),    kind, member, leaders_.term(), std::nullopt, fmt::format("node {} {}", member, what),
          std::move(detail)};
}

void ClusterMonitor::record(ClusterEvent event) {
  GRAFT_CHECK(role_.is_current());
  if (history_.add(std::move(event))) history_changed_ = true;
}

// Every member records the same event for a crash, so the merged history has that event once.
void ClusterMonitor::publish_quarantine() {
  if (options_.quarantine->empty() && quarantined_.empty()) return;
  options_.quarantine->merge({}, clock_.wall());
  std::vector<QuarantineEntry> entries = options_.quarantine->entries();
  if (entries == quarantined_) return;
  for (const QuarantineEntry& entry : entries) {
    if (entry.cleared || std::ranges::count(quarantined_, entry) != 0) continue;
    const ClusterEvent crash{
        .time = entry.crashed_at,
        .kind = event_kind::kQuarantine,
        .member = entry.member,
        .summary = fmt::format("node {} crashed in a statement", entry.member),
        .detail = fmt::format("statement {} is refused for an hour, or until dbms.quarantine.clear() is called",
                              entry.fingerprint_text())};
    env::trace(env::TraceLevel::kError, "cluster", "{} of user '{}' in database '{}', sent from {}: {}", crash.summary,
               env::printable(entry.user), env::printable(entry.database), env::printable(entry.client), crash.detail);
    record(crash);
  }
  quarantine_file_.store(encode_quarantine(entries));
  quarantined_ = std::move(entries);
}

void ClusterMonitor::publish_history() {
  if (cluster_id_.empty() || !std::exchange(history_changed_, false)) return;
  std::string bytes = encoded_history();
  self_report_.history_checksum = checksum64(bytes);
  file_.store(std::move(bytes));
  MutexLock lock(mutex_);
  events_ = history_.events();
}

}  // namespace graft::replication
