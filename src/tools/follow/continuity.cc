#include "tools/follow/continuity.h"

#include "tools/follow/change_stream.h"
#include "tools/follow/messages.h"

namespace graft::tools::follow {
namespace {

Error different_log() {
  return gap("PostgreSQL's log differs from the log that the graph has followed, as after a restore of PostgreSQL");
}

// A slot falls behind the graph when PostgreSQL restarts, but also when its disk is restored. Only in the first case
// does the log still have the graph's last commit, and no further commit before the graph's position.
Status check_replayed_log(Source& source, const Slot& slot, const Checkpoint& stored) {
  using enum StreamMessage::Kind;
  ChangeStream stream;
  GRAFT_TRY(stream.open(source.login(), slot.name, source.name(), stored.last_commit.lsn));
  bool awaits_commit = slot.confirmed <= stored.last_commit.lsn;
  for (Lsn reached = 0; reached < stored.lsn;) {
    GRAFT_TRY_ASSIGN(const StreamMessage* message, stream.next(std::chrono::milliseconds(100)));
    if (message == nullptr) {
      GRAFT_TRY(stream.request_keepalive());
    } else if (message->kind == kKeepalive || message->kind == kCommit) {
      reached = message->end;
    } else if (message->kind == kBegin) {
      reached = message->commit.lsn;
      if (message->commit == stored.last_commit) awaits_commit = false;
      else if (reached < stored.lsn) return different_log();
    }
  }
  return awaits_commit ? different_log() : Status();
}

}  // namespace

Status check_continuity(Source& source, const Position& position) {
  if (!source.owns_slot(position.slot)) return gap("the graph was copied or restored from another cluster or database");
  GRAFT_TRY(source.release_slot(position.slot));
  GRAFT_TRY_ASSIGN(const auto slots, source.slots());
  const auto slot = std::ranges::find(slots, position.slot, &Slot::name);
  if (slot == slots.end())
    return gap(fmt::format("the slot {} is missing: it was dropped, or either side was restored", position.slot));
  if (slot->lost)
    return gap("PostgreSQL has discarded log that the slot needs, probably because of max_slot_wal_keep_size");
  // Only stored positions are ever confirmed.
  if (slot->confirmed > position.checkpoint.lsn)
    return gap("the slot is ahead of the graph, as after a restore of the graph");
  if (slot->confirmed == position.checkpoint.lsn) return {};
  GRAFT_TRY_ASSIGN(const Lsn end, source.end_of_log());
  return end < position.checkpoint.lsn ? different_log() : check_replayed_log(source, *slot, position.checkpoint);
}

}  // namespace graft::tools::follow
