#include "server/bolt_server.h"

#include "base/error_detail.h"
#include "cypher/runtime/spill_space.h"
#include "env/trace.h"
#include "server/admin/erasure_procedures.h"
#include "server/statement/projection_sweep.h"

namespace graft::server {
namespace {

constexpr env::Duration kSweepInterval = std::chrono::milliseconds(500);
constexpr env::Duration kDrainInterval = std::chrono::milliseconds(10);
// Ending a statement with less than this part of the process's memory would not help.
constexpr uint64_t kWorthEndingParts = 64;

void poll_until(IoSessions& group, const std::function<bool()>& holds, env::Duration deadline,
                const std::function<void()>& done) {
  if (holds() || group.services().clock.monotonic() >= deadline) return done();
  group.role().post_after(kDrainInterval, [=, &group] { poll_until(group, holds, deadline, done); });
}

}  // namespace

Result<std::unique_ptr<BoltServer>> BoltServer::start(std::vector<SessionServices> services, env::Transport& transport,
                                                      const env::Address& address, const env::TlsFiles* tls) {
  std::unique_ptr<BoltServer> server(new BoltServer());
  BoltServer* const self = server.get();
  std::vector<env::Transport::Accept> accepts;
  for (SessionServices& of_role : services) {
    of_role.leader_pool = std::make_shared<LeaderPool>();
    of_role.on_logged_in = [self](uint64_t number) { self->forget_stranger(number); };
    of_role.on_closed = [self, index = accepts.size()](uint64_t number) {
      self->groups_[index].remove(number);
      self->forget_stranger(number);
      --self->connections_;
    };
    IoSessions& group = self->groups_.emplace_back(std::move(of_role));
    accepts.emplace_back([self, &group](std::shared_ptr<env::Connection> connection) {
      return self->accept_into(group, std::move(connection), false);
    });
  }
  GRAFT_TRY_ASSIGN(self->listener_, transport.listen_spread(address, tls, std::move(accepts)));
  for (IoSessions& group : self->groups_) self->sweep_later(group);
  env::trace(env::TraceLevel::kInfo, "bolt", "listening on {}{}", self->listener_->address().to_string(),
             tls == nullptr  ? ""
             : tls->required ? " (TLS only)"
                             : " (TLS offered)");
  return server;
}

BoltServer::~BoltServer() {
  services().past->close();
  for (IoSessions& group : groups_) group.close_all();
}

// ---- new connections ----

std::shared_ptr<env::ConnectionHandler> BoltServer::accept(std::shared_ptr<env::Connection> connection,
                                                           bool forwarded) {
  return accept_into(groups_.front(), std::move(connection), forwarded);
}

std::shared_ptr<env::ConnectionHandler> BoltServer::accept_into(IoSessions& group,
                                                                std::shared_ptr<env::Connection> connection,
                                                                bool forwarded) {
  const uint64_t number = next_number_++;
  std::shared_ptr<Session> session = group.add(std::move(connection), number, forwarded);
  ++connections_;
  note_stranger(group, number);
  return session;
}

// Beyond the limit, the oldest one makes room.
void BoltServer::note_stranger(IoSessions& group, uint64_t number) {
  std::pair<uint64_t, IoSessions*> oldest;
  {
    MutexLock lock(mutex_);
    strangers_.emplace(number, &group);
    if (strangers_.size() <= services().max_unauthenticated) return;
    oldest = *strangers_.begin();
    strangers_.erase(strangers_.begin());
  }
  oldest.second->role().post([oldest] {
    const std::shared_ptr<Session> session = oldest.second->find(oldest.first);
    if (session != nullptr && session->is_stranger()) session->close();
  });
}

void BoltServer::forget_stranger(uint64_t number) {
  MutexLock lock(mutex_);
  strangers_.erase(number);
}

// ---- periodic work ----

void BoltServer::sweep_later(IoSessions& group) {
  group.role().post_after(kSweepInterval, [this, &group] {
    group.sweep();
    if (&group == &groups_.front()) sweep_shared();
    sweep_later(group);
  });
}

void BoltServer::sweep_shared() {
  const SharedServices& shared = services();
  // The transactions are listed first, so that the version is no older than any of them.
  const auto running = shared.transactions->all();
  if (const replication::ReadVersion applied = shared.replica.applied(); applied.version && !running.empty()) {
    const graph::GraphView newest(applied.version);
    for (const auto& transaction : running) transaction->check_database(newest, shared.clock.monotonic());
  }
  sweep_projections(shared);
  forget_erased_statements(shared, &seen_erasures_);
  shared.copies->sweep(shared);
  if (shared.spill != nullptr && shared.spill->used_bytes() != 0)
    shared.worker.post([spill = shared.spill] { spill->measure_disk(); });
  const std::vector<const Tenant*> causes = shared.tenants->causes_of_refusals();
  if (auto unused = shared.past->take_unused(causes.empty() ? shared.clock.monotonic() : env::Duration::max());
      !unused.empty())
    shared.worker.post([unused = std::move(unused)] {});
  for (const Tenant* tenant : causes) end_largest(tenant, 0, nullptr, {});
  // The gentler steps have had their time since the last sweep.
  const bool beyond = shared.process_memory != nullptr && shared.process_memory->is_full();
  if (std::exchange(was_beyond_memory_, beyond) && beyond)
    end_largest(nullptr, 0, nullptr, {.bytes = shared.process_memory->limit() / kWorthEndingParts});
}

// The session with the most Session::reclaimable_bytes has to give them back. The search passes from role to role.
// `largest` is that of the groups before `next`, and belongs to `holder`.
void BoltServer::end_largest(const Tenant* tenant, size_t next, IoSessions* holder, IoSessions::Holder largest) {
  if (next < groups_.size()) {
    return groups_[next].role().post([this, tenant, next, holder, largest] {
      const IoSessions::Holder own = groups_[next].largest_holder(tenant);
      if (own.bytes > largest.bytes) return end_largest(tenant, next + 1, &groups_[next], own);
      end_largest(tenant, next + 1, holder, largest);
    });
  }
  if (holder == nullptr) return;
  holder->role().post([tenant, holder, number = largest.number] {
    const std::shared_ptr<Session> session = holder->find(number);
    const env::Duration now = holder->services().clock.monotonic();
    if (session == nullptr || session->reclaimable_bytes(now, tenant) == 0) return;  // it has moved on
    session->end_work(tenant == nullptr
                          ? cypher::ended_for_memory()
                          : Error{ErrorCode::kOutOfMemory,
                                  "The transaction held much memory while it was idle, and others had none left "
                                  "(total_query_memory_mb, or the database's option totalQueryMemory).",
                                  ErrorDetail::kInterrupted});
  });
}

// ---- the end ----

// Each group calls the result once.
std::function<void()> BoltServer::when_all_groups_done(std::function<void()> done) {
  return
      [&first = services().io, left = std::make_shared<std::atomic<size_t>>(groups_.size()), done = std::move(done)] {
        if (--*left == 0) first.post(done);
      };
}

void BoltServer::await_expired_routes(std::function<void()> done) {
  const std::function<void()> expired = when_all_groups_done(std::move(done));
  for (IoSessions& group : groups_)
    group.role().post([&group, expired] { group.role().post_after(group.longest_route_lifetime(), expired); });
}

void BoltServer::dismiss_clients(env::Duration deadline, std::function<void()> done) {
  const std::function<void()> dismissed = when_all_groups_done(std::move(done));
  for (IoSessions& group : groups_) {
    group.role().post([&group, deadline, dismissed] {
      poll_until(group, group.dismiss_present(replication::kLongestSilenceAtStop), deadline, dismissed);
    });
  }
}

void BoltServer::follow_leader() {
  for (IoSessions& group : groups_) group.role().post([&group] { group.follow_leader(); });
}

void BoltServer::end_idle_work_after(env::Duration time) {
  for (IoSessions& group : groups_) group.role().post_after(time, [&group, time] { group.end_idle_work(time); });
}

void BoltServer::drain(env::Duration idle_timeout, env::Duration timeout, std::function<void()> done) {
  GRAFT_CHECK(services().io.is_current());
  listener_.reset();
  const env::Duration now = services().clock.monotonic();
  const DrainLimits limits{idle_timeout, now + idle_timeout, now + timeout};
  const std::function<void()> drained = when_all_groups_done(std::move(done));
  for (IoSessions& group : groups_)
    group.role().post([this, &group, limits, drained] { drain_group(group, limits, drained); });
}

void BoltServer::drain_group(IoSessions& group, DrainLimits limits, const std::function<void()>& done) {
  const env::Duration now = services().clock.monotonic();
  if (group.close_unless_busy() || now >= limits.deadline) return done();
  if (now >= limits.idle_deadline && group.all_are_silent(limits.idle_timeout)) return done();
  group.role().post_after(kDrainInterval, [this, &group, limits, done] { drain_group(group, limits, done); });
}

void BoltServer::stop(std::function<void()> done) {
  GRAFT_CHECK(services().io.is_current());
  listener_.reset();
  services().past->close();
  const std::function<void()> closed = when_all_groups_done(std::move(done));
  for (IoSessions& group : groups_) {
    group.role().post([&group, closed] {
      group.close_for_stop();
      closed();
    });
  }
}

}  // namespace graft::server
