#include "server/bolt_server.h"

#include <deque>

#include "env/trace.h"
#include "graph/access/access_records.h"
#include "server/auth/users.h"
#include "server/session/projection_sweep.h"

namespace graft::server {
namespace {

constexpr env::Duration kSweepInterval = std::chrono::milliseconds(500);
constexpr env::Duration kDrainInterval = std::chrono::milliseconds(10);
constexpr env::Duration kIdleUnderPressure = std::chrono::seconds(1);

}  // namespace

struct BoltServer::Shared : std::enable_shared_from_this<Shared> {
  explicit Shared(SessionServices s) : services(std::move(s)) {}

  SessionServices services;
  std::unique_ptr<env::Listener> listener;
  // Io role only.
  std::unordered_map<uint64_t, std::weak_ptr<Session>> sessions;
  std::deque<std::weak_ptr<Session>> strangers;  // oldest first; some have logged in or ended since
  uint64_t next_number = 1;
  uint64_t refusals = 0;  // refused memory requests as of the last sweep
  bool stopped = false;

  std::shared_ptr<env::ConnectionHandler> accept(std::shared_ptr<env::Connection> connection, bool forwarded = false) {
    GRAFT_CHECK(services.io.is_current());
    const uint64_t number = next_number++;
    auto session = std::make_shared<Session>(std::shared_ptr<SessionServices>(shared_from_this(), &services),
                                             std::move(connection), number, forwarded);
    sessions.emplace(number, session);
    strangers.push_back(session);
    if (strangers.size() > services.max_unauthenticated) make_room_for_strangers();
    return session;
  }

  void make_room_for_strangers() {
    std::erase_if(strangers, [](const std::weak_ptr<Session>& stranger) {
      const std::shared_ptr<Session> session = stranger.lock();
      return session == nullptr || !session->is_stranger();
    });
    if (strangers.size() <= services.max_unauthenticated) return;
    const std::shared_ptr<Session> oldest = strangers.front().lock();
    strangers.pop_front();
    if (oldest != nullptr) oldest->close();
  }

  void sweep_later() {
    services.io.post_after(kSweepInterval, [self = shared_from_this()] {
      if (self->stopped) return;
      self->sweep();
      self->sweep_later();
    });
  }

  void sweep() {
    GRAFT_CHECK(services.io.is_current());
    const env::Duration now = services.clock.monotonic();
    std::vector<std::shared_ptr<Session>> open;  // closing one changes the map
    for (const auto& [number, session] : sessions) {
      if (auto alive = session.lock()) open.push_back(std::move(alive));
    }
    for (const auto& session : open) session->sweep(now);
    check_logins(open);
    sweep_projections(services);
    const cypher::MemoryPool* memory = services.limits.memory_pool;
    const bool short_of_memory = memory != nullptr && memory->refusals() != refusals;
    if (auto unused = services.past->take_unused(short_of_memory ? env::Duration::max() : now); !unused.empty())
      services.worker.post([unused = std::move(unused)] {});
    if (!short_of_memory) return;
    refusals = memory->refusals();
    end_largest_idle(open, now);
  }

  void check_logins(const std::vector<std::shared_ptr<Session>>& open) const {
    const replication::ReadVersion applied = services.replica.applied();
    if (!applied.version) return;
    const graph::GraphView newest(applied.version);
    std::unordered_map<std::string, uint64_t> stamps;  // many sessions have the same user
    const auto stamp_of = [&](const std::string& user) {
      const auto [found, added] = stamps.try_emplace(user);
      if (added) found->second = password_stamp(newest.system_record(graph::user_key(user)));
      return found->second;
    };
    for (const auto& session : open) {
      session->check_login(stamp_of);
      session->check_database(newest);
    }
  }

  // A statement was refused memory: the idle session that holds most of it has to give it back.
  static void end_largest_idle(const std::vector<std::shared_ptr<Session>>& open, env::Duration now) {
    std::shared_ptr<Session> largest;
    uint64_t most = 0;
    for (const auto& session : open) {
      if (const uint64_t bytes = session->bytes_held_idle(now, kIdleUnderPressure); bytes > most) {
        most = bytes;
        largest = session;
      }
    }
    if (largest == nullptr) return;
    largest->end_work(
        {ErrorCode::kOutOfMemory,
         "The transaction was rolled back: it held much memory while it was idle, and others had none left "
         "(total_query_memory_mb). Try again."});
  }

  void drain(env::Duration deadline, const std::function<void()>& done) {
    GRAFT_CHECK(services.io.is_current());
    listener.reset();
    bool busy = false;
    for (const auto& [number, session] : std::unordered_map(sessions)) {  // closing one changes the map
      const std::shared_ptr<Session> alive = session.lock();
      if (alive == nullptr) continue;
      busy |= alive->is_busy();
      if (!alive->is_busy()) alive->close();
    }
    if (!busy || services.clock.monotonic() >= deadline) return done();
    services.io.post_after(kDrainInterval, [this, deadline, done] { drain(deadline, done); });
  }

  void stop() {
    stopped = true;
    services.past->close();
    listener.reset();
    for (const auto& [number, session] : std::unordered_map(std::move(sessions))) {
      if (auto alive = session.lock()) alive->close();
    }
    sessions.clear();
  }
};

Result<std::unique_ptr<BoltServer>> BoltServer::start(SessionServices services, env::Transport& transport,
                                                      const env::Address& address, const env::TlsFiles* tls) {
  auto shared = std::make_shared<Shared>(std::move(services));
  shared->services.on_closed = [weak = std::weak_ptr<Shared>(shared)](uint64_t number) {
    if (auto alive = weak.lock()) alive->sessions.erase(number);
  };
  GRAFT_TRY_ASSIGN(shared->listener,
                   transport.listen(address, tls, [shared](std::shared_ptr<env::Connection> connection) {
                     return shared->accept(std::move(connection));
                   }));
  shared->sweep_later();
  env::trace(env::TraceLevel::kInfo, "bolt", "listening on {}{}", shared->listener->address().to_string(),
             tls == nullptr  ? ""
             : tls->required ? " (TLS only)"
                             : " (TLS offered)");
  return std::unique_ptr<BoltServer>(new BoltServer(std::move(shared)));
}

BoltServer::~BoltServer() { shared_->stop(); }

void BoltServer::drain(env::Duration timeout, const std::function<void()>& done) {
  shared_->drain(shared_->services.clock.monotonic() + timeout, done);
}

void BoltServer::stop() {
  GRAFT_CHECK(shared_->services.io.is_current());
  shared_->stop();
}

std::shared_ptr<env::ConnectionHandler> BoltServer::accept(std::shared_ptr<env::Connection> connection,
                                                           bool forwarded) {
  return shared_->accept(std::move(connection), forwarded);
}

env::Address BoltServer::address() const { return shared_->listener->address(); }
size_t BoltServer::connections() const {
  GRAFT_CHECK(shared_->services.io.is_current());
  return shared_->sessions.size();
}

}  // namespace graft::server
