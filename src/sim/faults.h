#pragma once

#include "sim/cluster.h"

namespace graft::sim {

// Injects faults, with kinds and times drawn from the seed. Some runs see every kind, others a few kinds only and more
// often.
class FaultInjector {
 public:
  FaultInjector(SimCluster& cluster, uint64_t seed);

  void add_clock_jumps();  // before start(): beside the seed's faults, half as many jumps
  void start();
  // Ends all faults: heals the network, repairs the disks and restarts member machines.
  void stop();

 private:
  enum class Kind {
    kKill,
    kPowerLoss,
    kKillAtOperation,
    kCleanStop,
    kKillAll,
    kPartition,
    kIsolate,
    kOneWay,
    kReset,
    kSlowNetwork,
    kRefuse,
    kPause,
    kBlockedRole,
    kSlowDisk,
    kSyncFailure,
    kDiskFull,
    kClockJump,
    kTransfer,
    kAddMember,
    kRemoveMember,
    kBitRot,
    kLostFiles,
    kOldFiles,
    kCopiedMember,
    kMostPages,
    kKinds,
  };
  void next();
  void inject(Kind kind);
  void inject_crash(Kind kind, int i);
  void block_role(int i);
  void inject_network(Kind kind);
  void inject_disk(Kind kind, int i);
  void change_members(Kind kind);
  void damage_files(Kind kind, int i);
  void damage_most_pages(int keeper);
  void put_old_files_back(int i);
  void copy_member(int i);
  void add_member(int leader, int i);
  void nurse();  // starts machines that are down, after a while
  void heal_later();
  int any_up();
  int often_the_leader();
  int members_up();

  SimCluster& cluster_;
  SimRandom random_;
  std::vector<Kind> kinds_;  // drawn from, with repetition for weight
  Duration interval_;
  bool running_ = false;
};

}  // namespace graft::sim
