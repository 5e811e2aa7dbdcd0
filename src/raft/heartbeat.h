#pragma once

#include <string_view>

#include "base/codec.h"
#include "raft/raft_node.h"

namespace graft::raft {

// The commit index of a heartbeat, or 0 for any other message. The leader limits that index to the entries that the
// receiver has acknowledged.
inline LogIndex heartbeat_commit(std::string_view message) {
  // The Protocol Buffers tags of eraftpb.Message. In a heartbeat, only varints precede the commit index.
  constexpr uint64_t kTypeTag = 1 << 3, kCommitTag = 8 << 3, kWireTypeMask = 7, kHeartbeat = 8;
  ByteReader in(message);
  if (in.varint() != kTypeTag || in.varint() != kHeartbeat) return 0;
  while (true) {
    const uint64_t tag = in.varint(), value = in.varint();
    if (!in.ok() || (tag & kWireTypeMask) != 0) return 0;
    if (tag == kCommitTag) return value;
  }
}

}  // namespace graft::raft
