#pragma once

#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "env/random.h"
#include "env/role_handle.h"
#include "replication/commit/chain.h"
#include "replication/commit/lane.h"
#include "replication/consensus/membership_changes.h"
#include "replication/members/status_board.h"

namespace graft::replication {

bool has_users(const graph::GraphView& view);  // before the cluster is founded, only a seed can

// Publishes the cluster's records, as applied here, to the status board. A cluster's first leader writes them. Apply
// role.
class ClusterWatch {
 public:
  struct Options {
    Member self;                          // as configured
    bool knows_ip = false;                // false: listens on all addresses, and its advertised address is unknown
    Founders founders;                    // including this member
    std::string default_password_record;  // value of kDefaultUserKey
    bool default_password_is_public = false;
    FormatVersion newest_format = kNewestFormat;
  };
  ClusterWatch(Options options, Chain& chain, Lane& lane, StatusBoard& board, MembershipChanges& changes,
               env::Random& random, env::RoleHandle apply_role)
      : options_(std::move(options)),
        chain_(chain),
        lane_(lane),
        board_(board),
        changes_(changes),
        random_(random),
        role_(std::move(apply_role)) {}

  // Returns true if the records changed. May also be called before the apply role has any work.
  bool refresh(const AppliedPoint& point);
  // This member leads in a new term, and the lane may run.
  void on_leadership();

 private:
  void found_cluster();
  // The recorded member, with this member's configured address substituted.
  Member configured(const Member& recorded) const;
  std::string address_remark(const std::vector<Member>& members) const;

  const Options options_;
  Chain& chain_;
  Lane& lane_;
  StatusBoard& board_;
  MembershipChanges& changes_;
  env::Random& random_;
  env::RoleHandle role_;
  std::optional<Sum128> last_sum_;  // of the system records
  std::string remark_;              // how the configuration and the cluster's record of this member differ
};

}  // namespace graft::replication
