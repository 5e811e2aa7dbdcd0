#include "graph/write/databases/kept_backlog.h"

#include <algorithm>
#include <cstring>

#include <fmt/format.h>

#include "graph/history/deletion_finder.h"
#include "graph/history/event_values.h"

namespace graft::graph {
namespace {

constexpr std::string_view kBacklogPieceTag =
    "\xff"
    "kept\xff";
constexpr const char *kTriggerNameKey = "graft.trigger", *kTriggerProgressKey = "graft.progress";

ReceiptId backlog_piece_id(const StoredStatement& trigger, uint16_t piece) {
  ReceiptId id = progress_id(trigger);
  std::ranges::copy(kBacklogPieceTag, id.begin());
  std::memcpy(id.data() + kBacklogPieceTag.size(), &piece, sizeof(piece));
  return id;
}

std::string read_backlog_pieces(const storage::PageReader& reader, const Meta& meta, const StoredStatement& trigger) {
  const ReceiptReader receipts(reader, meta);
  std::string bytes;
  for (uint16_t piece = 0; const std::optional<Receipt> found = receipts.find(backlog_piece_id(trigger, piece));
       ++piece)
    bytes += found->content;
  return bytes;
}

void replace_permanent_receipt(storage::Fork& fork, const Meta& meta, const ReceiptId& id, std::string content) {
  if (const std::optional<Receipt> old = ReceiptReader(fork.reader(), meta).find(id)) erase_receipt(fork, meta, *old);
  if (!content.empty()) insert_receipt(fork, meta, {id, Receipt::kPermanent, std::move(content)});
}

// Computes the backlog that one trigger has at a commit. Every member must get the same result.
class BacklogCollector {
 public:
  BacklogCollector(const storage::PageReader& present, const StoredStatement& trigger)
      : progress(decode_progress(ReceiptReader(present, read_meta(present)).find(progress_id(trigger)))),
        present_(present),
        trigger_(trigger),
        history_(present) {}

  // Returns false if the cursor is from a history that an older release has left behind.
  bool collect(DatabaseNo source, TxId tx, size_t room) {
    const std::optional<StreamCursor> stored = decode_cursor(progress.cursor);
    if (!progress.separated_at && (!stored || stored->database != source)) return false;
    from_ = progress.separated_at ? StreamCursor{.tx = *progress.separated_at} : *stored;
    take_kept();
    const bool ran_later = go_back_to(tx);
    if (ran_later || trigger_.state != StoredStatement::State::kStopped || !progress.pauses.empty())
      take_records(tx, room);
    if (progress.kept.commits == 0) bytes.clear();
    progress.kept.pieces = (bytes.size() + kMaxReceiptBytes - 1) / kMaxReceiptBytes;
    progress.pauses.clear();
    progress.separated_at = 0;
    return true;
  }

  StoredProgress progress;
  std::string bytes;

 private:
  // The graph may have been separated before.
  void take_kept() {
    if (progress.kept.commits == 0) return;
    bytes = read_backlog_pieces(present_, read_meta(present_), trigger_);
    bytes.erase(0, std::exchange(progress.kept.offset, 0));
    if (bytes.empty()) progress.lost_commits += std::exchange(progress.kept, {}).commits;
  }

  // A past state lacks the effects of all later runs, so the first of those runs has the progress that counts.
  bool go_back_to(TxId tx) {
    for (bool more = history_.seek(tx + 1); more; more = history_.next()) {
      CommitSummary summary;
      if (history_.fragment().first_seq != 0 || !open_fragment(history_.fragment(), &summary)) continue;
      const CommitAuthor author = decode_origin(summary.origin, 0).author;
      if (!is_trigger_author(author)) continue;
      const Value metadata = metadata_value(author);
      const Value* noted = metadata.find(kTriggerProgressKey);
      if (noted == nullptr || !identical(*metadata.find(kTriggerNameKey), Value::string(trigger_.name))) continue;
      const auto number = [&](size_t at) { return static_cast<uint64_t>(noted->list_item(at).as_integer()); };
      from_ = {.tx = number(0), .seq = number(1)};
      progress.lost_commits += std::max(number(2), progress.kept.commits) - progress.kept.commits;
      progress.pauses.clear();
      for (size_t at = 3; at + 1 < noted->list_size(); at += 2) progress.pauses.push_back({number(at), number(at + 1)});
      return true;
    }
    return false;
  }

  // Skipped commits are kept too, because they have the last states of deleted entities.
  void take_records(TxId last, size_t room) {
    const TxId earliest = std::min(last, std::max(history_.state().base_tx, history_.state().uncaptured_tx));
    progress.lost_commits += progress.commits_between(from_.passed_tx(), earliest);
    TxId tx = std::max(from_.passed_tx(), earliest) + 1;
    for (bool more = history_.seek(tx); more && tx <= last; ++tx) {
      CommitSummary summary;
      const bool fires = open_fragment(history_.fragment(), &summary) && summary.events() != 0 && !progress.skips(tx) &&
                         fires_after_triggers(decode_origin(summary.origin, 0).author);
      std::string record;
      for (; more && history_.fragment().tx == tx; more = history_.next()) {
        if (bytes.size() + record.size() + history_.fragment().encoded.size() > room) {
          progress.lost_commits += progress.commits_between(fires ? tx - 1 : tx, last);
          return;
        }
        record += history_.fragment().encoded;
      }
      ByteWriter out(&bytes);
      const uint64_t processed = tx == from_.tx ? from_.seq + 1 : 0;
      out.varint(fires ? 1 + processed : 0);
      out.bytes(record);
      if (fires) ++progress.kept.commits;
    }
  }

  const storage::PageReader& present_;
  const StoredStatement& trigger_;
  HistoryCursor history_;
  StreamCursor from_;
};

// The running triggers come first, so that a stopped one does not take their room.
std::vector<std::pair<StoredStatementPtr, BacklogCollector>> collect_backlogs(const storage::PageReader& present,
                                                                              DatabaseNo source, TxId tx) {
  std::vector<std::pair<StoredStatementPtr, BacklogCollector>> backlogs;
  const auto catalog = load_catalog(present, read_meta(present).sums.catalog);
  size_t room = kMaxKeptBacklogBytes;
  for (const bool active : {true, false}) {
    for (const StoredStatementPtr& trigger : catalog->stored_statements()) {
      if (trigger->occasion != StoredStatement::Occasion::kAfterCommit ||
          (trigger->state == StoredStatement::State::kActive) != active)
        continue;
      BacklogCollector backlog(present, *trigger);
      if (!backlog.collect(source, tx, room)) continue;
      room -= std::min(room, backlog.bytes.size());
      backlogs.emplace_back(trigger, std::move(backlog));
    }
  }
  return backlogs;
}

}  // namespace

void keep_trigger_backlogs(storage::Fork& fork, const storage::PageReader& present, DatabaseNo source, TxId tx) {
  const Meta meta = read_meta(present);
  for (const auto& [trigger, backlog] : collect_backlogs(present, source, tx)) {
    const uint64_t old_pieces =
        decode_progress(ReceiptReader(fork.reader(), meta).find(progress_id(*trigger))).kept.pieces;
    for (uint64_t piece = 0; piece < std::max(old_pieces, backlog.progress.kept.pieces); ++piece) {
      replace_permanent_receipt(
          fork, meta, backlog_piece_id(*trigger, static_cast<uint16_t>(piece)),
          backlog.bytes.substr(std::min(piece * kMaxReceiptBytes, backlog.bytes.size()), kMaxReceiptBytes));
    }
    replace_permanent_receipt(fork, meta, progress_id(*trigger), encode_progress(backlog.progress));
  }
}

std::vector<std::string> backlog_warnings(const GraphView& present, std::string_view separated,
                                          std::optional<TxId> tx) {
  std::vector<std::string> warnings;
  const storage::PageReader pages = present.reader();
  for (const auto& [trigger, backlog] :
       collect_backlogs(pages, present.database(), tx.value_or(read_history_state(pages).last_tx))) {
    const uint64_t lost = backlog.progress.lost_commits;
    if (lost == 0) continue;
    warnings.push_back(fmt::format(
        "{} lacks {} commit{} of the backlog of the {}, so the trigger can resume there only after "
        "apoc.trigger.skip has given {} up. The data is "
        "complete. A graph keeps at most {} MiB of unprocessed commits, and only those that are still in the history. "
        "apoc.trigger.list() shows how far a trigger is behind, and why.",
        separated, lost, lost == 1 ? "" : "s", trigger->title(), lost == 1 ? "it" : "them",
        kMaxKeptBacklogBytes >> 20));
  }
  return warnings;
}

CommitAuthor trigger_author(const StoredStatement& trigger, const StoredProgress& before) {
  const StreamCursor cursor = decode_cursor(before.cursor).value_or(StreamCursor());
  List noted;
  const auto note = [&](std::initializer_list<uint64_t> numbers) {
    for (const uint64_t number : numbers) noted.push_back(Value::integer(static_cast<int64_t>(number)));
  };
  note({cursor.tx, cursor.seq, before.kept.commits});
  for (const StoredProgress::Pause& pause : before.pauses) note({pause.after_tx, pause.last_tx});
  CommitAuthor author;
  encode_value(Value::map({{kTriggerProgressKey, Value::list(std::move(noted))},
                           {kTriggerNameKey, Value::string(trigger.name)}}),
               &author.metadata);
  return author;
}

bool is_trigger_author(const CommitAuthor& author) {
  return author.user.empty() && author.client.empty() && metadata_value(author).find(kTriggerNameKey) != nullptr;
}

bool fires_after_triggers(const CommitAuthor& author) {
  return !is_trigger_author(author) && std::ranges::none_of(author.undos, &UndoNote::skips_triggers);
}

bool is_backlog_piece(const Receipt& receipt) {
  return receipt.time_ms == Receipt::kPermanent &&
         std::string_view(receipt.id.data(), receipt.id.size()).starts_with(kBacklogPieceTag);
}

bool has_kept_backlog(const GraphView& view, const StoredStatement& trigger) {
  return ReceiptReader(view.reader(), view.meta()).find(backlog_piece_id(trigger, 0)).has_value();
}

void drop_kept_backlog(GraphMutations& transaction, const StoredStatement& trigger) {
  if (trigger.kind != StoredStatement::Kind::kTrigger) return;
  for (uint16_t piece = 0; transaction.receipt(backlog_piece_id(trigger, piece)); ++piece)
    transaction.drop_receipt(backlog_piece_id(trigger, piece));
}

KeptBacklog::KeptBacklog(const GraphView& view, const StoredStatement& trigger)
    : view_(view), bytes_(read_backlog_pieces(view.reader(), view.meta(), trigger)) {}

bool KeptBacklog::Events::next(EncodedEvent* event) {
  while (!read_event(&in, event)) {
    if (rest.empty() || !read_fragment(rest, &fragment)) return false;
    rest.remove_prefix(fragment.encoded.size());
    in = ByteReader(open_fragment(fragment, &summary).value_or(""));
  }
  ++count;
  return true;
}

Status KeptBacklog::open(const StoredProgress::Kept& at) {
  at_ = at;
  for (; at_.offset < bytes_.size(); at_.offset = next_offset_) {
    ByteReader in(std::string_view(bytes_).substr(at_.offset));
    const uint64_t mark = in.varint();
    events_ = {in.bytes()};
    if (!in.ok()) break;
    next_offset_ = bytes_.size() - in.remaining();
    if (mark == 0) continue;
    at_.events = std::max(at_.events, mark - 1);
    return {};
  }
  return Error{ErrorCode::kTriggerFailed,
               "The commits that came with this copy of the graph have been erased. apoc.trigger.skip lets the "
               "trigger go on without them."};
}

Result<bool> KeptBacklog::next() {
  for (EncodedEvent encoded; events_.next(&encoded);) {
    if (events_.count == 1) origin_ = decode_origin(events_.summary.origin, events_.fragment.time_us);
    if (events_.count <= at_.events) continue;
    if (!decode_event(encoded, events_.summary.capture, &event_)) return damaged_history();
    return true;
  }
  return false;
}

StreamCursor KeptBacklog::cursor() const {
  const uint64_t seq = events_.count == events_.summary.events() ? StreamCursor::kEndOfCommit : events_.count - 1;
  return {.tx = events_.fragment.tx, .seq = seq, .time_us = events_.fragment.time_us};
}

StoredProgress::Kept KeptBacklog::progress_at(uint64_t seq) const {
  if (seq != StreamCursor::kEndOfCommit) return {at_.pieces, at_.commits, at_.offset, seq + 1};
  if (at_.commits == 1) return {};
  return {at_.pieces, at_.commits - 1, next_offset_, 0};
}

Status KeptBacklog::find_deletions() {
  deletions_.clear();
  const GraphView unrecorded = view_.unrecorded();
  size_t found = 0;
  EncodedEvent encoded;
  Event event;
  const auto note_deletion = [&] {
    const auto wanted = deletions_.find(encoded.entity());
    if (operation_of(encoded.type) != Operation::kDelete || wanted == deletions_.end() || wanted->second ||
        !decode_event(encoded, Enrichment::kOff, &event))
      return;
    wanted->second = DeletedEntity{event.labels_removed, event.before, event.relationship};
    ++found;
  };
  for (ByteReader in(std::string_view(bytes_).substr(at_.offset)); in.ok() && !in.done();) {
    in.varint();
    for (Events events{in.bytes()}; events.next(&encoded); note_deletion()) {
      if (!decode_event(encoded, events.summary.capture, &event)) return damaged_history();
      for (const EntityRef entity : missing_entities(unrecorded, event)) deletions_.try_emplace(entity);
    }
  }
  EventCursor later(view_.reader(), read_history_state(view_.reader()).base_tx + 1, 0);
  while (found < deletions_.size() && later.next(&encoded)) note_deletion();
  return later.status();
}

Result<std::optional<DeletedEntity>> KeptBacklog::last_state(EntityRef entity) {
  if (!deletions_.contains(entity)) GRAFT_TRY(find_deletions());
  return deletions_[entity];
}

}  // namespace graft::graph
