#pragma once

#include <optional>
#include <set>
#include <string>

#include "replication/consensus/leadership_transfer.h"
#include "replication/disk/disk_room.h"
#include "replication/disk/room_report.h"
#include "replication/disk/write_admission.h"

namespace graft::replication {

// Handles low disk space on any member. Followers report it to the leader. The leader refuses client writes that a
// majority could not store, sends no entries to members low on space if the others suffice, and hands over leadership
// when low on space itself. Raft role.
class RoomWatch {
 public:
  struct Options {
    raft::MemberId self = 0;
    std::string directory;  // for messages
  };
  RoomWatch(Options options, DiskRoom& room, WriteAdmission& admission, RaftDriver& driver, Chain& chain, Lane& lane,
            StatusBoard& board, LeadershipTransfer& transfer, const PeerTransport& transport,
            const PeerDirectory& directory, const env::Clock& clock, env::RoleHandle raft_role)
      : options_(std::move(options)),
        room_(room),
        admission_(admission),
        driver_(driver),
        chain_(chain),
        lane_(lane),
        board_(board),
        transfer_(transfer),
        transport_(transport),
        directory_(directory),
        clock_(clock),
        role_(std::move(raft_role)) {}

  void on_tick(const raft::RaftStatus& status);
  // A member has reported low disk space to this leader.
  void note_shortage(raft::MemberId id, std::string why);

 private:
  std::optional<std::string> lead(const std::optional<std::string>& shortage, env::Duration now);
  void answer_stuck_writes(const std::optional<std::string>& refusal, env::Duration now);
  void report_disk(const std::optional<std::string>& shortage);
  void hold_back(const raft::RaftStatus& status, bool possible);

  const Options options_;
  DiskRoom& room_;
  WriteAdmission& admission_;
  RaftDriver& driver_;
  Chain& chain_;
  Lane& lane_;
  StatusBoard& board_;
  LeadershipTransfer& transfer_;
  const PeerTransport& transport_;
  const PeerDirectory& directory_;
  const env::Clock& clock_;
  env::RoleHandle role_;
  std::set<raft::MemberId> held_back_;  // no entries are sent to them
  std::optional<env::Duration> short_since_;
  std::optional<env::Duration> stuck_since_;  // no majority has had space since then
  env::Duration told_at_{0};
};

}  // namespace graft::replication
