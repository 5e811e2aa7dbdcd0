#pragma once

// This member's newest term and vote, in a file beside the log: its promises to other members stay known when the log
// is damaged or lost. The file is written before anything that depends on it leaves this member, so it is never older
// than the log's own hard state, except in directories of earlier versions.

#include <optional>
#include <string>

#include "base/result.h"
#include "env/file.h"
#include "raft/raft_node.h"

namespace graft::replication {

class VoteFile {
 public:
  struct Vote {
    raft::Term term = 0;
    raft::MemberId vote = 0;
    bool operator==(const Vote&) const = default;
  };

  // A damaged file counts as missing, which is traced. Fails if the file cannot be read.
  static Result<VoteFile> open(env::FileSystem& fs, const std::string& path);

  // The durable vote. nullopt: there is no file.
  const std::optional<Vote>& kept() const { return kept_; }
  // Durable on return. A no-op if this is already the durable vote.
  Status keep(raft::Term term, raft::MemberId vote);
  const std::string& path() const { return path_; }

 private:
  VoteFile(env::FileSystem& fs, std::string path) : fs_(&fs), path_(std::move(path)) {}

  env::FileSystem* fs_;
  std::string path_;
  std::optional<Vote> kept_;
};

std::string encode_vote(const VoteFile::Vote& vote);
// kCorruption: malformed file.
Result<VoteFile::Vote> decode_vote(std::string_view text);

}  // namespace graft::replication
