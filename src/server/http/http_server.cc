#include "server/http/http_server.h"

#include <algorithm>
#include <map>
#include <vector>

#include "env/trace.h"
#include "server/http/http_connection.h"
#include "server/http/running_requests.h"

namespace graft::server {
namespace {

constexpr env::Duration kHttpSweepInterval = std::chrono::seconds(1);
constexpr env::Duration kMaxIdle = std::chrono::seconds(30);  // for a request, a client that reads, keep-alive
constexpr size_t kMaxConnections = 1024;                      // beyond this, the longest-idle connection is closed
static_assert(RunningRequests::kMax < kMaxConnections, "health checks and metrics need connections too");

}  // namespace

struct HttpServer::Shared : std::enable_shared_from_this<Shared> {
  explicit Shared(HttpServices s) : services(std::make_shared<const HttpServices>(std::move(s))) {}

  const std::shared_ptr<const HttpServices> services;
  std::unique_ptr<env::Listener> listener;
  // Io role only.
  std::map<uint64_t, std::weak_ptr<HttpConnection>> connections;
  uint64_t next_number = 1;
  bool stopped = false;

  std::shared_ptr<env::ConnectionHandler> accept(std::shared_ptr<env::Connection> connection, bool forwarded) {
    GRAFT_CHECK(services->io.is_current());
    if (connections.size() >= kMaxConnections && !end_idlest()) {
      connection->abort();
      return nullptr;
    }
    const uint64_t number = next_number++;
    auto closed = [weak = weak_from_this(), number] {
      if (auto alive = weak.lock()) alive->connections.erase(number);
    };
    auto handler = std::make_shared<HttpConnection>(std::move(connection), services, std::move(closed), forwarded);
    connections.emplace(number, handler);
    return handler;
  }

  std::vector<std::shared_ptr<HttpConnection>> open() const {
    std::vector<std::shared_ptr<HttpConnection>> all;  // ending one changes the map
    for (const auto& [number, connection] : connections) {
      if (auto alive = connection.lock()) all.push_back(std::move(alive));
    }
    return all;
  }

  // Returns false if every client is waiting for a response.
  bool end_idlest() {
    const env::Duration now = services->clock.monotonic();
    const auto all = open();
    const auto idlest = std::max_element(all.begin(), all.end(),
                                         [&](const auto& a, const auto& b) { return a->idle(now) < b->idle(now); });
    if (idlest == all.end() || (*idlest)->idle(now) == env::Duration(0)) return false;
    (*idlest)->abort();
    return true;
  }

  void sweep_later() {
    services->io.post_after(kHttpSweepInterval, [self = shared_from_this()] {
      if (self->stopped) return;
      const env::Duration now = self->services->clock.monotonic();
      for (const auto& connection : self->open()) {
        if (connection->idle(now) > kMaxIdle) connection->abort();
      }
      self->sweep_later();
    });
  }

  void stop() {
    GRAFT_CHECK(services->io.is_current());
    stopped = true;
    listener.reset();
    for (const auto& connection : open()) connection->close();
    connections.clear();
  }
};

Result<std::unique_ptr<HttpServer>> HttpServer::start(env::Transport& transport, HttpServices services,
                                                      const env::Address& address, const env::TlsFiles* tls) {
  auto shared = std::make_shared<Shared>(std::move(services));
  GRAFT_TRY_ASSIGN(shared->listener,
                   transport.listen(address, tls, [shared](std::shared_ptr<env::Connection> connection) {
                     return shared->accept(std::move(connection), false);
                   }));
  shared->sweep_later();
  env::trace(env::TraceLevel::kInfo, "http", "listening on {}{}", shared->listener->address().to_string(),
             tls == nullptr  ? ""
             : tls->required ? " (TLS only)"
                             : " (TLS offered)");
  return std::unique_ptr<HttpServer>(new HttpServer(std::move(shared)));
}

HttpServer::~HttpServer() { shared_->stop(); }

std::shared_ptr<env::ConnectionHandler> HttpServer::accept_forwarded(std::shared_ptr<env::Connection> connection) {
  return shared_->stopped ? nullptr : shared_->accept(std::move(connection), true);
}

void HttpServer::stop() {
  shared_->services->io.post([shared = shared_] { shared->stop(); });
}

}  // namespace graft::server
