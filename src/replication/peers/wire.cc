#include "replication/peers/wire.h"

#include "base/checksum.h"
#include "base/codec.h"
#include "env/host.h"
#include "env/key_pair.h"
#include "env/printable.h"
#include "replication/members/member_records.h"
#include "replication/peers/frame_compression.h"

namespace graft::replication {
namespace {

constexpr uint16_t kCompressedFlag = 1;
constexpr uint8_t kReadsCompressedFrames = 1;  // ends Hello and Welcome; 0.10.0 does not compress without it

Error malformed_frame(const char* what) {
  return {ErrorCode::kInvalidArgument, std::string("malformed ") + what + " from a member"};
}

uint64_t frame_checksum(std::string_view head8, std::string_view body) { return checksum64(body, checksum64(head8)); }

}  // namespace

std::string encode_frame(FrameType type, std::string_view body, bool compressed) {
  std::string out;
  out.reserve(kFrameHeaderBytes + body.size());
  ByteWriter writer(&out);
  writer.u32(static_cast<uint32_t>(body.size()));
  writer.u8(static_cast<uint8_t>(type));
  writer.u8(kProtocolVersion);
  writer.u16(compressed ? kCompressedFlag : 0);
  writer.u64(frame_checksum(out, body));
  writer.raw(body);
  return out;
}

Result<std::optional<Frame>> FrameReader::next(size_t max_bytes) {
  std::string_view rest = std::string_view(buffer_).substr(start_);
  if (rest.size() < kFrameHeaderBytes) return std::optional<Frame>();
  ByteReader reader(rest);
  uint32_t length = reader.u32();
  uint8_t type = reader.u8();
  uint8_t version = reader.u8();
  const bool compressed = (reader.u16() & kCompressedFlag) != 0;
  uint64_t sum = reader.u64();
  if (version != kProtocolVersion) {
    return Error{ErrorCode::kInvalidArgument, "the other side speaks version " + std::to_string(version) +
                                                  " of the member protocol, and this program version " +
                                                  std::to_string(kProtocolVersion) +
                                                  ": install the same version of Graft on both"};
  }
  if (type < 1 || type > static_cast<uint8_t>(FrameType::kSnapshotDone)) return malformed_frame("frame type");
  if (length > max_bytes) {
    return Error{ErrorCode::kInvalidArgument,
                 "a frame of " + std::to_string(length) + " bytes, " + std::to_string(max_bytes) + " are allowed"};
  }
  if (rest.size() < kFrameHeaderBytes + length) return std::optional<Frame>();
  std::string_view body = rest.substr(kFrameHeaderBytes, length);
  if (sum != frame_checksum(rest.substr(0, 8), body))
    return Error{ErrorCode::kCorruption, "a frame's checksum is wrong"};
  Frame frame{static_cast<FrameType>(type), std::string(body)};
  if (compressed) {
    if (max_bytes <= kMaxStrangerFrameBytes) return malformed_frame("frame");  // strangers never reach zstd
    GRAFT_TRY_ASSIGN(frame.body, decompress_body(body, max_bytes));
  }
  start_ += kFrameHeaderBytes + length;
  if (start_ == buffer_.size() || start_ > (1 << 20)) {
    buffer_.erase(0, start_);
    start_ = 0;
  }
  return std::optional<Frame>(std::move(frame));
}

namespace {

StartHistory read_history(ByteReader* reader) {
  StartHistory history;
  const uint64_t count = reader->varint();
  for (uint64_t i = 0; i < count && reader->ok(); ++i) history.earlier.push_back(reader->u64());
  history.last_index = reader->u64();
  return history;
}

}  // namespace

std::string encode_hello(const Hello& hello) {
  std::string out;
  ByteWriter writer(&out);
  writer.u8(static_cast<uint8_t>(hello.purpose));
  writer.bytes(hello.cluster_id);
  writer.bytes(encode_member(hello.from));
  writer.u64(hello.to);
  writer.u64(hello.start);
  writer.u64(hello.serial);
  writer.u8(hello.newest_format);
  writer.u8(hello.history ? 1 : 0);
  if (hello.history) {
    writer.varint(hello.history->earlier.size());
    for (const uint64_t start : hello.history->earlier) writer.u64(start);
    writer.u64(hello.history->last_index);
  }
  writer.bytes(hello.proof);
  if (hello.purpose == Purpose::kClient) writer.bytes(hello.client);
  writer.bytes(hello.text_libraries);
  writer.bytes(hello.advertised);
  writer.u8(kReadsCompressedFrames);
  return out;
}

Result<Hello> decode_hello(std::string_view body) {
  ByteReader reader(body);
  Hello hello;
  uint8_t purpose = reader.u8();
  hello.cluster_id = reader.bytes();
  std::string_view member = reader.bytes();
  hello.to = reader.u64();
  hello.start = reader.u64();
  hello.serial = reader.u64();
  hello.newest_format = reader.u8();
  if (reader.u8() == 1) hello.history = read_history(&reader);
  hello.proof = reader.bytes();
  if (!reader.ok() || purpose < 1 || purpose > 5) return malformed_frame("hello");
  hello.purpose = static_cast<Purpose>(purpose);
  if (hello.purpose == Purpose::kClient) hello.client = env::printable(reader.bytes());
  if (hello.newest_format >= kPreviousFormat) {  // an older program's Hello may end here, and gets a refusal
    hello.text_libraries = env::printable(reader.bytes());
    hello.advertised = env::printable(reader.bytes());
  }
  if (!reader.ok()) return malformed_frame("hello");
  GRAFT_TRY_ASSIGN(hello.from, decode_member(member));
  if (hello.from.id == 0 || !env::is_host(hello.from.ip)) return malformed_frame("hello");
  return hello;
}

std::string encode_welcome(const Welcome& welcome) {
  std::string out;
  ByteWriter writer(&out);
  writer.bytes(welcome.cluster_id);
  writer.u64(welcome.id);
  writer.bytes(welcome.proof);
  writer.u8(kReadsCompressedFrames);
  return out;
}

Result<Welcome> decode_welcome(std::string_view body) {
  ByteReader reader(body);
  Welcome welcome;
  welcome.cluster_id = reader.bytes();
  welcome.id = reader.u64();
  welcome.proof = reader.bytes();
  if (!reader.ok()) return malformed_frame("welcome");
  return welcome;
}

std::string encode_refusal(const Refusal& refusal) {
  std::string out;
  ByteWriter writer(&out);
  writer.u8(static_cast<uint8_t>(refusal.code));
  writer.bytes(refusal.text);
  return out;
}

Result<Refusal> decode_refusal(std::string_view body) {
  ByteReader reader(body);
  uint8_t code = reader.u8();
  Refusal refusal;
  refusal.text = env::printable(reader.bytes());
  if (!reader.ok()) return malformed_frame("refusal");
  refusal.code =
      code <= static_cast<uint8_t>(RefusalCode::kOutdated) ? static_cast<RefusalCode>(code) : RefusalCode::kOther;
  return refusal;
}

std::string prove_secret(std::string_view secret, std::string_view from, std::string_view to) {
  if (secret.empty()) return {};
  std::string text = "graft member ";
  text.append(from).append(" ").append(to);
  return env::keyed_hash(secret, text);
}

std::string encode_raft_frame(raft::LogIndex applied, absl::Span<const std::string_view> messages) {
  constexpr size_t kMostBytesOfNumber = 10;
  size_t bytes = 2 * kMostBytesOfNumber;
  for (const std::string_view message : messages) bytes += kMostBytesOfNumber + message.size();
  std::string out;
  out.reserve(bytes);
  ByteWriter writer(&out);
  writer.u64(applied);
  writer.varint(messages.size());
  for (std::string_view m : messages) writer.bytes(m);
  return out;
}

std::vector<std::string_view> messages_in_raft_frame(std::string_view body) {
  ByteReader reader(body);
  reader.u64();
  std::vector<std::string_view> messages(reader.varint());
  for (std::string_view& message : messages) message = reader.bytes();
  return messages;
}

Result<RaftFrame> decode_raft_frame(std::string_view body) {
  ByteReader reader(body);
  RaftFrame frame;
  frame.applied = reader.u64();
  uint64_t count = reader.varint();
  if (count > reader.remaining()) return malformed_frame("Raft frame");
  frame.messages.reserve(count);
  for (uint64_t i = 0; i < count && reader.ok(); ++i) frame.messages.emplace_back(reader.bytes());
  if (!reader.ok() || !reader.done()) return malformed_frame("Raft frame");
  return frame;
}

}  // namespace graft::replication
