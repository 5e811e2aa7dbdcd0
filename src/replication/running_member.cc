#include "replication/running_member.h"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include "base/newer_format.h"
#include "env/printable.h"
#include "env/trace.h"
#include "raft/heartbeat.h"
#include "replication/maintenance/analysis_job.h"
#include "replication/maintenance/expiry_job.h"
#include "replication/maintenance/format_upgrade_job.h"
#include "replication/maintenance/history_trim_job.h"
#include "replication/maintenance/purge_job.h"
#include "replication/maintenance/repack_job.h"

namespace graft::replication {
namespace {

constexpr uint32_t kPollTicks = 25, kChargeTicks = 5;
constexpr uint64_t kKeptLogFactor = 4;
constexpr uint64_t kStoreBytesPerKeptSegment = 256 << 20, kMaxKeptSegments = 3;
// Larger Raft messages carry entries; they are not inspected.
constexpr size_t kMaxSmallMessage = 64 << 10;
constexpr uint64_t kLastCheckpointBytes = 64 << 20;
// A member has caught up when it applies what was committed at most this long ago.
constexpr env::Duration kCatchUpTime = std::chrono::seconds(3);

RaftDriverOptions driver_options(const MemberContext& context) {
  const ReplicaOptions& options = context.options;
  return {.id = options.self.id,
          .tick_interval = options.tick_interval,
          .heartbeat_ticks = options.heartbeat_ticks,
          .election_ticks = options.election_ticks,
          .read_prefix = fmt::format("{}-{:016x}-", options.self.id, context.random.next()),
          .forgotten = context.files.forgotten(),
          .metrics = options.metrics};
}

ClusterWatch::Options cluster_options(const MemberContext& context) {
  const ReplicaOptions& options = context.options;
  const Identity& identity = context.files.identity();
  Founders founders = identity.founders;
  founders[identity.id] = identity.incarnation;
  // A node that listens on all addresses and is in no list does not know its own address.
  const bool knows_ip = options.initial_peers.size() > 1 || options.self.ip == options.raft_listen.host;
  return {options.self,
          knows_ip,
          std::move(founders),
          options.default_password_record,
          options.default_password_is_public,
          options.newest_format};
}

}  // namespace

RunningMember::RunningMember(const MemberContext& context, const AppliedPoint& point, MemberHost& host)
    : context_(context),
      host_(host),
      self_(context.options.self.id),
      chain_(context.files.take_store(), point, context.clock, {memory_, &memory_->write_sets}),
      waiters_(context.clock),
      applier_(chain_, *this, context.apply, context.options.newest_format, &memory_->apply_backlog),
      driver_(driver_options(context), context.files.log(), context.files.vote(), context.room, chain_, applier_,
              context.transport, context.board, *this, context.raft, context.log, context.clock, context.random),
      lane_(chain_, driver_, context.board, context.room,
            std::make_shared<Reservations>(context.options.reservation_timeout, context.lane, context.clock,
                                           context.options.metrics->registry),
            context.lane, context.prefetch, context.clock,
            {context.options.max_transaction_bytes, context.options.max_record_bytes}),
      schema_builder_(chain_, lane_, slices_, context.background, context.clock, context.options.max_in_index_slice),
      checkpointer_(
          {context.options.checkpoint_log_bytes, context.options.checkpoint_dirty_bytes,
           context.options.checkpoint_interval, context.options.metrics, memory_,
           context.options.checkpoint_in_runs_bytes},
          chain_, context.files.log(), context.room, context.background, context.clock,
          [this](raft::LogIndex index) { context_.raft.post([this, index] { compact_log(index); }); },
          [this] { lane_.kick(); }, failure_callback()),
      scrubber_(
          context.options.scrub_interval, context.background, context.clock,
          [this] { return chain_.applied().version; }, failure_callback()),
      flow_(chain_, lane_, context.clock, context.raft),
      transfer_({self_, context.options.directory}, driver_, chain_, lane_, context.board, admission_,
                context.transport, context.directory, context.reports, context.clock, context.raft),
      membership_(
          {self_, context.options.tick_interval, context.options.heartbeat_ticks, context.options.drain_clients},
          driver_, chain_, lane_, context.board, transfer_, context.directory, context.reports, context.clock,
          context.raft, context.apply),
      cluster_watch_(cluster_options(context), chain_, lane_, context.board, membership_, context.random,
                     context.apply),
      room_watch_({self_, context.options.directory}, context.room, admission_, driver_, chain_, lane_, context.board,
                  transfer_, context.transport, context.directory, context.clock, context.raft),
      outcomes_(chain_, context.board, context.directory, context.clock),
      doubts_(
          self_, driver_, lane_, waiters_, context.board, transfer_, context.transport, context.reports,
          [this](const Error& error) { return host_.heal_state(error); }, context.raft),
      heal_offers_(driver_, chain_, waiters_, context.board, context.directory, context.snapshots, context.clock,
                   context.raft),
      snapshot_source_(context.board, context.directory, context.snapshots, *this, context.clock),
      clients_({context.options.large_bytes,
                std::min(context.options.huge_bytes, context.options.max_transaction_bytes - 1)},
               context.board, context.room, chain_, lane_, waiters_, schema_builder_, driver_, flow_, prefetch_,
               context.files.log(), context.clock, context.worker, context.options.metrics->registry) {
  maintenance_.add(std::make_shared<FormatUpgradeJob>(self_, context.options.newest_format, context.board));
  maintenance_.add(std::make_shared<AnalysisJob>(self_));
  maintenance_.add(std::make_shared<HistoryTrimJob>(lane_));
  maintenance_.add(std::make_shared<PurgeJob>(context.board, context.room, context.clock));
  maintenance_.add(
      std::make_shared<ExpiryJob>(slices_, context.board, context.clock, context.options.metrics->registry));
  maintenance_.add(std::make_shared<RepackJob>(slices_, context.board));
  if (context.options.server_job != nullptr) maintenance_.add(context.options.server_job);
  clients_.set_commit_hook(context.options.commit_hook);
}

std::function<void(Error)> RunningMember::failure_callback() {
  return [this](Error error) {
    context_.raft.post([this, error = std::move(error)]() mutable { host_.fail(std::move(error)); });
  };
}

void RunningMember::start() {
  context_.board.begin_catching_up();
  const AppliedPoint point = chain_.applied();
  publish_applied(point);
  raft::Configuration configuration = configuration_of(members_of(graph::GraphView(point.version)));
  context_.raft.post([this, index = point.index, configuration = std::move(configuration)] {
    Status started = context_.files.healing() ? driver_.start_without_pages() : driver_.start(index, configuration);
    if (!started.ok()) return host_.fail_log(std::move(started).error());
    context_.directory.update();
    doubts_.report_applied(index);
    const bool alone = configuration.voters.size() == 1 && configuration.voters[0] == self_;
    if (alone) driver_.campaign();  // nobody to wait for
    catch_up();
  });
}

// Only the founder with the lowest id asks, so that the votes do not split. Without it, the timeouts decide as usual.
void RunningMember::begin_first_election() {
  const raft::Configuration founders = configuration_of(members_of(graph::GraphView(chain_.applied().version)));
  GRAFT_CHECK(!founders.voters.empty());
  if (founders.voters.size() == 1 || std::ranges::min(founders.voters) != self_) return;
  context_.raft.post([this] { driver_.campaign(); });
}

// A linearizable read proves it: a leader has confirmed its commit index with a majority, and that is applied here.
void RunningMember::catch_up() {
  if (context_.board.halted()) return;
  const env::Duration deadline = context_.clock.monotonic() + kCatchUpTime + context_.board.latency().request();
  const auto applied = [this, deadline](const Status& status) {
    if (status.ok()) return context_.raft.post([this, deadline] { become_ready(deadline); });
    context_.raft.post_after(context_.options.tick_interval, [this] { catch_up(); });
  };
  driver_.read_index(deadline, [this, deadline, applied](const Result<ReadPoint>& point) {
    if (!point.ok()) return applied(point.error());
    waiters_.wait(point->index, deadline, Error{ErrorCode::kUnavailable, "this member is behind"}, applied);
  });
}

// The first client after an upgrade must not be told that its statement needs a newer format.
void RunningMember::become_ready(env::Duration deadline) {
  const bool upgrading =
      is_format_upgrade_due(context_.board.cluster(), maintenance_.peer_programs(), context_.options.newest_format);
  if (!upgrading || context_.clock.monotonic() >= deadline) return context_.board.set_caught_up();
  context_.raft.post_after(context_.options.tick_interval, [this, deadline] { become_ready(deadline); });
}

// ---- applied state

// Apply role, or before it runs.
void RunningMember::publish_applied(const AppliedPoint& point) {
  if (cluster_watch_.refresh(point)) {
    context_.raft.post([this] {
      host_.on_cluster_changed();
      // The program was downgraded, and the format has been raised since the last checkpoint.
      if (const FormatVersion format = context_.board.format(); format > context_.options.newest_format)
        host_.fail(newer_format("the cluster's data", format, context_.options.newest_format));
    });
  }
  waiters_.advance(point.index);
  schema_builder_.on_applied(point);
}

void RunningMember::on_applied(const AppliedPoint& point, std::vector<AppliedChange> changes) {
  GRAFT_CHECK(context_.apply.is_current());
  std::shared_ptr<Leadership> leadership = chain_.leadership();
  const bool begins_to_lead = leadership && leadership != last_leadership_.lock();
  if (begins_to_lead) transfer_.on_leadership(point);
  publish_applied(point);
  if (begins_to_lead) {
    last_leadership_ = leadership;
    cluster_watch_.on_leadership();
    clients_.drop_unfinished(point, leadership->term);
  }
  lane_.kick();
  bool urgent = leadership != nullptr || !changes.empty();
  {
    MutexLock lock(unreported_mutex_);
    urgent |= std::exchange(unreported_.term, point.term) != point.term;
    unreported_.index = point.index;
    std::ranges::move(changes, std::back_inserter(unreported_.changes));
  }
  if (urgent) context_.raft.post([this] { report_applied(); });
}

// A follower's raft role is not woken for every entry: the next tick is soon enough.
void RunningMember::report_applied() {
  AppliedNews news;
  {
    MutexLock lock(unreported_mutex_);
    news = std::exchange(unreported_, {.term = unreported_.term});
  }
  if (news.index == 0) return;
  outgrow_forgotten(news.term);
  if (!news.changes.empty()) membership_.on_applied(news.changes.back().entry.index, driver_.configuration().voters);
  driver_.applied(news.index, std::move(news.changes));
  context_.monitor.on_applied(news.term, news.index);
  doubts_.report_applied(news.index);
}

void RunningMember::outgrow_forgotten(raft::Term applied) {
  if (!driver_.outgrow_forgotten(applied)) return;
  context_.background.post([this] {
    if (context_.board.halted()) return;  // the file may be about to record a new doubt
    const Status settled = context_.files.set_doubt("");
    if (!settled.ok() && !env::lacks_room(settled)) return failure_callback()(settled.error());
    env::trace(env::TraceLevel::kWarning, "replica", "node {} takes part as before{}", self_,
               settled.ok() ? "" : "; it will ask the others again at its next start: " + settled.error().message);
  });
}

Result<AppliedState> RunningMember::applied_state() const {
  GRAFT_TRY(context_.board.check_serving());
  if (context_.board.doubtful()) return Error{ErrorCode::kUnavailable, context_.board.status().reason};
  const ClusterRecord cluster = context_.board.cluster_record();
  const Chain::Standing now = chain_.standing();
  const storage::StoreStats stats = now.store->stats();
  return AppliedState{now.applied.version,
                      {cluster.id, cluster.epoch, now.applied.index},
                      now.applied.mark,
                      stats.file_bytes - std::min(stats.file_bytes, stats.free_file_bytes) + stats.dirty_bytes};
}

Result<std::vector<raft::LogEntry>> RunningMember::applied_entries(raft::LogIndex first, raft::LogIndex last,
                                                                   uint64_t max_bytes) const {
  // Just after a snapshot, the log may still hold entries that were never committed. It does not if it has the applied
  // one.
  const AppliedPoint point = chain_.applied();
  const Result<raft::Term> term = context_.files.log().term(point.index);
  if (!term.ok() || *term != point.term || last > point.index)
    return Error{ErrorCode::kUnavailable, "this member's log is being replaced: try again"};
  return context_.files.log().entries(first, last + 1, max_bytes);
}

// Apply role.
std::vector<raft::LogEntry> RunningMember::read_backlog(raft::LogIndex first, raft::LogIndex last, uint64_t max_bytes) {
  Result<std::vector<raft::LogEntry>> entries = context_.files.log().entries(first, last + 1, max_bytes);
  if (entries.ok()) return std::move(entries).value();
  context_.raft.post([this, error = entries.error()] { host_.fail_log(error); });
  return {};
}

// ---- Raft

void RunningMember::on_raft_state(const RaftState& state) {
  context_.board.set_raft(driver_.status());
  context_.board.set_leader(state.leader);
  env::trace(env::TraceLevel::kDebug, "raft", "node {}: term {}, {}, leader {}", self_, state.term,
             state.role == raft::Role::kLeader     ? "leader"
             : state.role == raft::Role::kFollower ? "follower"
                                                   : "candidate",
             state.leader);
  if (state.leader != 0 && std::exchange(last_election_, state.term) != state.term)
    context_.options.metrics->elections.Increment();
  context_.monitor.on_raft_state(state.term, state.leader);
  transfer_.on_raft_state();
  histories_.on_raft_state();
  if (state.leader != 0 && context_.options.on_new_leader) context_.options.on_new_leader();
  if (state.role == raft::Role::kLeader) {
    context_.apply.post([this] { applier_.poke(); });
  } else {
    lane_.kick();  // fails its waiting jobs
  }
}

void RunningMember::on_tick(const raft::RaftStatus& status) {
  context_.raft.post([this] { report_applied(); });  // not here: it may change the status
  context_.board.set_raft(status);
  context_.board.expire_waiters();
  const QuorumLatency latency = context_.board.latency();
  chain_.expire(latency.failover());
  chain_.adapt_window(latency.commit);
  outcomes_.on_tick();
  waiters_.expire();
  schema_builder_.on_tick();
  transfer_.on_tick(status);
  doubts_.on_tick();
  membership_.on_tick(status);
  maintenance_.on_tick();
  if (status.role == raft::Role::kLeader) lead();
  else flow_.clear();
  context_.options.metrics->back_pressure.Set(static_cast<double>(flow_.level()));
  room_watch_.on_tick(status);
  progress_.on_tick(status, flow_.level() == BackPressure::Level::kAllWait);
  context_.snapshots.on_tick(status);
  if (++ticks_ % kPollTicks == 0) poll_background();
  if (ticks_ % kChargeTicks == 0) context_.background.post([this] { charge_pages(); });
}

void RunningMember::lead() {
  using enum FlowControl::Memory;
  const FlowControl::Memory if_full = memory_->is_under_pressure() ? kAllIsFull : kPagesAreFull;
  transfer_.give_way(flow_.tick(context_.reports.applied(), self_, driver_.configuration().voters,
                                pages_are_full_ ? if_full : kEnough, 2 * context_.board.latency().round_trip));
  const env::Duration now = context_.clock.monotonic();
  if (now - last_sums_at_ < context_.options.state_sums_interval) return;
  last_sums_at_ = now;
  lane_.request_sums();
}

void RunningMember::poll_background() {
  checkpointer_.poll();
  scrubber_.poll();
  context_.snapshots.release_retired();
  context_.background.post([this] {
    chain_.store()->notice_evictions();
    measure();
    eraser_.poll();
    size_counter_.poll(chain_.store());
    // While commits are in flight, a transaction may begin on a version before them, and the lane does this itself.
    if (const std::shared_ptr<Leadership> leadership = chain_.leadership(); leadership && chain_.drained())
      leadership->recent_writes.forget_unneeded(context_.clock.monotonic());
  });
}

// Background role.
void RunningMember::measure() {
  const storage::StoreStats stats = chain_.store()->stats();
  // The gaps in the page file do not count as room, because each gap takes pages of only one size class.
  context_.room.look(stats.dirty_bytes);
  const auto show = [](prometheus::Gauge& gauge, uint64_t bytes) { gauge.Set(static_cast<double>(bytes)); };
  MemberMetrics& metrics = *context_.options.metrics;
  show(metrics.pages_in_memory, stats.heap_page_bytes);
  show(metrics.pages_of_old_versions, stats.retained_bytes);
  show(metrics.pages_changed, stats.dirty_bytes);
  show(metrics.page_file, stats.file_bytes);
  show(metrics.log, context_.files.log().bytes());
  if (const std::optional<DiskRoom::Level> level = context_.room.level()) {
    show(metrics.disk_free, level->free);
    show(metrics.disk_needed, level->needed);
    context_.board.set_spare_bytes(level->free - std::min(level->free, level->needed));
  }
}

// Background role. The pages of open transactions count too, and no checkpoint frees those. So writes wait only for a
// checkpoint that lasts from one call to the next.
void RunningMember::charge_pages() {
  const storage::StoreStats stats = chain_.store()->stats();
  const uint64_t retained = std::min(stats.retained_bytes, stats.heap_page_bytes);
  old_versions_.force(retained);
  changed_pages_.force(stats.heap_page_bytes - retained);
  const bool must_go = memory_->pages_must_go();
  pages_are_full_ = must_go && checkpointer_.is_at_work();
  if (must_go || changed_pages_.bytes() > changed_pages_.limit() / 2) checkpointer_.poll();
}

// The log is kept for a snapshot in flight, and, while it is not too long, for followers that are a little behind: a
// snapshot would cost them more.
void RunningMember::compact_log(raft::LogIndex durable) {
  report_applied();
  raft::LogIndex limit = durable;
  if (const raft::LogIndex lowest = context_.snapshots.lowest_index(); lowest != 0) limit = std::min(limit, lowest);
  const raft::LogIndex erased = std::min(limit, eraser_.log_to_drop());
  const uint64_t max_kept = kKeptLogFactor * context_.options.checkpoint_log_bytes;
  if (context_.files.log().bytes() < max_kept && !context_.room.tight()) {
    for (const raft::Progress& progress : driver_.status().progress) {
      if (progress.recent_active && progress.match != 0) limit = std::min(limit, progress.match);
    }
  }
  // A member that comes back from a restart would need a snapshot too, which costs more the larger the store is.
  const uint64_t segments = std::min(chain_.store()->stats().file_bytes / kStoreBytesPerKeptSegment, kMaxKeptSegments);
  const uint64_t kept = std::max(context_.options.kept_log_bytes, segments * context_.options.log_segment_bytes);
  if (!context_.room.tight()) limit = std::min(limit, context_.files.log().compactable_index(kept));
  driver_.compact(std::max(limit, erased));
}

// ---- other members

void RunningMember::on_message(raft::MemberId from, const std::string& message) {
  if (!histories_.admits(from, message) || !driver_.running()) return;
  if (message.size() <= kMaxSmallMessage) {  // votes, acknowledgements, heartbeats, offers of a snapshot
    const Result<raft::MessageInfo> info = raft::inspect_message(message);
    if (!info.ok() || info->from != from || take_snapshot_offer(from, *info)) return;
    if (info->term >= driver_.state().term) detect_lost_entries(from, raft::heartbeat_commit(message));
  }
  driver_.step(message);
}

// A lost end of the log looks like a torn write, so only the leader knows that the entries were acknowledged. A refusal
// by the leader could come too late, because the heartbeats arrive on another connection.
void RunningMember::detect_lost_entries(raft::MemberId leader, raft::LogIndex acknowledged) {
  if (acknowledged <= driver_.commit_index()) return;
  const raft::RaftStatus status = driver_.status();
  if (acknowledged <= status.last_index) return;
  host_.on_outdated(fmt::format("the log ends at entry {}, but this node has acknowledged entry {} to node {}",
                                status.last_index, acknowledged, leader));
}

void RunningMember::on_process_gone(raft::MemberId id) {
  if (!driver_.running() || driver_.status().leader != id) return;
  env::trace(env::TraceLevel::kInfo, "raft", "the leader, node {}, has closed its connections and accepts no new one",
             id);
  driver_.forget_leader(!context_.board.is_leaving() && !is_outranked(context_.board.status()));
}

// True: the message offers a snapshot, which is handled here. Raft learns of it when it restarts from the snapshot.
bool RunningMember::take_snapshot_offer(raft::MemberId from, const raft::MessageInfo& info) {
  if (!info.snapshot || info.snapshot->index <= chain_.applied().index) return false;
  const std::optional<Member> sender = context_.directory.find(from);
  if (info.term < driver_.state().term || !sender) return true;
  snapshot_source_.on_offer(*sender, *info.snapshot);
  return true;
}

void RunningMember::on_room_report(raft::MemberId from, const std::string& bytes) {
  const Result<RoomReport> report = decode_room_report(bytes);
  if (!report.ok()) return;
  std::string text = env::printable(report->text);
  switch (report->kind) {
    case RoomReport::Kind::kShort: return room_watch_.note_shortage(from, std::move(text));
    case RoomReport::Kind::kNoSnapshot: return context_.snapshots.note_no_room(from, text);
    case RoomReport::Kind::kSnapshotFits: return context_.snapshots.note_room(from);
    case RoomReport::Kind::kSnapshotElsewhere: return context_.snapshots.prolong(from);
  }
}

// ---- snapshot installation

// During the transfer, another leader may have advanced this member through the log. From here on nothing more is
// committed, so what is applied cannot pass the snapshot.
bool RunningMember::suspend_for_snapshot(const storage::CheckpointMeta& snapshot) {
  const bool useful = context_.files.healing() ? snapshot.applied_index + 1 >= context_.files.log().first_index()
                                               : snapshot.applied_index > driver_.status().commit;
  if (!useful || !histories_.admits_snapshot(snapshot)) return false;
  driver_.suspend();
  return true;
}

void RunningMember::install_snapshot(std::shared_ptr<storage::Store> store, std::function<void(Status)> done) {
  const storage::CheckpointMeta meta = store->durable_meta();
  const Result<ChainMark> mark = decode_checkpoint_extra(meta.extra);
  if (!mark.ok()) return done(mark.error());
  if (context_.files.healing()) {
    if (Status healed = host_.on_pages_received(); !healed.ok()) return done(std::move(healed));
  }
  const AppliedPoint point{store->applied(), meta.applied_index, meta.applied_term, *mark};
  context_.apply.post([this, store = std::move(store), point, done = std::move(done)] {
    applier_.clear();
    context_.snapshots.retire(chain_.store());
    chain_.replace_store(store, point);
    publish_applied(point);
    raft::Configuration configuration = configuration_of(members_of(graph::GraphView(point.version)));
    context_.raft.post([this, index = point.index, term = point.term, configuration = std::move(configuration), done] {
      driver_.restart_from_snapshot(index, term, configuration, [this, index, term, done](Status restarted) {
        // Not before the log covers the snapshot: the log is all that remains if the pages are lost.
        if (restarted.ok() && driver_.running()) outgrow_forgotten(term);
        histories_.on_snapshot_installed();
        report_applied();  // what is older than the snapshot must not be reported after it
        doubts_.report_applied(index);
        done(std::move(restarted));
      });
    });
  });
}

// ---- shutdown

void RunningMember::halt(const std::string& reason) {
  GRAFT_CHECK(context_.raft.is_current());
  const Error stopped{ErrorCode::kUnavailable, "this member has stopped serving: " + reason};
  driver_.stop();
  scrubber_.stop();
  maintenance_.stop();
  chain_.abandon(Error{
      ErrorCode::kUnknownOutcome,
      "the member stopped while the commit was being replicated; it may or may not have taken effect: " + reason});
  lane_.abandon(stopped);
  waiters_.abandon(stopped);
  // The waiters' commits took effect, but the background work they started is unfinished.
  schema_builder_.abandon(
      Error{ErrorCode::kUnknownOutcome,
            "the member stopped while existing data was being checked; that goes on under the next leader: " + reason});
  transfer_.abandon(stopped);
  membership_.departures().abandon(stopped);
}

void RunningMember::leave_files(std::function<void()> done) {
  context_.snapshots.stop();
  context_.log.post([this, done = std::move(done)] {
    context_.apply.post([this, done] {
      applier_.clear();  // it would go on with its backlog
      context_.lane.post([this, done] { checkpointer_.stop(0, [this, done] { context_.raft.post(done); }); });
    });
  });
}

void RunningMember::stop(std::function<void()> done) {
  auto write_marker = [this, done = std::move(done)] {
    Status marked = context_.files.write_clean_stop();
    if (!marked.ok())
      env::trace(env::TraceLevel::kWarning, "replica", "no clean-stop marker: {}", marked.error().message);
    done();
  };
  transfer_.request(0, "this member is stopping", [this, write_marker = std::move(write_marker)](const Status&) {
    context_.raft.post([this, write_marker] {
      halt("it is shutting down");
      context_.snapshots.stop();
      // Go through the log role, so that its pending writes are on disk before the marker.
      context_.log.post([this, write_marker] { checkpointer_.stop(kLastCheckpointBytes, write_marker); });
    });
  });
}

}  // namespace graft::replication
