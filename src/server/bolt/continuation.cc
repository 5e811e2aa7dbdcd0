#include "server/bolt/continuation.h"

#include "base/codec.h"

namespace graft::server {
namespace {

// Bolt has no messages with these tags. The rest of each message is not PackStream.
constexpr std::string_view kNoteHeader = "\xB0\x7A", kContinuationHeader = "\xB0\x7B";

void write_id_runs(const graph::IdRuns& ids, ByteWriter& out) {
  out.varint(ids.runs().size());
  for (const graph::IdRuns::Run& run : ids.runs()) {
    out.u64(run.key);
    out.varint(run.begin);
    out.varint(run.end - run.begin - 1);
  }
}

graph::IdRuns read_id_runs(ByteReader& in) {
  graph::IdRuns ids;
  for (uint64_t left = in.varint(); left != 0 && in.ok(); --left) {
    const uint64_t key = in.u64(), begin = in.varint();
    ids.add({key, begin, begin + in.varint() + 1});
  }
  return ids;
}

void write_draws(const StatementDraws& draws, ByteWriter& out) {
  out.varint(draws.times.size());
  for (const env::Duration time : draws.times) out.zigzag(time.count());
  out.varint(draws.numbers.size());
  for (const uint64_t number : draws.numbers) out.u64(number);
  write_id_runs(draws.ids.nodes, out);
  write_id_runs(draws.ids.relationships, out);
  out.varint(draws.database);
  out.u8(draws.period ? 1 : 0);
  if (!draws.period) return;
  out.varint(draws.period->term);
  out.varint(draws.period->leadership);
  out.varint(draws.period->handovers);
}

StatementDraws read_draws(ByteReader& in) {
  StatementDraws draws;
  for (uint64_t left = in.varint(); left != 0 && in.ok(); --left) draws.times.emplace_back(in.zigzag());
  for (uint64_t left = in.varint(); left != 0 && in.ok(); --left) draws.numbers.push_back(in.u64());
  draws.ids = {read_id_runs(in), read_id_runs(in)};
  draws.database = static_cast<graph::DatabaseNo>(in.varint());
  if (in.u8() != 0) draws.period = {in.varint(), in.varint(), in.varint()};
  return draws;
}

}  // namespace

bool is_note(std::string_view message) { return message.starts_with(kNoteHeader); }
bool is_continuation(std::string_view message) { return message.starts_with(kContinuationHeader); }

std::string encode_note(const TransactionNote& note) {
  std::string message(kNoteHeader);
  ByteWriter out(&message);
  out.u8(note.can_move ? 1 : 0);
  out.u8(note.holds_data ? 1 : 0);
  out.bytes(note.bookmark);
  out.varint(note.statement);
  write_draws(note.draws, out);
  return message;
}

TransactionNote decode_note(std::string_view message) {
  ByteReader in(message.substr(kNoteHeader.size()));
  TransactionNote note{in.u8() != 0, in.u8() != 0, std::string(in.bytes()), in.varint(), read_draws(in)};
  return in.ok() ? std::move(note) : TransactionNote();
}

std::string encode_continuation(const Continuation& continuation) {
  std::string message(kContinuationHeader);
  ByteWriter out(&message);
  out.zigzag(continuation.age.count());
  out.varint(continuation.statements);
  out.u8(continuation.holds_data ? 1 : 0);
  out.varint(continuation.draws.size());
  for (const auto& [statement, draws] : continuation.draws) {
    out.varint(statement);
    write_draws(draws, out);
  }
  return message;
}

Continuation decode_continuation(std::string_view message) {
  ByteReader in(message.substr(kContinuationHeader.size()));
  Continuation continuation{env::Duration(in.zigzag()), in.varint(), in.u8() != 0};
  for (uint64_t left = in.varint(); left != 0 && in.ok(); --left) {
    const uint64_t statement = in.varint();
    continuation.draws[statement] = read_draws(in);
  }
  return in.ok() ? std::move(continuation) : Continuation();
}

}  // namespace graft::server
