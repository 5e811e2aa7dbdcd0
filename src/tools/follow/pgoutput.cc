#include "tools/follow/pgoutput.h"

#include <charconv>

#include "base/codec.h"
#include "tables/bad_input.h"

namespace graft::tools::follow {
namespace {

constexpr uint64_t kYear2000Us = 946'684'800'000'000;

uint64_t read_big_endian(ByteReader& in, size_t bytes) {
  uint64_t number = 0;
  for (const char byte : in.raw(bytes)) number = number << 8 | static_cast<uint8_t>(byte);
  return number;
}

uint32_t read_oid(ByteReader& in) { return static_cast<uint32_t>(read_big_endian(in, 4)); }
int64_t read_time_us(ByteReader& in) { return static_cast<int64_t>(read_big_endian(in, 8) + kYear2000Us); }

std::string_view read_name(ByteReader& in) {
  const std::string_view name = in.raw(ByteReader(in).raw(in.remaining()).find('\0'));
  in.u8();
  return name;
}

void read_tuple(ByteReader& in, std::vector<TupleCell>* row) {
  using enum TupleCell::Kind;
  for (uint64_t left = read_big_endian(in, 2); left > 0 && in.ok(); --left) {
    const auto kind = static_cast<TupleCell::Kind>(in.u8());
    if (kind != kText && kind != kNull && kind != kUnchanged) in.fail();
    row->push_back({kind, kind == kText ? in.raw(read_big_endian(in, 4)) : std::string_view()});
  }
}

void read_change(ByteReader& in, StreamMessage* message) {
  message->relation = read_oid(in);
  message->old_row.clear();
  message->new_row.clear();
  do read_tuple(in, in.u8() == 'N' ? &message->new_row : &message->old_row);
  while (in.ok() && !in.done());
}

void read_relation(ByteReader& in, Relation* relation) {
  *relation = {read_oid(in)};
  read_name(in);  // the schema
  read_name(in);  // the table
  const bool has_full_identity = in.u8() == 'f';
  for (uint64_t left = read_big_endian(in, 2); left > 0 && in.ok(); --left) {
    if ((in.u8() & 1) != 0 && !has_full_identity) relation->key.push_back(relation->columns.size());
    relation->columns.emplace_back(read_name(in));
    in.raw(8);  // the type and its modifier
  }
}

void read_payload(ByteReader& in, StreamMessage* message) {
  using enum StreamMessage::Kind;
  message->kind = static_cast<StreamMessage::Kind>(in.u8());
  switch (message->kind) {
    case kBegin:
      message->commit = {read_big_endian(in, 8), read_time_us(in)};
      message->xid = static_cast<uint32_t>(read_big_endian(in, 4));
      break;
    case kCommit:
      in.u8();  // flags
      message->commit.lsn = read_big_endian(in, 8);
      message->end = read_big_endian(in, 8);
      message->commit.time_us = read_time_us(in);
      break;
    case kRelation: read_relation(in, &message->described); break;
    case kInsert:
    case kUpdate:
    case kDelete: read_change(in, message); break;
    case kTruncate:
      in.raw(5);  // the count and the options
      for (message->truncated.clear(); in.ok() && !in.done();) message->truncated.push_back(read_oid(in));
      break;
    case kOrigin:
    case kType: break;
    default: in.fail();
  }
}

}  // namespace

std::string lsn_text(Lsn lsn) { return fmt::format("{:X}/{:X}", lsn >> 32, lsn & UINT32_MAX); }

Lsn parse_lsn(std::string_view text) {
  const size_t slash = text.find('/');
  if (slash == std::string_view::npos) return 0;
  uint32_t high = 0, low = 0;
  const bool ok = std::from_chars(text.begin(), text.begin() + slash, high, 16).ec == std::errc() &&
                  std::from_chars(text.begin() + slash + 1, text.end(), low, 16).ec == std::errc();
  return ok ? Lsn{high} << 32 | low : 0;
}

Status decode_stream_message(std::string_view bytes, StreamMessage* message) {
  ByteReader in(bytes);
  if (const uint8_t envelope = in.u8(); envelope == 'k') {
    message->kind = StreamMessage::Kind::kKeepalive;
    message->end = read_big_endian(in, 8);
    message->sent_us = read_time_us(in);
    message->wants_reply = in.u8() != 0;
  } else if (envelope == 'w') {
    in.raw(16);  // the position of the single change, and the end of the log
    message->sent_us = read_time_us(in);
    read_payload(in, message);
  } else {
    in.fail();
  }
  return in.ok() ? Status() : bad_input("PostgreSQL sent a malformed replication message");
}

std::string encode_confirmation(Lsn stored, bool wants_reply) {
  std::string bytes = "r";
  for (const uint64_t number : {stored, stored, stored, uint64_t{0}})  // written, flushed, applied, and no time
    for (int shift = 56; shift >= 0; shift -= 8) bytes += static_cast<char>(number >> shift);
  return bytes + static_cast<char>(wants_reply);
}

}  // namespace graft::tools::follow
