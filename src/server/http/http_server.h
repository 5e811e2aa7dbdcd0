#pragma once

// Listens for HTTP connections and answers their requests, on the io role: whatever it calls must be quick.

#include <functional>
#include <memory>

#include "cypher/query.h"
#include "env/clock.h"
#include "env/http_reader.h"
#include "env/task_runner.h"
#include "env/transport.h"
#include "server/http/http_exchange.h"

namespace graft::server {

// Services shared by all connections. The referenced objects outlive the connections.
struct HttpServices {
  env::TaskRunner& io;
  env::Clock& clock;
  cypher::MemoryPool* memory = nullptr;  // charged for large bodies
  // Handles GET; HEAD gets the same headers. Other methods are rejected earlier.
  std::function<HttpAnswer(const env::HttpReader& request, const BaseUrl& base)> answer;
  // Tried first, for any method. Returns null if no responder handles the request.
  std::function<std::shared_ptr<HttpResponder>(const env::HttpReader& request, HttpReply& reply)> respond;
  HttpAddresses addresses = {};
};

class HttpServer {
 public:
  // Listens at once. Errors as for Transport::listen. The transport outlives the server.
  static Result<std::unique_ptr<HttpServer>> start(env::Transport& transport, HttpServices services,
                                                   const env::Address& address, const env::TlsFiles* tls);
  ~HttpServer();  // after the io role has ended

  // Serves a connection from another member's HttpForwarder. Returns null to refuse the connection. Io role.
  std::shared_ptr<env::ConnectionHandler> accept_forwarded(std::shared_ptr<env::Connection> connection);

  // Stops accepting connections and closes the open ones. Any thread; the rest happens on the io role.
  void stop();

 private:
  struct Shared;  // posted tasks may keep it alive after the server
  explicit HttpServer(std::shared_ptr<Shared> shared) : shared_(std::move(shared)) {}
  std::shared_ptr<Shared> shared_;
};

}  // namespace graft::server
