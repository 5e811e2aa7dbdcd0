#pragma once

// Builds the body of a successful response to one of TuGraph's REST calls, with TuGraph's forms of values.

#include <string>
#include <vector>

#include "server/http/query_response.h"
#include "server/http/rest_request.h"

namespace graft::server {

class RestResponse final : public QueryResponse {
 public:
  RestResponse(RestShape shape, cypher::MemoryPool* memory) : QueryResponse(ResponseFormat{}, memory), shape_(shape) {}

  bool has_columns() const { return !columns_.empty(); }
  void end(const graph::Map& more) override;  // more: further members of a table

 private:
  struct Column {
    std::string name;
    int type = 0;  // TuGraph's number for the values that are nodes, relationships or paths
  };

  void begin(const graph::Value& fields) override;
  Status write_row(PackReader* in, size_t max_bytes) override;
  void summarize(const graph::Value& metadata) override;
  Status write_cell(PackReader* in, size_t max_bytes, Column* column);

  const RestShape shape_;
  std::vector<Column> columns_;
  int64_t rows_ = 0;
  std::string nested_;  // a buffer for the JSON text of one value
};

}  // namespace graft::server
