#pragma once

// Idle, logged-in connections to the leader. Each HTTP request is a session of its own, and would otherwise pay four
// round trips for TCP, TLS, the member's greeting and the login. One pool for each io role.

#include <algorithm>
#include <deque>
#include <memory>
#include <string>

#include "raft/raft_node.h"
#include "server/bolt/remote_client.h"

namespace graft::server {

class LeaderPool {
 public:
  static constexpr env::Duration kKeptFor = std::chrono::seconds(30);
  static constexpr size_t kMaxIdle = 128;

  LeaderPool() = default;
  LeaderPool(const LeaderPool&) = delete;
  LeaderPool& operator=(const LeaderPool&) = delete;
  ~LeaderPool() { close_unused(env::Duration::max()); }

  // login: a digest of everything that the leader has checked for this connection.
  void put(raft::MemberId leader, std::string login, std::shared_ptr<RemoteBoltClient> remote, env::Duration now) {
    idle_.push_back({leader, std::move(login), std::move(remote), now});
    close_unused(now);
  }

  // Takes an idle connection for this leader and login out of the pool. Returns null if there is none.
  std::shared_ptr<RemoteBoltClient> acquire(raft::MemberId leader, const std::string& login) {
    const auto found = std::find_if(idle_.rbegin(), idle_.rend(), [&](const Idle& idle) {
      return idle.leader == leader && idle.login == login && idle.remote->is_idle();
    });
    if (found == idle_.rend()) return nullptr;
    std::shared_ptr<RemoteBoltClient> remote = std::move(found->remote);
    idle_.erase(std::prev(found.base()));
    return remote;
  }

  void close_unused(env::Duration now) {
    while (!idle_.empty() && (idle_.size() > kMaxIdle || now - idle_.front().since > kKeptFor)) {
      idle_.front().remote->hang_up();
      idle_.pop_front();
    }
  }

 private:
  struct Idle {
    raft::MemberId leader;
    std::string login;
    std::shared_ptr<RemoteBoltClient> remote;
    env::Duration since;
  };
  std::deque<Idle> idle_;  // oldest first
};

}  // namespace graft::server
