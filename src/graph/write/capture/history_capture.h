#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>

#include <absl/container/flat_hash_set.h>
#include <absl/functional/function_ref.h>

#include "graph/history/entity_set.h"
#include "graph/history/history_writer.h"
#include "graph/write/undo_log.h"
#include "graph/write/writer.h"

namespace graft::graph {

struct ChangeTarget;

// Derives a commit's history record from its undo log, in the same way on the leader and on followers (ADR 0022).
class HistoryCapture {
 public:
  HistoryCapture(GraphWriter& writer, UndoLog& undo, const std::vector<UndoNote>& undos)
      : writer_(writer), undo_(undo), undos_(undos) {}

  std::span<const UndoNote> undos() const { return is_holding() ? held_->undos : undos_; }

  // Keeps the events in `scratch` from now on. Drafting stops once has_room returns false.
  void spill_to(env::ScratchMemory* scratch, std::function<bool()> has_room);

  // Both return false if the events would take more than max_bytes.
  bool draft_events(Enrichment mode, uint64_t max_bytes = UINT64_MAX);
  bool draft_record(Enrichment mode, uint64_t max_bytes);  // drafts only if the record needs events
  const EventDraft& events() const { return events_; }
  void invalidate_draft() { drafted_.reset(); }  // for any change of the undo log other than an append
  void forget_draft();

  // The calls that end a commit may clear the undo log. *out receives the change set's format and header.
  void end_commit(const CommitHeader* header, std::string* out);
  // Visits the record's parts instead of writing them. Returns whether the commit has a record with events.
  bool end_huge_commit(const CommitHeader& header, absl::FunctionRef<void(const RecordPart&)> visit);
  void set_replayed_header(const std::optional<DecodedHeader>& header) { replayed_header_ = header; }
  void capture_replayed();

  // See GraphTransaction::hold_commit.
  void hold(Enrichment mode);
  bool is_holding() const { return held_ != nullptr; }
  void note_earlier(std::string_view change_set);  // after its replay
  void end_held_commit(const GraphView& head, const CommitHeader* header, std::string* out);

 private:
  struct HeldCommit {
    CommitEffects effects;
    std::vector<UndoNote> undos;
    std::shared_ptr<const CatalogData> catalog_before;  // null: it does not change the schema
    EventDraft events;
    EntitySet entities;                      // that it has written, also those without an event
    absl::flat_hash_set<EntityRef> stale;    // of those, the ones that others have written since
    absl::flat_hash_set<NodeId> stale_ends;  // nodes whose labels or keys may have changed since
    void note(const ChangeTarget& written, const CatalogData& catalog);
    void note(const UndoLog& undo, const CatalogData& catalog);
  };

  bool has_room() const { return scratch_ == nullptr || scratch_has_room_(); }
  // The result points into header_bytes_.
  std::optional<DecodedHeader> begin_change_set(const CommitHeader* header, const CommitEffects& effects,
                                                std::string* out);
  void capture(const CommitEffects& effects, const std::optional<DecodedHeader>& header);
  void refresh_held_events(Enrichment mode, const GraphView& head, const GraphView& after);

  GraphWriter& writer_;
  UndoLog& undo_;
  const std::vector<UndoNote>& undos_;
  env::ScratchMemory* scratch_ = nullptr;
  std::function<bool()> scratch_has_room_;
  std::optional<DecodedHeader> replayed_header_;
  std::unique_ptr<HeldCommit> held_;
  EventDraft events_;
  std::optional<UndoLog::Position> drafted_;  // events_ covers the undo log up to here
  std::string header_bytes_;                  // a reusable buffer
};

}  // namespace graft::graph
