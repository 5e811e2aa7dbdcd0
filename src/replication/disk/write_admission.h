#pragma once

// Decides whether the cluster can take clients' writes: a majority of the voters needs free disk space. Raft role.

#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "env/clock.h"
#include "raft/raft_node.h"

namespace graft::replication {

class WriteAdmission {
 public:
  static constexpr env::Duration kSayAgain =
      std::chrono::seconds(1);  // how often a member low on space reports to the leader
  static constexpr env::Duration kBelieved = std::chrono::seconds(4);

  void note_shortage(raft::MemberId id, std::string why, env::Duration now) { short_[id] = {now, std::move(why)}; }
  bool is_short(raft::MemberId id, env::Duration now) const;

  // On the leader. answers: whether a voter can be reached. own: why the leader itself is short of space. Returns why
  // clients' writes are refused, if they are.
  std::optional<std::string> refusal(const std::vector<raft::MemberId>& voters,
                                     const std::function<bool(raft::MemberId)>& answers,
                                     const std::optional<std::string>& own, env::Duration now) const;

 private:
  struct Report {
    env::Duration at{0};
    std::string why;
  };
  std::map<raft::MemberId, Report> short_;
};

}  // namespace graft::replication
