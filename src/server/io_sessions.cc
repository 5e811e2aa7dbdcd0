#include "server/io_sessions.h"

#include <algorithm>
#include "base/error_detail.h"
#include "graph/access/access_records.h"
#include "server/auth/users.h"

namespace graft::server {

std::shared_ptr<Session> IoSessions::add(std::shared_ptr<env::Connection> connection, uint64_t number, bool forwarded) {
  GRAFT_CHECK(role().is_current());
  auto session = std::make_shared<Session>(services_, std::move(connection), number, forwarded);
  sessions_.emplace(number, session);
  return session;
}

void IoSessions::remove(uint64_t number) {
  GRAFT_CHECK(role().is_current());
  sessions_.erase(number);
}

std::shared_ptr<Session> IoSessions::find(uint64_t number) const {
  GRAFT_CHECK(role().is_current());
  const auto found = sessions_.find(number);
  return found == sessions_.end() ? nullptr : found->second.lock();
}

std::vector<std::shared_ptr<Session>> IoSessions::open() const {
  GRAFT_CHECK(role().is_current());
  std::vector<std::shared_ptr<Session>> all;
  for (const auto& [number, session] : sessions_) {
    if (auto alive = session.lock()) all.push_back(std::move(alive));
  }
  return all;
}

void IoSessions::sweep() {
  services_->leader_pool->close_unused(services_->clock.monotonic());
  const std::vector<std::shared_ptr<Session>> sessions = open();
  if (sessions.empty()) return;
  const env::Duration now = services_->clock.monotonic();
  for (const auto& session : sessions) session->sweep(now);
  check_logins(sessions);
}

void IoSessions::check_logins(const std::vector<std::shared_ptr<Session>>& sessions) const {
  const replication::ReadVersion applied = services_->replica.applied();
  if (!applied.version) return;
  const graph::GraphView newest(applied.version);
  std::unordered_map<std::string, uint64_t> stamps;  // many sessions have the same user
  const auto stamp_of = [&](const std::string& user) {
    const auto [found, added] = stamps.try_emplace(user);
    if (added) found->second = password_stamp(newest.system_record(graph::user_key(user)));
    return found->second;
  };
  for (const auto& session : sessions) session->check_login(stamp_of);
}

IoSessions::Holder IoSessions::largest_holder(const Tenant* tenant) const {
  GRAFT_CHECK(role().is_current());
  const env::Duration now = services_->clock.monotonic();
  Holder largest;
  for (const auto& [number, session] : sessions_) {
    const std::shared_ptr<Session> alive = session.lock();
    const uint64_t bytes = alive == nullptr ? 0 : alive->reclaimable_bytes(now, tenant);
    if (bytes > largest.bytes) largest = {number, bytes};
  }
  return largest;
}

env::Duration IoSessions::longest_route_lifetime() const {
  env::Duration longest(0);
  for (const auto& session : open()) longest = std::max(longest, session->route_lifetime());
  return longest;
}

bool IoSessions::all_are_silent(env::Duration time) const {
  return std::ranges::all_of(open(), [&](const auto& session) { return session->is_silent_for(time); });
}

void IoSessions::end_idle_work(env::Duration time) {
  for (const auto& session : open()) {
    if (!session->is_silent_for(time)) continue;
    session->end_work({ErrorCode::kUnavailable, "The transaction was idle while this member was stopping.",
                       ErrorDetail::kInterrupted});
  }
  role().post_after(time / 10, [this, time] { end_idle_work(time); });
}

void IoSessions::follow_leader() {
  for (const auto& session : open()) session->follow_leader();
}

std::function<bool()> IoSessions::dismiss_present(env::Duration silence) const {
  const std::vector<std::shared_ptr<Session>> sessions = open();
  return [present = std::vector<std::weak_ptr<Session>>(sessions.begin(), sessions.end()), silence]() mutable {
    std::erase_if(present, [silence](const std::weak_ptr<Session>& weak) {
      const std::shared_ptr<Session> session = weak.lock();
      if (session == nullptr || session->awaits_member_change()) return true;
      if (session->is_busy()) return session->is_silent_for(silence);
      session->close_as_member();
      return true;
    });
    return present.empty();
  };
}

bool IoSessions::close_unless_busy() {
  bool all = true;
  for (const auto& session : open()) {
    if (session->is_busy()) all = false;
    else session->close_as_member();
  }
  return all;
}

void IoSessions::close_for_stop() {
  for (const auto& session : open()) session->close_as_member();
  close_all();
}

void IoSessions::close_all() {
  for (const auto& session : open()) session->close();
  sessions_.clear();
  services_->leader_pool->close_unused(env::Duration::max());
}

}  // namespace graft::server
