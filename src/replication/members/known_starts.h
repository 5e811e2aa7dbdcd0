#pragma once

// Distinguishes a member's legitimate process from one on a copy of its data directory. Each start draws a random
// number, and the directory keeps the numbers of its own starts. The other members remember the newest start that they
// have accepted: a directory that lacks it is a copy, or an older state of the right one.
// docs/internals/adr/0014-one-vote-one-process.md

#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"
#include "raft/raft_node.h"

namespace graft::replication {

// Sent by a member along with its start number.
struct StartHistory {
  std::vector<uint64_t> earlier;  // numbers of the directory's earlier starts, the newest first
  raft::LogIndex last_index = 0;  // where its Raft log ended at this start
  bool operator==(const StartHistory&) const = default;
};

class KnownStarts {
 public:
  enum class Verdict : uint8_t {
    kAccepted,
    kSecondProcess,  // another process speaks for the member
    kOutdated,       // the directory has forgotten a start, or entries that the member had applied
  };

  // another_answers: a process of another start is connected and alive. applied: the index that the member is known to
  // have applied, by any of its processes.
  Verdict judge(raft::MemberId id, uint64_t start, const StartHistory& history, bool another_answers,
                raft::LogIndex applied) const;
  // Makes this start the member's current one. Returns false if it already was.
  bool remember(raft::MemberId id, uint64_t start);

  bool operator==(const KnownStarts&) const = default;

 private:
  friend std::string encode_known_starts(const KnownStarts& known);
  friend Result<KnownStarts> decode_known_starts(std::string_view text);
  std::map<raft::MemberId, uint64_t> newest_;
};

// The file `peers`, as text.
std::string encode_known_starts(const KnownStarts& known);
// kCorruption: malformed file.
Result<KnownStarts> decode_known_starts(std::string_view text);

}  // namespace graft::replication
