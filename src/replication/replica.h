#pragma once

// One member of a cluster, as the server and the simulator use it. Callbacks run on an unspecified role, or inside the
// call that takes them: post to your own role before you touch your state.

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/result.h"
#include "env/clock.h"
#include "env/disk_space.h"
#include "env/file.h"
#include "env/member_transport.h"
#include "env/random.h"
#include "env/task_runner.h"
#include "raft/raft_node.h"
#include "replication/commit/envelope.h"
#include "replication/commit/fork_transaction.h"
#include "replication/commit/requests.h"
#include "replication/commit/write_limits.h"
#include "replication/consensus/running_work.h"
#include "replication/health/cluster_problems.h"
#include "replication/health/history.h"
#include "replication/health/quarantine.h"
#include "replication/maintenance/maintenance_job.h"
#include "replication/members/member_metrics.h"
#include "replication/members/memory_budget.h"
#include "replication/members/status_board.h"

namespace graft::replication {

struct ReplicaOptions {
  std::string directory;
  Member self;                        // id, ip, ports as configured
  std::vector<Member> initial_peers;  // bolt_raft_init_peers, self included
  std::string advertised;             // "host:port" at which clients reach self; empty: its ip and Bolt port
  env::Address raft_listen;           // host and port to bind
  std::string zone;
  uint32_t leader_priority = 1;
  env::Duration tick_interval = std::chrono::milliseconds(20);
  uint32_t heartbeat_ticks = 2;
  uint32_t election_ticks = 10;
  uint64_t max_transaction_bytes = 64 << 20;
  uint64_t max_record_bytes = 1 << 30;  // of a commit with enrichment: see commit_admission.h
  uint64_t large_bytes = 2 << 20;       // larger change sets are committed in parts: see large_commit.h
  uint64_t huge_bytes = 64 << 20;  // and from this size on, or for lack of memory, through a shadow: shadow_commit.h
  env::Duration reservation_timeout = std::chrono::seconds(2);  // of a silent client; 0: reservations hold up nobody
  uint64_t checkpoint_log_bytes = 64 << 20;
  uint64_t log_segment_bytes = 16 << 20;
  uint64_t kept_log_bytes = 0;  // retained after checkpoints, for archiving
  uint64_t checkpoint_dirty_bytes = 256 << 20;
  uint64_t checkpoint_in_runs_bytes = 8 << 20;  // a smaller checkpoint fills the gaps in the page file
  ColdWriteLimits cold_writes;
  env::Duration checkpoint_interval = std::chrono::seconds(60);
  uint64_t snapshot_bytes_per_second = 200 << 20;
  env::DiskMeter* disk = nullptr;                                // null: a full disk is noticed only when a write fails
  uint64_t disk_reserve_bytes = 8 << 20;                         // kept in a file, for votes when the disk is full
  storage::StoreOptions store;                                   // on_damage is set by the replica
  uint64_t max_in_index_slice = 1 << 20;                         // entities; less in the simulator
  env::Duration state_sums_interval = std::chrono::seconds(10);  // how often members compare their states
  env::Duration scrub_interval = std::chrono::hours(12);         // how often all pages are checked
  FormatVersion newest_format = kNewestFormat;                   // lower in tests of older programs
  std::string refusal_of_default_password;  // if not empty, no cluster is founded whose first user would get that one
  std::string default_password_record;      // value of kDefaultUserKey, written at genesis
  bool default_password_is_public = false;  // see kUnusedPasswordKey
  std::string cluster_secret;               // shared by all members; empty: none
  env::Transport::Accept accept_client;     // accepts forwarded client connections; null: refuse them
  // These two are called on the raft role, and may be null. The second lets the clients of a member that is being
  // removed turn to other members. Its callback may come on any role.
  std::function<void()> on_new_leader;
  std::function<void(std::function<void()> done)> drain_clients;
  std::shared_ptr<MemberMetrics> metrics = std::make_shared<MemberMetrics>();
  std::shared_ptr<MemoryBudget> memory = std::make_shared<MemoryBudget>();
  std::shared_ptr<Quarantine> quarantine = std::make_shared<Quarantine>();
  std::shared_ptr<Problems> problems;  // null: only the replica raises problems
  // The server runs stored statements through these two. Both may be null.
  std::shared_ptr<CommitHook> commit_hook;
  std::shared_ptr<MaintenanceJob> server_job;
};

// An applied version, with what a backup needs to continue from it with the log.
struct AppliedState {
  storage::VersionRef version;
  Position position;
  ChainMark mark;
  uint64_t estimated_bytes = 0;  // of its pages
};

struct Roles {  // all outlive the replica
  env::TaskRunner& raft;
  env::TaskRunner& log;
  env::TaskRunner& lane;
  env::TaskRunner& apply;
  env::TaskRunner& background;
  env::TaskRunner& io;        // `accept_client` and its connections run there
  env::TaskRunner& worker;    // the pool: runs statements beside the lane
  env::TaskRunner& prefetch;  // waits for the disk in place of the lane and the apply role
};

class Replica {
 public:
  // Recovers and listens on the Raft port. A new node then founds or joins a cluster in the background. Errors: the
  // directory or the port cannot be used, or the data is corrupt.
  static Result<std::unique_ptr<Replica>> start(const ReplicaOptions& options, const Roles& roles, env::Clock& clock,
                                                env::Random& random, env::FileSystem& fs,
                                                env::MemberTransport& transport);
  virtual ~Replica() = default;

  // Any thread; never block.
  virtual raft::MemberId self() const = 0;
  virtual ReplicaStatus status() const = 0;
  virtual std::vector<MemberHealth> health() const = 0;  // sorted by id
  virtual std::vector<ClusterEvent> events() const = 0;  // oldest first
  virtual ClusterProblems problems() const = 0;
  virtual raft::MemberId leader_hint() const = 0;
  virtual bool leads_alone() const = 0;          // as the only voter
  virtual bool routes_may_be_stale() const = 0;  // see StatusBoard
  virtual QuorumLatency latency() const = 0;
  virtual std::optional<env::Duration> cluster_time() const = 0;  // see StatusBoard
  // Calls back when a leader is known (this node included), or with kUnavailable at the timeout.
  virtual void wait_for_leader(env::Duration timeout, std::function<void(Status)> done) = 0;

  // Rewrites the database of a transaction that has just begun, and orders all members to wipe their files
  // (commit/stepped/graph_rewrite.h). Their progress shows in MemberProfile::erasure.
  virtual void erase_deleted(std::unique_ptr<ForkTransaction> transaction, bool confirmed,
                             std::function<void(Status)> done) = 0;

  // The newest applied version and its position. Empty: there is nothing to read yet. Any thread.
  virtual ReadVersion applied() const = 0;

  // For backups; any thread. kUnavailable: this member does not serve.
  virtual Result<AppliedState> applied_state() const = 0;
  // The first entries of [first, last], about max_bytes. `last` has been applied. Waits for the disk. kNotFound:
  // `first` is no longer in the log.
  virtual Result<std::vector<raft::LogEntry>> applied_entries(raft::LogIndex first, raft::LogIndex last,
                                                              uint64_t max_bytes) const = 0;
  // An erasure does not cut the log beyond this index of the leader's (MemberProfile::archived). Call periodically.
  virtual void set_archived(raft::LogIndex /*index*/) {}

  virtual void read(ReadRequest request, std::function<void(Result<ReadVersion>)> done) = 0;

  // See RunningWork. Returns nullopt while a handover holds such work back: ask again soon. Any thread.
  virtual std::optional<WorkTicket> issue_ticket(Work work) = 0;

  // Leader only: kNotLeader names the leader's Bolt address.
  virtual void autocommit(std::shared_ptr<ClientWrite> write, CommitCallback done) = 0;
  // Waits for no other member, so the transaction may be on a deposed leader. Its commit or confirm() finds that out.
  virtual void begin(std::vector<std::string> bookmarks,
                     std::function<void(Result<std::unique_ptr<ForkTransaction>>)> done) = 0;
  // Calls back when the version that the transaction reads is committed, and known to hold all commits that were
  // acknowledged before it began. The position is at least that version's. kLeadershipLost: its reads are void.
  virtual void confirm(const ForkTransaction& transaction, std::function<void(Result<Position>)> done) = 0;
  // For a client that has just made a linearizable read.
  virtual Result<std::shared_ptr<CommitPipeline>> begin_pipeline() = 0;
  // After a claim that is not firm: calls back when nobody is in the transaction's way,
  // with another one on the newest version, which shares its reservation and may take its place.
  virtual void renew(ForkTransaction& transaction,
                     std::function<void(Result<std::unique_ptr<ForkTransaction>>)> done) = 0;
  // again: the whole transaction, to be repeated when others have changed what it read; or null. It must fail if its
  // client would get a different result this time.
  virtual void commit(std::unique_ptr<ForkTransaction> transaction, std::shared_ptr<ClientWrite> again,
                      CommitCallback done) = 0;
  virtual std::vector<WriteWait> write_waits() const = 0;  // any thread

  // Calls back when this member has applied the end of background work that schema changes began (graph::schema_tasks).
  // kConstraintCreationFailed, kProcedureCallFailed: the work failed. kProcedureTimedOut. Not needed after a commit
  // that adds a constraint or a typed schema: such a commit returns only when the work is done.
  virtual void await_schema(std::vector<graph::SchemaTask> tasks, env::Duration timeout,
                            std::function<void(Status)> done) = 0;

  // Opens a connection to a member's `accept_client` on behalf of a client, "address:port". The handler's calls come
  // on `io`, after `done`. kUnavailable: there is no such member, or it does not answer.
  // With use_spare, the connection may have been opened earlier, so `done` does not prove that the member still
  // answers.
  virtual void reach_member(raft::MemberId id, std::string client, bool use_spare, env::TaskRunner& io,
                            std::shared_ptr<env::ConnectionHandler> handler,
                            std::function<void(Result<std::shared_ptr<env::Connection>>)> done) = 0;

  // Leader only; call back when applied.
  virtual void add_member(Member member, std::function<void(Status)> done) = 0;  // member.learner: never promoted
  // Refused, except with force, when too few of the remaining voters answer. Until the removal is proposed, an error
  // of `interruption` (may be null) calls it off.
  virtual void remove_member(raft::MemberId id, bool force, Requester::Interruption interruption,
                             std::function<void(Status)> done) = 0;
  // Records a member's new address: ip and ports.
  virtual void change_address(Member member, std::function<void(Status)> done) = 0;
  // Blocks or unblocks upgrades of the cluster's format (members/format.h).
  virtual void hold_format(bool held, std::function<void(Status)> done) = 0;
  // to: 0 for the best successor. Refused when `to` does not answer, or when running work does not end in time.
  virtual void transfer_leadership(raft::MemberId to, std::function<void(Status)> done) = 0;
  // Reports that this leader is impaired. It hands over to a responsive member, at most once a minute. Does nothing on
  // a non-leader. Any thread; never blocks.
  virtual void hand_over_because(std::string reason) = 0;

  // The first step of a planned stop: leaves the routing tables and hands over leadership, but goes on serving.
  virtual void leave(std::function<void()> done) = 0;
  virtual bool is_leaving() const = 0;
  // Stops cleanly: hands over leadership, makes a last checkpoint if that is quick, and writes the clean-stop marker.
  // Then destroy the replica.
  virtual void stop(std::function<void()> done) = 0;
};

}  // namespace graft::replication
