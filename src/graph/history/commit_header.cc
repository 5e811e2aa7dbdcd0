#include "graph/history/commit_header.h"

#include <algorithm>

#include "base/codec.h"
#include "env/stored_time.h"

namespace graft::graph {
namespace {

constexpr uint8_t kSplitUndoFlag = 1, kSelectionUndoFlag = 2, kSkipsTriggersFlag = 4, kOtherChangesFlag = 8;

}  // namespace

HistoryOptions history_options(const DatabaseOptions& options) {
  constexpr uint64_t kHour = 3600, kGigabyte = uint64_t{1} << 30;
  const Enrichment capture = options.enrichment.value_or(Enrichment::kOff);
  const bool streams = capture != Enrichment::kOff;  // a consumer may be down for a weekend
  return {capture, options.history.seconds.value_or(streams ? 48 * kHour : kHour),
          options.history.bytes.value_or(streams ? 2 * kGigabyte : kGigabyte)};
}

void encode_header(const CommitHeader& header, std::span<const UndoNote> undos, std::string* out) {
  static const CommitAuthor kCluster;
  const CommitAuthor& author = header.author != nullptr ? *header.author : kCluster;
  ByteWriter w(out);
  w.u64(header.time_us);
  w.u8(static_cast<uint8_t>(header.options.capture));
  w.varint(header.options.keep_seconds);
  w.varint(header.options.keep_bytes);
  if (!header.options.keeps_records()) return;
  w.bytes(author.user);
  w.bytes(author.metadata);
  const bool has_details = header.options.capture != Enrichment::kOff || !author.impersonator.empty();
  const bool has_batch = author.batch.token != 0 || !undos.empty();
  const bool has_hashes = !author.impersonator.empty() || author.identity_hash != 0 || has_batch;
  if (!has_details && !has_hashes) return;
  const CommitAuthor& details = has_details ? author : kCluster;
  w.varint(has_details ? header.member : 0);
  w.varint(details.start_us == 0 ? 0 : header.time_us - std::min(details.start_us, header.time_us));
  w.bytes(details.client);
  w.bytes(details.server);
  // Older releases store the following fields without decoding them.
  if (!has_hashes) return;
  w.bytes(author.impersonator);
  w.u64(author.identity_hash);
  if (!author.impersonator.empty()) w.u64(author.impersonator_hash);
  if (!has_batch) return;
  w.u64(author.batch.token);
  w.varint(author.batch.first_tx);
  w.varint(!undos.empty() && undos.front().by_selection ? undos.front().tx : 0);
  if (undos.empty()) return;
  w.u8(1);
  for (const UndoNote& undo : undos) {
    w.varint(undo.tx);
    w.u8(static_cast<uint8_t>((undo.is_split ? kSplitUndoFlag : 0) | (undo.by_selection ? kSelectionUndoFlag : 0) |
                              (undo.skips_triggers ? kSkipsTriggersFlag : 0) |
                              (undo.is_alone ? 0 : kOtherChangesFlag)));
  }
}

std::optional<DecodedHeader> decode_header(std::string_view bytes) {
  ByteReader in(bytes);
  DecodedHeader header;
  header.time_us = in.u64();
  if (header.time_us > env::kLatestTimeUs) return std::nullopt;
  const uint8_t capture = in.u8();
  header.options.keep_seconds = in.varint();
  header.options.keep_bytes = in.varint();
  if (!in.ok() || capture > static_cast<uint8_t>(Enrichment::kFull)) return std::nullopt;
  header.options.capture = static_cast<Enrichment>(capture);
  header.origin = in.raw(in.remaining());
  return header;
}

// Missing fields decode as empty.
RecordOrigin decode_origin(std::string_view bytes, uint64_t commit_time_us) {
  ByteReader in(bytes);
  RecordOrigin origin;
  CommitAuthor& author = origin.author;
  author.user = in.bytes();
  author.metadata = in.bytes();
  origin.member = in.varint();
  author.start_us = commit_time_us - std::min(in.varint(), commit_time_us);
  author.client = in.bytes();
  author.server = in.bytes();
  author.impersonator = in.bytes();
  author.identity_hash = in.u64();
  if (!author.impersonator.empty()) author.impersonator_hash = in.u64();
  author.batch.token = in.u64();
  author.batch.first_tx = in.varint();
  const TxId undone_by_selection = in.varint();
  origin.is_undo = in.u8() == 1 || undone_by_selection != 0;
  while (in.ok() && !in.done()) {
    const TxId tx = in.varint();
    const uint8_t flags = in.u8();
    author.undos.push_back({tx, (flags & kSplitUndoFlag) != 0, (flags & kSelectionUndoFlag) != 0,
                            (flags & kSkipsTriggersFlag) != 0, (flags & kOtherChangesFlag) == 0});
  }
  if (author.undos.empty() && undone_by_selection != 0)
    author.undos.push_back({.tx = undone_by_selection, .by_selection = true});
  return origin;
}

}  // namespace graft::graph
