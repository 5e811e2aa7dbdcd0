#pragma once

// Lets a chosen first password replace the public one, until a client has logged in with the public one. The cluster
// records that state under kUnusedPasswordKey. Only the leader can change it, so any other member logs in there.

#include <atomic>
#include <memory>
#include <string>
#include <string_view>

#include "env/kept_secret.h"
#include "server/cluster/member_link.h"

namespace graft::server {

// The public methods are for any role. The work runs on the io role of `services`.
class FirstPassword : public std::enable_shared_from_this<FirstPassword> {
 public:
  // `password` is this member's first password, which may be the public one. `record` is a user record with its hash.
  FirstPassword(std::shared_ptr<const StatementServices> services, std::string_view password, std::string record);

  void start() { post_check(); }
  // While this holds, a login would be compared with a password that is about to end.
  bool is_being_replaced(const graph::GraphView& records) const;
  void note_public_login();

 private:
  bool has_choice() const { return !chosen_.view().empty(); }
  void post_check();
  void check();
  void act(const replication::ReadVersion& current);
  void ask_leader();
  void ended(const Status& outcome);

  const std::shared_ptr<const StatementServices> services_;
  const env::KeptSecret chosen_;  // empty if this member has none
  const std::string chosen_record_;
  std::atomic<bool> was_used_ = false, is_settled_ = false;
  // The password that was found unused; 0 before that. This member's own login at the leader then counts as a use, so
  // the replacement goes on regardless.
  std::atomic<uint64_t> unused_stamp_ = 0;
  bool is_busy_ = false;
  std::shared_ptr<MemberLink> link_;
};

}  // namespace graft::server
