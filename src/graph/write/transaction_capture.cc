// Ends commits: derives their records from the undo log, in the same way on the leader and on followers (ADR 0022).

#include <algorithm>
#include <map>

#include <absl/algorithm/container.h>

#include "graph/history/schema_changes.h"
#include "graph/read/stored_format.h"
#include "graph/write/change_targets.h"
#include "graph/write/transaction_state.h"

namespace graft::graph {
namespace {

std::optional<EntityRef> entity_of(const UndoRecord& r) {
  using Kind = UndoRecord::Kind;
  switch (r.kind) {
    case Kind::kCreatedNode:
    case Kind::kDeletedNode:
    case Kind::kLabels: return EntityRef::node(r.id);
    case Kind::kCreatedRelationship:
    case Kind::kDeletedRelationship: return EntityRef::relationship(r.id);
    case Kind::kProperty: return EntityRef(r.entity, r.id);
    default: return std::nullopt;
  }
}

// Null: the schema has not been changed.
std::shared_ptr<const CatalogData> catalog_before(std::span<const UndoRecord> undo) {
  const auto first = std::ranges::find(undo, UndoRecord::Kind::kCatalog, &UndoRecord::kind);
  return first == undo.end() ? nullptr : std::static_pointer_cast<const CatalogData>(first->object);
}

// records: has the system records of the commit's place in the log.
void note_schema_changes(const CatalogData& before, const CatalogData& now, const GraphView& records,
                         CommitEffects* effects) {
  // Under an older format some member may not compare options, and all must derive the same record.
  const bool by_options = may_write_format(records, kFormatWithIndexOptionsInHistory);
  effects->schema_changes = encode_schema_changes(before, now, by_options);
  effects->changed = effects->changed || !effects->schema_changes.empty();
}

CommitEffects effects_of(std::span<const UndoRecord> undo, const GraphWriter& writer) {
  using Kind = UndoRecord::Kind;
  CommitEffects effects;
  for (const UndoRecord& r : undo) {
    effects.changed = effects.changed || entity_of(r).has_value();
    effects.irreversible = effects.irreversible || r.kind == Kind::kDropAll;
    effects.trims = effects.trims || r.kind == Kind::kTrimHistory;
    effects.purges = effects.purges || (r.kind == Kind::kTrimHistory && r.token != 0);
  }
  if (const auto before = catalog_before(undo))
    note_schema_changes(*before, writer.catalog(), GraphView(writer.graph(), nullptr), &effects);
  return effects;
}

// The graph before a commit: the graph after it, except where the commit's undo log says otherwise.
class UndoIndex {
 public:
  UndoIndex(std::span<const UndoRecord> undo, const GraphView& after) : undo_(undo), after_(after) {
    for (size_t i = 0; i < undo.size(); ++i) {
      const std::optional<EntityRef> entity = entity_of(undo[i]);
      if (!entity) continue;
      if (!runs_.empty() && runs_.back().entity == *entity && runs_.back().end == i) ++runs_.back().end;
      else runs_.push_back({*entity, i, i + 1});
    }
    if (!std::ranges::is_sorted(runs_)) std::ranges::sort(runs_);
    for (const Run& run : runs_)
      if (entities_.empty() || entities_.back() != run.entity) entities_.push_back(run.entity);
  }

  std::span<const EntityRef> entities() const { return {entities_.data(), entities_.size()}; }

  void operator()(EntityRef entity, OldEntity* old) const {
    using Kind = UndoRecord::Kind;
    const auto runs = std::ranges::equal_range(runs_, entity, {}, &Run::entity);
    const Kind first = runs.empty() ? Kind::kProperty : undo_[runs.front().begin].kind;
    old->existed = first != Kind::kCreatedNode && first != Kind::kCreatedRelationship;
    if (!old->existed) return;
    old->labels = nullptr;
    old->written.clear();
    for (const Run& run : runs) {
      for (const UndoRecord& r : undo_.subspan(run.begin, run.end - run.begin)) {
        if (r.kind == Kind::kProperty) old->written.emplace_back(r.token, r.value);
        if (r.kind == Kind::kDeletedRelationship) old->relationship = {r.token, r.start, r.end};
        if ((r.kind == Kind::kLabels || r.kind == Kind::kDeletedNode) && old->labels == nullptr)
          old->labels = &after_.label_sets().set(r.token);
      }
    }
    if (entity.is_node() && old->labels == nullptr) old->labels = after_.label_set(entity.id());
    keep_oldest_values(&old->written);
  }

 private:
  struct Run {  // consecutive undo records of one entity
    EntityRef entity;
    size_t begin, end;
    auto operator<=>(const Run&) const = default;
  };

  static void keep_oldest_values(PropertyList* values) {
    constexpr auto kKey = &PropertyList::value_type::first;
    if (!std::ranges::is_sorted(*values, {}, kKey)) {
      std::multimap<PropertyKeyId, Value> sorted(values->begin(), values->end());  // keeps the order of equal keys
      values->assign(sorted.begin(), sorted.end());
    }
    values->erase(std::ranges::unique(*values, {}, kKey).begin(), values->end());
  }

  std::span<const UndoRecord> undo_;
  const GraphView& after_;
  absl::InlinedVector<Run, 8> runs_;
  absl::InlinedVector<EntityRef, 8> entities_;
};

void draft_events(std::span<const UndoRecord> undo, Enrichment mode, const GraphView& after, EventDraft* events) {
  const UndoIndex before(undo, after);
  events->reset(mode);
  events->put(before.entities(), before, after);
}

// Begins a change set. The header points into *buffer.
std::optional<DecodedHeader> begin_change_set(const CommitHeader* header, std::string* buffer, ChangeSetBytes* out) {
  ByteWriter w(out);
  w.u8(kChangeSetFormat);
  if (header == nullptr) return std::nullopt;
  buffer->clear();
  encode_header(*header, buffer);
  w.u8(static_cast<uint8_t>(ChangeKind::kCommitHeader));
  w.bytes(*buffer);
  return decode_header(*buffer);
}

void add_relationships_of(NodeId node, const GraphView& view, const EventDraft& events, std::vector<EntityRef>* out) {
  NeighbourCursor cursor;
  NeighbourRun run;
  view.expand(node, Direction::kBoth, {}, &cursor);
  while (cursor.next(&run)) {
    for (uint32_t i = 0; i < run.count; ++i)
      if (const auto found = EntityRef::relationship(run.relationship(i)); events.contains(found))
        out->push_back(found);
  }
}

}  // namespace

void GraphTransaction::State::capture(std::span<const UndoRecord> records, const CommitEffects& effects,
                                      const std::optional<DecodedHeader>& header) {
  if (!effects.concerns_history()) return;
  if (!header) return record_gap(writer.fork());
  const GraphView after(writer.graph(), nullptr);
  if (effects.needs_events(header->options)) draft_events(records, header->options.capture, after, &events);
  record_commit(writer.fork(), *header, effects, events, after);
}

void GraphTransaction::State::capture_replayed(size_t from) {
  const std::span<const UndoRecord> records = std::span(undo).subspan(from);
  capture(records, effects_of(records, writer), replayed_header);
  undo.erase(undo.begin() + static_cast<ptrdiff_t>(from), undo.end());
}

void GraphTransaction::State::forget_changes() {
  undo.clear();
  marks.clear();
  pending.clear();
  counters = {};
  changes.clear();
}

void GraphTransaction::State::trim_history(bool purge) {
  remember({.kind = UndoRecord::Kind::kTrimHistory, .token = purge ? 1u : 0u});
  record(ChangeKind::kTrimHistory, [&](ByteWriter& w) { w.varint(purge ? 1 : 0); });
}

void GraphTransaction::trim_history(bool purge) {
  if (has_history(state_->writer.reader())) state_->trim_history(purge);
}

ChangeSetBytes GraphTransaction::change_set() const {
  if (state_->changes.empty()) return {};
  return static_cast<char>(kChangeSetFormat) + state_->changes;
}

ChangeSetBytes GraphTransaction::take_change_set(const CommitHeader* header) {
  constexpr size_t kUsualHeaderBytes = 128;
  State& s = *state_;
  ChangeSetBytes out;
  if (!s.changes.empty()) {
    const CommitEffects effects = effects_of(s.undo, s.writer);
    out.reserve(s.changes.size() + kUsualHeaderBytes);
    s.capture(s.undo, effects, begin_change_set(effects.concerns_history() ? header : nullptr, &s.header_bytes, &out));
    out += s.changes;
  }
  s.forget_changes();
  return out;
}

// ---- a commit that others overtake

void GraphTransaction::State::HeldCommit::note(const ChangeTarget& written, const CatalogData& catalog) {
  if (events.contains(written.entity)) stale.insert(written.entity);
  if (events.mode() == Enrichment::kOff || !written.entity.is_node()) return;
  if (written.is_label || catalog.lookup().is_constrained(EntityKind::kNode, written.token))
    stale_ends.insert(written.entity.id());
}

void GraphTransaction::State::HeldCommit::note(std::span<const UndoRecord> records, const CatalogData& catalog) {
  for (const UndoRecord& r : records) {
    if (r.kind == UndoRecord::Kind::kProperty) note({{r.entity, r.id}, false, r.token}, catalog);
    if (r.kind == UndoRecord::Kind::kLabels) note({EntityRef::node(r.id), true, kNoToken}, catalog);
  }
}

void GraphTransaction::hold_commit(Enrichment mode) {
  State& s = *state_;
  s.held = std::make_unique<State::HeldCommit>();
  s.held->effects = effects_of(s.undo, s.writer);
  s.held->catalog_before = catalog_before(s.undo);
  draft_events(s.undo, mode, GraphView(s.writer.graph(), nullptr), &s.held->events);
  s.forget_changes();
  s.undo.shrink_to_fit();
  s.writer.batch().write_all();  // not on the lane, where the commit ends
}

bool GraphTransaction::add_earlier(std::string_view change_set, const ChangeTargets& targets) {
  State& s = *state_;
  GRAFT_CHECK(s.held != nullptr && s.changes.empty());
  const std::optional<std::string> left = targets.without_overwritten(change_set);
  if (!left || !replay(*left, true).ok()) return false;
  s.held->note(s.undo, s.writer.catalog());
  ChangeReader reader(change_set);  // the undo log lacks what was overwritten
  for (Change change; reader.next(&change);)
    if (const std::optional<ChangeTarget> target = target_of(change)) s.held->note(*target, s.writer.catalog());
  s.forget_changes();
  s.writer.batch().write_all();
  s.terms = WriteSet();
  return true;
}

// The fork is the head plus this commit, so the event of any entity is its difference between the two.
void GraphTransaction::State::refresh_held_events(Enrichment mode, const GraphView& head, const GraphView& after) {
  held->note(undo, writer.catalog());
  std::vector<EntityRef> stale(held->stale.begin(), held->stale.end());
  for (const NodeId node : held->stale_ends) {
    add_relationships_of(node, head, held->events, &stale);
    add_relationships_of(node, after, held->events, &stale);
  }
  if (mode != held->events.mode()) {
    stale = held->events.entities();
    held->events.reset(mode);
  }
  for (const UndoRecord& r : undo)
    if (const std::optional<EntityRef> entity = entity_of(r)) stale.push_back(*entity);
  std::ranges::sort(stale);
  stale.erase(std::unique(stale.begin(), stale.end()), stale.end());
  const auto before = [&](EntityRef entity, OldEntity* old) { read_old_entity(head, after, entity, old); };
  held->events.put(stale, before, after);
}

ChangeSetBytes GraphTransaction::take_held_commit(std::string_view change_set, const GraphView& head,
                                                  const CommitHeader* header) {
  State& s = *state_;
  GRAFT_CHECK(s.held != nullptr && !change_set.empty());
  CommitEffects& effects = s.held->effects;
  effects.changed = effects.changed || effects_of(s.undo, s.writer).changed;
  if (s.held->catalog_before != nullptr)  // the format may have risen since
    note_schema_changes(*s.held->catalog_before, s.writer.catalog(), head, &effects);
  adopt_history(s.writer.fork(), head.reader());
  ChangeSetBytes out;
  if (const auto decoded = begin_change_set(effects.concerns_history() ? header : nullptr, &s.header_bytes, &out)) {
    const GraphView after(s.writer.graph(), nullptr);
    if (effects.needs_events(decoded->options)) s.refresh_held_events(decoded->options.capture, head, after);
    record_commit(s.writer.fork(), *decoded, effects, s.held->events, after);
  } else if (effects.concerns_history()) {
    record_gap(s.writer.fork());
  }
  out += change_set.substr(1);
  out += s.changes;
  s.forget_changes();
  return out;
}

}  // namespace graft::graph
