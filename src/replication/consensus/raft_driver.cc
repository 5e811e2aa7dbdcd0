#include "replication/consensus/raft_driver.h"

#include <algorithm>
#include <utility>

#include "env/idle_tasks.h"
#include "env/trace.h"
#include "replication/commit/commit_errors.h"

namespace graft::replication {
namespace {

constexpr env::Duration kConfirmTime = std::chrono::seconds(5);

}  // namespace

RaftDriver::RaftDriver(RaftDriverOptions options, raft::LogFile& log, VoteFile& vote, DiskRoom& room, Chain& chain,
                       Applier& applier, PeerTransport& transport, StatusBoard& board, RaftDriverHost& host,
                       env::RoleHandle raft_role, env::RoleHandle log_role, const env::Clock& clock,
                       env::Random& random)
    : options_(std::move(options)),
      log_(log),
      room_(room),
      chain_(chain),
      applier_(applier),
      transport_(transport),
      board_(board),
      host_(host),
      role_(raft_role),
      clock_(clock),
      random_(random),
      writer_(
          log, vote, room, *options_.metrics, board, clock, std::move(log_role), raft_role,
          [this](LogWriter::Written written) { on_written(std::move(written)); },
          [this](Error error) { host_.on_log_failed(std::move(error)); }),
      reads_(options_.read_prefix, clock),
      timer_(options_.election_ticks * options_.tick_interval),
      forgotten_(options_.forgotten) {}

RaftDriver::~RaftDriver() = default;

Status RaftDriver::start(raft::LogIndex applied, const raft::Configuration& configuration) {
  has_pages_ = true;
  return create_node(applied, configuration);
}

// What is committed counts as applied, so that the node does not read it from the log in vain.
Status RaftDriver::start_without_pages() {
  has_pages_ = false;
  return create_node(std::max(log_.first_index() - 1, log_.hard_state().commit), {});
}

Status RaftDriver::create_node(raft::LogIndex applied, const raft::Configuration& configuration) {
  GRAFT_CHECK(role_.is_current() && node_ == nullptr);
  if (stopped_) return {};
  raft::RaftOptions options;
  options.id = options_.id;
  options.election_ticks = options_.election_ticks;
  options.heartbeat_ticks = options_.heartbeat_ticks;
  options.applied = applied;
  options.hard_state = log_.hard_state();
  options.hard_state.commit = std::max(options.hard_state.commit, applied);
  options.configuration = configuration;
  options.random_seed = random_.next();
  hard_state_ = options.hard_state;
  GRAFT_TRY_ASSIGN(node_, raft::RaftNode::create(options, *this));
  ++node_number_;
  last_ready_written_ = last_ready_persisted_ = first_ready_of_term_ = 0;
  held_.clear();
  if (!ticking_) {
    ticking_ = true;
    schedule_tick();
  }
  update_state();
  schedule_ready();
  return {};
}

void RaftDriver::restart_from_snapshot(raft::LogIndex index, raft::Term term, raft::Configuration configuration,
                                       std::function<void(Status)> done) {
  GRAFT_CHECK(node_ == nullptr);                 // suspended: nothing may be on its way to the log that is reset
  GRAFT_CHECK(index + 1 >= log_.first_index());  // or acknowledged entries would be dropped
  raft::HardState hard_state = hard_state_;
  if (hard_state.term < term) hard_state = raft::HardState{term, 0, index};
  hard_state.commit = index;
  writer_.reset(index, term, hard_state,
                [this, index, configuration = std::move(configuration), done = std::move(done)] {
                  done(stopped_ ? Status() : start(index, configuration));
                });
}

void RaftDriver::suspend() {
  GRAFT_CHECK(role_.is_current());
  write_commit_index();
  node_.reset();
  publish_leads_alone();
  held_.clear();
  chain_.close();
  state_ = RaftState{};
}

void RaftDriver::stop() {
  GRAFT_CHECK(role_.is_current());
  stopped_ = true;
  write_commit_index();
  node_.reset();
  publish_leads_alone();
  held_.clear();
  writer_.stop();
  reads_.abandon(Error{ErrorCode::kUnavailable, "this member is stopping"});
}

// The timer is rearmed by its own task, so a process that stalled for a second counts one tick, not fifty. Timers run
// ahead of the queue; posting the tick puts it behind the queued messages.
void RaftDriver::schedule_tick() {
  role_.post_after(options_.tick_interval, [this] {
    role_.post([this] {
      if (stopped_) return;
      schedule_tick();
      tick();
    });
  });
}

// After a stall, messages from a live leader may still be queued in this process. A member handles them before it
// counts the time against the leader, but only occasionally, or no member on a busy machine would ever stand for
// election.
bool RaftDriver::tick_counts() {
  env::Duration now = clock_.monotonic();
  bool late = now - std::exchange(last_tick_, now) > 3 * options_.tick_interval;
  if (late && ticks_since_grace_ >= options_.election_ticks) {
    grace_ = options_.heartbeat_ticks;
    ticks_since_grace_ = 0;
  }
  if (grace_ != 0 && state_.role == raft::Role::kFollower) {
    --grace_;
    return false;
  }
  ++ticks_since_grace_;
  // A vote leaves this member only when it is durable, so the wait for the outcome begins then.
  const bool stores_vote = last_ready_persisted_ < last_ready_written_;
  if (state_.leader == 0 && (stores_vote || now < abstains_until_)) return false;
  return timer_.tick_counts(board_.latency());
}

void RaftDriver::tick() {
  GRAFT_CHECK(role_.is_current());
  if (!node_) return;
  tick_counts() ? node_->tick() : node_->tick_heartbeat();
  // A voter ignores the request until it has started, or has noticed the leader's death itself.
  if (last_tick_ < campaigns_until_ && node_->status().role == raft::Role::kPreCandidate) node_->campaign();
  reads_.tick(*node_, leader_term());
  write_commit_index();
  update_state();
  host_.on_tick(status());
  schedule_ready();
}

void RaftDriver::step(std::string_view message) {
  GRAFT_CHECK(role_.is_current());
  if (!node_ || (forgotten_ && may_not_win(message))) return;
  Status status = node_->step(message);
  if (!status.ok()) env::trace(env::TraceLevel::kDebug, "raft", "a message was dropped: {}", status.error().message);
  schedule_ready();
}

// Whether this is a vote request from a candidate whose log may lack entries that this member has acknowledged.
bool RaftDriver::may_not_win(std::string_view message) const {
  const std::optional<raft::LogEnd> log = raft::candidates_log(message);
  return log && *log < forgotten_->log;
}

void RaftDriver::send(std::vector<raft::OutgoingMessage> messages) {
  if (forgotten_) std::erase_if(messages, [this](const raft::OutgoingMessage& m) { return may_not_win(m.bytes); });
  for (const raft::OutgoingMessage& message : messages) sent_bytes_ += message.bytes.size();
  if (messages.empty()) return;
  host_.before_send(&messages);
  transport_.send(messages);
}

bool RaftDriver::outgrow_forgotten(raft::Term applied) {
  if (!forgotten_ || applied <= forgotten_->term) return false;
  forgotten_.reset();
  return true;
}

std::optional<Promises> RaftDriver::promises() const {
  if (!node_) return std::nullopt;
  const raft::RaftStatus status = node_->status();
  // A leader begins its term with an entry.
  if (status.role == raft::Role::kLeader) return Promises{status.term, {status.term, status.last_index}};
  const raft::LogIndex last = log_.last_index();
  const Result<raft::Term> log_term = log_.term(last);
  if (!log_term.ok()) return std::nullopt;
  return Promises{status.term, {*log_term, last}};
}

void RaftDriver::read_index(env::Duration deadline, ReadCallback done) { queue_read({deadline, 0, std::move(done)}); }

void RaftDriver::confirm_leadership(raft::Term term, std::function<void(Status)> done) {
  const env::Duration deadline = clock_.monotonic() + kConfirmTime + board_.latency().retransmission();
  queue_read({deadline, term, [term, done = std::move(done)](const Result<ReadPoint>& point) {
                if (point.ok() && point->leader_term == term) return done(Status());
                done(leadership_lost_in_statement());
              }});
}

void RaftDriver::queue_read(QueuedRead read) {
  {
    MutexLock lock(mutex_);
    queued_reads_.push_back(std::move(read));
  }
  env::IdleTasks::defer(role_.guarded([this] {
    std::vector<QueuedRead> reads;
    {
      MutexLock lock(mutex_);
      reads.swap(queued_reads_);
    }
    if (!reads.empty()) role_.post([this, reads = std::move(reads)]() mutable { start_reads(std::move(reads)); });
  }));
}

void RaftDriver::start_reads(std::vector<QueuedRead> reads) {
  GRAFT_CHECK(role_.is_current());
  for (QueuedRead& read : reads) {
    if (stopped_) read.done(Error{ErrorCode::kUnavailable, "this member is stopping"});
    else reads_.request(read.deadline, std::move(read.done), read.leader_term);
  }
  if (!node_) return;
  reads_.start_round(*node_);
  schedule_ready();
}

Status RaftDriver::transfer_leader(raft::MemberId to) {
  GRAFT_CHECK(role_.is_current());
  if (!node_) return Error{ErrorCode::kUnavailable, "this member is stopping"};
  schedule_ready();
  return node_->transfer_leader(to);
}

void RaftDriver::compact(raft::LogIndex index) {
  GRAFT_CHECK(role_.is_current());
  if (!node_) return;
  writer_.compact(node_->compact(index) - 1);
}

void RaftDriver::campaign() {
  if (!node_) return;
  campaigns_until_ = clock_.monotonic() + election_timeout();
  node_->campaign();
  schedule_ready();
}

void RaftDriver::forget_leader(bool campaigns) {
  GRAFT_CHECK(role_.is_current() && node_ != nullptr);
  node_->forget_leader();
  if (campaigns) campaign();
  schedule_ready();
}

void RaftDriver::step_down() {
  GRAFT_CHECK(role_.is_current() && leads());
  abstains_until_ = clock_.monotonic() + 4 * election_timeout() + board_.latency().election();
  forget_leader(false);
}

Status RaftDriver::learn_commit(raft::LogEnd entry) {
  GRAFT_CHECK(role_.is_current() && node_ != nullptr);
  schedule_ready();
  return node_->learn_commit(entry.index, entry.term);
}

void RaftDriver::report_unreachable(raft::MemberId member) {
  if (node_) node_->report_unreachable(member);
}

void RaftDriver::report_snapshot(raft::MemberId member, bool ok) {
  if (!node_) return;
  node_->report_snapshot(member, ok);
  schedule_ready();
}

void RaftDriver::set_window(raft::MemberId member, uint32_t messages) {
  if (node_) node_->set_window(member, messages);
}

raft::RaftStatus RaftDriver::status() const {
  raft::RaftStatus status = node_ ? node_->status() : raft::RaftStatus{};
  if (!has_pages_) status.applied = 0;
  return status;
}

void RaftDriver::applied(raft::LogIndex index, std::vector<AppliedChange> changes) {
  GRAFT_CHECK(role_.is_current());
  if (!node_) return;
  for (AppliedChange& change : changes) node_->apply_change(change.entry, change.reject);
  if (!changes.empty()) publish_leads_alone();
  if (index > node_->own_status().applied) node_->on_applied(index);
  schedule_ready();
}

// ---- proposals

void RaftDriver::propose(Proposal proposal) {
  room_.took(proposal.bytes.size());
  {
    MutexLock lock(mutex_);
    proposals_.push_back(std::move(proposal));
  }
  if (proposing_.exchange(true)) return;
  role_.post([this] {
    proposing_ = false;
    propose_queued();
  });
}

void RaftDriver::propose_queued() {
  GRAFT_CHECK(role_.is_current());
  std::vector<Proposal> queue;
  {
    MutexLock lock(mutex_);
    queue.swap(proposals_);
  }
  const Error gone{ErrorCode::kLeadershipLost,
                   "leadership moved before the commit was proposed; it had no effect and may be tried again"};
  for (size_t next = 0; next < queue.size();) {
    size_t end = next + 1;
    Status status = gone;
    if (node_ && chain_.is_current(queue[next].generation)) {
      if (queue[next].change) {
        const Proposal& p = queue[next];
        status = node_->propose_change(p.mark.term, p.change->kind, p.change->member, p.bytes);
      } else {
        std::vector<std::string> entries{std::move(queue[next].bytes)};
        size_t bytes = entries[0].size();
        while (end < queue.size() && !queue[end].change && queue[end].mark.term == queue[next].mark.term &&
               bytes < kMaxProposalBytes && queue[end].generation == queue[next].generation) {
          bytes += queue[end].bytes.size();
          entries.push_back(std::move(queue[end++].bytes));
        }
        status = node_->propose(queue[next].mark.term, entries);
      }
    }
    for (; next < end; ++next) {
      if (!status.ok() && queue[next].mark.number != 0) chain_.refused(queue[next].mark, status.error());
    }
  }
  schedule_ready();
}

// ---- ready

void RaftDriver::schedule_ready() {
  if (ready_scheduled_) return;
  ready_scheduled_ = true;
  role_.post([this] {
    ready_scheduled_ = false;
    process_ready();
  });
}

// One Ready at a time: it may hold some megabytes, and messages and ticks should not have to wait for more.
void RaftDriver::process_ready() {
  GRAFT_CHECK(role_.is_current());
  if (node_ && node_->has_ready() && !node_->failure()) carry_out(node_->ready());
  if (!node_) return;
  update_state();
  if (node_->failure()) return host_.on_log_failed(*node_->failure());
  if (node_->has_ready()) schedule_ready();
}

void RaftDriver::carry_out(raft::Ready ready) {
  update_state();
  if (leads() && !led_term() && !ready.entries.empty()) {
    GRAFT_CHECK(ready.entries.front().term == state_.term);
    led_term_ = TermStart::of(ready.entries.front());
  }
  // A lone voter leads before its term is durable. After a crash it would use that term again, with other entries.
  if (ready.hard_state && ready.hard_state->term != hard_state_.term) first_ready_of_term_ = ready.number;
  if (last_ready_persisted_ < first_ready_of_term_) {
    std::ranges::move(ready.messages, std::back_inserter(ready.persisted_messages));
  } else {
    send(std::move(ready.messages));
  }
  for (const raft::ReadState& read : ready.read_states) {
    reads_.on_read_state(read, leader_term());
  }
  reads_.start_round(*node_);
  // A configuration takes effect only when the commit that covers it is durable: after a crash, no member may count
  // majorities by an older configuration than the one it has acted on.
  bool changes =
      std::any_of(ready.committed_entries.begin(), ready.committed_entries.end(),
                  [](const raft::LogEntry& entry) { return entry.kind == raft::EntryKind::kConfigurationChange; });
  hand_over_committed(ready, changes || !held_.empty());
  persist(ready, changes);
}

void RaftDriver::hand_over_committed(raft::Ready& ready, bool hold) {
  if (ready.committed_entries.empty() || !has_pages_) return;
  if (hold) {
    held_.push_back(Held{ready.number, std::move(ready.committed_entries)});
  } else {
    applier_.enqueue(std::move(ready.committed_entries));
  }
}

// Most Readies have nothing that must be durable, and the log role is not woken for them. A new commit index goes with
// the next entries or the next tick: a member that loses it learns it again.
void RaftDriver::persist(raft::Ready& ready, bool force_sync) {
  if (ready.hard_state) hard_state_ = *ready.hard_state;
  hard_state_unwritten_ |= ready.hard_state.has_value() || force_sync;
  const bool must_sync = ready.must_sync || !ready.entries.empty() || force_sync;
  if (!must_sync && last_ready_persisted_ >= last_ready_written_)
    return on_written({node_number_, ready.number, std::move(ready.persisted_messages)});
  last_ready_written_ = ready.number;
  write_to_log(
      {.entries = std::move(ready.entries), .must_sync = must_sync, .messages = std::move(ready.persisted_messages)});
}

void RaftDriver::write_to_log(LogWriter::Write write) {
  write.node_number = node_number_;
  write.ready_number = last_ready_written_;
  if (std::exchange(hard_state_unwritten_, false)) write.hard_state = hard_state_;
  writer_.enqueue(std::move(write));
}

void RaftDriver::write_commit_index() {
  if (hard_state_unwritten_) write_to_log({});
}

void RaftDriver::on_written(LogWriter::Written written) {
  GRAFT_CHECK(role_.is_current());
  if (!node_ || written.node_number != node_number_) return;
  last_ready_persisted_ = std::max(last_ready_persisted_, written.ready_number);
  node_->on_persisted(written.ready_number);
  send(std::move(written.messages));
  while (!held_.empty() && held_.front().ready_number <= written.ready_number) {
    applier_.enqueue(std::move(held_.front().entries));
    held_.pop_front();
  }
  schedule_ready();
}

void RaftDriver::update_state() {
  const raft::RaftStatus status = node_->own_status();
  commit_index_ = status.commit;  // before any message that tells of it is sent
  RaftState now{status.role, status.term, status.leader};
  if (now == state_) return;
  GRAFT_CHECK(now.term >= state_.term);
  bool was_leader = state_.role == raft::Role::kLeader;
  bool is_leader = now.role == raft::Role::kLeader;
  if (was_leader && (!is_leader || now.term != state_.term)) chain_.close();
  if (is_leader && (!was_leader || now.term != state_.term)) chain_.set_leader(now.term);
  state_ = now;
  publish_leads_alone();
  timer_.on_state(now.term, now.leader);
  host_.on_raft_state(now);
}

}  // namespace graft::replication
