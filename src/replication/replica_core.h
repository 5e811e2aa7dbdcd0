#pragma once

// The lifecycle of a member in this process: it opens its files, founds or joins a cluster or is rebuilt, and then runs
// (running_member.h) until it stops, fails, or has to heal.

#include <atomic>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "replication/peers/peer_starts.h"
#include "replication/recovery/fence.h"
#include "replication/recovery/healer.h"
#include "replication/recovery/reinstatement_answers.h"
#include "replication/recovery/reinstater.h"
#include "replication/recovery/snapshot_search.h"
#include "replication/recovery/startup.h"
#include "replication/running_member.h"

namespace graft::replication {

// Over 40 methods: half of them implement its parts' callback interfaces, and pass an event to the part that is active.
class ReplicaCore final : public std::enable_shared_from_this<ReplicaCore>,
                          public PeerHandler,
                          public StartupHost,
                          public HealerHost,
                          public SnapshotSearchHost,
                          public ReinstaterHost,
                          public MemberHost {
 public:
  // State passed from one core to its successor.
  struct Inheritance {
    // Opens another core after damage (replica.cc). diverged: the disk is fine, but the applied state is wrong.
    std::function<void(bool diverged)> reopen;
    bool diverged_lately = false;
    std::vector<std::shared_ptr<storage::Store>> stores;  // readers may still hold versions of them
  };
  ReplicaCore(const ReplicaOptions& options, const Roles& roles, env::Clock& clock, env::Random& random,
              env::FileSystem& fs, env::MemberTransport& transport, Inheritance inheritance);
  ~ReplicaCore() override;

  Status start();  // once, after make_shared

  // ---- any role
  ReplicaStatus status() const;
  StatusBoard& board() { return board_; }
  const ClusterMonitor& monitor() const { return *monitor_; }
  RunningMember* running() const { return published_; }  // null until the files are open, and while pages heal
  std::vector<std::shared_ptr<storage::Store>> stores() const;
  void stop(std::function<void()> done);
  void reach_member(raft::MemberId id, std::string client, bool use_spare, env::TaskRunner& io,
                    std::shared_ptr<env::ConnectionHandler> handler,
                    std::function<void(Result<std::shared_ptr<env::Connection>>)> done);

  void give_up(const Error& error);  // the core could not be replaced; raft role

 private:
  enum class Damage : uint8_t { kPages, kLog, kState };

  // ---- PeerHandler
  std::optional<Refusal> judge(const Hello& hello) override;
  void on_message(raft::MemberId from, std::string message) override;
  void on_peer_applied(raft::MemberId from, raft::LogIndex index) override;
  void on_connect_failed(raft::MemberId id) override;
  void on_round_trip(raft::MemberId id, const LatencyEstimate& estimate) override {
    board_.on_round_trip(id, estimate);
  }
  void on_peer_connected(raft::MemberId id) override;
  void on_peer_unreachable(raft::MemberId id, Direction direction, const Error& reason) override;
  void on_peer_refused(raft::MemberId id, const Refusal& refusal) override;
  void on_peer_congested(raft::MemberId id, bool congested) override;
  std::string self_report() const override { return monitor_->self_report(); }
  void on_peer_report(raft::MemberId from, std::string_view bytes) override;
  std::string offered_fence() const override;
  void on_fence(std::string_view certificate) override { fence_->on_certificate(certificate); }
  void on_call(CallKind kind, const Hello& hello, std::string request, Respond respond) override;
  void on_snapshot_connection(const Hello& hello, std::shared_ptr<FrameChannel> channel) override;
  // ---- StartupHost, HealerHost, SnapshotSearchHost, ReinstaterHost
  void on_started(const std::vector<Member>& members) override;
  Status check_may_found() const override;
  void on_startup_failed(Error error) override { fail(std::move(error)); }
  void on_removed(const std::string& reason) override { halt(ReplicaState::kRemoved, reason); }
  void on_healed() override;
  void on_heal_failed(const std::string& reason) override { halt(ReplicaState::kFailed, reason); }
  void on_members_learned(const std::vector<Member>& members) override;
  void on_reinstated(const Promises& forgotten) override;
  void on_not_reinstated(ReplicaState state, const std::string& reason) override { leave_to_other(state, reason); }
  // ---- MemberHost
  void on_cluster_changed() override;
  void fail(Error error) override;
  void fail_log(Error error) override;
  Status on_pages_received() override;
  void on_diverged(const std::string& cause) override;
  void on_divergence_ended() override;
  bool heal_state(const Error& error) override { return heal(error, Damage::kState); }

  env::RoleHandle role(env::TaskRunner& runner) { return env::RoleHandle(runner, weak_from_this()); }
  storage::StoreOptions store_options();
  void on_store_damage(const Error& error);
  Status open_files();
  void make_monitor();
  void open_spare_stream(const Member& member);
  Status start_peers();
  void answer_probe(const Member& from, Respond respond);
  Status reinstate_if_needed();
  Status obtain_state();
  void ask_peers();
  void ask_promises(Reinstatement reinstatement);
  void tell_promises(const LogHistory& asker, ReinstateAnswer* answer);
  Status begin_healing();
  void answer_heal(const Member& from, std::string_view request, Respond respond);
  void store_members();
  void expire_while_starting();
  Status start_member();
  // Stops serving.
  void halt(ReplicaState state, const std::string& reason);
  void halt_diverged(const std::string& cause);
  bool heal(const Error& error, Damage damage);
  // Other members know a newer state of this member than its files hold.
  void on_outdated(const std::string& reason) override;
  // Another process speaks for this member, or it was removed.
  void leave_to_other(ReplicaState state, const std::string& reason);
  void on_second_process(raft::MemberId heard_by, const std::string& text);
  // After serving has stopped: writes the note, then lets a new core take over.
  void replace_core(std::function<Status()> note, bool diverged);

  const ReplicaOptions options_;
  const Roles roles_;
  env::Clock& clock_;
  env::Random& random_;
  env::FileSystem& fs_;
  env::MemberTransport& transport_;
  Inheritance inheritance_;
  StatusBoard board_;
  DiskRoom room_;

  // Made by start(), before any other role knows of them.
  std::unique_ptr<MemberFiles> files_;
  std::unique_ptr<PeerDirectory> directory_;
  std::unique_ptr<Fence> fence_;
  std::unique_ptr<PeerReports> reports_;
  std::unique_ptr<ClusterMonitor> monitor_;
  std::unique_ptr<PeerTransport> peers_;
  std::unique_ptr<SnapshotExchange> snapshots_;

  // Raft role. An entry is null while its stream is being opened.
  std::map<raft::MemberId, std::shared_ptr<ClientStream>> spare_streams_;
  std::unique_ptr<PeerStarts> starts_;
  std::unique_ptr<ReinstatementAnswers> reinstatement_answers_;
  std::atomic<bool> started_{false};  // start() is done; until then peers must retry

  bool members_unwritable_ = false;  // background role

  // Owned by start(), then by the raft role.
  std::unique_ptr<Startup> startup_;
  std::unique_ptr<Healer> healer_;
  std::unique_ptr<SnapshotSearch> search_;
  std::unique_ptr<Reinstater> reinstater_;
  std::map<raft::MemberId, env::Duration> contested_since_;  // by the member that hears another process
  std::unique_ptr<RunningMember> running_;
  std::atomic<RunningMember*> published_{nullptr};  // running_, for any role
};

}  // namespace graft::replication
