#include "replication/commit/stepped/graph_rewrite.h"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include "base/readable_bytes.h"
#include "graph/access/kept_graphs.h"
#include "graph/read/lost_pin.h"
#include "graph/read/stored_size.h"
#include "graph/write/change_prefetcher.h"
#include "graph/write/databases/kept_backlog.h"
#include "graph/write/stored_progress.h"
#include "replication/commit/write_limits.h"

namespace graft::replication {

namespace {

constexpr int kTriggerPolls = 30;
constexpr env::Duration kTriggerPollInterval = std::chrono::milliseconds(100);
constexpr size_t kMaxRewriteBacklogBytes = size_t{256} << 20;

Error rewrite_overtaken(const std::string& by) {
  return {ErrorCode::kConflict, "Nothing was erased, because " + by +
                                    " while the database was being rewritten. Try again at a quieter time."};
}

// The copy takes space in the page file, and in the log until a checkpoint. A member that is away catches up later.
Status check_room_for_rewrite(const graph::GraphView& source, const ReplicaStatus& status) {
  constexpr uint64_t kLogBytes = 64 << 20;
  const uint64_t pages = graph::graph_size(source.reader()).disk_bytes, needed = pages + std::min(pages, kLogBytes);
  for (const MemberSpeed& member : status.speeds) {
    if (member.profile.spare_bytes >= needed || status.absence(member.id) != nullptr) continue;
    return Error{
        ErrorCode::kDatabaseFull,
        fmt::format("Nothing was erased: rewriting the database needs {} of disk space on each member, and node {} "
                    "can spare {}. Free some space or enlarge the disk, and try again.",
                    readable_bytes(needed), member.id, readable_bytes(member.profile.spare_bytes))};
  }
  return {};
}

// Erases a receipt's stored results. The key still prevents a second commit, and readers treat content of an unknown
// format as results that were not kept.
bool without_answer(graph::Receipt* receipt) {
  if (graph::is_backlog_piece(*receipt)) return false;
  if (receipt->time_ms == graph::Receipt::kPermanent) graph::erase_progress_error(receipt);
  else receipt->content.assign(1, '\0');
  return true;
}

// The changes of a commit that its database's shadow needs too. Indexes have other ids there, so no change of the
// schema can be repeated.
Result<std::string> changes_for_shadow(std::string_view change_set) {
  using enum graph::ChangeKind;
  std::string changes;
  graph::ChangeReader reader(change_set);
  for (graph::Change change; reader.next(&change);) {
    switch (static_cast<graph::ChangeKind>(reader.encoded().front())) {
      case kLabelToken:
      case kTypeToken:
      case kKeyToken:
      case kCreateNode:
      case kDeleteNode:
      case kCreateRelationship:
      case kDeleteRelationship:
      case kSetNodeProperty:
      case kSetRelationshipProperty:
      case kAddLabel:
      case kRemoveLabel:
      case kPutStoredStatement:
      case kDropStoredStatement:
      case kAddReceipt:
      case kDropReceipt: changes += reader.encoded(); break;
      case kSystemRecord:
      case kCommitHeader:
      case kTrimHistory:
      case kHoldHistory:
      case kRepackSlice:
      case kStagePart:
      case kDropStaged:
      case kCopyGraph: break;
      default: return rewrite_overtaken("the schema changed or a large transaction committed");
    }
  }
  GRAFT_TRY(reader.status());
  return changes;
}

}  // namespace

Status GraphRewrite::begin() {
  GRAFT_TRY(check_room_for_rewrite(source(), deps_.board.status()));
  erasure_ = graph::plan_erasure(source(), confirmed_, now_ms());
  origin_ = LaneJob::Origin::kBackground;
  read_set_ = {};
  await_triggers(kTriggerPolls);
  return {};
}

// The `after` triggers need the history that is about to be erased. A working trigger is only a few commits behind.
void GraphRewrite::await_triggers(int polls_left) {
  const graph::GraphView present(deps_.chain.applied().version.in(database_));
  const Status caught_up = graph::check_triggers_caught_up(present, erasure_.tx.value_or(0));
  if (caught_up.ok()) return create_shadow(false, [this] { send_next(); });
  if (polls_left == 0) return finish(caught_up.error());
  deps_.worker.post_after(kTriggerPollInterval + deps_.board.latency().request(),
                          [this, self = shared_from_this(), polls_left] { await_triggers(polls_left - 1); });
}

void GraphRewrite::send_next() {
  if (copied_.phase != graph::CopyPosition::Phase::kDone || !backlog_.empty())
    return change_shadow(
        std::bind_front(&GraphRewrite::make_piece, this), [this] { send_next(); },
        std::bind_front(&GraphRewrite::prefetch_piece, this));
  if (!std::exchange(has_reserved_, true)) {
    transaction_->reservation()->reserve_database();
    return transaction_->reservation()->wait([this, self = shared_from_this()](const Status& turn) {
      turn.ok() ? on_worker([this] { send_next(); }) : on_worker([this, turn] { finish(turn.error()); });
    });
  }
  origin_ = LaneJob::Origin::kCluster;  // the same data may take a little more space, even beyond maxSize
  const auto collect = [this](const Chain::Batch& batch, LaneJob::Header) -> Result<Ready> {
    GRAFT_TRY(collect_later_changes());
    if (!later_.at_head(batch)) return rewrite_overtaken("the leader changed");
    return Ready();
  };
  submit({.root = database_, .ready = collect, .run = std::bind_front(&GraphRewrite::exchange, this)});
}

Status GraphRewrite::collect_later_changes() {
  while (true) {
    GRAFT_TRY_ASSIGN(const std::vector<std::string> change_sets, later_.next(kMaxBatchBytes, true));
    if (change_sets.empty()) return {};
    for (const std::string& change_set : change_sets) {
      GRAFT_TRY_ASSIGN(std::string changes, changes_for_shadow(change_set));
      backlog_bytes_ += changes.size();
      if (!changes.empty()) backlog_.push_back(std::move(changes));
    }
    if (backlog_bytes_ > kMaxRewriteBacklogBytes) return rewrite_overtaken("more than 256 MiB were written");
  }
}

void GraphRewrite::prefetch_piece(graph::GraphTransaction& shadow) const {
  if (transaction_->outlived_term() || !graph::is_kept(shadow.view(), shadow.view().database())) return;
  if (copied_.phase != graph::CopyPosition::Phase::kDone) {
    if (graph::copy_step(source(), copied_, shadow, without_answer, graph::erase_finished_job).ok())
      shadow.view().write_pending();
    return;
  }
  graph::ChangePrefetcher prefetcher(shadow.view());
  for (size_t i = 0, bytes = 0; i < backlog_.size() && bytes < kLaneCost / graph::kCostOfByte;
       bytes += backlog_[i++].size())
    prefetcher.add_change_set(static_cast<char>(graph::kChangeSetFormat) + backlog_[i]);
  prefetcher.finish();
}

Status GraphRewrite::make_piece(graph::GraphTransaction& shadow, std::string* piece) {
  GRAFT_TRY(collect_later_changes());
  if (copied_.phase != graph::CopyPosition::Phase::kDone) {
    Result<graph::CopyPosition> reached =
        graph::copy_step(source(), copied_, shadow, without_answer, graph::erase_finished_job);
    if (source().pin_cancelled() && !storage::is_damaged(source().version())) {
      return Error{ErrorCode::kQueryMemory,
                   "Nothing was erased, because recent writes left too little memory for the state that was being "
                   "rewritten. Try again at a quieter time, or raise memory_limit_mb."};
    }
    GRAFT_TRY_ASSIGN(copied_, std::move(reached));
    if (shadow.has_changes()) piece->append(shadow.take_change_set(), 1);  // without the byte for the format
    return {};
  }
  // More than one batch of the other writers, so that the backlog shrinks.
  for (; !backlog_.empty() && piece->size() < 2 * kMaxBatchBytes && shadow.replay_cost() < kLaneCost;
       backlog_.pop_front()) {
    GRAFT_TRY(replay_in_shadow(shadow, backlog_.front(), piece));
    backlog_bytes_ -= backlog_.front().size();
  }
  return {};
}

Result<LaneJob::Next> GraphRewrite::exchange(graph::GraphTransaction& transaction) {
  if (!backlog_.empty()) {
    on_worker([this] { send_next(); });
    return LaneJob::Next::kHandedOn;
  }
  GRAFT_TRY(exchange_shadow(transaction, graph::GraphExchange::kRewrite));
  GRAFT_TRY(graph::order_erasure(transaction, source(), erasure_, confirmed_, now_ms()));
  return LaneJob::Next::kFinish;
}

}  // namespace graft::replication
