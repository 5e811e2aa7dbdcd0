#include "replication/commit/stepped/shadow_commit.h"

#include <utility>

#include "graph/read/lost_pin.h"
#include "graph/write/databases/kept_changes.h"
#include "replication/commit/commit_admission.h"
#include "replication/commit/commit_errors.h"
#include "replication/commit/write_limits.h"

namespace graft::replication {
namespace {

void drop_shadow(Lane& lane, graph::DatabaseNo shadow) {
  auto drop = [shadow](graph::GraphTransaction& transaction) {
    const std::optional<graph::KeptGraph> kept = graph::kept_graph(transaction.view(), shadow);
    if (kept) graph::KeptChanges(transaction).forget(*kept);
    return Status();
  };
  lane.submit(std::make_shared<SystemJob>(drop, std::nullopt, [](const Result<raft::LogIndex>&) {}), true);
}

Error shadow_is_gone() {
  return {ErrorCode::kConflict, "the database was erased or its leader changed meanwhile, so nothing was committed"};
}

std::string shadow_change_set() {
  return {static_cast<char>(graph::kChangeSetFormat), static_cast<char>(graph::ChangeKind::kInShadow)};
}

// A single change is never cut, and its log entry has to fit into a frame between members (kMaxFrameBytes).
constexpr size_t kMaxSliceBytes = size_t{150} << 20;

Error single_change_too_large() {
  return {ErrorCode::kTransactionTooLarge,
          "The new or the former values of one node or relationship exceed 150 MiB, which is the limit. Use smaller "
          "values, or change one property in each transaction."};
}

}  // namespace

void ShadowCommit::create_shadow(bool as_copy, std::function<void()> then) {
  const auto number = std::make_shared<graph::DatabaseNo>();  // belongs to this commit only once the step has committed
  const auto create = [this, as_copy, number](graph::GraphTransaction& transaction) -> Result<LaneJob::Next> {
    graph::KeptChanges changes(transaction);
    GRAFT_TRY_ASSIGN(*number, changes.new_number());
    changes.put({.kind = graph::KeptGraph::Kind::kShadow, .number = *number, .owner = database_});
    if (as_copy) GRAFT_TRY(transaction.copy_graph(database_, *number, true));
    return LaneJob::Next::kFinish;
  };
  submit({.root = database_, .run = create, .then = [this, number, then = std::move(then)] {
            shadow_ = *number;
            then();
          }});
}

void ShadowCommit::change_shadow(std::function<Status(graph::GraphTransaction&, std::string*)> change,
                                 std::function<void()> then, std::function<void(graph::GraphTransaction&)> prefetch) {
  const auto ready = [this, change = std::move(change)](const Chain::Batch& batch, LaneJob::Header) -> Result<Ready> {
    if (!graph::is_kept(graph::GraphView(batch.head), shadow_)) return shadow_is_gone();
    graph::GraphTransaction shadow(batch.store->fork(batch.head.in(shadow_)),
                                   batch.leadership->ids.of(batch.head.in(database_)), nullptr);
    LaneJob::Ready piece{.change_set = shadow_change_set()};
    GRAFT_TRY(change(shadow, &piece.change_set));
    if (piece.change_set.size() > kMaxSliceBytes && deps_.board.cluster().members.size() > 1)
      return single_change_too_large();
    piece.fork = shadow.release_fork();
    return Ready(std::move(piece));
  };
  submit(
      {.root = shadow_, .pipelined = true, .ready = ready, .then = std::move(then), .prefetch = std::move(prefetch)});
}

Status ShadowCommit::replay_in_shadow(graph::GraphTransaction& shadow, std::string_view changes, std::string* out) {
  out->append(changes);
  return shadow.replay(shadow_change_set().append(changes), false);
}

Status ShadowCommit::exchange_shadow(graph::GraphTransaction& transaction, graph::GraphExchange how) const {
  const std::optional<graph::KeptGraph> shadow = graph::kept_graph(transaction.view(), shadow_);
  if (!shadow) return shadow_is_gone();
  GRAFT_TRY(transaction.exchange_graph(shadow_, how));
  graph::KeptChanges(transaction).forget(*shadow);
  return {};
}

void ShadowCommit::clean_up() {
  if (shadow_ != 0) drop_shadow(deps_.lane, shadow_);
}

Status HugeCommit::begin() {
  graph::GraphTransaction& graph = transaction_->graph();
  GRAFT_CHECK(graph.is_huge());
  const graph::GraphView records = graph.view().everything().unrecorded();
  history_ = graph::history_options(graph::database_of(records).value_or(graph::DatabaseRecord()).options);
  const auto now_us = static_cast<uint64_t>(deps_.lane.wall() / std::chrono::microseconds(1));
  const uint64_t change_bytes = graph.change_bytes(), page_bytes = graph.fork().bytes_made();
  commit_ = graph.take_huge_commit({now_us, history_, deps_.board.self(), transaction_->author.get()});
  GRAFT_TRY(graph.memory_status());
  if (graph.view().pin_cancelled()) return graph::lost_pin(graph.view());
  GRAFT_CHECK(!commit_.change_sets.empty());
  uint64_t bytes = 0;  // of the changes and the record
  for (const std::string_view change_set : commit_.change_sets) bytes += change_set.size();
  disk_bytes_ = CommitAdmission::disk_bytes_of_huge(change_bytes, page_bytes, bytes - std::min(bytes, change_bytes));
  sent_.reader.emplace(commit_.change_sets[sent_.next_change_set++]);
  prefetched_ = sent_;
  create_shadow(true, [this] {
    // Creating the shadow has written a system record. Stop validating the reads of those records, or the commit would
    // conflict with itself.
    read_set_ = {};
    read_set_.read_whole_graph();
    send_next();
  });
  return {};
}

// Without this wait, a leader that has the pages in memory would send far more than its followers can apply.
void HugeCommit::prefetch_pieces() {
  const auto changes = std::make_shared<std::string>(1, static_cast<char>(graph::kChangeSetFormat));
  const size_t end = prefetched_.changes + 2 * kChangesOfPiece;
  while (prefetched_.reader && prefetched_.changes < end && changes->size() < 2 * deps_.step_bytes)
    *changes += next_slice(&prefetched_);
  deps_.prefetch.before_commit(
      shadow(), *changes, [leadership = transaction_->leadership()] { return !leadership->alive; },
      [this, self = shared_from_this(), changes] { send_next(); });
}

// On a tight disk, pieces must not outrun the checkpoints that cut the log. The wait is limited, because a snapshot in
// flight keeps the log.
bool HugeCommit::waits_for_log() {
  constexpr env::Duration kPause = std::chrono::milliseconds(20), kLongestWait = std::chrono::seconds(10);
  if (!deps_.lane.admission().must_cut_log(deps_.log.bytes())) {
    waited_for_log_ = {};
    return false;
  }
  if (waited_for_log_ >= kLongestWait) return false;
  waited_for_log_ += kPause;
  deps_.worker.post_after(kPause, [this, self = shared_from_this()] { send_next(); });
  return true;
}

void HugeCommit::send_next() {
  if (sent_.reader && waits_for_log()) return;
  if (prefetched_.changes < sent_.changes) prefetched_ = sent_;
  const bool covers_piece = !prefetched_.reader || prefetched_.changes >= sent_.changes + kChangesOfPiece ||
                            prefetched_.bytes >= sent_.bytes + deps_.step_bytes;
  if (!covers_piece && deps_.prefetch.is_store_cold()) return on_worker([this] { prefetch_pieces(); });
  if (sent_.reader) return change_shadow(std::bind_front(&HugeCommit::make_piece, this), [this] { send_next(); });
  const auto exchange = [this](graph::GraphTransaction& transaction) -> Result<LaneJob::Next> {
    const std::optional<graph::DatabaseRecord> record = graph::database_of(transaction.view());
    if (record && graph::history_options(record->options) != history_)
      return Error{ErrorCode::kConflict, "the database's options for its history were changed during the commit"};
    GRAFT_TRY(exchange_shadow(transaction, commit_.exchange));
    return LaneJob::Next::kFinish;
  };
  submit({.root = database_, .run = exchange});
}

Status HugeCommit::make_piece(graph::GraphTransaction& shadow, std::string* piece) {
  const size_t end = sent_.changes + kChangesOfPiece;
  do {
    GRAFT_TRY(replay_in_shadow(shadow, next_slice(&sent_), piece));
  } while (sent_.reader && sent_.changes < end && shadow.replay_cost() < kCostOfPiece &&
           piece->size() < deps_.step_bytes);
  return {};
}

// The next few changes, encoded.
std::string HugeCommit::next_slice(Cursor* from) const {
  std::string slice;
  graph::Change change;
  for (const size_t end = from->changes + kChangesOfSlice; from->reader && from->changes < end;) {
    if (from->reader->next(&change)) {
      slice += from->reader->encoded();
      ++from->changes;
      if (slice.size() >= deps_.step_bytes) break;
      continue;
    }
    GRAFT_CHECK(from->reader->status().ok());
    from->reader.reset();
    if (from->next_change_set < commit_.change_sets.size())
      from->reader.emplace(commit_.change_sets[from->next_change_set++]);
  }
  from->bytes += slice.size();
  return slice;
}

void ShadowCommit::drop_unfinished(Lane& lane, const storage::VersionRef& version) {
  for (const graph::KeptGraph& shadow : graph::all_kept(graph::GraphView(version), graph::KeptGraph::Kind::kShadow))
    drop_shadow(lane, shadow.number);
}

}  // namespace graft::replication
