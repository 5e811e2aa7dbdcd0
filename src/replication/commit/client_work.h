#pragma once

#include <atomic>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "env/role_handle.h"
#include "raft/log_file.h"
#include "replication/commit/applied_waiters.h"
#include "replication/commit/flow_control.h"
#include "replication/commit/lane.h"
#include "replication/commit/lane_jobs.h"
#include "replication/commit/pressure/write_prefetch.h"
#include "replication/commit/requests.h"
#include "replication/commit/schema_builder.h"
#include "replication/commit/stepped/stepped_commit.h"
#include "replication/commit/write_route.h"
#include "replication/disk/disk_room.h"

namespace graft::replication {

// Implements Replica's client reads and writes. Any role.
class ClientWork {
 public:
  struct Limits {
    uint64_t large_bytes = 0;  // see large_commit.h
    uint64_t huge_bytes = 0;   // see shadow_commit.h
  };
  using TransactionCallback = std::function<void(Result<std::unique_ptr<ForkTransaction>>)>;

  ClientWork(Limits limits, const StatusBoard& board, const DiskRoom& room, Chain& chain, Lane& lane,
             AppliedWaiters& waiters, SchemaBuilder& schema_builder, Consensus& consensus, FlowControl& flow,
             const WritePrefetch& prefetch, const raft::LogFile& log, const env::Clock& clock, env::RoleHandle worker,
             prometheus::Registry& metrics);

  void set_commit_hook(std::shared_ptr<CommitHook> hook) { hook_ = std::move(hook); }  // before the first write

  ReadVersion applied() const;
  bool leads_alone() const { return consensus_.leads_alone(); }
  void read(ReadRequest request, std::function<void(Result<ReadVersion>)> done);
  void autocommit(std::shared_ptr<ClientWrite> write, CommitCallback done);
  void begin(std::vector<std::string> bookmarks, TransactionCallback done);
  void confirm(const ForkTransaction& transaction, std::function<void(Result<Position>)> done);
  // owner: keeps this object alive.
  Result<std::shared_ptr<CommitPipeline>> begin_pipeline(std::weak_ptr<void> owner);
  void renew(ForkTransaction& transaction, TransactionCallback done);
  void commit(std::unique_ptr<ForkTransaction> transaction, std::shared_ptr<ClientWrite> again, CommitCallback done);
  void erase_deleted(std::unique_ptr<ForkTransaction> transaction, bool confirmed, std::function<void(Status)> done);
  std::vector<WriteWait> write_waits() const { return reservations_->waits(); }
  void await_schema(std::vector<graph::SchemaTask> tasks, env::Duration timeout, std::function<void(Status)> done);

  // Called on becoming leader: drops the parts and shadows of transactions left unfinished in earlier terms.
  void drop_unfinished(const AppliedPoint& point, raft::Term term);

 private:
  class RoutedWrite;
  class Pipeline;
  Position position_at(raft::LogIndex index) const;
  ReadVersion version_of(const AppliedPoint& point) const;
  void wait_applied(raft::LogIndex index, env::Duration deadline, bool for_bookmark,
                    std::function<void(Result<ReadVersion>)> done);
  Result<std::unique_ptr<ForkTransaction>> fork_transaction(Chain::Standing now, graph::DatabaseNo database,
                                                            std::shared_ptr<Reservation> reservation = nullptr);
  void await_leaders_version(std::vector<std::string> bookmarks, std::function<void(Result<ReadVersion>)> done);
  void await_turn(Reservation& reservation, std::function<void(Status)> done);
  SteppedCommit::Dependencies for_steps();

  const Limits limits_;
  const StatusBoard& board_;
  const DiskRoom& room_;
  Chain& chain_;
  Lane& lane_;
  AppliedWaiters& waiters_;
  SchemaBuilder& schema_builder_;
  Consensus& consensus_;
  FlowControl& flow_;
  const WritePrefetch& prefetch_;
  const raft::LogFile& log_;
  const env::Clock& clock_;
  env::RoleHandle worker_;
  std::shared_ptr<CommitHook> hook_;
  RouteCounters routes_;
  const std::shared_ptr<Reservations> reservations_;
  std::atomic<uint64_t> large_commits_{0};
};

}  // namespace graft::replication
