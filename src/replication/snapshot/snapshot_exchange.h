#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/mutex.h"
#include "replication/commit/chain.h"
#include "replication/disk/disk_room.h"
#include "replication/disk/room_report.h"
#include "replication/peers/peer_directory.h"
#include "replication/snapshot/snapshot_patience.h"
#include "replication/snapshot/snapshot_transfer.h"

namespace graft::replication {

// The user of the store that a snapshot replaces. Raft role.
class SnapshotHost {
 public:
  virtual ~SnapshotHost() = default;
  // Commits and applies nothing more to the old store. False: the snapshot is not needed any more.
  virtual bool suspend_for_snapshot(const storage::CheckpointMeta& snapshot) = 0;
  // Resumes with the snapshot, which is now the current store. done: on the raft role; an error stops the node.
  virtual void install_snapshot(std::shared_ptr<storage::Store> store, std::function<void(Status)> done) = 0;
  // Neither store is usable.
  virtual void on_snapshot_failed(Error error) = 0;
};

// Sends and receives snapshots, for members that are joining, far behind or healing. Raft role unless noted.
class SnapshotExchange {
 public:
  // A snapshot that this member has received is in use.
  using Installed = std::function<void(raft::MemberId from, raft::LogIndex index, env::Duration took)>;
  struct Options {
    uint64_t bytes_per_second = 0;
    uint64_t first_id = 0;  // random: ids must differ from those of earlier starts
    std::shared_ptr<MemberMetrics> metrics;
    Installed installed;
  };
  // finished: called when an offer ends; ok: the receiver has installed it.
  SnapshotExchange(Options options, env::FileSystem& fs, DiskRoom& room, const PeerDirectory& directory,
                   PeerTransport& transport, env::Clock& clock, env::RoleHandle raft_role, env::RoleHandle background,
                   std::function<void(raft::MemberId to, bool ok)> finished);

  // Sets the destination for received snapshots. Call once the data directory's store is usable.
  void receive_into(StoreGenerations& stores, storage::StoreOptions options);

  // ---- sending
  // Returns nullopt if no snapshot can be offered now; Raft asks again. See raft::LogReader::snapshot.
  std::optional<raft::SnapshotDescriptor> offer(raft::MemberId to, raft::LogIndex at_least, const Chain& chain);
  void withdraw(raft::MemberId to) { sender_->withdraw(to); }
  void serve(const Hello& hello, std::shared_ptr<FrameChannel> channel) { sender_->serve(hello, std::move(channel)); }
  raft::LogIndex lowest_index() const { return sender_->lowest_index(); }  // see SnapshotSender
  // The receiver lacks disk space for the offered snapshot, or has enough again.
  void note_no_room(raft::MemberId receiver, const std::string& why);
  void prolong(raft::MemberId receiver) { sender_->prolong(receiver); }
  void note_room(raft::MemberId receiver) { patience_.forget(receiver); }

  // ---- receiving
  bool receiving() const { return receiver_ != nullptr && receiver_->active(); }
  // Like receiving(), but abandons a snapshot whose sender has been silent for several seconds.
  bool still_receiving();
  // Takes the snapshot that `from` offers and hands it to the host. Does nothing while another one is being received,
  // unless that one's sender is silent. Returns why there is no room for it, if there is none.
  std::optional<std::string> receive(const Member& from, const raft::SnapshotDescriptor& descriptor,
                                     SnapshotHost& host);
  // Asks the leader not to offer the snapshot again until there is room.
  void decline(raft::MemberId leader, const std::string& why) { tell(leader, {RoomReport::Kind::kNoSnapshot, why}); }
  // Tells the leader when there is room for the snapshot that was declined.
  void on_tick(const raft::RaftStatus& status);

  // ---- stores replaced by snapshots that still have readers
  void retire(std::shared_ptr<storage::Store> store);            // any role
  std::vector<std::shared_ptr<storage::Store>> retired() const;  // any role
  void release_retired();
  // Waits until no replaced store can be read, and then removes the files of such stores and of abandoned snapshots.
  // Any role; calls back on the background role.
  void remove_former_stores(std::function<void(Status)> done);

  void stop();  // stops sending and receiving, without callbacks

 private:
  void received(ReceivedSnapshot snapshot, SnapshotHost& host, std::function<void()> done);
  // Why there is no room for a snapshot; traced once.
  std::optional<std::string> lack_of_room(const raft::SnapshotDescriptor& descriptor);
  void tell(raft::MemberId leader, const RoomReport& report) const;

  const std::shared_ptr<MemberMetrics> metrics_;
  const Installed installed_;
  env::FileSystem& fs_;
  DiskRoom& room_;
  const PeerDirectory& directory_;
  PeerTransport& transport_;
  env::Clock& clock_;
  env::RoleHandle role_;
  env::RoleHandle background_;
  const std::shared_ptr<SnapshotSender> sender_;
  std::shared_ptr<SnapshotReceiver> receiver_;
  StoreGenerations* stores_ = nullptr;
  bool stopped_ = false;
  SnapshotPatience patience_;
  std::optional<uint64_t> declined_bytes_;  // of a snapshot that this member has no room for

  mutable Mutex mutex_;
  std::vector<std::shared_ptr<storage::Store>> retired_ ABSL_GUARDED_BY(mutex_);
  bool files_left_ ABSL_GUARDED_BY(mutex_) = false;  // of stores that nobody reads, and of transfers
};

}  // namespace graft::replication
