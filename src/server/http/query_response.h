#pragma once

// Builds a Query API response body from a session's replies as they arrive: one JSON object, or a line for each event.
// One thread at a time. Source: neo4j.com/docs/query-api, "Query the database" and "Streaming results".

#include <deque>
#include <string>
#include <string_view>
#include <vector>

#include "cypher/query.h"
#include "graph/value/value.h"
#include "server/bolt/conversation.h"
#include "server/http/query_request.h"

namespace graft::server {

struct ResponseFormat {
  JsonForm form = JsonForm::kPlain;
  bool events = false;  // JSON lines
  std::string type;     // Content-Type
};

class QueryResponse {
 public:
  // memory: the pool charged for large rows; null: no limit.
  explicit QueryResponse(const ResponseFormat& format, cypher::MemoryPool* memory = nullptr)
      : form_(format.form), events_(format.events), memory_(memory) {}
  virtual ~QueryResponse() = default;
  // Call before the replies to the statements arrive.
  void expect(std::vector<ResultContents> contents) { contents_ = std::move(contents); }

  enum class Effort : uint8_t { kBrief, kFull };  // kBrief suits the io role: it leaves long rows for a later call
  // Consumes chunked Bolt replies. Converts one batch of rows to text, and keeps other replies. The text is charged to
  // the pool until the next call. After an error, end the response with fail().
  Status read(std::string_view answers, Effort effort);
  bool has_more() const { return !waiting_.empty(); }  // for the next read()
  std::vector<BoltReply> take_answers() { return std::exchange(answers_, {}); }

  // The last call is one of these. more: further members of the object.
  virtual void end(const graph::Map& more);
  virtual void fail(std::string_view code, std::string_view message);

  size_t bytes() const { return text_.size(); }
  std::string take_text() { return std::exchange(text_, {}); }

 protected:
  // The parts of the body, which the transactional API writes in another way.
  virtual void begin(const graph::Value& fields);
  virtual Status write_row(PackReader* in, size_t max_bytes);
  virtual void summarize(const graph::Value& metadata);  // of each SUCCESS that begins no result

  const ResultContents& contents() const { return contents_.at(progress_.results - 1); }
  void append_value(const graph::Value& value);
  void append_members(const graph::Map& members, bool first);
  static graph::Value counters(const graph::Value& metadata, std::string (*rename)(std::string_view));
  static graph::Value error_of(std::string_view code, std::string_view message);

  struct Progress {
    size_t results = 0;  // whose fields are written
    bool in_result = false, had_rows = false;
  } progress_;
  std::string text_;
  graph::Map summary_;  // the members that follow the results

 private:
  Status convert(std::string_view answers, Effort effort);
  Status append_row(PackReader* in, size_t max_bytes);
  Status keep_answer(std::string_view message);
  void begin_event(std::string_view name);
  bool begun() const { return progress_.results > 0; }

  const JsonForm form_;
  const bool events_;
  MessageReader reader_;
  std::deque<std::string> waiting_;  // messages not converted yet
  size_t waiting_bytes_ = 0;
  cypher::MemoryShare memory_;
  std::vector<BoltReply> answers_;
  std::vector<ResultContents> contents_;
};

}  // namespace graft::server
