#include "graph/write/stored_progress.h"

#include <algorithm>
#include <bit>

#include <fmt/format.h>

#include "base/utf8.h"
#include "graph/access/database_records.h"
#include "graph/history/change_stream.h"
#include "graph/write/databases/kept_backlog.h"

namespace graft::graph {
namespace {

constexpr size_t kMaxProgressErrorBytes = 2000;

}  // namespace

std::string encode_progress(const StoredProgress& progress) {
  size_t error_bytes = std::min(progress.error.size(), kMaxProgressErrorBytes);
  while (error_bytes > 0 && is_utf8_continuation(progress.error[error_bytes])) --error_bytes;
  std::string bytes;
  ByteWriter out(&bytes);
  out.u64(progress.incarnation);
  out.varint(progress.due_ms);
  out.u8(progress.done ? 1 : 0);
  out.bytes(progress.cursor);
  out.bytes(std::string_view(progress.error).substr(0, error_bytes));
  const bool has_run = progress.last_run.ended_ms != 0;
  const bool has_later_fields = progress.separated_at || progress.kept.pieces != 0 || has_run;
  if (!progress.in_batches && progress.pauses.empty() && !has_later_fields) return bytes;
  out.u8(progress.in_batches ? 1 : 0);
  out.varint(progress.pauses.size());
  for (const StoredProgress::Pause& pause : progress.pauses) {
    out.varint(pause.after_tx);
    out.varint(pause.last_tx);
  }
  if (!has_later_fields) return bytes;
  const StoredProgress::Kept& kept = progress.kept;
  for (const uint64_t number : {kept.pieces, kept.commits, kept.offset, kept.events, progress.lost_commits})
    out.varint(number);
  out.varint(progress.separated_at ? *progress.separated_at + 1 : 0);
  if (!has_run) return bytes;
  out.varint(progress.last_run.ended_ms);
  out.u8(progress.last_run.failed ? 1 : 0);
  return bytes;
}

StoredProgress decode_progress(const std::optional<Receipt>& receipt) {
  if (!receipt) return {};
  ByteReader in(receipt->content);
  StoredProgress progress{in.u64(), in.varint(), in.u8() != 0, std::string(in.bytes()), std::string(in.bytes())};
  if (!in.done()) {
    progress.in_batches = in.u8() != 0;
    for (uint64_t left = in.varint(); left > 0 && in.ok(); --left)
      progress.pauses.push_back({in.varint(), in.varint()});
  }
  if (!in.done()) {
    progress.kept = {in.varint(), in.varint(), in.varint(), in.varint()};
    progress.lost_commits = in.varint();
    if (const uint64_t tx = in.varint(); tx != 0) progress.separated_at = tx - 1;
  }
  if (!in.done()) progress.last_run = {in.varint(), in.u8() != 0};
  return in.ok() ? progress : StoredProgress();
}

bool StoredProgress::skips(uint64_t tx) const {
  const auto pause = std::ranges::lower_bound(pauses, tx, {}, &Pause::last_tx);
  return pause != pauses.end() && pause->after_tx < tx;
}

uint64_t StoredProgress::commits_between(uint64_t after_tx, uint64_t last_tx) const {
  if (last_tx <= after_tx) return 0;
  uint64_t commits = last_tx - after_tx;
  for (const Pause& pause : pauses)
    commits -= std::clamp(pause.last_tx, after_tx, last_tx) - std::clamp(pause.after_tx, after_tx, last_tx);
  return commits;
}

uint64_t database_incarnation(const GraphView& view) {
  const DatabaseRecord database = database_of(view).value_or(DatabaseRecord());
  return checksum64(fmt::format("{} {} {}", view.database(), database.created_ms, database.undrops)) | 1U;
}

ReceiptId progress_id(const StoredStatement& statement) { return std::bit_cast<ReceiptId>(statement.key_hash()); }

StoredProgress read_progress(const GraphView& view, const StoredStatement& statement) {
  return decode_progress(ReceiptReader(view.reader(), view.meta()).find(progress_id(statement)));
}

StoredProgress read_progress(const GraphMutations& transaction, const StoredStatement& statement) {
  return decode_progress(transaction.receipt(progress_id(statement)));
}

Status write_progress(GraphMutations& transaction, const StoredStatement& statement, const StoredProgress& progress) {
  Receipt receipt{progress_id(statement), Receipt::kPermanent, encode_progress(progress)};
  const std::optional<Receipt> old = transaction.receipt(receipt.id);
  if (old && old->content == receipt.content) return {};
  if (progress.kept.pieces == 0 && decode_progress(old).kept.pieces != 0) drop_kept_backlog(transaction, statement);
  transaction.drop_receipt(receipt.id);
  return transaction.add_receipt(std::move(receipt));
}

bool is_scheduled(const GraphView& view, const StoredStatement& statement, const StoredProgress& progress) {
  return statement.runs_in_background() && statement.state == StoredStatement::State::kActive && !progress.done &&
         progress.incarnation == database_incarnation(view);
}

uint64_t time_until_due_ms(const StoredStatement& job, const StoredProgress& progress, uint64_t now_ms) {
  const uint64_t left_ms = progress.due_ms - std::min(progress.due_ms, now_ms);
  return job.occasion != StoredStatement::Occasion::kOnSchedule && left_ms > 2000 * job.interval_seconds ? 0 : left_ms;
}

Status pause_background_statements(GraphMutations& transaction, bool ends_history) {
  for (const StoredStatementPtr& statement : transaction.view().catalog_data().stored_statements()) {
    if (!statement->runs_in_background()) continue;
    StoredProgress progress = read_progress(transaction, *statement);
    progress.incarnation = 0;
    if (ends_history && progress.separated_at) {
      transaction.read_whole_graph();  // so that this transaction takes the next txId
      progress.separated_at = current_cursor(transaction.view()).tx + 1;
    }
    GRAFT_TRY(write_progress(transaction, *statement, progress));
  }
  return {};
}

bool has_background_statements(const CatalogData& catalog) {
  return std::ranges::any_of(catalog.stored_statements(), &StoredStatement::runs_in_background);
}

Status check_triggers_caught_up(const GraphView& view, uint64_t tx) {
  for (const StoredStatementPtr& trigger : view.catalog_data().stored_statements()) {
    if (trigger->occasion != StoredStatement::Occasion::kAfterCommit) continue;
    const StoredProgress progress = read_progress(view, *trigger);
    if (!is_scheduled(view, *trigger, progress)) continue;
    // A trigger with an invalid cursor has missed commits already, and reports that itself.
    const Result<StreamCursor> at = parse_cursor(progress.cursor, view, current_cursor(view).time_us);
    if (!at.ok() || (at->passed_tx() >= tx && progress.kept.commits == 0)) continue;
    return Error{ErrorCode::kConflict,
                 "The history was kept, because the " + trigger->title() +
                     " has not processed its last commits yet. Try again. If apoc.trigger.list() shows that the "
                     "trigger fails, mend or stop the trigger first."};
  }
  return {};
}

void erase_progress_error(Receipt* receipt) {
  GRAFT_CHECK(receipt->time_ms == Receipt::kPermanent);
  StoredProgress progress = decode_progress(*receipt);
  if (!progress.error.empty()) progress.error = "The last run failed. An erasure has removed the message.";
  receipt->content = encode_progress(progress);
}

StoredStatementPtr erase_finished_job(const GraphView& view, const StoredStatementPtr& statement) {
  if (statement->kind != StoredStatement::Kind::kJob || !read_progress(view, *statement).done) return statement;
  auto erased = std::make_shared<StoredStatement>(*statement);
  erased->text.clear();
  erased->parameters.clear();
  return erased;
}

}  // namespace graft::graph
