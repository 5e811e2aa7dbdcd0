#include "replication/commit/large_commit.h"

#include <algorithm>
#include <utility>

#include "env/trace.h"
#include "replication/commit/commit_errors.h"
#include "replication/commit/write_limits.h"
#include "storage/rebase.h"

namespace graft::replication {

LargeCommit::LargeCommit(Dependencies dependencies, graph::StagedId id, std::unique_ptr<ForkTransaction> transaction,
                         std::string change_set, JobCallback done)
    : SteppedCommit(std::move(dependencies), std::move(transaction), std::move(done)),
      change_set_(std::move(change_set)),
      targets_(change_set_),
      later_(std::in_place, deps_.log, deps_.chain, transaction_->base_point()),
      new_forks_left_(targets_.any_order() ? kMaxReplaysOnWorker : 0),
      on_fork_(targets_.any_order()) {
  staged_.id = id;
  staged_.bytes = change_set_.size();
  staged_.parts = (change_set_.size() + deps_.step_bytes - 1) / deps_.step_bytes;
}

Status LargeCommit::begin() {
  hold_fork();
  send_part(0);
  return {};
}

// Encodes the commit's record for the history here, on a worker. The lane only corrects it for what others changed.
void LargeCommit::hold_fork() {
  if (!on_fork_) return;
  const graph::DatabaseRecord database =
      graph::database_of(fork().view().everything()).value_or(graph::DatabaseRecord());
  fork().hold_commit(graph::history_options(database.options).capture);
  write_set_ = fork().take_write_set();
}

// Stores one part in the graph's state. The last part is not pipelined, since catch_up() reads the applied log.
void LargeCommit::send_part(uint64_t part) {
  if (part == staged_.parts) {
    return on_worker([this] {
      std::string().swap(change_set_);  // an assignment would keep the memory
      catch_up();
    });
  }
  unsent_bytes_ = staged_.bytes - std::min<uint64_t>(staged_.bytes, (part + 1) * deps_.step_bytes);
  const auto stage = [this, part](graph::GraphTransaction& transaction) -> Result<LaneJob::Next> {
    const std::string_view bytes = std::string_view(change_set_).substr(part * deps_.step_bytes, deps_.step_bytes);
    GRAFT_TRY(transaction.replay(graph::stage_part(staged_.id, part, bytes), true));
    return LaneJob::Next::kFinish;
  };
  submit({database_, part + 1 < staged_.parts, nullptr, stage, [this, part] { send_part(part + 1); }});
}

void LargeCommit::catch_up() {
  ++rounds_;
  while (on_fork_) {
    Result<std::vector<std::string>> change_sets = later_->next(kReadBytes, false);
    on_fork_ = change_sets.ok() && add_to_fork(*change_sets);
    if (!on_fork_ || change_sets->empty()) break;
  }
  submit({.root = database_,
          .ready = std::bind_front(&LargeCommit::take_fork, this),
          .run = std::bind_front(&LargeCommit::run_last_step, this)});
}

// The fork could not be sealed.
Result<LaneJob::Next> LargeCommit::run_last_step(graph::GraphTransaction& transaction) {
  if (on_fork_ || new_forks_left_ > 0) {
    on_fork_ ? on_worker([this] { catch_up(); }) : wait_for_head();
    return LaneJob::Next::kHandedOn;
  }
  deps_.routes.add(WriteRoute::kPartsReplayedOnLane);
  env::trace(env::TraceLevel::kInfo, "lane", "other writes wait while a transaction of {} bytes is replayed",
             staged_.bytes);
  GRAFT_TRY(transaction_->replay_on(transaction, graph::apply_staged(staged_)));
  return LaneJob::Next::kFinish;
}

// The write that could not be added may still be in flight. An empty job ends when all writes before it are applied.
void LargeCommit::wait_for_head() {
  submit({.root = database_,
          .run = [](graph::GraphTransaction&) { return LaneJob::Next::kFinish; },
          .then = [this] { on_worker([this] { replay_on_new_fork(); }); }});
}

// The last step reports errors, a lost leadership too.
void LargeCommit::replay_on_new_fork() {
  deps_.routes.add(WriteRoute::kPartsReplayedOnWorker);
  Chain::Standing now = deps_.chain.standing();
  now.applied.version = now.applied.version.in(database_);
  if (now.leadership == transaction_->leadership()) {
    new_fork_ = std::make_unique<ForkTransaction>(now.store, now.leadership, now.applied, transaction_->read_position(),
                                                  deps_.lane.reservations());
    later_.emplace(deps_.log, deps_.chain, now.applied);
    // Without these reads, a store of an unchanged value would become a write that the reservation does not cover.
    fork().read_set()->add(read_set_);
    on_fork_ = fork().replay(graph::apply_staged(staged_), true).ok();
    fork().adopt_undos(transaction_->graph().undos());
    hold_fork();
  }
  new_forks_left_ = on_fork_ ? new_forks_left_ - 1 : 0;
  catch_up();
}

bool LargeCommit::add_to_fork(const std::vector<std::string>& change_sets) {
  for (const std::string& change_set : change_sets) {
    if (graph::is_part_of(staged_.id, change_set)) continue;  // its own parts: gone when they take effect
    if (!fork().add_earlier(change_set, targets_)) return false;
  }
  return true;
}

// Lane role. Returns nullopt when too much is left to do for that, or the parts have to be replayed.
std::optional<LaneJob::Ready> LargeCommit::take_fork(const Chain::Batch& batch, LaneJob::Header header) {
  if (!on_fork_) return std::nullopt;
  size_t bytes = 0;
  for (bool more = true; more;) {
    Result<std::vector<std::string>> change_sets = later_->next(kReadBytes, true);
    on_fork_ = change_sets.ok() && add_to_fork(*change_sets);
    if (!on_fork_) return std::nullopt;
    for (const std::string& change_set : *change_sets) {
      if (!graph::is_part_of(staged_.id, change_set)) bytes += change_set.size();
    }
    if (bytes > kCatchUpBytesOnLane && rounds_ < kMaxCatchUps) return std::nullopt;
    more = !change_sets->empty();
  }
  if (!later_->at_head(batch)) return std::nullopt;  // the chain was closed just now
  // Commits in other databases may have changed the system records, which share the root of database 0.
  on_fork_ = database_ != 0 || fork().view().system_sum() == graph::GraphView(batch.head).system_sum();
  if (!on_fork_) return std::nullopt;
  LaneJob::Ready ready;
  const graph::GraphView head(batch.head.in(database_));
  ready.change_set = fork().take_held_commit(graph::apply_staged(staged_), head, header());
  ready.write_sets.push_back(std::move(write_set_));
  ready.write_sets.push_back(fork().take_write_set());
  ready.fork = fork().release_fork();
  storage::rebase(*ready.fork, batch.head);
  return ready;
}

void LargeCommit::clean_up() {
  auto drop = [id = staged_.id](graph::GraphTransaction& transaction) {
    return transaction.replay(graph::drop_staged(id, id + 1), true);
  };
  deps_.lane.submit(std::make_shared<SystemJob>(drop, std::nullopt, [](const Result<raft::LogIndex>&) {}, database_));
}

}  // namespace graft::replication
