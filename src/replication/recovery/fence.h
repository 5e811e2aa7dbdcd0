#pragma once

#include <string>
#include <string_view>

#include "env/file.h"
#include "env/role_handle.h"
#include "replication/members/identity.h"
#include "replication/peers/peer_directory.h"

namespace graft::replication {

// Makes this member refuse writes once another member has proved its promotion (members/fence_certificate.h). The
// certificate is kept in the file `fenced`, and reaches the other members in pongs. An operator lifts the fence by
// removing the promoted member from this cluster, which is a replicated decision. Raft role.
class Fence {
 public:
  // Reads the file, so a fenced member takes no write after a restart. Any thread.
  Fence(const Identity& identity, const PeerDirectory& peers, StatusBoard& board, env::FileSystem& fs,
        const std::string& directory, env::RoleHandle background);

  void on_certificate(std::string_view certificate);  // from anybody; ignored unless a member has signed it
  void on_members_changed();

 private:
  void raise(raft::MemberId promoted, std::string_view certificate);
  void store();  // background role

  const Identity& identity_;
  const PeerDirectory& peers_;
  StatusBoard& board_;
  env::FileSystem& fs_;
  const std::string path_;
  const env::RoleHandle background_;
  raft::MemberId promoted_ = 0;  // 0: this member is not fenced
};

}  // namespace graft::replication
