#include "replication/replica_core.h"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include "env/printable.h"
#include "env/trace.h"
#include "replication/consensus/compressible_parts.h"
#include "replication/members/fence_certificate.h"
#include "replication/peers/client_stream.h"

namespace graft::replication {
namespace {

constexpr env::Duration kNoteAgain = std::chrono::seconds(1);  // retry interval when the disk is full

}  // namespace

ReplicaCore::ReplicaCore(const ReplicaOptions& options, const Roles& roles, env::Clock& clock, env::Random& random,
                         env::FileSystem& fs, env::MemberTransport& transport, Inheritance inheritance)
    : options_(options),
      roles_(roles),
      clock_(clock),
      random_(random),
      fs_(fs),
      transport_(transport),
      inheritance_(std::move(inheritance)),
      board_(options.self.id, clock, options.problems),
      room_(fs, options.disk, clock, options.directory, options.disk_reserve_bytes) {
  board_.set_advertised(options.self.id, options.advertised);
  board_.set_placement(options.zone, options.leader_priority);
}

// A pending call to another member can own a client's write and its pinned versions. The pins have to end while
// running_ still keeps the store open.
ReplicaCore::~ReplicaCore() {
  if (peers_ != nullptr) peers_->stop();
}

// ---- start

// Bind the Raft port before opening the log and store, so that nothing is written if the port is in use. Peers that
// connect meanwhile are asked to retry.
Status ReplicaCore::start() {
  GRAFT_CHECK(files_ == nullptr);
  GRAFT_TRY(open_files());
  GRAFT_TRY(start_peers());
  if (!files_->copied()) room_.look(0);  // a full disk gets the reserve back before anything is written
  GRAFT_TRY(files_->open_log_and_store());
  GRAFT_TRY(reinstate_if_needed());
  started_ = true;
  role(roles_.raft).post([this] { monitor_->start(); });
  return {};
}

Status ReplicaCore::open_files() {
  MemberFiles::Options options;
  options.directory = options_.directory;
  options.self = options_.self;
  options.listed = options_.initial_peers;
  options.log_segment_bytes = options_.log_segment_bytes;
  options.newest_format = options_.newest_format;
  options.store = store_options();
  options.disk = options_.disk;
  GRAFT_TRY_ASSIGN(files_, MemberFiles::open(fs_, random_, roles_.raft, roles_.log, std::move(options)));
  return {};
}

void ReplicaCore::make_monitor() {
  ClusterMonitor::Options options;
  options.self = options_.self.id;
  options.election_timeout = options_.election_ticks * options_.tick_interval;
  options.directory = files_->directory();
  options.quarantine = options_.quarantine;
  options.cluster_id = files_->identity().cluster_id;
  options.filling = [this] { return snapshots_->receiving(); };
  options.fence = [this] { return fence_->certificate(); };
  options.review_branch = [this](const std::vector<MemberHealth>& members) {
    return running_ ? running_->divergence().review(members) : std::nullopt;
  };
  monitor_ = std::make_unique<ClusterMonitor>(std::move(options), board_, *directory_, fs_, clock_, role(roles_.raft),
                                              role(roles_.background));
}

Status ReplicaCore::start_peers() {
  const env::RoleHandle raft = role(roles_.raft);
  reports_ = std::make_unique<PeerReports>(options_.self.id, options_.tick_interval, clock_, raft);
  directory_ = std::make_unique<PeerDirectory>(options_.self, files_->identity(), options_.initial_peers, board_, raft);
  fence_ = std::make_unique<Fence>(files_->identity(), *directory_, board_, fs_, files_->directory(),
                                   role(roles_.background));
  make_monitor();
  PeerOptions options;
  options.self = directory_->self();
  options.key = files_->key();
  options.cluster_secret = options_.cluster_secret;
  options.cluster_id = files_->identity().cluster_id;
  options.advertised = options_.advertised;
  options.listen = options_.raft_listen;
  options.newest_format = options_.newest_format;
  options.start = files_->start_number();
  options.io = &roles_.io;
  options.accept_client = options_.accept_client;
  options.compressible_parts = find_change_sets_in_message;
  GRAFT_TRY_ASSIGN(peers_, PeerTransport::start(options, *this, clock_, transport_, roles_.raft));
  directory_->set_transport(*peers_);
  snapshots_ = std::make_unique<SnapshotExchange>(
      SnapshotExchange::Options{options_.snapshot_bytes_per_second, random_.next(), options_.metrics,
                                std::bind_front(&ClusterMonitor::on_snapshot_installed, monitor_.get())},
      fs_, room_, *directory_, *peers_, clock_, raft, role(roles_.background), [this](raft::MemberId to, bool ok) {
        if (running_) running_->on_snapshot_finished(to, ok);
      });
  for (auto& store : std::exchange(inheritance_.stores, {})) snapshots_->retire(std::move(store));
  starts_ = std::make_unique<PeerStarts>(options_.self.id, fs_, files_->directory() + "/peers", *reports_, clock_, raft,
                                         role(roles_.background), [this](Error error) { fail(std::move(error)); });
  reinstatement_answers_ = std::make_unique<ReinstatementAnswers>(board_, *directory_, *starts_, *peers_,
                                                                  std::bind_front(&ReplicaCore::tell_promises, this),
                                                                  raft, role(roles_.log));
  return {};
}

void ReplicaCore::tell_promises(const LogHistory& asker, ReinstateAnswer* answer) {
  const std::optional<LogHistory> history = running_ ? running_->history() : files_->history();
  if (board_.problems().has(ProblemKind::kLostWrites) || (history && history->contradicts(asker))) {
    // This member cannot lead the asker, so its log and its list of members must not keep others from leading.
    answer->kind = ReinstateAnswer::Kind::kPromises;
    answer->applied = 0;
    answer->promises.term = files_->promises().value_or(Promises{}).term;
    return;
  }
  const std::optional<Promises> promises = running_ ? running_->promises() : files_->promises();
  answer->promises = promises.value_or(Promises{});
  // Such an answer also vouches for the list of voters, which a healing member has lost.
  if (promises && !files_->healing()) answer->kind = ReinstateAnswer::Kind::kPromises;
  else answer->waits_too = reinstater_ && !running_;
}

Status ReplicaCore::reinstate_if_needed() {
  if (files_->copied()) return obtain_state();
  starts_->use_file();
  if (files_->doubt().empty()) return obtain_state();
  const raft::LogIndex applied = files_->has_state() ? files_->applied_index() : 0;
  std::vector<Member> known = files_->known_members();
  forget_formers(files_->identity(), &known);
  std::vector<Member> listed = options_.initial_peers;
  complete(&listed, files_->identity().founders);
  // The member that has refused this one may have been added after the last checkpoint.
  for (const Member& member : files_->noted_members()) {
    if (find_member(listed, member.id) == nullptr) listed.push_back(member);
  }
  directory_->join(known);  // they may need reinstatement by this member too
  Reinstatement reinstatement(options_.self.id, std::move(known), applied, listed);
  if (!reinstatement.alone()) {
    ask_promises(std::move(reinstatement));
    return {};
  }
  GRAFT_TRY(files_->set_doubt(""));
  return obtain_state();
}

void ReplicaCore::ask_promises(Reinstatement reinstatement) {
  board_.set_waiting(ReplicaState::kHealing, "this node asks the others what it has promised: " + files_->doubt());
  ReinstateRequest request{
      .self = directory_->self(), .start = files_->start_number(), .history = files_->history().value_or(LogHistory())};
  reinstater_ = std::make_unique<Reinstater>(*directory_, std::move(request), files_->doubt(), std::move(reinstatement),
                                             board_, *peers_, *this, clock_, role(roles_.raft));
  role(roles_.raft).post([this] { reinstater_->run(); });
  expire_while_starting();
}

void ReplicaCore::on_reinstated(const Promises& forgotten) {
  Status begun = files_->reinstate(forgotten);
  if (begun.ok()) begun = obtain_state();
  if (!begun.ok()) fail(std::move(begun).error());
}

// Starts from the existing state, or obtains one: from another member, by founding, or by joining.
Status ReplicaCore::obtain_state() {
  if (files_->healing()) return begin_healing();
  if (files_->has_state()) return start_member();
  const bool alone = options_.initial_peers.size() <= 1 && files_->identity().cluster_id.empty() && !files_->copied();
  if (!alone && !files_->seed().alone) {
    ask_peers();
    return {};
  }
  GRAFT_TRY(check_may_found());
  GRAFT_TRY(files_->found({options_.self}, {}));
  return start_member();
}

Status ReplicaCore::check_may_found() const {
  if (options_.refusal_of_default_password.empty() || files_->copied()) return {};
  if (has_users(graph::GraphView(files_->applied()))) return {};
  return Error{ErrorCode::kInvalidArgument, options_.refusal_of_default_password};
}

void ReplicaCore::ask_peers() {
  startup_ = std::make_unique<Startup>(directory_->self(), options_.initial_peers, *files_, board_, *peers_, *this,
                                       role(roles_.raft));
  board_.set_waiting(ReplicaState::kWaitingForPeers, "waiting for the other nodes of bolt_raft_init_peers");
  role(roles_.raft).post([this] { startup_->run(); });
  expire_while_starting();
}

Status ReplicaCore::begin_healing() {
  board_.set_state(ReplicaState::kHealing, "this node is being rebuilt: " + files_->healing_note().reason);
  GRAFT_TRY_ASSIGN(const HealRequest request, files_->heal_request());
  std::vector<Member> members = options_.initial_peers;
  complete(&members, files_->identity().founders);
  std::vector<Member> noted = files_->known_members();
  forget_formers(files_->identity(), &noted);
  members.insert(members.end(), noted.begin(), noted.end());
  search_ = std::make_unique<SnapshotSearch>(options_.self.id, members, request, *files_, room_, board_, *peers_,
                                             *snapshots_, *this, role(roles_.raft));
  if (files_->log_lost()) {
    snapshots_->receive_into(files_->stores(), store_options());
    healer_ = std::make_unique<Healer>(*files_, room_, *this, role(roles_.raft), role(roles_.log));
    expire_while_starting();
  } else {
    directory_->join(search_->members());
    GRAFT_TRY(start_member());
  }
  role(roles_.raft).post([this] { search_->run(healer_ ? static_cast<SnapshotHost&>(*healer_) : *running_); });
  return {};
}

// A member without pages has to know the others to vote.
void ReplicaCore::on_members_learned(const std::vector<Member>& members) {
  if (!running_) return;
  directory_->join(members);
  directory_->update();
}

Status ReplicaCore::on_pages_received() {
  GRAFT_TRY(files_->end_healing_of_pages());
  published_ = running_.get();
  return {};
}

// Expires waiters until Raft's ticks take over.
void ReplicaCore::expire_while_starting() {
  role(roles_.raft).post_after(options_.tick_interval, [this] {
    board_.expire_waiters();
    if (!running_) expire_while_starting();
  });
}

void ReplicaCore::on_started(const std::vector<Member>& members) {
  directory_->join(members);
  starts_->use_file();
  peers_->set_cluster_id(files_->identity().cluster_id);
  if (Status running = start_member(); !running.ok()) return fail(std::move(running).error());
  if (members.empty() && options_.leader_priority != 0) running_->begin_first_election();
}

void ReplicaCore::on_healed() {
  if (Status running = start_member(); !running.ok()) fail(std::move(running).error());
}

// Log and store are open and consistent. Without any state the leader fills this member.
Status ReplicaCore::start_member() {
  GRAFT_CHECK(running_ == nullptr);
  GRAFT_TRY_ASSIGN(const AppliedPoint point, files_->recover());
  if (!healer_) snapshots_->receive_into(files_->stores(), store_options());
  const MemberContext context{options_,
                              role(roles_.raft),
                              role(roles_.log),
                              role(roles_.lane),
                              role(roles_.apply),
                              role(roles_.background),
                              role(roles_.worker),
                              role(roles_.prefetch),
                              clock_,
                              random_,
                              board_,
                              room_,
                              *files_,
                              *peers_,
                              *directory_,
                              *reports_,
                              *snapshots_,
                              *monitor_};
  running_ = std::make_unique<RunningMember>(context, point, *this);
  if (const std::string cause = files_->divergence(); !cause.empty()) halt_diverged(cause);
  if (!files_->healing()) published_ = running_.get();
  role(roles_.raft).post([this, history = files_->start_history()] { peers_->set_history(history); });
  running_->start();
  return {};
}

// ---- any role

ReplicaStatus ReplicaCore::status() const {
  ReplicaStatus status = board_.status();
  if (running()) {
    status.log_first = files_->log().first_index();
    status.log_last = files_->log().last_index();
  }
  return status;
}

std::vector<std::shared_ptr<storage::Store>> ReplicaCore::stores() const {
  std::vector<std::shared_ptr<storage::Store>> stores = snapshots_->retired();
  if (const RunningMember* running = published_) stores.push_back(running->store());
  return stores;
}

void ReplicaCore::stop(std::function<void()> done) {
  role(roles_.raft).post([this] { monitor_->stop(); });
  RunningMember* running = published_;
  if (!running || board_.status().state == ReplicaState::kHealing) return done();
  running->stop(std::move(done));
}

void ReplicaCore::reach_member(raft::MemberId id, std::string client, bool use_spare, env::TaskRunner& io,
                               std::shared_ptr<env::ConnectionHandler> handler,
                               std::function<void(Result<std::shared_ptr<env::Connection>>)> done) {
  const ReplicaStatus status = board_.status();
  const Member* member = find_member(status.members, id);
  if (member == nullptr) return done(Error{ErrorCode::kUnavailable, "there is no such member"});
  role(roles_.raft)
      .post([this, member = *member, client = std::move(client), use_spare, &io, handler = std::move(handler),
             done = std::move(done)] {
        const auto spare = spare_streams_.find(member.id);
        const bool opens_spare = use_spare && (spare == spare_streams_.end() || spare->second != nullptr);
        std::shared_ptr<ClientStream> stream =
            opens_spare ? std::exchange(spare_streams_[member.id], nullptr) : nullptr;
        if (stream != nullptr && stream->try_claim(io, client, handler)) {
          done(std::shared_ptr<env::Connection>(stream));
        } else {
          stream = std::make_shared<ClientStream>(io, client);
          stream->set_handler(handler);
          peers_->open_client_stream(member, stream, [stream, done](const Status& opened) {
            opened.ok() ? done(std::shared_ptr<env::Connection>(stream)) : done(opened.error());
          });
        }
        if (opens_spare) open_spare_stream(member);
      });
}

void ReplicaCore::open_spare_stream(const Member& member) {
  const auto spare = std::make_shared<ClientStream>(roles_.io, ClientStream::kSpare);
  peers_->open_client_stream(member, spare,
                             [this, raft = role(roles_.raft), id = member.id, spare](const Status& opened) {
                               raft.post([this, id, spare, is_open = opened.ok()] {
                                 if (is_open) spare_streams_[id] = spare;
                                 else spare_streams_.erase(id);
                               });
                             });
}

// ---- peer events

std::optional<Refusal> ReplicaCore::judge(const Hello& hello) {
  if (!started_) return Refusal{RefusalCode::kNotReady, fmt::format("node {} is starting", options_.self.id)};
  if (hello.purpose == Purpose::kCall) return std::nullopt;  // the call's handler checks the sender
  if (files_->healing() && !running_) {
    const std::string advice = search_ && !search_->advice().empty() ? ", and " + search_->advice() : "";
    return Refusal{RefusalCode::kNotYet, fmt::format("node {} is being rebuilt{}", options_.self.id, advice)};
  }
  if (reinstater_ && !running_)
    return Refusal{RefusalCode::kNotYet, fmt::format("node {} does not take part yet", options_.self.id)};
  if (std::optional<Refusal> refusal = directory_->judge(hello)) return refusal;
  if (hello.purpose == Purpose::kSnapshot || hello.purpose == Purpose::kClient) return std::nullopt;
  std::optional<Refusal> refusal = starts_->judge(hello, peers_->other_process(hello.from.id, hello.start));
  if (!refusal) board_.set_advertised(hello.from.id, hello.advertised);
  return refusal;
}

void ReplicaCore::on_message(raft::MemberId from, std::string message) {
  monitor_->on_message(from);
  if (running_) running_->on_message(from, message);
}

void ReplicaCore::on_peer_applied(raft::MemberId from, raft::LogIndex index) {
  board_.on_frame(from, index);
  reports_->note(from, index);
  monitor_->on_peer_applied(from, index);
}

void ReplicaCore::on_peer_report(raft::MemberId from, std::string_view bytes) {
  SelfReport report = decode_self_report(bytes);
  const bool serves = report.health != Health::kFailed && report.health != Health::kHealing;
  board_.on_pong(from, {report.term, report.leader, serves, report.ready, report.cut_off, report.wall, report.profile});
  if (!report.fence.empty()) on_fence(report.fence);
  monitor_->on_peer_report(from, std::move(report));
}

std::string ReplicaCore::offered_fence() const {
  if (!fence_->late_offer().empty()) return fence_->late_offer();
  const storage::VersionRef version = running() ? running()->clients().applied().version : storage::VersionRef();
  return version ? graph::GraphView(version).system_record(kFenceCertificateKey) : std::string();
}

void ReplicaCore::on_peer_connected(raft::MemberId id) {
  contested_since_.erase(id);
  if (running_) running_->on_connected(id);
}

void ReplicaCore::on_peer_unreachable(raft::MemberId id, Direction direction, const Error& reason) {
  board_.on_connection_failed(id, direction, fence_->explain_absence(id, env::printable(reason.message)));
  if (running_) running_->on_unreachable(id);
}

void ReplicaCore::on_connect_failed(raft::MemberId id) {
  if (running_ && !board_.presence(id).is_heard(Direction::kIncoming, clock_.monotonic()))
    running_->on_process_gone(id);
}

void ReplicaCore::on_peer_refused(raft::MemberId id, const Refusal& refusal) {
  board_.on_connection_failed(id, Direction::kOutgoing, fence_->explain_absence(id, env::printable(refusal.text)));
  if (refusal.code == RefusalCode::kRemoved) {
    halt(ReplicaState::kRemoved, refusal.text);
  } else if (refusal.code == RefusalCode::kSecondProcess) {
    on_second_process(id, refusal.text);
  } else if (refusal.code == RefusalCode::kOutdated) {
    on_outdated(refusal.text);
  }
}

// The other process may have just exited; that will soon be clear.
void ReplicaCore::on_second_process(raft::MemberId heard_by, const std::string& text) {
  const env::Duration now = clock_.monotonic();
  if (now - contested_since_.try_emplace(heard_by, now).first->second > Reinstater::kSecondProcessTime)
    leave_to_other(ReplicaState::kFailed, text);
}

// The port is released too: others may reach the other process under the same name.
void ReplicaCore::leave_to_other(ReplicaState state, const std::string& reason) {
  halt(state, reason);
  role(roles_.raft).post([this] { peers_->stop(); });
}

void ReplicaCore::on_peer_congested(raft::MemberId id, bool congested) {
  if (running_) running_->on_congested(id, congested);
}

void ReplicaCore::on_snapshot_connection(const Hello& hello, std::shared_ptr<FrameChannel> channel) {
  snapshots_->serve(hello, std::move(channel));
}

void ReplicaCore::on_call(CallKind kind, const Hello& hello, std::string request, Respond respond) {
  if (kind == CallKind::kProbe) return answer_probe(hello.from, std::move(respond));
  if (kind == CallKind::kReinstate) return reinstatement_answers_->answer(hello.from, request, std::move(respond));
  if (kind == CallKind::kHeal) return answer_heal(hello.from, request, std::move(respond));
  if (!running_) return;  // the connection ends without an answer, and the other asks again
  if (kind == CallKind::kRegister) return running_->membership().answer_register(hello, std::move(respond));
  if (!directory_->is_member(hello.from)) return;
  if (kind == CallKind::kRemove) return running_->membership().answer_remove(request, std::move(respond));
  if (kind == CallKind::kLeave) return respond(running_->membership().departures().answer());
  if (kind == CallKind::kHistory) return respond(monitor_->encoded_history());
  if (kind == CallKind::kOutcome) return respond(running_->answer_outcome(request));
  if (kind == CallKind::kPrefetch) return running_->answer_prefetch(std::move(request), std::move(respond));
  if (kind == CallKind::kQuarantine) {
    monitor_->on_quarantine(request);
    return respond("");
  }
  if (kind == CallKind::kRoom) {
    respond("");
    running_->on_room_report(hello.from.id, request);
  }
}

void ReplicaCore::answer_heal(const Member& from, std::string_view request, Respond respond) {
  if (running()) return running_->answer_heal(from, request, std::move(respond));
  HealAnswer answer;
  answer.self = directory_->self();
  if (!files_->healing()) {
    answer.text = "does not take part yet";
  } else if (snapshots_->receiving()) {
    answer.text = "receives a snapshot itself";
  } else {
    answer.text = files_->log_lost() ? "has lost its log" : "has lost its pages";
    answer.lack = files_->log_lost() ? HealAnswer::Lack::kLog : HealAnswer::Lack::kPages;
  }
  respond(encode_heal_answer(answer));
}

void ReplicaCore::answer_probe(const Member& from, Respond respond) {
  directory_->identify(from, [this, from, respond = std::move(respond)](const std::optional<Member>& record) {
    const bool starting = startup_ && !startup_->finished();
    if (files_->healing() || (!starting && !running_)) return;
    respond(encode_probe_answer(starting ? startup_->answer(record.has_value())
                                         : directory_->answer_probe(from.id, record.has_value())));
  });
}

void ReplicaCore::on_cluster_changed() {
  if (board_.is_removed(options_.self.id)) {
    halt(ReplicaState::kRemoved,
         "this node was removed from the cluster; to use it again, empty its directory and add it under a new id");
  }
  const std::string cluster_id = board_.cluster_record().id;
  if (!cluster_id.empty() && cluster_id != files_->identity().cluster_id) {
    files_->set_cluster_id(cluster_id);
    peers_->set_cluster_id(cluster_id);
    role(roles_.background).post([this, identity = files_->identity()] {
      const Status stored = files_->store_identity(identity);
      if (!stored.ok())
        env::trace(env::TraceLevel::kWarning, "replica", "the cluster id is not stored yet: {}",
                   stored.error().message);
    });
  }
  store_members();
  directory_->update();
  fence_->on_members_changed();
  monitor_->on_members_changed();
}

// A full disk leaves the older list, which is only a hint. A failed sync must not be repeated.
void ReplicaCore::store_members() {
  std::vector<Member> members = board_.cluster().members;
  if (board_.halted() || !files_->note_members(members)) return;
  role(roles_.background).post([this, members = std::move(members)] {
    if (members_unwritable_) return;
    const Status stored = files_->store_members(members);
    members_unwritable_ = !stored.ok() && !env::lacks_room(stored);
    if (members_unwritable_) role(roles_.raft).post([this, error = stored.error()] { fail(error); });
  });
}

// ---- damage and shutdown

static const MemberMetrics::DiskWaits& disk_waits_of_current_role(const Roles& roles, const MemberMetrics& metrics) {
  if (roles.background.is_current())
    return metrics.other_waits;  // the thread that starts the member counts as any role
  if (roles.lane.is_current()) return metrics.lane_waits;
  if (roles.apply.is_current()) return metrics.apply_waits;
  return roles.raft.is_current() ? metrics.raft_waits : metrics.other_waits;
}

storage::StoreOptions ReplicaCore::store_options() {
  storage::StoreOptions options = options_.store;
  options.on_damage = [raft = role(roles_.raft), this](const Error& error) {
    raft.post([this, error] { on_store_damage(error); });
  };
  options.on_page_faults = [roles = roles_, metrics = options_.metrics](uint64_t pages, env::Duration wait) {
    const MemberMetrics::DiskWaits& waits = disk_waits_of_current_role(roles, *metrics);
    waits.page_faults.Increment(static_cast<double>(pages));
    waits.seconds.Increment(std::chrono::duration<double>(wait).count());
  };
  return options;
}

// The damaged store may be the current one, or one being discarded or received. In the latter cases, the code that
// opened or receives it gets the error another way.
void ReplicaCore::on_store_damage(const Error& error) {
  if (!started_) {  // start() does its own check; damage it misses is handled afterwards
    role(roles_.raft).post_after(options_.tick_interval, [this, error] { on_store_damage(error); });
  } else if (!files_->healing() && (!running_ || !running_->store()->health().ok())) {
    fail(error);
  }
}

void ReplicaCore::fail(Error error) {
  if (error.code == ErrorCode::kCorruption && heal(error, Damage::kPages)) return;
  halt(ReplicaState::kFailed, error.message);
}

void ReplicaCore::fail_log(Error error) {
  if (error.code == ErrorCode::kCorruption && heal(error, Damage::kLog)) return;
  halt(ReplicaState::kFailed, error.message);
}

void ReplicaCore::halt(ReplicaState state, const std::string& reason) {
  GRAFT_CHECK(role(roles_.raft).is_current());
  if (board_.halt(state, reason) && running_) running_->halt(reason);
}

// The file keeps a restarted member from serving its history until it meets the leader again, and from being elected.
void ReplicaCore::on_diverged(const std::string& cause) {
  if (board_.halted()) return;
  halt_diverged(cause);
  role(roles_.background).post([this, cause] {
    if (const Status stored = files_->store_divergence(cause); !stored.ok())
      env::trace(env::TraceLevel::kWarning, "replica", "the divergence is not stored: {}", stored.error().message);
  });
}

// Any role, because a member that starts must not serve for a moment.
void ReplicaCore::halt_diverged(const std::string& cause) {
  board_.problems().raise(ProblemKind::kLostWrites, cause, {}, std::to_string(options_.self.id));
  const std::string reason = board_.problems().check(ProblemKind::kLostWrites).error().message;
  if (!board_.halt(ReplicaState::kFailed, reason)) return;
  role(roles_.raft).post([this, cause, reason] {
    running_->halt(reason);
    running_->divergence().on_stopped(cause);
  });
}

// A halted core cannot resume, so another one opens the files.
void ReplicaCore::on_divergence_ended() {
  if (!inheritance_.reopen) return;
  env::trace(env::TraceLevel::kWarning, "replica", "the leader has all entries of node {}, which serves again",
             options_.self.id);
  board_.set_state(ReplicaState::kHealing, "this node's history agrees with the leader's again");
  const auto note = [this]() -> Status {
    GRAFT_TRY(files_->remove_divergence());
    board_.problems().clear(ProblemKind::kLostWrites, std::to_string(options_.self.id));
    return {};
  };
  running_->leave_files([this, note] { replace_core(note, false); });
}

// Everything stops; once no role works on the files any more, another core takes over, which finds the note.
bool ReplicaCore::heal(const Error& error, Damage damage) {
  if (!inheritance_.reopen || !running_ || board_.halted()) return false;
  const std::vector<Member> members = directory_->members();  // the store's list may be damaged
  const bool log_kept = damage == Damage::kPages, diverged = damage == Damage::kState;
  const bool has_help = std::ranges::any_of(
      members, [&](const Member& member) { return member.id != options_.self.id && (log_kept || !member.learner); });
  if (!has_help) return false;
  if (diverged && inheritance_.diverged_lately) {
    halt(ReplicaState::kFailed,
         fmt::format("{}; it was rebuilt for that a short while ago, so it is not tried again: the memory of this "
                     "machine is faulty, or the program is; please keep the data directory for a bug report",
                     error.message));
    return true;
  }
  const std::string reason = error.message;
  halt(ReplicaState::kHealing, "this node is being rebuilt: " + reason);
  running_->leave_files([this, reason, log_kept, diverged] {
    replace_core(
        [this, reason, log_kept] { return files_->write_healing_note(reason, directory_->members(), log_kept); },
        diverged);
  });
  return true;
}

void ReplicaCore::on_outdated(const std::string& reason) {
  if (!inheritance_.reopen || !running_ || board_.halted()) return;
  halt(ReplicaState::kHealing, reason);
  const auto note = [this, reason]() -> Status {
    if (!members_unwritable_) GRAFT_TRY(files_->store_members(directory_->members()));
    return files_->set_doubt(reason);
  };
  running_->leave_files([this, note] { replace_core(note, false); });
}

void ReplicaCore::replace_core(std::function<Status()> note, bool diverged) {
  const Status noted = note();
  if (env::lacks_room(noted)) {
    room_.ran_out();
    role(roles_.raft).post_after(kNoteAgain, [this, note = std::move(note), diverged]() mutable {
      replace_core(std::move(note), diverged);
    });
    return;
  }
  if (!noted.ok()) return give_up(noted.error());
  monitor_->stop();
  peers_->stop();
  files_->release();
  inheritance_.reopen(diverged);
}

void ReplicaCore::give_up(const Error& error) {
  env::trace(env::TraceLevel::kError, "replica", "node {} cannot be rebuilt: {}", options_.self.id, error.message);
  board_.set_state(ReplicaState::kFailed, error.message);
}

}  // namespace graft::replication
