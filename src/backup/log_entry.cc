#include "backup/log_entry.h"

#include "base/checksum.h"
#include "replication/commit/envelope.h"

namespace graft::backup {

std::string_view envelope_bytes(const raft::LogEntry& entry) {
  return entry.kind == raft::EntryKind::kConfigurationChange ? entry.context : entry.data;
}

std::optional<env::Duration> time_of(const raft::LogEntry& entry) {
  if (envelope_bytes(entry).empty()) return std::nullopt;
  const Result<replication::Envelope> envelope = replication::decode_envelope(envelope_bytes(entry));
  if (!envelope.ok() || envelope->time_us == 0) return std::nullopt;
  return std::chrono::microseconds(envelope->time_us);
}

bool is_untimed_commit(const raft::LogEntry& entry) {
  if (envelope_bytes(entry).empty()) return false;
  const Result<replication::Envelope> envelope = replication::decode_envelope(envelope_bytes(entry));
  return envelope.ok() && envelope->time_us == 0 && envelope->kind == replication::PayloadKind::kChanges;
}

uint64_t entry_checksum(const raft::LogEntry& entry) { return checksum64(envelope_bytes(entry), entry.term); }

}  // namespace graft::backup
