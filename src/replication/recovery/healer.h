#pragma once

#include <memory>
#include <string>
#include <utility>

#include "env/role_handle.h"
#include "replication/recovery/member_files.h"
#include "replication/snapshot/snapshot_exchange.h"

namespace graft::replication {

class HealerHost {  // called on the raft role, once
 public:
  virtual ~HealerHost() = default;
  virtual void on_healed() = 0;  // the files are intact
  virtual void on_heal_failed(const std::string& reason) = 0;
};

// Installs the leader's snapshot on a member that has lost its log, and begins a new log after it. Raft role.
class Healer final : public SnapshotHost {
 public:
  Healer(MemberFiles& files, DiskRoom& room, HealerHost& host, env::RoleHandle raft_role, env::RoleHandle log_role)
      : files_(files), room_(room), host_(host), role_(std::move(raft_role)), log_role_(std::move(log_role)) {}

 private:
  bool suspend_for_snapshot(const storage::CheckpointMeta&) override { return true; }
  void install_snapshot(std::shared_ptr<storage::Store> store, std::function<void(Status)> done) override;
  void on_snapshot_failed(Error error) override;

  MemberFiles& files_;
  DiskRoom& room_;
  HealerHost& host_;
  env::RoleHandle role_;
  env::RoleHandle log_role_;
};

}  // namespace graft::replication
