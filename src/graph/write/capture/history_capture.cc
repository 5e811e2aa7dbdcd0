#include "graph/write/capture/history_capture.h"

#include <algorithm>
#include <map>

#include <absl/algorithm/container.h>

#include "base/check.h"
#include "graph/catalog/schema_lookup.h"
#include "graph/history/schema_changes.h"
#include "graph/read/stored_format.h"
#include "graph/write/change_targets.h"
#include "graph/write/undo_objects.h"

namespace graft::graph {
namespace {

// `records` shows the system records as of the commit's position in the log.
void note_schema_changes(const CatalogData& before, const CatalogData& now, const GraphView& records,
                         CommitEffects* effects) {
  effects->schema_changes = encode_schema_changes(before, now, writable_format(records));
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
    if (r.kind == Kind::kTrimHistory) {
      const auto request = static_cast<HistoryRequest>(r.token);
      effects.trims = true;
      effects.purges = effects.purges || request == HistoryRequest::kPurge;
      effects.is_undo = effects.is_undo || request == HistoryRequest::kProtect;
    }
    if (r.kind == Kind::kHoldHistory) effects.hold = {r.id, r.start, r.end, r.token};
    if (r.kind == Kind::kEraseHistory) effects.erases_through = r.id;
    if (r.kind == Kind::kCatalog) before = undo.object_of<CatalogData>(r);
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

bool HistoryCapture::draft_events(Enrichment mode, uint64_t max_bytes) {
  if (drafted_ == undo_.end() && events_.mode() == mode) return events_.bytes() <= max_bytes;
  drafted_.reset();
  events_.reset(mode);
  const GraphView after(writer_.graph(), nullptr);
  const UndoIndex before(undo_, after, scratch_);
  std::optional<EntityRef> last;
  for (const UndoIndex::Run& run : before.runs()) {
    if (std::exchange(last, run.entity) != run.entity) events_.add(run.entity, before, after);
    if (events_.bytes() <= max_bytes && has_room()) continue;
    events_.reset(mode);
    return false;
  }
  drafted_ = undo_.end();
  return true;
}

std::optional<DecodedHeader> HistoryCapture::begin_change_set(const CommitHeader* header, const CommitEffects& effects,
                                                              std::string* out) {
  ByteWriter w(out);
  w.u8(kChangeSetFormat);
  if (header == nullptr || !effects.concerns_history()) return std::nullopt;
  header_bytes_.clear();
  encode_header(*header, undos(), &header_bytes_);
  w.u8(static_cast<uint8_t>(ChangeKind::kCommitHeader));
  w.bytes(header_bytes_);
  return decode_header(header_bytes_);
}

// Writes the commit's history record. May clear the undo log.
void HistoryCapture::capture(const CommitEffects& effects, const std::optional<DecodedHeader>& header) {
  if (!effects.concerns_history()) return;
  if (!header) return record_gap(writer_.fork());
  if (effects.needs_events(header->options)) draft_events(header->options.capture);
  undo_.clear();  // free this memory before the record allocates its pages
  const GraphView after(writer_.graph(), nullptr);
  record_commit(writer_.fork(), *header, effects, events_, after, after);
}

void HistoryCapture::capture_replayed() { capture(effects_of(undo_, writer_), replayed_header_); }

void HistoryCapture::forget_draft() {
  drafted_.reset();
  events_.reset(Enrichment::kOff);
}

void HistoryCapture::spill_to(env::ScratchMemory* scratch, std::function<bool()> has_room) {
  scratch_ = scratch;
  scratch_has_room_ = std::move(has_room);
  events_.spill_to(scratch);
}

bool HistoryCapture::draft_record(Enrichment mode, uint64_t max_bytes) {
  const CommitEffects effects = effects_of(undo_, writer_);
  return effects.irreversible || effects.purges || draft_events(mode, max_bytes);
}

void HistoryCapture::end_commit(const CommitHeader* header, std::string* out) {
  const CommitEffects effects = effects_of(undo_, writer_);
  capture(effects, begin_change_set(header, effects, out));
}

bool HistoryCapture::end_huge_commit(const CommitHeader& header, absl::FunctionRef<void(const RecordPart&)> visit) {
  const CommitEffects effects = effects_of(undo_, writer_);
  if (!effects.needs_events(header.options)) return false;
  if (!draft_events(header.options.capture)) return true;
  undo_.clear();  // the record's parts reuse this space
  header_bytes_.clear();
  encode_header(header, undos(), &header_bytes_);
  const std::optional<DecodedHeader> decoded = decode_header(header_bytes_);
  GRAFT_CHECK(decoded.has_value());
  for_each_record_part(*decoded, effects, events_, [&](const RecordPart& part) {
    if (has_room()) visit(part);
  });
  return true;
}

void HistoryCapture::HeldCommit::note(const ChangeTarget& written, const CatalogData& catalog) {
  if (entities.contains(written.entity)) stale.insert(written.entity);
  if (events.mode() == Enrichment::kOff || !written.entity.is_node()) return;
  if (written.is_label || catalog.lookup().is_constrained(EntityKind::kNode, written.token))
    stale_ends.insert(written.entity.id());
}

void HistoryCapture::HeldCommit::note(const UndoLog& undo, const CatalogData& catalog) {
  UndoRecord r;
  for (UndoLog::Position at = 0; undo.next(&at, &r);) {
    if (r.kind == UndoRecord::Kind::kProperty) note({{r.entity, r.id}, false, r.token}, catalog);
    if (r.kind == UndoRecord::Kind::kLabels) note({EntityRef::node(r.id), true, kNoToken}, catalog);
  }
}

void HistoryCapture::hold(Enrichment mode) {
  held_ = std::make_unique<HeldCommit>();
  held_->undos = undos_;
  held_->effects = effects_of(undo_, writer_, &held_->catalog_before);
  draft_events(mode);
  std::swap(held_->events, events_);
  for_each_changed_entity(undo_, [&](EntityRef entity) { held_->entities.insert(entity); });
}

void HistoryCapture::note_earlier(std::string_view change_set) {
  held_->note(undo_, writer_.catalog());
  ChangeReader reader(change_set);  // the undo log lacks the changes that without_overwritten() removed
  for (Change change; reader.next(&change);)
    if (const std::optional<ChangeTarget> target = target_of(change)) held_->note(*target, writer_.catalog());
}

// The fork is the head plus this commit, so the event of any entity is its difference between the two.
void HistoryCapture::refresh_held_events(Enrichment mode, const GraphView& head, const GraphView& after) {
  held_->note(undo_, writer_.catalog());
  std::vector<EntityRef> stale(held_->stale.begin(), held_->stale.end());
  for (const NodeId node : held_->stale_ends) {
    add_relationships_of(node, head, held_->entities, &stale);
    add_relationships_of(node, after, held_->entities, &stale);
  }
  if (mode != held_->events.mode()) {
    held_->entities.append_to(&stale);
    held_->events.reset(mode);
  }
  for_each_changed_entity(undo_, [&](EntityRef entity) { stale.push_back(entity); });
  std::ranges::sort(stale);
  stale.erase(std::unique(stale.begin(), stale.end()), stale.end());
  const auto before = [&](EntityRef entity, OldEntity* old) { read_old_entity(head, after, entity, old); };
  held_->events.replace(stale, before, after);
}

void HistoryCapture::end_held_commit(const GraphView& head, const CommitHeader* header, std::string* out) {
  CommitEffects& effects = held_->effects;
  effects.changed = effects.changed || effects_of(undo_, writer_).changed;
  if (held_->catalog_before != nullptr)  // the format may have risen since
    note_schema_changes(*held_->catalog_before, writer_.catalog(), head, &effects);
  adopt_history(writer_.fork(), head.reader());
  if (const auto decoded = begin_change_set(header, effects, out)) {
    const GraphView after(writer_.graph(), nullptr);
    if (effects.needs_events(decoded->options)) refresh_held_events(decoded->options.capture, head, after);
    record_commit(writer_.fork(), *decoded, effects, held_->events, after, head);
  } else if (effects.concerns_history()) {
    record_gap(writer_.fork());
  }
  held_ = nullptr;
}

}  // namespace graft::graph
