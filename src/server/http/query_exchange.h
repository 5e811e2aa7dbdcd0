#pragma once

// Handles one request of either HTTP API from start to finish. Logs in, reads the body, sends Bolt requests to its own
// session or its transaction's, and streams the replies as fast as the client reads them. Io role; large payloads are
// converted on a worker.

#include <deque>
#include <memory>
#include <optional>
#include <string>

#include "server/bolt/local_client.h"
#include "server/http/http_exchange.h"
#include "server/http/http_transactions.h"
#include "server/http/query_request.h"
#include "server/http/query_response.h"
#include "server/http/running_requests.h"

namespace graft::server {

struct QueryApiServices {
  env::TaskRunner& io;
  env::TaskRunner& worker;
  const env::Clock& clock;
  cypher::MemoryPool* memory;
  LocalBoltClient::Accept accept;
  std::shared_ptr<HttpTransactions> transactions;
  std::shared_ptr<RunningRequests> requests;
  std::string affinity;  // identifies this member in the neo4j-cluster-affinity header
  // For a request that continues a transaction, and so has no login of its own. Null: anybody may use that password.
  using PublicPasswordCheck = std::function<Status(const std::string& peer, const env::WebHeaders& headers)>;
  PublicPasswordCheck check_public_password;
};

// The operation selected by a request's path and method.
struct QueryRoute {
  enum class Kind : uint8_t { kQuery, kBegin, kContinue, kCommit, kRollback };
  Kind kind = Kind::kQuery;
  std::string database;
  std::string transaction;  // unused for kQuery; for kBegin, empty until the transaction has begun
};

// The relevant parts of a request's head.
struct QueryHead {
  QueryRoute route;
  std::string authorization, user_agent;
  JsonForm body = JsonForm::kPlain;
  ResponseFormat response;
  std::string idempotency_key;  // the header; empty: there is none
  // Only for the transactional API: two more headers, and the URL of /db/{database} as the client knows it.
  std::string access_mode{}, bookmarks{}, time_limit_ms{}, database_url{};
  env::WebHeaders web{};

  bool is_transactional() const { return body == JsonForm::kTransactional; }
};

class QueryExchange final : public HttpResponder, public std::enable_shared_from_this<QueryExchange> {
 public:
  QueryExchange(const QueryApiServices& services, QueryHead head, HttpReply& reply);
  ~QueryExchange() override;
  void start();  // once, after make_shared
  // Answers with an error. May be called instead of start().
  void fail(const Error& error) { fail(neo4j_status(error.code), error.message); }

  void on_body(Result<std::string> body) override;
  void on_sent() override;
  bool is_logging_in() const override { return client_ != nullptr && counted_in_ == nullptr; }

 private:
  using Kind = QueryRoute::Kind;
  enum class Step : uint8_t { kHello, kLogon, kBegin, kRun, kPull, kEnd };  // the request that a reply belongs to

  // A request's body as Bolt messages, each empty if it is not needed.
  struct Messages {
    std::string begin;
    std::vector<std::string> runs;
    std::vector<ResultContents> contents;  // for each run
    uint64_t fingerprint = 0;              // of the last statement
  };
  static Result<Messages> translate(std::string_view body, const QueryHead& head,
                                    cypher::MemoryPool* pool);  // any thread

  // The entry point for tasks on the io role. Does nothing if the exchange has ended.
  template <class Work>
  static void resume(const std::weak_ptr<QueryExchange>& weak, Work work) {
    const auto self = weak.lock();
    if (self != nullptr && !self->over_ && !run_or_abort(self->reply_, [&] { work(*self); })) self->over_ = true;
  }

  void log_in();
  void take_transaction();
  bool admit();
  void listen();
  void ask(Step step, std::string_view name, const graph::List& fields = {});
  void ask_encoded(Step step, std::string request);
  void run(Result<Messages> messages);
  void pump();
  // Returns a task for any thread that converts the answers to JSON.
  std::function<Status()> conversion(std::string answers, QueryResponse::Effort effort) const;
  void pass_on(const Status& converted);
  void fail_conversion(Error error);
  bool take_answer(const BoltReply& answer);
  void finish();
  void fail(std::string_view code, const std::string& message);
  void close_with(int status, const std::string& more_headers);
  std::string headers() const;
  int usual_status() const;
  std::string transaction_url() const { return head_.database_url + "/tx/" + head_.route.transaction; }
  LocalBoltClient& client() { return transaction_ != nullptr ? *transaction_->client : *client_; }

  const QueryApiServices& services_;
  QueryHead head_;
  const std::string login_;  // a digest of the authorization and the API
  std::string user_;         // set by start()
  bool by_token_ = false;
  HttpReply& reply_;
  std::shared_ptr<RunningRequests> counted_in_;   // set by admit()
  std::unique_ptr<LocalBoltClient> client_;       // until it belongs to a transaction
  std::shared_ptr<HttpTransaction> transaction_;  // marked busy by this exchange
  std::deque<Step> asked_;                        // requests awaiting a reply
  std::shared_ptr<QueryResponse> response_;       // owned by a worker while converting_
  uint64_t fingerprint_ = 0;                      // see Messages
  bool converting_ = false;
  bool streaming_ = false;  // the head of the response is sent
  bool over_ = false;
};

}  // namespace graft::server
