#pragma once

#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"
#include "replication/members/member.h"

namespace graft::replication {

using Founders = std::map<raft::MemberId, std::string>;  // id -> incarnation

// The identity of a data directory, kept in a small file that is replaced as a whole.
struct Identity {
  raft::MemberId id = 0;
  std::string incarnation;
  std::string cluster_id;   // empty until known
  Founders founders;        // stored before founding; empty for one that joins
  bool founded = false;     // has the founders' checkpoint: may vote
  bool registered = false;  // has joined: the cluster has bound our id to our incarnation
  // The directory's incarnation from before members had keys. docs/internals/adr/0013-members-and-keys.md
  std::string former;
  bool has_key = true;  // false: the file is from that time
  bool operator==(const Identity&) const = default;
};
std::string encode_identity(const Identity& identity);
// Removes the incarnations from member records that predate keys, as they prove nothing. Returns false for newer
// records.
bool forget_formers(const Identity& identity, std::vector<Member>* members);
// kCorruption: malformed file.
Result<Identity> decode_identity(std::string_view text);

}  // namespace graft::replication
