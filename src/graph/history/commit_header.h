#pragma once

// What the leader puts in front of a change set, so that every member derives the same history from it (ADR 0022).

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "graph/access/database_records.h"

namespace graft::graph {

// Counts the commits that changed a database. 0 is the state in which its history began.
using TxId = uint64_t;

struct HistoryOptions {
  Enrichment capture = Enrichment::kOff;  // what records hold for change streams, beyond what an undo needs
  uint64_t keep_seconds = 0;
  uint64_t keep_bytes = 0;
  bool operator==(const HistoryOptions&) const = default;
  bool keeps_records() const { return keep_seconds != 0 && keep_bytes != 0; }
};
// With the defaults for those that are not set.
HistoryOptions history_options(const DatabaseOptions& options);

// Who makes a commit. Without enrichment only the users and the metadata are kept.
struct CommitAuthor {
  std::string user;               // empty: the cluster itself
  std::string metadata;           // the transaction's, an encoded map; empty: none
  std::string client, server;     // the addresses of the connection
  uint64_t start_us = 0;          // since 1970, like all times here
  std::string impersonator = {};  // who has logged in, if that is not `user`
  const std::string& authenticated_user() const { return impersonator.empty() ? user : impersonator; }
};

struct CommitHeader {
  uint64_t time_us = 0;
  HistoryOptions options;
  uint64_t member = 0;                   // the leader
  const CommitAuthor* author = nullptr;  // null: the cluster itself
};
void encode_header(const CommitHeader& header, std::string* out);

// A header as it is read. A record keeps the origin's bytes as they are.
struct DecodedHeader {
  uint64_t time_us = 0;
  HistoryOptions options;
  std::string_view origin;
};
std::optional<DecodedHeader> decode_header(std::string_view bytes);

struct RecordOrigin {
  CommitAuthor author;
  uint64_t member = 0;
};
RecordOrigin decode_origin(std::string_view bytes, uint64_t commit_time_us);

}  // namespace graft::graph
