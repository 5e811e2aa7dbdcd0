#include "graph/history/entity_history.h"

#include "base/check.h"
#include "base/work_meter.h"
#include "graph/catalog/catalog_data.h"
#include "graph/history/batch_origins.h"

namespace graft::graph {

EntityHistory::EntityHistory(const GraphView& present, EntityRef entity, TxId base_tx)
    : present_(present),
      entity_(entity),
      base_tx_(base_tx),
      cursor_(present_.reader()),
      has_fragment_(cursor_.seek_last()),
      state_(EntityState::read(present_, entity)) {
  GRAFT_CHECK(present.is_version() && present.access() == nullptr && base_tx >= cursor_.state().base_tx);
}

// A creation does not end the search, because an undo may have restored the entity.
Result<bool> EntityHistory::next(EntityRevision* out) {
  for (Event event; has_fragment_ && cursor_.fragment().tx > base_tx_;) {
    GRAFT_TRY_ASSIGN(const bool is_found, find_in_fragment(&event));
    out->tx = cursor_.fragment().tx;
    out->time_us = cursor_.fragment().time_us;
    has_fragment_ = cursor_.previous();
    if (!is_found) continue;
    HistoryCursor record(present_.reader());
    GRAFT_TRY_ASSIGN(RecordedCommit commit, read_commit(record, out->tx));
    out->author = std::move(commit.author);
    out->difference.entity = entity_;
    out->difference.after = value_of_state();
    state_.rewind(event);
    out->difference.before = value_of_state();
    return true;
  }
  return false;
}

Result<bool> EntityHistory::find_in_fragment(Event* event) const {
  WorkMeter::steps(1);
  CommitSummary summary;
  const std::optional<std::string_view> events = open_fragment(cursor_.fragment(), &summary);
  if (!events) return damaged_history();
  ByteReader in(*events);
  for (EncodedEvent encoded; read_event(&in, &encoded);) {
    WorkMeter::steps(1);
    if (encoded.entity() != entity_) continue;
    if (!decode_event(encoded, Enrichment::kOff, event)) return damaged_history();
    return true;
  }
  if (!in.ok()) return damaged_history();
  return false;
}

Value EntityHistory::value_of_state() const {
  return state_value(present_.catalog_data(), present_.database(), entity_.kind(), state_);
}

}  // namespace graft::graph
