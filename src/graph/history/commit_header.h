#pragma once

// The header that the leader prepends to a change set, so that all members derive the same history (ADR 0022).

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "graph/access/database_records.h"

namespace graft::graph {

// The sequence number of a commit within its database. 0 denotes the state in which the database's history began.
using TxId = uint64_t;

struct HistoryOptions {
  Enrichment capture = Enrichment::kOff;  // the extra detail recorded for change streams
  uint64_t keep_seconds = 0;
  uint64_t keep_bytes = 0;
  bool operator==(const HistoryOptions&) const = default;
  bool keeps_records() const { return keep_seconds != 0 && keep_bytes != 0; }
};
// Returns the database's history options, with defaults for unset options.
HistoryOptions history_options(const DatabaseOptions& options);

// Ties a commit to the statement in batches that made it. Only the server sets these fields, from format 9 on.
struct BatchOrigin {
  uint64_t token = 0;  // a random number that all batches of the statement share; 0: the commit is not a batch
  TxId first_tx = 0;   // the statement's first commit; 0: this commit is the first
  // Returns the statement's id for users, which is the txId of its first batch. 0: commit `tx` is not a batch.
  TxId statement_id(TxId tx) const { return token == 0 || first_tx != 0 ? first_tx : tx; }
};

// Records that a commit has reversed an earlier one.
struct UndoNote {
  TxId tx = 0;
  bool is_split = false;        // some changes of `tx` were not reversed, and a later undo may have to
  bool by_selection = false;    // the commit is one step of the undo of a selection
  bool skips_triggers = false;  // no `after` trigger fires for the commit; needs kFormatWithHeldHistory
  bool is_alone = true;         // the commit changes no entity outside its undos
};

// The origin of a commit. Without enrichment only the user names, the metadata and `batch` are kept.
struct CommitAuthor {
  std::string user;               // empty: the cluster itself
  std::string metadata;           // the transaction's metadata as an encoded map, or empty
  std::string client, server;     // the addresses of the connection
  uint64_t start_us = 0;          // since 1970, like all times here
  std::string impersonator = {};  // the authenticated user, if that user impersonates `user`
  // The checksum64() of the two users' identities (graph::Owner), or 0 if the commit has only their names.
  uint64_t identity_hash = 0, impersonator_hash = 0;
  BatchOrigin batch = {};
  std::vector<UndoNote> undos = {};  // only in a decoded origin; encode_header() takes them from the transaction
  TxId undone_tx() const { return undos.empty() ? 0 : undos.front().tx; }
  const std::string& authenticated_user() const { return impersonator.empty() ? user : impersonator; }
};

struct CommitHeader {
  uint64_t time_us = 0;
  HistoryOptions options;
  uint64_t member = 0;                   // the leader
  const CommitAuthor* author = nullptr;  // null for the cluster's own commits
};
void encode_header(const CommitHeader& header, std::span<const UndoNote> undos, std::string* out);

// A decoded CommitHeader. The origin (author and leader) stays encoded, because history records store it verbatim.
struct DecodedHeader {
  uint64_t time_us = 0;
  HistoryOptions options;
  std::string_view origin;
};
std::optional<DecodedHeader> decode_header(std::string_view bytes);

struct RecordOrigin {
  CommitAuthor author;
  uint64_t member = 0;
  bool is_undo = false;  // also for db.undo of version 0.11.0, which left no UndoNote
};
RecordOrigin decode_origin(std::string_view bytes, uint64_t commit_time_us);

}  // namespace graft::graph
