#pragma once

// Runs the Raft core on the raft role: feeds it ticks, messages and proposals, and processes each Ready. It does no
// long work: the log role writes, the apply role applies. Raft role unless noted.

#include <atomic>
#include <deque>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "base/mutex.h"
#include "env/clock.h"
#include "env/random.h"
#include "env/role_handle.h"
#include "raft/log_file.h"
#include "raft/raft_node.h"
#include "replication/commit/applier.h"
#include "replication/commit/chain.h"
#include "replication/commit/consensus.h"
#include "replication/consensus/election_timer.h"
#include "replication/consensus/log_writer.h"
#include "replication/consensus/promises.h"
#include "replication/consensus/read_index.h"
#include "replication/disk/disk_room.h"
#include "replication/peers/peer_transport.h"

namespace graft::replication {

struct RaftState {
  raft::Role role = raft::Role::kFollower;
  raft::Term term = 0;
  raft::MemberId leader = 0;
  bool operator==(const RaftState&) const = default;
};

class RaftDriverHost {  // called on the raft role
 public:
  virtual ~RaftDriverHost() = default;
  virtual void on_raft_state(const RaftState& state) = 0;
  virtual void on_tick(const raft::RaftStatus& status) = 0;
  virtual void before_send(std::vector<raft::OutgoingMessage>* messages) = 0;  // may add messages
  virtual void on_log_failed(Error error) = 0;
  // See raft::LogReader::snapshot.
  virtual std::optional<raft::SnapshotDescriptor> offer_snapshot(raft::LogIndex at_least, raft::MemberId to) = 0;
};

struct RaftDriverOptions {
  raft::MemberId id = 0;
  env::Duration tick_interval{0};
  uint32_t heartbeat_ticks = 0;
  uint32_t election_ticks = 0;
  std::string read_prefix;            // unique among members and their restarts
  std::optional<Promises> forgotten;  // promises this member may have forgotten
  std::shared_ptr<MemberMetrics> metrics;
};

// Over 40 methods: it is the only caller of the Raft core, so it offers each of the core's operations.
class RaftDriver final : public Consensus, public raft::LogReader {
 public:
  static constexpr size_t kMaxProposalBytes = 1 << 20;
  static constexpr uint32_t kWindow = 256;  // see RaftNode::set_window

  RaftDriver(RaftDriverOptions options, raft::LogFile& log, VoteFile& vote, DiskRoom& room, Chain& chain,
             Applier& applier, PeerTransport& transport, StatusBoard& board, RaftDriverHost& host,
             env::RoleHandle raft_role, env::RoleHandle log_role, const env::Clock& clock, env::Random& random);
  ~RaftDriver() override;

  // Starts from the applied index and the log after it.
  Status start(raft::LogIndex applied, const raft::Configuration& configuration);
  // For a member that has its log but no pages. Until restart_from_snapshot it votes and appends, but applies nothing,
  // and is no candidate: it does not know the voters.
  Status start_without_pages();
  // After suspend: begins the log after the snapshot, unless it holds the snapshot's last entry, then starts.
  void restart_from_snapshot(raft::LogIndex index, raft::Term term, raft::Configuration configuration,
                             std::function<void(Status)> done);
  // Pauses Raft while a snapshot is put in place, until restart_from_snapshot is done.
  void suspend();
  void stop();  // permanently
  bool running() const { return node_ != nullptr; }

  // Consensus; any role.
  void propose(Proposal proposal) override;
  raft::LogIndex commit_index() const override { return commit_index_; }
  bool leads_alone() const override { return leads_alone_; }
  void read_index(env::Duration deadline, ReadCallback done) override;
  void confirm_leadership(raft::Term term, std::function<void(Status)> done) override;

  void step(std::string_view message);
  // Everything up to `index` has been applied; changes: the configuration entries in that range, in order.
  void applied(raft::LogIndex index, std::vector<AppliedChange> changes);
  // An entry of this term has been applied. True: the forgotten promises no longer matter.
  bool outgrow_forgotten(raft::Term applied);
  // The newest term, and the end of the log: on the leader including what is not durable yet.
  std::optional<Promises> promises() const;
  Status transfer_leader(raft::MemberId to);
  // Asks for pre-votes now, and at each tick for one election timeout, unless a leader appears.
  void campaign();
  // The leader's process is gone, so this follower grants pre-votes without waiting for the election timeout.
  // campaigns: it also asks for them. A majority has to come to the same conclusion before the term changes.
  void forget_leader(bool campaigns);
  // Gives up leadership without a successor, and leaves the next election to the other voters.
  void step_down();
  env::Duration election_timeout() const { return timer_.timeout(board_.latency()); }
  uint64_t sent_bytes() const { return sent_bytes_; }  // of all Raft messages
  Status learn_commit(raft::LogEnd entry);             // see RaftNode
  void report_unreachable(raft::MemberId member);
  void report_snapshot(raft::MemberId member, bool ok);
  void set_window(raft::MemberId member, uint32_t messages);
  void compact(raft::LogIndex index);
  raft::RaftStatus status() const;
  raft::Configuration configuration() const { return node_ ? node_->configuration() : raft::Configuration{}; }
  RaftState state() const { return state_; }
  bool leads() const { return running() && state_.role == raft::Role::kLeader; }

  // The first entry of the term in which this member leads. Known before the first message of that term is sent.
  std::optional<TermStart> led_term() const {
    return leads() && led_term_.term == state_.term ? std::optional(led_term_) : std::nullopt;
  }

  // LogReader, called from inside the node.
  raft::LogIndex first_index() const override { return log_.first_index(); }
  raft::LogIndex last_index() const override { return log_.last_index(); }
  Result<raft::Term> term(raft::LogIndex index) const override { return log_.term(index); }
  Result<std::vector<raft::LogEntry>> entries(raft::LogIndex low, raft::LogIndex high,
                                              uint64_t max_bytes) const override {
    return log_.entries(low, high, max_bytes);
  }
  std::optional<raft::SnapshotDescriptor> snapshot(raft::LogIndex at_least, raft::MemberId to) override {
    return host_.offer_snapshot(at_least, to);
  }

 private:
  struct Held {  // committed entries that wait until the commit that covers them is durable
    uint64_t ready_number = 0;
    std::vector<raft::LogEntry> entries;
  };
  Status create_node(raft::LogIndex applied, const raft::Configuration& configuration);
  void schedule_tick();
  void tick();
  bool tick_counts();
  void schedule_ready();
  void process_ready();
  void carry_out(raft::Ready ready);
  void send(std::vector<raft::OutgoingMessage> messages);
  bool may_not_win(std::string_view message) const;
  void persist(raft::Ready& ready, bool force_sync);
  void write_to_log(LogWriter::Write write);
  void write_commit_index();
  void hand_over_committed(raft::Ready& ready, bool hold);
  void on_written(LogWriter::Written written);
  void update_state();
  void publish_leads_alone() { leads_alone_ = leads() && configuration().voters == std::vector{options_.id}; }
  struct QueuedRead {
    env::Duration deadline{0};
    raft::Term leader_term = 0;  // see ReadIndexer::request
    ReadCallback done;
  };
  void queue_read(QueuedRead read);
  void start_reads(std::vector<QueuedRead> reads);
  raft::Term leader_term() const { return state_.role == raft::Role::kLeader ? state_.term : 0; }
  void propose_queued();

  const RaftDriverOptions options_;
  raft::LogFile& log_;
  DiskRoom& room_;
  Chain& chain_;
  Applier& applier_;
  PeerTransport& transport_;
  const StatusBoard& board_;
  RaftDriverHost& host_;
  env::RoleHandle role_;
  const env::Clock& clock_;
  env::Random& random_;
  LogWriter writer_;
  ReadIndexer reads_;
  ElectionTimer timer_;
  std::unique_ptr<raft::RaftNode> node_;
  uint64_t node_number_ = 0;  // of node_
  bool stopped_ = false;
  bool has_pages_ = true;
  bool ticking_ = false;
  env::Duration last_tick_{0};
  uint32_t grace_ = 0;  // ticks that are not counted
  uint32_t ticks_since_grace_ = 0;
  env::Duration campaigns_until_{0};  // see campaign
  env::Duration abstains_until_{0};   // see step_down
  uint64_t sent_bytes_ = 0;
  std::atomic<raft::LogIndex> commit_index_{0};
  std::atomic<bool> leads_alone_{false};
  bool ready_scheduled_ = false;
  RaftState state_;
  TermStart led_term_;
  raft::HardState hard_state_;  // of the newest Ready
  bool hard_state_unwritten_ = false;
  uint64_t last_ready_written_ = 0, last_ready_persisted_ = 0;  // handed to the log; durable
  uint64_t first_ready_of_term_ = 0;
  std::optional<Promises> forgotten_;
  std::deque<Held> held_;

  Mutex mutex_;
  std::vector<Proposal> proposals_ ABSL_GUARDED_BY(mutex_);
  std::vector<QueuedRead> queued_reads_ ABSL_GUARDED_BY(mutex_);
  std::atomic<bool> proposing_{false};
};

}  // namespace graft::replication
