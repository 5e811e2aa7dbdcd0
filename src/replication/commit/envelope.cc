#include "replication/commit/envelope.h"

#include "base/check.h"
#include "base/codec.h"
#include "base/newer_format.h"
#include "env/stored_time.h"

namespace graft::replication {
namespace {

void write_changes(const Envelope& envelope, ByteWriter* writer) {
  const bool has_origins = envelope.format >= 2;
  GRAFT_CHECK(!has_origins || envelope.origins.size() == envelope.change_sets.size());
  writer->varint(envelope.change_sets.size());
  for (size_t i = 0; i < envelope.change_sets.size(); ++i) {
    if (has_origins) {
      writer->bytes(envelope.origins[i].user);
      writer->varint(envelope.origins[i].graph);
    }
    writer->bytes(envelope.change_sets[i]);
  }
}

template <class ChangeSets>
void read_changes(ByteReader* reader, Envelope* envelope, ChangeSets* change_sets) {
  uint64_t count = reader->varint();
  for (uint64_t i = 0; i < count && reader->ok(); ++i) {
    if (envelope->format >= 2) {
      CommitOrigin& origin = envelope->origins.emplace_back();
      origin.user = reader->bytes();
      const uint64_t database = reader->varint();
      origin.graph = static_cast<graph::DatabaseNo>(database);
      if (origin.graph != database) reader->fail();
    }
    const std::string_view change_set = reader->bytes();
    if (reader->ok()) change_sets->emplace_back(change_set);
  }
}

ChainMark read_checkpoint_mark(ByteReader* reader) {
  if (reader->u8() != 1) reader->fail();
  return {reader->varint(), reader->varint()};
}

}  // namespace

std::string encode_checkpoint_extra(const ChainMark& mark, const TermHistory& terms) {
  std::string out;
  ByteWriter writer(&out);
  writer.u8(1);
  writer.varint(mark.term);
  writer.varint(mark.number);
  terms.write(&writer);  // earlier releases ignore the rest, so the terms need no new format
  return out;
}

Result<ChainMark> decode_checkpoint_extra(std::string_view bytes) {
  ByteReader reader(bytes);
  const ChainMark mark = read_checkpoint_mark(&reader);
  if (!reader.ok()) return Error{ErrorCode::kCorruption, "a checkpoint's description of the chain is malformed"};
  return mark;
}

TermHistory terms_of_checkpoint(const storage::CheckpointMeta& meta) {
  ByteReader reader(meta.extra);
  read_checkpoint_mark(&reader);
  TermHistory terms = TermHistory::read(&reader);
  terms.add({meta.applied_term, meta.applied_index});
  return terms;
}

FormatVersion format_of_envelope(std::string_view bytes) {
  return bytes.empty() ? 0 : static_cast<FormatVersion>(bytes[0]);
}

std::string encode_envelope(const Envelope& envelope) {
  std::string out;
  size_t payload = envelope.sums.size();
  for (const std::string& set : envelope.change_sets) payload += set.size() + 5;
  for (const CommitOrigin& origin : envelope.origins) payload += origin.user.size() + 4;
  out.reserve(payload + 32);
  ByteWriter writer(&out);
  writer.u8(envelope.format);
  writer.u8(static_cast<uint8_t>(envelope.kind));
  writer.varint(envelope.mark.term);
  writer.varint(envelope.mark.number);
  writer.varint(envelope.predecessor);
  if (envelope.format >= 2) writer.varint(envelope.time_us);
  if (envelope.kind == PayloadKind::kSums) {
    writer.bytes(envelope.sums);
  } else {
    write_changes(envelope, &writer);
  }
  return out;
}

// views: if not null, receives the change sets in place of the envelope, without copies.
static Result<Envelope> read_envelope(std::string_view bytes, std::vector<std::string_view>* views) {
  ByteReader reader(bytes);
  Envelope envelope;
  envelope.format = reader.u8();
  if (envelope.format > kNewestFormat) return newer_format("it", envelope.format, kNewestFormat);
  if (envelope.format < kOldestFormat) reader.fail();
  uint8_t kind = reader.u8();
  envelope.mark.term = reader.varint();
  envelope.mark.number = reader.varint();
  envelope.predecessor = reader.varint();
  if (envelope.format >= 2) envelope.time_us = reader.varint();
  if (envelope.time_us > env::kLatestTimeUs) reader.fail();
  if (kind == static_cast<uint8_t>(PayloadKind::kSums)) {
    envelope.kind = PayloadKind::kSums;
    envelope.sums = reader.bytes();
  } else if (kind == static_cast<uint8_t>(PayloadKind::kChanges)) {
    views != nullptr ? read_changes(&reader, &envelope, views)
                     : read_changes(&reader, &envelope, &envelope.change_sets);
  } else {
    reader.fail();
  }
  if (!reader.ok() || !reader.done()) return Error{ErrorCode::kCorruption, "a Raft entry holds a malformed envelope"};
  return envelope;
}

Result<Envelope> decode_envelope(std::string_view bytes) { return read_envelope(bytes, nullptr); }

void find_change_sets(std::string_view bytes, std::vector<std::string_view>* change_sets) {
  static_cast<void>(read_envelope(bytes, change_sets));
}

bool fits(const ChainMark& last, raft::Term entry_term, const Envelope& envelope) {
  if (envelope.mark.term != entry_term || last.term > entry_term) return false;
  uint64_t number = last.term == entry_term ? last.number : 0;
  if (envelope.predecessor != number) return false;
  return envelope.kind == PayloadKind::kSums || envelope.mark.number > number;
}

}  // namespace graft::replication
