#pragma once

// A member whose files are open: the components that read, write, replicate and apply. They call one another directly.
// This class constructs them and dispatches events that concern several of them. A member that heals its pages
// runs on an empty store, like one that joins, until it has a snapshot.

#include <atomic>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "replication/commit/client_work.h"
#include "replication/consensus/cluster_watch.h"
#include "replication/consensus/membership_changes.h"
#include "replication/consensus/outcome_inquiry.h"
#include "replication/consensus/room_watch.h"
#include "replication/disk/size_counter.h"
#include "replication/health/cluster_monitor.h"
#include "replication/health/progress_watch.h"
#include "replication/maintenance/scheduler.h"
#include "replication/recovery/checkpointer.h"
#include "replication/recovery/divergence_watch.h"
#include "replication/recovery/doubts.h"
#include "replication/recovery/file_eraser.h"
#include "replication/recovery/heal_offers.h"
#include "replication/recovery/history_comparison.h"
#include "replication/recovery/member_files.h"
#include "replication/recovery/nearest_source.h"
#include "replication/recovery/scrubber.h"
#include "replication/replica.h"
#include "replication/snapshot/snapshot_exchange.h"

namespace graft::replication {

// Services available from startup. They outlive the components.
struct MemberContext {
  const ReplicaOptions& options;
  env::RoleHandle raft, log, lane, apply, background, worker, prefetch;
  env::Clock& clock;
  env::Random& random;
  StatusBoard& board;
  DiskRoom& room;
  MemberFiles& files;
  PeerTransport& transport;
  PeerDirectory& directory;
  PeerReports& reports;
  SnapshotExchange& snapshots;
  ClusterMonitor& monitor;
};

class MemberHost {  // called on the raft role
 public:
  virtual ~MemberHost() = default;
  virtual void on_cluster_changed() = 0;   // the cluster records on the board changed
  virtual void fail(Error error) = 0;      // the member heals, or stops serving permanently
  virtual void fail_log(Error error) = 0;  // likewise, and healing gives up the log
  // A member that ran without pages has a current store again.
  virtual Status on_pages_received() = 0;
  // The state is not the leader's, or an entry cannot be applied. False: the member cannot heal.
  virtual bool heal_state(const Error& error) = 0;
  // The member has forgotten a promise, and has to be reinstated.
  virtual void on_outdated(const std::string& reason) = 0;
  // The leader lacks entries that are committed here. The member stops serving until an operator decides.
  virtual void on_diverged(const std::string& cause) = 0;
  // The leader has all entries of this stopped member again.
  virtual void on_divergence_ended() = 0;
};

class RunningMember final : public ApplierHost, public RaftDriverHost, public SnapshotHost {
 public:
  RunningMember(const MemberContext& context, const AppliedPoint& point, MemberHost& host);

  void start();  // once, when others can see this object
  // After start(), if this member has just founded the cluster: there is no leader whose silence it would have to
  // await.
  void begin_first_election();

  ClientWork& clients() { return clients_; }  // any role
  MembershipChanges& membership() { return membership_; }
  LeadershipTransfer& transfer() { return transfer_; }
  std::shared_ptr<storage::Store> store() const { return chain_.store(); }
  Result<AppliedState> applied_state() const;
  Result<std::vector<raft::LogEntry>> applied_entries(raft::LogIndex first, raft::LogIndex last,
                                                      uint64_t max_bytes) const;

  // ---- from other members; raft role
  void on_message(raft::MemberId from, const std::string& message);
  void on_connected(raft::MemberId id) { histories_.on_connected(id); }
  void on_unreachable(raft::MemberId id) { driver_.report_unreachable(id); }
  void on_process_gone(raft::MemberId id);  // the member's connections have ended, and a new one has failed
  void on_congested(raft::MemberId id, bool congested) { driver_.set_window(id, congested ? 0 : RaftDriver::kWindow); }
  void on_snapshot_finished(raft::MemberId to, bool ok) { driver_.report_snapshot(to, ok); }
  void on_room_report(raft::MemberId from, const std::string& bytes);
  std::optional<Promises> promises() const { return driver_.promises(); }
  std::optional<LogHistory> history() const { return histories_.own(); }
  DivergenceWatch& divergence() { return divergence_; }
  void answer_heal(const Member& from, std::string_view request, Respond respond) {
    heal_offers_.answer(from, request, std::move(respond));
  }
  std::string answer_outcome(std::string_view request) const { return outcomes_.answer(request); }
  void answer_prefetch(std::string request, Respond respond) {
    prefetch_.answer(std::move(request), std::move(respond));
  }

  // ---- shutdown
  // Stops serving and fails all waiters with the reason. Raft role.
  void halt(const std::string& reason);
  // After halt: calls back on the raft role when no role works on the files any more.
  void leave_files(std::function<void()> done);
  // Finishes accepted work, hands over leadership and leaves the files in a clean state. Any role.
  void stop(std::function<void()> done);

 private:
  void on_applied(const AppliedPoint& point, std::vector<AppliedChange> changes) override;
  void on_apply_stopped(raft::LogIndex index, Error error) override {
    doubts_.on_apply_stopped(index, std::move(error));
  }
  void on_sums_compared(raft::LogIndex index, Status equal) override {
    doubts_.on_sums_compared(index, std::move(equal));
  }
  std::vector<raft::LogEntry> read_backlog(raft::LogIndex first, raft::LogIndex last, uint64_t max_bytes) override;
  bool replay_should_wait() const override { return pages_are_full_ && context_.board.leader_hint() != self_; }
  void prefetch(std::shared_ptr<const std::vector<raft::LogEntry>> entries, std::function<void()> done) override {
    prefetch_.before_replay(std::move(entries), std::move(done));
  }

  void on_raft_state(const RaftState& state) override;
  void on_tick(const raft::RaftStatus& status) override;
  void before_send(std::vector<raft::OutgoingMessage>* messages) override { histories_.announce(messages); }
  void on_log_failed(Error error) override { host_.fail_log(std::move(error)); }
  std::optional<raft::SnapshotDescriptor> offer_snapshot(raft::LogIndex at_least, raft::MemberId to) override {
    return context_.snapshots.offer(to, at_least, chain_);
  }

  bool suspend_for_snapshot(const storage::CheckpointMeta& snapshot) override;
  void install_snapshot(std::shared_ptr<storage::Store> store, std::function<void(Status)> done) override;
  void on_snapshot_failed(Error error) override { host_.fail(std::move(error)); }

  void publish_applied(const AppliedPoint& point);
  void report_applied();
  void outgrow_forgotten(raft::Term applied);
  void catch_up();
  void become_ready(env::Duration deadline);
  void lead();
  void poll_background();
  void measure();
  void charge_pages();
  void detect_lost_entries(raft::MemberId leader, raft::LogIndex acknowledged);
  bool take_snapshot_offer(raft::MemberId from, const raft::MessageInfo& info);
  void compact_log(raft::LogIndex durable);
  std::function<void(Error)> failure_callback();

  const MemberContext context_;
  MemberHost& host_;
  const raft::MemberId self_;
  const std::shared_ptr<MemoryBudget> memory_ = context_.options.memory;
  env::MemoryShare changed_pages_{&memory_->changed_pages}, old_versions_{&memory_->old_versions};  // background role
  std::atomic<bool> pages_are_full_{false};  // and a checkpoint is freeing them

  Chain chain_;
  AppliedWaiters waiters_;
  Applier applier_;
  RaftDriver driver_;
  Lane lane_;
  WritePrefetch prefetch_{context_.options.cold_writes,
                          {chain_, context_.board, context_.directory, lane_.warm_writes(), context_.raft,
                           context_.worker, context_.prefetch}};
  SliceDriver slices_{chain_, lane_, context_.background, context_.clock};
  SchemaBuilder schema_builder_;
  Checkpointer checkpointer_;
  FileEraser eraser_{{chain_, context_.files.log(), checkpointer_, context_.snapshots, context_.board,
                      context_.files.file_system(), context_.clock, context_.background, context_.log},
                     context_.options.directory};
  Scrubber scrubber_;
  SizeCounter size_counter_{context_.background};
  FlowControl flow_;
  WriteAdmission admission_;
  LeadershipTransfer transfer_;
  MembershipChanges membership_;
  MaintenanceScheduler maintenance_{
      {self_, chain_, lane_, context_.board, context_.transport, context_.clock, context_.raft, context_.background}};
  ClusterWatch cluster_watch_;
  RoomWatch room_watch_;
  ProgressWatch progress_{context_.board, admission_, [this] { return lane_.oldest_wait(); }, context_.clock};
  OutcomeInquiry outcomes_;
  Doubts doubts_;
  HistoryComparison histories_{self_,   chain_,         context_.files.log(),
                               driver_, context_.clock, std::bind_front(&MemberHost::on_diverged, &host_)};
  DivergenceWatch divergence_{histories_,
                              context_.files.log(),
                              context_.board,
                              context_.clock,
                              context_.raft,
                              context_.background,
                              std::bind_front(&MemberHost::on_divergence_ended, &host_)};
  HealOffers heal_offers_;
  NearestSource snapshot_source_;
  ClientWork clients_;

  struct AppliedNews {         // what the apply role has done and the raft role does not know yet
    raft::LogIndex index = 0;  // 0: nothing
    raft::Term term = 0;
    std::vector<AppliedChange> changes;
  };
  Mutex unreported_mutex_;
  AppliedNews unreported_ ABSL_GUARDED_BY(unreported_mutex_);

  std::weak_ptr<Leadership> last_leadership_;  // apply role
  // raft role
  uint64_t ticks_ = 0;
  raft::Term last_election_ = 0;  // last term that produced a leader
  env::Duration last_sums_at_{0};
};

}  // namespace graft::replication
