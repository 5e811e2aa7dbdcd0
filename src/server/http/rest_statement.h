#pragma once

// The statement of one of TuGraph's REST calls, which takes effect at most once, however often its client resends the
// request. The object outlives a request whose client has not learnt the outcome, and then serves the resent one.
//
// A statement runs with an idempotency key, so a further run finds the first one's result if that has committed.
// Commands and statements that commit in batches refuse keys. For them, this object waits for the outcome of the
// cancelled run, and keeps it. Io role.

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "server/http/query_exchange.h"
#include "server/http/rest_response.h"

namespace graft::server {

struct RestMessages {
  std::string keyed_run;                   // the RUN with the statement's idempotency key
  std::function<std::string()> plain_run;  // encodes the RUN without the key; any thread
  uint64_t fingerprint = 0;                // of the statement's text
};

struct RestBody {
  std::vector<std::string> pieces;
  std::shared_ptr<cypher::MemoryShare> memory;  // may be null
};

class RestStatement : public std::enable_shared_from_this<RestStatement> {
 public:
  struct Request {
    std::unique_ptr<LocalBoltClient> client;  // has logged in
    RestMessages messages;
    RestShape shape = RestShape::kTable;
    std::string user;
    std::string peer;
    std::function<void(Result<RestBody>)> done;
  };

  // max_bytes: for the body of the response; 0: no limit.
  RestStatement(const QueryApiServices& services, std::string key, uint64_t max_bytes)
      : services_(services), key_(std::move(key)), max_bytes_(max_bytes) {}

  const std::string& key() const { return key_; }
  // Runs the statement, or answers with the outcome of an earlier run. One request at a time.
  void serve(Request request);
  // The client has left, so `done` is not called. Cancels the run.
  void abandon();
  // False if no run can have had an effect, so that the statement may be forgotten.
  bool may_have_effect() const { return may_have_effect_ || client_ != nullptr; }

 private:
  enum class Kind : uint8_t { kKeyed, kCommand, kBatches };
  enum class Step : uint8_t { kRun, kPull, kReset };  // the request whose reply is awaited

  void run();
  void send_run(std::string message);
  void run_without_key();
  void pump();
  void take_converted(const Status& converted);
  void take_answer(const BoltReply& answer);
  Status take_text();
  void succeed();
  void end_run(Result<RestBody> outcome);
  void resume(uint64_t run, const std::function<void()>& work);

  const QueryApiServices& services_;
  const std::string key_;
  const uint64_t max_bytes_;
  std::optional<Request> request_;  // while a client waits
  Kind kind_ = Kind::kKeyed;
  bool may_have_effect_ = false;
  std::optional<Result<RestBody>> outcome_;  // of a run without a key that has had an effect

  // The current run.
  uint64_t runs_ = 0;                        // counts the ended ones, whose pending tasks must do nothing
  std::unique_ptr<LocalBoltClient> client_;  // null: there is no run
  std::shared_ptr<RestResponse> response_;   // owned by a worker while converting_
  std::function<Status(std::string answers, QueryResponse::Effort effort)> convert_;
  Step step_ = Step::kRun;
  bool converting_ = false;
  bool cancelled_ = false;
  env::Duration begun_{0};
  RestBody body_;
  uint64_t body_bytes_ = 0;
};

}  // namespace graft::server
