#pragma once

// Source: PostgreSQL's manual, "Streaming Replication Protocol" and "Logical Replication Message Formats", version 1.

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"

namespace graft::tools::follow {

using Lsn = uint64_t;  // a position in PostgreSQL's log
std::string lsn_text(Lsn lsn);
Lsn parse_lsn(std::string_view text);  // 0 if the text is malformed

// Identifies a commit. A restored server may write another commit at the same place, but not at the same time.
struct SourceCommit {
  Lsn lsn = 0;
  int64_t time_us = 0;  // since 1970
  bool operator==(const SourceCommit&) const = default;
};

struct TupleCell {
  // PostgreSQL does not send a long value that an update has left unchanged.
  enum class Kind : char { kNull = 'n', kUnchanged = 'u', kText = 't' };
  Kind kind;
  std::string_view text;
};

// A table or a partition, as it was defined when the following rows were written.
struct Relation {
  uint32_t oid = 0;
  std::vector<std::string> columns;
  std::vector<size_t> key;  // the places of the replica identity; empty if that is the whole row or missing
};

// The views point into the decoded bytes.
struct StreamMessage {
  enum class Kind : char {
    kKeepalive = 'k',
    kBegin = 'B',
    kCommit = 'C',
    kRelation = 'R',
    kInsert = 'I',
    kUpdate = 'U',
    kDelete = 'D',
    kTruncate = 'T',
    kOrigin = 'O',
    kType = 'Y'
  };
  Kind kind = Kind::kKeepalive;
  int64_t sent_us = 0;  // since 1970, by the server's clock
  Lsn end = 0;          // of a keepalive or a commit: all commits before this position have been sent
  bool wants_reply = false;
  SourceCommit commit;  // of a begin or a commit
  uint32_t xid = 0;     // of a begin
  uint32_t relation = 0;
  Relation described;
  std::vector<TupleCell> old_row, new_row;  // an update has no old row if its replica identity is unchanged
  std::vector<uint32_t> truncated;
};

// Reuses the memory of *message.
Status decode_stream_message(std::string_view bytes, StreamMessage* message);
// Returns the status update that confirms a position, or with 0 none.
std::string encode_confirmation(Lsn stored, bool wants_reply);

}  // namespace graft::tools::follow
