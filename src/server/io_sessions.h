#pragma once

// The sessions of one io role, and their periodic housekeeping.

#include <functional>
#include <memory>
#include <unordered_map>
#include <vector>

#include "server/session/session.h"

namespace graft::server {

// Call only on that io role, unless a method says otherwise.
class IoSessions {
 public:
  explicit IoSessions(SessionServices services) : services_(std::make_shared<SessionServices>(std::move(services))) {}

  const SessionServices& services() const { return *services_; }  // any thread
  env::TaskRunner& role() const { return services_->io; }         // any thread

  std::shared_ptr<Session> add(std::shared_ptr<env::Connection> connection, uint64_t number, bool forwarded);
  void remove(uint64_t number);
  std::shared_ptr<Session> find(uint64_t number) const;  // null if the session has ended

  // Call periodically. Sends keep-alives, and enforces time limits, changed passwords and stopped databases.
  void sweep();

  struct Holder {
    uint64_t number = 0, bytes = 0;
  };
  // The session with the most Session::reclaimable_bytes. The result's `bytes` is 0 if no session has any.
  Holder largest_holder(const Tenant* tenant) const;

  void follow_leader();  // see Session
  // Returns a step to repeat, which closes the present sessions as they cease to be busy. The step returns true once
  // each remaining session has been silent for `silence`, or waits for a change of members such as this removal.
  std::function<bool()> dismiss_present(env::Duration silence) const;

  // Closes the sessions that have no request or transaction in progress. Returns false if busy sessions remain.
  bool close_unless_busy();
  env::Duration longest_route_lifetime() const;  // see Session::route_lifetime
  void close_for_stop();
  void close_all();
  bool all_are_silent(env::Duration time) const;
  // For shutdown: rolls back transactions that have been idle for `time`, now and periodically from now on.
  void end_idle_work(env::Duration time);

 private:
  std::vector<std::shared_ptr<Session>> open() const;  // returns a copy, because closing a session modifies sessions_
  void check_logins(const std::vector<std::shared_ptr<Session>>& sessions) const;

  const std::shared_ptr<SessionServices> services_;  // sessions and their tasks may outlive this object
  std::unordered_map<uint64_t, std::weak_ptr<Session>> sessions_;
};

}  // namespace graft::server
