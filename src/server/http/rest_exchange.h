#pragma once

// Handles one of TuGraph's REST calls. Logs in to a session of its own with the token's user and password, reads the
// body, and hands both to a RestStatement. Only POST /login reads its body before the login. Io role.

#include <memory>
#include <optional>
#include <string>

#include "base/secret.h"
#include "env/http_reader.h"
#include "server/http/rest_statement.h"
#include "server/http/rest_tokens.h"

namespace graft::server {

struct RestServices {
  static constexpr env::Duration kResendWindow = std::chrono::minutes(10);
  struct Unanswered {
    std::shared_ptr<RestStatement> statement;
    env::Duration expiry{0};
  };

  const QueryApiServices http;
  RestTokens tokens;
  const uint64_t max_result_bytes;
  // The statements whose clients may resend them, by a digest of the login and the request.
  UserEntries<Unanswered> unanswered{1000, 10'000};
  uint64_t statements = 0;  // numbers the idempotency keys
  bool is_sweeping = false;
};

// The status is 400 or 500, since PyPI's client hands the answer to any other to its caller as if it were a result.
HttpAnswer rest_failure(const Error& error);

class RestExchange final : public HttpResponder, public std::enable_shared_from_this<RestExchange> {
 public:
  RestExchange(std::shared_ptr<RestServices> services, RestRoute route, const env::HttpReader& request,
               HttpReply& reply);
  ~RestExchange() override;
  void start();  // once, after make_shared

  void on_partial_body(std::string_view so_far) override;
  void on_body(Result<std::string> body) override;
  void on_sent() override;
  bool is_logging_in() const override { return counted_in_ == nullptr; }

 private:
  using Kind = RestRoute::Kind;
  struct Translated {
    RestQuery query;
    std::string digest;  // of the login and the request
  };

  template <class Work>
  static void resume(const std::weak_ptr<RestExchange>& weak, const Work& work);

  void log_in(std::string_view password);
  void read_login_replies();
  void logged_in();
  void answer_login();
  template <class Work, class Then>
  void compute(Work work, Then then);
  void find_statement(Translated request);
  void run(RestMessages messages);
  void answer(Result<RestBody> outcome);
  void send(std::string json);
  void fail(const Error& error);

  const std::shared_ptr<RestServices> services_;
  const RestRoute route_;
  HttpReply& reply_;
  const std::string target_;  // the method and the path
  const std::string user_agent_;
  const env::WebHeaders web_;
  Secret token_;
  Secret password_;  // of POST /login
  RestLogin login_;
  std::unique_ptr<LocalBoltClient> client_;  // until the statement takes it
  MessageReader login_replies_;
  int awaited_replies_ = 2;                      // to HELLO and LOGON
  std::shared_ptr<RunningRequests> counted_in_;  // set after the login
  bool has_long_body_ = false;
  std::string digest_;                           // see Translated
  std::shared_ptr<RestStatement> statement_;     // null once the client has no reason to resend the request
  std::optional<env::Duration> resend_expiry_;   // set if this request is a resent one
  std::shared_ptr<cypher::MemoryShare> unsent_;  // the charge for a long response
  bool is_sending_ = false;                      // the response is long, and has not left this process yet
  bool over_ = false;
};

}  // namespace graft::server
