// Changes of stored statements, and the transaction's support for triggers.

#include <algorithm>
#include <tuple>

#include <absl/cleanup/cleanup.h>
#include <fmt/format.h>

#include "graph/access/access_rights.h"
#include "graph/history/entity_set.h"
#include "graph/read/stored_format.h"
#include "graph/write/databases/kept_backlog.h"
#include "graph/write/stored_progress.h"
#include "graph/write/transaction_state.h"

namespace graft::graph {
namespace {

// The lane encodes the whole catalog whenever a commit adds a name.
constexpr size_t kMaxStoredStatements = 1000, kMaxStoredStatementBytes = 1 << 20;

std::string encoded_definition(const StoredStatement& statement) {
  std::string bytes;
  ByteWriter out(&bytes);
  encode_stored_statement(statement, &out);
  return bytes;
}

Status check_room_for_definition(const CatalogData& catalog, const StoredStatement& added) {
  const StoredStatement::Derived& own = added.derived();
  size_t count = 1, bytes = own.encoded.size();
  for (const StoredStatementPtr& other : catalog.stored_statements()) {
    if (const StoredStatement::Derived& theirs = other->derived(); theirs.key_hash != own.key_hash) {
      ++count;
      bytes += theirs.encoded.size();
    } else if (other->kind != added.kind || other->name != added.name) {  // the hash is not cryptographic
      return Error{ErrorCode::kArgument, "The name of the " + added.title() + " cannot be used: choose another one."};
    }
  }
  if (count <= kMaxStoredStatements && bytes <= kMaxStoredStatementBytes) return {};
  return Error{ErrorCode::kArgument,
               fmt::format("A database can store {} triggers, jobs, procedures and functions, with {} MiB of texts and "
                           "parameters in all. Drop some of them, or keep large parameters in the graph.",
                           kMaxStoredStatements, kMaxStoredStatementBytes >> 20)};
}

// A write needs no read of the value that it replaces, but the trigger that gets the old value depends on that value.
void record_reads_of_old_state(const UndoLog& undo, const GraphView& recorded) {
  UndoRecord change;
  for (UndoLog::Position at = 0; undo.next(&at, &change);) {
    const std::optional<EntityRef> entity = change.changed_entity();
    if (!entity) continue;
    using enum UndoRecord::Kind;
    if (change.kind == kProperty) property_of(recorded, *entity, change.token);
    if (change.kind == kLabels || change.kind == kDeletedNode) recorded.labels(entity->id());
    if (change.kind == kDeletedNode || change.kind == kDeletedRelationship) properties_of(recorded, *entity);
  }
}

// Separates the entities that db.undo has changed, within `ranges` of the log, from the records of all other changes.
// Events compare those records with the present state, so no undo may follow another change of the same entity.
Status split_undo_log(const UndoLog& log, std::span<const std::pair<size_t, size_t>> ranges, EntitySet* undone,
                      UndoLog* beside) {
  EntitySet changed;
  UndoRecord change;
  for (UndoLog::Position at = 0; log.next(&at, &change);) {
    while (!ranges.empty() && ranges.front().second < at) ranges = ranges.subspan(1);
    const std::optional<EntityRef> entity = change.changed_entity();
    if (!entity) continue;
    if (ranges.empty() || ranges.front().first >= at) {
      changed.insert(*entity);
      beside->push(change, change.kind == UndoRecord::Kind::kProperty ? change.old_value() : Value());
    } else if (changed.contains(*entity)) {
      return Error{ErrorCode::kTriggerFailed,
                   "The transaction changed a node or relationship before db.undo changed the same one, so triggers "
                   "cannot tell the two changes apart. Call db.undo first."};
    } else {
      undone->insert(*entity);
    }
  }
  return {};
}

}  // namespace

void GraphMutations::State::change_stored_statement(const StoredStatementPtr& statement, bool drops) {
  const StoredStatementPtr old = find_stored_statement(writer.catalog(), statement->kind, statement->name);
  const bool existed = old != nullptr;
  if (existed) catalog_editor.remove(old);
  if (!drops) catalog_editor.add(statement);
  if (!is_checked()) return;
  const std::string bytes = encoded_definition(*statement);
  record(drops ? ChangeKind::kDropStoredStatement : ChangeKind::kPutStoredStatement,
         [&](ByteWriter& w) { w.raw(bytes); });
  if (!existed) counters.catalog_bytes += bytes.size();  // so a trigger can be stopped in a database that is full
  const ReceiptId id = progress_id(*statement);
  if (reads() != nullptr) reads()->read_receipt({id.data(), id.size()});
  terms.write_receipt({id.data(), id.size()});
  // An open transaction fires the triggers of its own version, so it has to run again.
  if (statement->kind == StoredStatement::Kind::kTrigger) terms.write_everything();
}

Status GraphMutations::State::put_stored_statement(const StoredStatementPtr& statement) {
  if (is_checked() && statement->occasion == StoredStatement::Occasion::kOnSchedule &&
      !writer.may_write(kFormatWithSchedules))
    return format_is_too_old("A job with a schedule", kFormatWithSchedules);
  if (is_checked()) GRAFT_TRY(check_room_for_definition(writer.catalog(), *statement));
  change_stored_statement(statement, false);
  return {};
}

// Stores the decoded form, so that the leader holds no definition that its followers cannot read.
Status GraphMutations::put_stored_statement(const StoredStatement& statement) {
  const std::string bytes = encoded_definition(statement);
  ByteReader in(bytes);
  const StoredStatementPtr decoded = decode_stored_statement(&in);
  if (!in.ok() || encoded_definition(*decoded) != bytes)
    return Error{ErrorCode::kArgument, "The parameters of the " + statement.title() + " cannot be stored."};
  return state_->put_stored_statement(decoded);
}

void GraphMutations::restore_stored_statement(const StoredStatementPtr& statement) {
  const std::string bytes = encoded_definition(*statement);
  ByteReader in(bytes);
  const StoredStatementPtr decoded = decode_stored_statement(&in);
  GRAFT_CHECK(in.ok());
  state_->change_stored_statement(decoded, false);
}

void GraphMutations::drop_stored_statement(const StoredStatementPtr& statement) {
  state_->change_stored_statement(statement, true);
  drop_receipt(progress_id(*statement));
  drop_kept_backlog(*this, *statement);
}

// Dropping a whole graph produces no events.
Status GraphMutations::State::check_drop_bypasses_no_trigger() const {
  for (const StoredStatementPtr& statement : writer.catalog().stored_statements()) {
    if (statement->kind == StoredStatement::Kind::kTrigger && statement->state != StoredStatement::State::kStopped) {
      return Error{ErrorCode::kTriggerFailed,
                   "Dropping all data at once would bypass the " + statement->title() +
                       ". Use DETACH DELETE, or stop the trigger first. db.dropAllVertex keeps triggers, jobs and "
                       "named procedures, and db.dropDB removes them."};
    }
  }
  return check_may_replace_definitions();
}

Status GraphMutations::State::check_may_replace_definitions() const {
  if (writer.catalog().stored_statements().empty() || !privileges.applies() ||
      privileges.rights()->administers_database())
    return {};
  return Error{ErrorCode::kForbidden,
               "The graph has stored statements, so dropping or restoring all its data at once needs ALL DATABASE "
               "PRIVILEGES. Ask an administrator, or use DETACH DELETE."};
}

bool GraphMutations::awaits_triggers() const {
  for (const StoredStatementPtr& statement : state_->writer.catalog().stored_statements()) {
    if (statement->kind != StoredStatement::Kind::kTrigger) break;
    if (statement->guards_commits()) return has_changes();
  }
  return false;
}

Status GraphMutations::check_before_triggers() {
  state_->record_rewritten_maps();
  return awaits_triggers() ? state_->privileges.check_names() : check_constraints();
}

const std::shared_ptr<const AccessRights>& GraphTransaction::rights() const { return state_->privileges.rights(); }

void GraphMutations::mark_as_undo(size_t position, const UndoNote& note) {
  if (position == change_position()) return;
  state_->undone_ranges.emplace_back(position, change_position());
  state_->undos.push_back(note);
  protect_history();
}

std::span<const UndoNote> GraphMutations::undos() const { return state_->history.undos(); }

void GraphTransaction::adopt_undos(std::span<const UndoNote> undos) {
  GRAFT_CHECK(state_->undos.empty());
  state_->undos.assign(undos.begin(), undos.end());
  state_->undone_ranges.resize(undos.size(), {0, change_position()});
}

Status GraphMutations::State::check_changes_beside_undos() {
  if (undos.empty()) return {};
  bool is_alone = std::ranges::all_of(undos, &UndoNote::is_alone);
  UndoLog::Position at = 0;
  UndoRecord change;
  for (size_t next = 0; is_alone; is_alone = !change.changed_entity()) {
    for (; next < undone_ranges.size() && undone_ranges[next].first <= at; ++next)
      at = std::max(at, undone_ranges[next].second);
    if (!undo.next(&at, &change)) break;
  }
  for (UndoNote& note : undos) note.is_alone = is_alone;
  // An `after` trigger fires for a whole commit, or not at all.
  const auto skipping = static_cast<size_t>(std::ranges::count(undos, true, &UndoNote::skips_triggers));
  if (skipping == 0 || (is_alone && skipping == undos.size())) return {};
  return Error{ErrorCode::kTriggerFailed,
               "The transaction has an undo with {afterTriggers: 'skip'}, so the triggers would miss its other changes "
               "too. Make those changes in a transaction of their own."};
}

bool GraphTransaction::has_undo() const { return !state_->undone_ranges.empty(); }

Status GraphTransaction::for_each_event(EventScope scope, uint64_t max_bytes,
                                        absl::FunctionRef<bool(const Event&)> visit) {
  State& s = *state_;
  if (s.reads() != nullptr) record_reads_of_old_state(s.undo, s.view);
  std::optional<EntitySet> wanted;
  UndoLog beside;
  if (is_huge()) beside.spill_to(&s.huge->scratch);
  if (has_undo()) GRAFT_TRY(split_undo_log(s.undo, s.undone_ranges, &wanted.emplace(), &beside));
  if (scope == EventScope::kBesideUndo) wanted.reset();
  // The draft of a part of the log must not become the commit's history record.
  const auto exchange_logs = [&] {
    if (scope != EventScope::kBesideUndo || !has_undo()) return;
    std::swap(s.undo, beside);
    s.history.invalidate_draft();
  };
  exchange_logs();
  const absl::Cleanup restore_log = exchange_logs;
  if (!s.history.draft_events(Enrichment::kDiff, is_huge() ? UINT64_MAX : max_bytes)) {
    GRAFT_TRY(memory_status());
    return too_large_for_triggers();
  }
  Event event;
  bool wants_more = true;
  s.history.events().for_each_event([&](std::string_view bytes) {
    ByteReader in(bytes);
    EncodedEvent encoded;
    if (!wants_more || !read_event(&in, &encoded) || (wanted && !wanted->contains(encoded.entity()))) return;
    wants_more = decode_event(encoded, Enrichment::kDiff, &event) && visit(event);
  });
  return memory_status();
}

Error too_large_for_triggers() {
  return {ErrorCode::kQueryMemory,
          "The transaction was rolled back, because its changes do not fit into the memory of the database's triggers. "
          "Change fewer nodes and relationships at once, with CALL { ... } IN TRANSACTIONS."};
}

void GraphTransaction::begin_triggers() {
  state_->counters.before_triggers = std::make_shared<const WriteCounters>(state_->counters);
}

}  // namespace graft::graph
