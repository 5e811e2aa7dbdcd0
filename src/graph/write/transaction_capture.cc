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

// `records` shows the system records as of the commit's position in the log.
void note_schema_changes(const CatalogData& before, const CatalogData& now, const GraphView& records,
                         CommitEffects* effects) {
  // Under an older format some member may not compare options, and all must derive the same record.
  const bool by_options = may_write_format(records, kFormatWithIndexOptionsInHistory);
  effects->schema_changes = encode_schema_changes(before, now, by_options);
  effects->changed = effects->changed || !effects->schema_changes.empty();
}

// *catalog_before stays null if the schema has not been changed.
CommitEffects effects_of(const UndoLog& undo, const GraphWriter& writer,
                         std::shared_ptr<const CatalogData>* catalog_before = nullptr) {
  using Kind = UndoRecord::Kind;
  CommitEffects effects;
  std::shared_ptr<const CatalogData> before;
  UndoRecord r;
  for (UndoLog::Position at = 0; undo.next(&at, &r);) {
    effects.changed = effects.changed || r.changed_entity().has_value();
    effects.irreversible = effects.irreversible || r.kind == Kind::kDropAll;
    if (r.kind == Kind::kExchangedGraph && ends_history_window(undo.object_of<ExchangedGraph>(r)->change.how))
      effects.irreversible = true;
    effects.trims = effects.trims || r.kind == Kind::kTrimHistory;
    effects.purges = effects.purges || (r.kind == Kind::kTrimHistory && r.token != 0);
    if (r.kind == Kind::kEraseHistory) effects.erases_through = r.id;
    if (r.kind == Kind::kCatalog && before == nullptr) before = undo.object_of<CatalogData>(r);
  }
  if (before != nullptr) note_schema_changes(*before, writer.catalog(), GraphView(writer.graph(), nullptr), &effects);
  if (catalog_before != nullptr) *catalog_before = std::move(before);
  return effects;
}

// Reconstructs an entity's state before a commit from the graph after the commit and the commit's undo log.
class UndoIndex {
 public:
  struct Run {  // consecutive undo records of one entity
    EntityRef entity;
    UndoLog::Position begin;
    auto operator<=>(const Run&) const = default;
  };

  // scratch: null for the heap.
  UndoIndex(const UndoLog& undo, const GraphView& after, env::ScratchMemory* scratch) : undo_(undo), after_(after) {
    constexpr UndoLog::Position kShortLog = 4096;
    size_t count = 0;
    // A vector that doubles would take up to three times the memory.
    if (undo.end() > kShortLog) for_each_run([&](const Run&) { ++count; });
    if (scratch != nullptr && count != 0) {
      runs_ = {reinterpret_cast<Run*>(scratch->allocate(count * sizeof(Run))), count};
      for_each_run([next = runs_.data()](const Run& run) mutable { std::construct_at(next++, run); });
    } else {
      own_runs_.reserve(count);
      for_each_run([&](const Run& run) { own_runs_.push_back(run); });
      runs_ = {own_runs_.data(), own_runs_.size()};
    }
    if (!std::ranges::is_sorted(runs_)) std::ranges::sort(runs_);
  }
  UndoIndex(const UndoIndex&) = delete;
  UndoIndex& operator=(const UndoIndex&) = delete;
  ~UndoIndex() = default;

  std::span<const Run> runs() const { return runs_; }  // sorted

  void operator()(EntityRef entity, OldEntity* old) const {
    using Kind = UndoRecord::Kind;
    old->existed = true;
    old->labels = nullptr;
    old->written.clear();
    bool first = true;
    UndoRecord r;
    for (const Run& run : std::ranges::equal_range(runs_, entity, {}, &Run::entity)) {
      for (UndoLog::Position at = run.begin; undo_.next(&at, &r) && r.changed_entity() == entity; first = false) {
        if (first && (r.kind == Kind::kCreatedNode || r.kind == Kind::kCreatedRelationship)) {
          old->existed = false;
          return;
        }
        if (r.kind == Kind::kProperty) old->written.emplace_back(r.token, r.old_value());
        if (r.kind == Kind::kDeletedRelationship) old->relationship = {r.token, r.start, r.end};
        if ((r.kind == Kind::kLabels || r.kind == Kind::kDeletedNode) && old->labels == nullptr)
          old->labels = &after_.label_sets().set(r.token);
      }
    }
    if (entity.is_node() && old->labels == nullptr) old->labels = after_.label_set(entity.id());
    keep_oldest_values(&old->written);
  }

 private:
  template <class F>
  void for_each_run(F visit) const {
    std::optional<EntityRef> last;
    UndoRecord r;
    for (UndoLog::Position begin = 0, at = 0; undo_.next(&at, &r); begin = at) {
      const std::optional<EntityRef> entity = r.changed_entity();
      if (entity && entity != last) visit(Run{*entity, begin});
      last = entity;
    }
  }

  static void keep_oldest_values(PropertyList* values) {
    constexpr auto kKey = &PropertyList::value_type::first;
    if (!std::ranges::is_sorted(*values, {}, kKey)) {
      std::multimap<PropertyKeyId, Value> sorted(values->begin(), values->end());  // keeps the order of equal keys
      values->assign(sorted.begin(), sorted.end());
    }
    values->erase(std::ranges::unique(*values, {}, kKey).begin(), values->end());
  }

  const UndoLog& undo_;
  const GraphView& after_;
  absl::InlinedVector<Run, 8> own_runs_;
  std::span<Run> runs_;
};

template <class F>
void for_each_changed_entity(const UndoLog& undo, F visit) {
  UndoRecord r;
  for (UndoLog::Position at = 0; undo.next(&at, &r);)
    if (const std::optional<EntityRef> entity = r.changed_entity()) visit(*entity);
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

void add_relationships_of(NodeId node, const GraphView& view, const EntitySet& among, std::vector<EntityRef>* out) {
  NeighbourCursor cursor;
  NeighbourRun run;
  view.expand(node, Direction::kBoth, {}, &cursor);
  while (cursor.next(&run)) {
    for (uint32_t i = 0; i < run.count; ++i)
      if (const auto found = EntityRef::relationship(run.relationship(i)); among.contains(found)) out->push_back(found);
  }
}

}  // namespace

bool GraphMutations::State::draft_events(Enrichment mode, uint64_t max_bytes) {
  if (drafted == undo.end() && events.mode() == mode) return events.bytes() <= max_bytes;
  drafted.reset();
  events.reset(mode);
  const GraphView after(writer.graph(), nullptr);
  const UndoIndex before(undo, after, huge == nullptr ? nullptr : &huge->scratch);
  std::optional<EntityRef> last;
  for (const UndoIndex::Run& run : before.runs()) {
    if (std::exchange(last, run.entity) != run.entity) events.add(run.entity, before, after);
    if (events.bytes() <= max_bytes && (huge == nullptr || huge->status().ok())) continue;
    events.reset(mode);
    return false;
  }
  drafted = undo.end();
  return true;
}

// Writes the commit's history record. May clear the undo log.
void GraphMutations::State::capture(const CommitEffects& effects, const std::optional<DecodedHeader>& header) {
  if (!effects.concerns_history()) return;
  if (!header) return record_gap(writer.fork());
  if (effects.needs_events(header->options)) draft_events(header->options.capture);
  undo.clear();  // free this memory before the record allocates its pages
  const GraphView after(writer.graph(), nullptr);
  record_commit(writer.fork(), *header, effects, events, after, after);
}

void GraphMutations::State::capture_replayed() {
  capture(effects_of(undo, writer), replayed_header);
  forget_undo_log();
}

void GraphMutations::State::forget_undo_log() {
  undo.clear();
  undone_ranges.clear();
  drafted.reset();
  events.reset(Enrichment::kOff);
}

void GraphMutations::State::forget_changes() {
  forget_undo_log();
  writer.release_dropped_graphs();
  marks.clear();
  pending.truncate(0);
  counters = {};
  changes.clear();
}

void GraphMutations::State::trim_history(bool purge) {
  if (recording && purge) terms.write_history();  // a shadow that is being filled has the old history
  remember({.kind = UndoRecord::Kind::kTrimHistory, .token = purge ? 1u : 0u});
  record(ChangeKind::kTrimHistory, [&](ByteWriter& w) { w.varint(purge ? 1 : 0); });
}

void GraphMutations::trim_history(bool purge) {
  if (has_history(state_->writer.reader())) state_->trim_history(purge);
}

ChangeSetBytes GraphTransaction::change_set() const {
  if (change_bytes() == 0) return {};
  ChangeSetBytes all(1, static_cast<char>(kChangeSetFormat));
  if (is_huge())
    for (const std::string_view spilled : state_->huge->change_sets) all += spilled.substr(1);
  all += state_->changes;
  return all;
}

bool GraphTransaction::draft_record(Enrichment mode, uint64_t max_bytes) {
  const CommitEffects effects = effects_of(state_->undo, state_->writer);
  return effects.irreversible || effects.purges || state_->draft_events(mode, max_bytes);
}

ChangeSetBytes GraphTransaction::take_change_set(const CommitHeader* header) {
  constexpr size_t kUsualHeaderBytes = 128;
  State& s = *state_;
  ChangeSetBytes out;
  if (!s.changes.empty()) {
    const CommitEffects effects = effects_of(s.undo, s.writer);
    out.reserve(s.changes.size() + kUsualHeaderBytes);
    s.capture(effects, begin_change_set(effects.concerns_history() ? header : nullptr, &s.header_bytes, &out));
    out += s.changes;
  }
  s.forget_changes();
  return out;
}

// Appends the history record to the changes as RecordParts, which are applied to the shadow like any other change.
GraphTransaction::HugeCommit GraphTransaction::take_huge_commit(const CommitHeader& header) {
  State& s = *state_;
  GRAFT_CHECK(is_huge());
  const CommitEffects effects = effects_of(s.undo, s.writer);
  const bool recorded = effects.needs_events(header.options);
  if (recorded && s.draft_events(header.options.capture)) {
    s.undo.clear();  // the record's parts reuse this space
    s.header_bytes.clear();
    encode_header(header, &s.header_bytes);
    for_each_record_part(decode_header(s.header_bytes).value(), effects, s.events, [&](const RecordPart& part) {
      if (!s.huge->status().ok()) return;
      s.record(ChangeKind::kRecordPart, [&](ByteWriter& w) {
        for (const uint64_t number :
             {part.time_us, static_cast<uint64_t>(part.options.capture), part.options.keep_seconds,
              part.options.keep_bytes, part.record_bytes, part.first_seq})
          w.varint(number);
        w.bytes(part.content);
      });
    });
  }
  s.spill_changes();
  return {s.huge->change_sets, recorded ? GraphExchange::kRecordedShadow : GraphExchange::kUnrecordedShadow};
}

// ---- a held commit: its changes are complete, but concurrent commits are ordered before it

void GraphMutations::State::HeldCommit::note(const ChangeTarget& written, const CatalogData& catalog) {
  if (entities.contains(written.entity)) stale.insert(written.entity);
  if (events.mode() == Enrichment::kOff || !written.entity.is_node()) return;
  if (written.is_label || catalog.lookup().is_constrained(EntityKind::kNode, written.token))
    stale_ends.insert(written.entity.id());
}

void GraphMutations::State::HeldCommit::note(const UndoLog& undo, const CatalogData& catalog) {
  UndoRecord r;
  for (UndoLog::Position at = 0; undo.next(&at, &r);) {
    if (r.kind == UndoRecord::Kind::kProperty) note({{r.entity, r.id}, false, r.token}, catalog);
    if (r.kind == UndoRecord::Kind::kLabels) note({EntityRef::node(r.id), true, kNoToken}, catalog);
  }
}

void GraphTransaction::hold_commit(Enrichment mode) {
  State& s = *state_;
  s.held = std::make_unique<State::HeldCommit>();
  s.held->effects = effects_of(s.undo, s.writer, &s.held->catalog_before);
  s.draft_events(mode);
  std::swap(s.held->events, s.events);
  for_each_changed_entity(s.undo, [&](EntityRef entity) { s.held->entities.insert(entity); });
  s.forget_changes();
  std::string().swap(s.changes);  // the caller has its copy
  s.writer.batch().write_all();   // flush now, so that the lane need not do so when it finishes the commit
}

bool GraphTransaction::add_earlier(std::string_view change_set, const ChangeTargets& targets) {
  State& s = *state_;
  GRAFT_CHECK(s.held != nullptr && s.changes.empty());
  const std::optional<std::string> left = targets.without_overwritten(change_set);
  if (!left || !replay(*left, true).ok()) return false;
  // The parts of a large transaction may hold a snapshot, and a fork that has linked roots cannot be rebased.
  UndoRecord record;
  for (UndoLog::Position at = 0; s.undo.next(&at, &record);) {
    if (record.kind == UndoRecord::Kind::kCopiedGraph || record.kind == UndoRecord::Kind::kExchangedGraph) return false;
  }
  s.held->note(s.undo, s.writer.catalog());
  ChangeReader reader(change_set);  // the undo log lacks the changes that without_overwritten() removed
  for (Change change; reader.next(&change);)
    if (const std::optional<ChangeTarget> target = target_of(change)) s.held->note(*target, s.writer.catalog());
  s.forget_changes();
  s.writer.batch().write_all();
  s.terms = WriteSet();
  return true;
}

// The fork is the head plus this commit, so the event of any entity is its difference between the two.
void GraphMutations::State::refresh_held_events(Enrichment mode, const GraphView& head, const GraphView& after) {
  held->note(undo, writer.catalog());
  std::vector<EntityRef> stale(held->stale.begin(), held->stale.end());
  for (const NodeId node : held->stale_ends) {
    add_relationships_of(node, head, held->entities, &stale);
    add_relationships_of(node, after, held->entities, &stale);
  }
  if (mode != held->events.mode()) {
    held->entities.append_to(&stale);
    held->events.reset(mode);
  }
  for_each_changed_entity(undo, [&](EntityRef entity) { stale.push_back(entity); });
  std::ranges::sort(stale);
  stale.erase(std::unique(stale.begin(), stale.end()), stale.end());
  const auto before = [&](EntityRef entity, OldEntity* old) { read_old_entity(head, after, entity, old); };
  held->events.replace(stale, before, after);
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
    record_commit(s.writer.fork(), *decoded, effects, s.held->events, after, head);
  } else if (effects.concerns_history()) {
    record_gap(s.writer.fork());
  }
  out += change_set.substr(1);
  out += s.changes;
  s.forget_changes();
  s.held = nullptr;
  return out;
}

}  // namespace graft::graph
