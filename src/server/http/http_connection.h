#pragma once

#include <functional>
#include <memory>
#include <string>

#include "cypher/query.h"
#include "env/http_reader.h"
#include "env/transport.h"
#include "server/http/http_exchange.h"
#include "server/http/http_server.h"

namespace graft::server {

// One HTTP connection: answers its requests in order. All on the io role.
class HttpConnection final : public env::ConnectionHandler,
                             public HttpReply,
                             public std::enable_shared_from_this<HttpConnection> {
 public:
  HttpConnection(std::shared_ptr<env::Connection> connection, std::shared_ptr<const HttpServices> services,
                 std::function<void()> closed, bool forwarded = false);

  void on_data(std::string_view bytes) override;
  void on_sent() override;
  void on_closed(const Error& reason) override;

  // Time spent waiting for the client or its login; 0 while the client is waiting for a response.
  env::Duration idle(env::Duration now) const;
  void close() { end_connection(false); }
  void abort() override { end_connection(true); }

 private:
  void read_body() override;
  void send(const HttpAnswer& answer) override;
  void begin(const HttpAnswer& head) override;
  void write(std::string piece) override;
  void end() override;
  size_t unsent_bytes() const override { return connection_->unsent_bytes(); }
  std::string peer() const override { return connection_->peer().substr(forwarded_ ? kForwardedHttpPrefix.size() : 0); }
  bool is_forwarded() const override { return forwarded_; }
  BaseUrl base_url() const override { return server::base_url(reader_, connection_->is_tls(), services_->addresses); }

  void serve();
  void start_answer();
  void take_body();
  void refuse();
  void answered();
  void end_connection(bool at_once);

  const std::shared_ptr<env::Connection> connection_;
  const std::shared_ptr<const HttpServices> services_;
  const std::function<void()> closed_;
  const bool forwarded_;
  env::Duration active_;  // time of the last request or response
  env::HttpReader reader_;
  std::string in_;
  cypher::MemoryShare body_memory_;
  std::shared_ptr<HttpResponder> responder_;  // for the current request
  bool reading_body_ = false;
  bool chunked_ = false;
  bool stays_ = false;  // keep the connection open after the current response
  bool over_ = false;
};

}  // namespace graft::server
