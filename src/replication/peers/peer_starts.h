#pragma once

#include <functional>
#include <map>
#include <optional>
#include <string>

#include "env/file.h"
#include "env/role_handle.h"
#include "replication/members/known_starts.h"
#include "replication/peers/peer_reports.h"
#include "replication/peers/wire.h"

namespace graft::replication {

// Admits one process per peer (see KnownStarts), and remembers it across restarts. Raft role.
class PeerStarts {
 public:
  // path: of the file. failed: called on the raft role when the disk has failed; the node has to stop then.
  PeerStarts(raft::MemberId self, env::FileSystem& fs, std::string path, const PeerReports& reports,
             const env::Clock& clock, env::RoleHandle raft_role, env::RoleHandle background,
             std::function<void(Error)> failed)
      : self_(self),
        fs_(fs),
        path_(std::move(path)),
        reports_(reports),
        clock_(clock),
        role_(std::move(raft_role)),
        background_(std::move(background)),
        failed_(std::move(failed)) {}

  // Reads the file and keeps it updated. Call once the file is known to be this member's, not copied from another node.
  void use_file();

  // For PeerHandler::judge, on Raft connections. other: any other process connected as this member. Earlier versions
  // send no history and are not checked.
  std::optional<Refusal> judge(const Hello& hello, const std::optional<std::string>& other);

  // Whether a process other than this start is currently acting as the member. other: as above.
  bool another_answers(raft::MemberId id, const std::optional<std::string>& other) const;
  std::string describe_second_process(raft::MemberId id, const std::string& other) const;
  // Time since a process other than this start was last heard from, or admitted, as this member.
  env::Duration silence_before(raft::MemberId id, uint64_t start) const;
  // From now on only this start speaks for the member. done: on the raft role, when that is durable.
  void admit(raft::MemberId id, uint64_t start, std::function<void(Status)> done);

 private:
  void store(std::function<void(Status)> done);

  struct Admission {
    uint64_t start = 0;
    env::Duration at{0};
  };

  const raft::MemberId self_;
  env::FileSystem& fs_;
  const std::string path_;
  const PeerReports& reports_;
  const env::Clock& clock_;
  env::RoleHandle role_;
  env::RoleHandle background_;
  const std::function<void(Error)> failed_;
  bool writable_ = true;  // background role: after a failed sync nothing more is written
  KnownStarts known_;
  std::map<raft::MemberId, Admission> admissions_;
  bool uses_file_ = false;
};

}  // namespace graft::replication
