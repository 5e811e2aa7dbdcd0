#include "replication/commit/later_changes.h"

namespace graft::replication {

Status LaterChanges::take(raft::Term term, std::string_view bytes, std::vector<std::string>* out) {
  if (bytes.empty()) return {};
  GRAFT_TRY_ASSIGN(Envelope envelope, decode_envelope(bytes));
  // An entry that does not follow the last one has been returned already, or is a no-op.
  if (envelope.kind != PayloadKind::kChanges || !fits(mark_, term, envelope)) return {};
  mark_ = envelope.mark;
  for (size_t i = 0; i < envelope.change_sets.size(); ++i) {
    if (envelope.database_of(i) == database_) out->push_back(std::move(envelope.change_sets[i]));
  }
  return {};
}

Result<std::vector<std::string>> LaterChanges::next(size_t max_bytes, bool in_flight) {
  std::vector<std::string> out;
  auto [applied, flying] = chain_.in_flight();
  while (index_ < applied.index && out.empty()) {
    GRAFT_TRY_ASSIGN(std::vector<raft::LogEntry> entries, log_.entries(index_ + 1, applied.index + 1, max_bytes));
    for (const raft::LogEntry& entry : entries) {
      bool is_change = entry.kind == raft::EntryKind::kConfigurationChange;
      GRAFT_TRY(take(entry.term, is_change ? entry.context : entry.data, &out));
      index_ = entry.index;
    }
  }
  if (!in_flight || !out.empty()) return out;
  for (const auto& [mark, envelope] : flying) GRAFT_TRY(take(mark.term, *envelope, &out));
  return out;
}

}  // namespace graft::replication
