#pragma once

// The protocol between members, over connections mutually authenticated by key (env::MemberTransport). A connection
// carries frames: the first is a Hello, and the first answer a Welcome or a Refusal. docs/internals/file-formats.md has
// the layout.

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <absl/types/span.h>

#include "base/result.h"
#include "raft/raft_node.h"
#include "replication/members/format.h"
#include "replication/members/known_starts.h"
#include "replication/members/member.h"

namespace graft::replication {

constexpr uint8_t kProtocolVersion = 1;
constexpr size_t kFrameHeaderBytes = 16;
constexpr size_t kMaxFrameBytes = 160 << 20;         // one entry of max_transaction_bytes, plus headroom
constexpr size_t kMaxStrangerFrameBytes = 64 << 10;  // before the Welcome

enum class FrameType : uint8_t {
  kHello = 1,
  kWelcome = 2,
  kRefusal = 3,
  kRaft = 4,  // applied index, then Raft messages
  kPing = 5,  // applied index
  kPong = 6,  // see PeerHandler::self_report
  kCall = 7,  // kind, request: one per connection
  kAnswer = 8,
  kSnapshotRequest = 9,  // id, resume key
  kSnapshotBegin = 10,
  kSnapshotChunk = 11,
  kSnapshotEnd = 12,
  kSnapshotAck = 13,   // bytes taken so far
  kSnapshotDone = 14,  // installed, or why not
};

struct Frame {
  FrameType type;
  std::string body;
};

// Length, type, version, flags, checksum, body. compressed: the body comes from compress_body.
std::string encode_frame(FrameType type, std::string_view body, bool compressed = false);

// Splits a stream into frames. After an error the connection must be closed.
class FrameReader {
 public:
  void feed(std::string_view bytes) { buffer_.append(bytes); }
  // kCorruption: checksum; kInvalidArgument: version, type or size.
  Result<std::optional<Frame>> next(size_t max_bytes);
  size_t buffered() const { return buffer_.size() - start_; }

 private:
  std::string buffer_;
  size_t start_ = 0;
};

// kUrgent: Raft messages that must not wait behind entries. kClient: what follows the Welcome is a client's connection.
enum class Purpose : uint8_t { kRaft = 1, kCall = 2, kSnapshot = 3, kUrgent = 4, kClient = 5 };

struct Hello {
  Purpose purpose = Purpose::kRaft;
  std::string cluster_id;                         // empty: not known yet
  Member from;                                    // its incarnation is the fingerprint of the connection's key
  raft::MemberId to = 0;                          // the receiver
  uint64_t start = 0;                             // random per start of the process
  uint64_t serial = 0;                            // of the connection within the start
  FormatVersion newest_format = kPreviousFormat;  // that the sender's program reads
  std::optional<StartHistory> history;            // nothing before the sender's files are open
  std::string proof;                              // see prove_secret
  std::string client;                             // kClient: the client's "address:port"
  std::string text_libraries;                     // see graph::text_libraries
  std::string advertised;                         // "host:port" at which clients reach the sender; empty: as recorded
};
std::string encode_hello(const Hello& hello);
Result<Hello> decode_hello(std::string_view body);

struct Welcome {
  std::string cluster_id;  // empty: not known yet, or the answer to a call
  raft::MemberId id = 0;
  std::string proof;  // see prove_secret
};
std::string encode_welcome(const Welcome& welcome);
Result<Welcome> decode_welcome(std::string_view body);

enum class RefusalCode : uint8_t {
  kOther = 0,
  kForeignCluster = 1,  // another cluster id
  kRemoved = 3,         // the id was removed from the cluster
  kUnknownMember = 4,   // the id was never added, or has another key
  kWrongMember = 5,     // a different node listens at this address
  kNotReady = 6,        // starting: try again at once
  kNotYet = 7,          // not registered, or being rebuilt: try again later
  kSecondProcess = 8,   // another process speaks for this member: try again at once, it may just have ended
  kOutdated = 9,        // the data directory is a copy or an older state
};
struct Refusal {
  RefusalCode code = RefusalCode::kOther;
  std::string text;  // human-readable
};
std::string encode_refusal(const Refusal& refusal);
Result<Refusal> decode_refusal(std::string_view body);

// Proves to the owner of key `to` that the owner of key `from` knows cluster_secret; empty without a secret. Only these
// two can use the proof, since each connection proves both keys.
std::string prove_secret(std::string_view secret, std::string_view from, std::string_view to);

struct RaftFrame {
  raft::LogIndex applied = 0;  // the sender's: flow control
  std::vector<std::string> messages;
};
std::string encode_raft_frame(raft::LogIndex applied, absl::Span<const std::string_view> messages);
// Views of the messages inside a body that encode_raft_frame has made.
std::vector<std::string_view> messages_in_raft_frame(std::string_view body);
Result<RaftFrame> decode_raft_frame(std::string_view body);

}  // namespace graft::replication
