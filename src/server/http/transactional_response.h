#pragma once

// The response body of the transactional API: {"results": [one for each statement], "errors": [...]}.

#include "server/http/query_response.h"

namespace graft::server {

class TransactionalResponse final : public QueryResponse {
 public:
  TransactionalResponse(std::string database_url, cypher::MemoryPool* memory)
      : QueryResponse({}, memory), database_url_(std::move(database_url)) {}

  void end(const graph::Map& more) override;
  void fail(std::string_view code, std::string_view message) override;

 private:
  Status write_row(PackReader* in, size_t max_bytes) override;
  void begin(const graph::Value& fields) override;
  void summarize(const graph::Value& metadata) override;
  void close(const graph::List& errors);

  const std::string database_url_;
  graph::List notifications_;
};

}  // namespace graft::server
