#pragma once

#include <string>
#include <string_view>

#include "env/file.h"
#include "env/role_handle.h"
#include "replication/members/identity.h"
#include "replication/peers/peer_directory.h"

namespace graft::replication {

// Makes this member refuse routing and the access mode WRITE once another member has proved its promotion
// (members/fence_certificate.h). The certificate is kept in the file `fenced`, and reaches the other members in pongs.
// An operator lifts the fence by removing the promoted member from this cluster, which is a replicated decision. Raft
// role.
class Fence {
 public:
  // Reads the file, so a fenced member takes no write after a restart. Any thread.
  Fence(const Identity& identity, const PeerDirectory& peers, StatusBoard& board, env::FileSystem& fs,
        const std::string& directory, env::RoleHandle background);

  void on_certificate(std::string_view certificate);  // from anybody; ignored unless a member has signed it
  void on_members_changed();
  std::string certificate() const;  // empty: this member is not fenced. Any thread
  // Replaces the reason for the promoted member's absence, since following the usual advice would lift the fence.
  std::string explain_absence(raft::MemberId id, const std::string& reason) const;
  // The content of kLateFenceFile, by which this member fences its former cluster. Empty if there is no such file.
  const std::string& late_offer() const { return late_offer_; }

 private:
  void raise(raft::MemberId promoted, std::string_view certificate);
  void set_certificate(std::string_view certificate);
  void store();  // background role

  const Identity& identity_;
  const PeerDirectory& peers_;
  StatusBoard& board_;
  env::FileSystem& fs_;
  const std::string path_;
  const env::RoleHandle background_;
  raft::MemberId promoted_ = 0;  // 0: this member is not fenced
  std::string late_offer_;
  mutable Mutex mutex_;
  std::string certificate_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace graft::replication
