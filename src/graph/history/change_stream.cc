#include "graph/history/change_stream.h"

#include <algorithm>
#include <charconv>

#include <fmt/format.h>

#include "base/error_detail.h"
#include "base/work_meter.h"
#include "graph/erasure/erasure_records.h"
#include "graph/history/time_limit.h"

namespace graft::graph {
namespace {

// An id that moves with the window has a capital F as the first digit of its `seq`. Earlier releases read such an id as
// an ordinary cursor, and an ordinary cursor does not become one when a client changes its case.
constexpr size_t kSeqOffset = 8 + 16 + 16;
constexpr std::string_view kMovingSeq = "Ffffffffffffffff";

uint64_t commit_time_of(HistoryCursor& history, TxId tx) {
  if (tx == history.state().last_tx) return history.state().last_time_us;
  return history.seek(tx) ? history.fragment().time_us : history.state().base_time_us;
}

// Whether only commits without events lay between the cursor and the window, before an erasure removed them.
bool was_current_at_erasure(const StreamCursor& cursor, const GraphView& view, const HistoryState& state) {
  if (cursor.seq != StreamCursor::kEndOfCommit || cursor.tx < state.uncaptured_tx) return false;
  const std::optional<Erasure> erasure = last_erasure(view.unrecorded(), view.database());
  if (!erasure || erasure->tx != state.base_tx) return false;
  const uint64_t distance = state.base_tx - cursor.tx - 1;
  return distance < erasure->current_cursors_us.size() && erasure->current_cursors_us[distance] == cursor.time_us;
}

Error invalid_cursor(std::string_view why, ErrorDetail detail = ErrorDetail::kNone) {
  return {ErrorCode::kInvalidChangeIdentifier, fmt::format("The change identifier {}.", why), detail};
}

Error outdated_cursor(std::string_view why) {
  return invalid_cursor(
      fmt::format("is outdated: {}. Changes have been missed: copy the data again, and go on from db.cdc.current()",
                  why),
      ErrorDetail::kOutdatedCursor);
}

}  // namespace

std::string StreamCursor::text() const {
  return fmt::format("{:08x}{:016x}{:016x}{:016x}{:016x}", database, generation, tx, seq, time_us);
}

std::optional<StreamCursor> decode_cursor(std::string_view text) {
  const auto take = [&](auto* number) {
    const std::string_view digits = text.substr(0, 2 * sizeof(*number));
    text.remove_prefix(digits.size());
    const auto [end, error] = std::from_chars(digits.data(), digits.data() + digits.size(), *number, 16);
    return digits.size() == 2 * sizeof(*number) && error == std::errc() && end == digits.data() + digits.size();
  };
  StreamCursor c;
  if (take(&c.database) && take(&c.generation) && take(&c.tx) && take(&c.seq) && take(&c.time_us) && text.empty())
    return c;
  return std::nullopt;
}

StreamCursor current_cursor(const GraphView& view) {
  const HistoryState state = read_history_state(view.reader());
  return {view.database(), state.stream_generation, state.last_tx, StreamCursor::kEndOfCommit, state.last_time_us};
}

StreamCursor earliest_cursor(const GraphView& view, uint64_t now_us) {
  HistoryCursor history(view.reader());
  const HistoryState state = readable_history(view, now_us);
  const TxId tx = std::max(state.base_tx, state.uncaptured_tx);
  return {view.database(), state.stream_generation, tx, StreamCursor::kEndOfCommit, commit_time_of(history, tx)};
}

std::string earliest_id(const GraphView& view, uint64_t now_us) {
  const StreamCursor cursor = earliest_cursor(view, now_us);
  std::string id = cursor.text();
  // While the stream is complete, its consumer can rely on getting either all changes or an error.
  if (cursor.tx > read_history_state(view.reader()).uncaptured_tx)
    id.replace(kSeqOffset, kMovingSeq.size(), kMovingSeq);
  return id;
}

Result<StreamCursor> parse_cursor(std::string_view text, const GraphView& view, uint64_t now_us) {
  const std::optional<StreamCursor> cursor = decode_cursor(text);
  if (!cursor) return invalid_cursor("is malformed: give an id from db.cdc.current(), earliest() or query()");
  if (cursor->database != view.database())
    return invalid_cursor("belongs to another database", ErrorDetail::kForeignCursor);
  HistoryCursor history(view.reader());
  const HistoryState state = readable_history(view, now_us);
  if (cursor->generation < state.stream_generation) return outdated_cursor("txLogEnrichment has been OFF since");
  if (cursor->generation > state.stream_generation || cursor->tx > state.last_tx) {
    return invalid_cursor(
        fmt::format("lies in the future: it names commit {}, and the last one here is {}", cursor->tx, state.last_tx),
        ErrorDetail::kFutureCursor);
  }
  const TxId earliest = std::max(state.base_tx, state.uncaptured_tx);
  if (std::pair(cursor->tx, cursor->seq) < std::pair(earliest, StreamCursor::kEndOfCommit)) {
    const bool moves = text.substr(kSeqOffset).starts_with(kMovingSeq) && cursor->tx >= state.erased_tx;
    if (moves || was_current_at_erasure(*cursor, view, state)) return earliest_cursor(view, now_us);
    return outdated_cursor(fmt::format(
        "it names commit {}, and the stream begins after commit {} (see the option `history`)", cursor->tx, earliest));
  }
  if (cursor->time_us != commit_time_of(history, cursor->tx))
    return outdated_cursor("its commit is not in this database, which may have been restored from a backup");
  return *cursor;
}

ChangeStream::ChangeStream(const GraphView& view, const StreamCursor& from, std::vector<Selector> selectors)
    : view_(view),
      from_(from),
      selectors_(selectors.empty() ? std::vector<Selector>(1) : std::move(selectors)),
      events_(view.reader(), from.seq == StreamCursor::kEndOfCommit ? from.tx + 1 : from.tx,
              from.seq == StreamCursor::kEndOfCommit ? 0 : from.seq + 1) {}

void ChangeStream::open_commit() {
  opened_ = events_.tx();
  origin_ = decode_origin(events_.summary().origin, events_.time_us());
  candidates_.clear();
  for (const Selector& selector : selectors_)
    if (selector.matches(origin_.author)) candidates_.push_back(&selector);
}

// A relationship's event holds the end nodes' labels from before the commit. Read the label changes from the nodes' own
// events.
Status ChangeStream::read_relabelled_nodes() {
  if (std::exchange(relabelled_in_, opened_) == opened_) return {};
  relabelled_.clear();
  const auto count = [&](EventType type) { return events_.summary().counts[static_cast<size_t>(type)]; };
  if (count(EventType::kNodeUpdated) == 0) return {};
  EventCursor updates(view_.reader(), opened_, count(EventType::kNodeCreated) + count(EventType::kRelationshipCreated));
  EncodedEvent encoded;
  Event update;
  for (uint64_t left = count(EventType::kNodeUpdated); left > 0 && updates.next(&encoded); --left) {
    WorkMeter::steps(1);
    if (!decode_event(encoded, Enrichment::kOff, &update)) return damaged_history();
    if (!update.labels_removed.empty() || !update.labels_added.empty())
      relabelled_[encoded.id] = {update.labels_removed, update.labels_added};
  }
  return updates.status();
}

Result<bool> ChangeStream::next() {
  for (EncodedEvent encoded; events_.next(&encoded);) {
    if (events_.tx() != opened_) open_commit();
    WorkMeter::steps(1 + selectors_.size());
    bool decoded = false;
    for (const Selector* selector : candidates_) {
      if (!selector->matches(encoded)) continue;
      if (!std::exchange(decoded, true) && !decode_event(encoded, mode(), &event_)) return damaged_history();
      if (selector->tests_labels_of_ends()) GRAFT_TRY(read_relabelled_nodes());
      if (selector->matches(event_, relabelled_)) return true;
    }
  }
  GRAFT_TRY(events_.status());
  return false;
}

StreamCursor ChangeStream::cursor() const {
  const bool last = seq() + 1 == events_.summary().events();
  return {from_.database, from_.generation, events_.tx(), last ? StreamCursor::kEndOfCommit : seq(), events_.time_us()};
}

}  // namespace graft::graph
