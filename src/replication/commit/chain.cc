#include "replication/commit/chain.h"

#include <algorithm>

#include "base/check.h"

namespace graft::replication {
namespace {

constexpr size_t kTermChangesKept = 16;  // more than there are elections in kWatchTime
constexpr uint64_t kQuicklyFreedBytes = 256 << 10;

Error lost_leadership() {
  return Error{ErrorCode::kLeadershipLost,
               "leadership moved before the commit was replicated; it had no effect and may be tried again"};
}

Error not_replicated() {
  return Error{ErrorCode::kUnknownOutcome,
               "the commit could not be written to a majority of the disks in time; it takes effect as soon as it can, "
               "or not at all if leadership moves: read before trying again"};
}

Error unknown_outcome() {
  return Error{
      ErrorCode::kUnknownOutcome,
      "leadership moved while the commit was being replicated, and its outcome is unknown: it may or may not have "
      "taken effect; read before trying again"};
}

}  // namespace

Chain::Chain(std::shared_ptr<storage::Store> store, AppliedPoint applied, const env::Clock& clock,
             std::shared_ptr<env::MemoryPool> write_sets)
    : clock_(clock),
      write_sets_(std::move(write_sets)),
      store_(std::move(store)),
      applied_(std::move(applied)),
      terms_(terms_of_checkpoint(store_->durable_meta())),
      replay_mark_(applied_.mark) {}

Chain::~Chain() = default;

void Chain::run(Calls calls) {
  for (auto& [waiters, fate] : calls) {
    for (FateCallback& waiter : waiters) waiter(fate);
  }
}

AppliedPoint Chain::applied() const {
  MutexLock lock(mutex_);
  return applied_;
}

std::shared_ptr<storage::Store> Chain::store() const {
  MutexLock lock(mutex_);
  return store_;
}

TermHistory Chain::terms() const {
  MutexLock lock(mutex_);
  return terms_;
}

storage::CheckpointMeta Chain::checkpoint_meta(const AppliedPoint& point) const {
  return {point.index, point.term, encode_checkpoint_extra(point.mark, terms().up_to(point.index))};
}

Chain::Standing Chain::standing() const {
  MutexLock lock(mutex_);
  return {store_, applied_, leadership_};
}

Chain::Standing Chain::standing_at_head() const {
  MutexLock lock(mutex_);
  if (items_.empty()) return {store_, applied_, leadership_};
  return {store_, {store_->head(), applied_.index, applied_.term, items_.back().mark}, leadership_, true};
}

void Chain::when_applied(const Leadership& leadership, const ChainMark& mark, FateCallback done) {
  Result<raft::LogIndex> fate = lost_leadership();
  {
    MutexLock lock(mutex_);
    if (leadership_.get() == &leadership) {
      const auto item = std::ranges::find(items_, mark, &Item::mark);
      if (item != items_.end()) return item->waiters.push_back(std::move(done));
      GRAFT_CHECK(mark <= applied_.mark);
      fate = applied_.index;
    }
  }
  done(fate);
}

void Chain::when_window_has_room(FateCallback done) {
  raft::LogIndex applied = 0;
  {
    MutexLock lock(mutex_);
    if (!leadership_) return;
    if (!window_.has_room(items_.size(), bytes_)) return window_waiters_.push_back(std::move(done));
    applied = applied_.index;
  }
  done(applied);
}

void Chain::adapt_window(env::Duration commit_time) {
  MutexLock lock(mutex_);
  window_.adapt(clock_.monotonic(), commit_time);
}

std::shared_ptr<Leadership> Chain::leadership() const {
  MutexLock lock(mutex_);
  return leadership_;
}

bool Chain::leads_in(raft::Term term) const {
  MutexLock lock(mutex_);
  return term != 0 && term == leader_term_;
}

bool Chain::advances_quickly() const {
  MutexLock lock(mutex_);
  const auto is_small = [](const Item& item) { return item.versions == 1 && item.page_bytes <= kQuicklyFreedBytes; };
  return leadership_ != nullptr && std::ranges::all_of(items_, is_small);
}

Chain::Flight Chain::in_flight() const {
  MutexLock lock(mutex_);
  Flight flight{applied_, {}};
  for (const Item& item : items_) flight.envelopes.emplace_back(item.mark, item.envelope);
  return flight;
}

void Chain::detach_locked() {
  ++generation_;
  if (leadership_) leadership_->alive = false;
  leadership_ = nullptr;
  window_waiters_.clear();
  if (items_.empty()) return;
  env::Duration now = clock_.monotonic();
  for (Item& item : items_) {
    item.since = now;
    item.envelope = nullptr;
    watched_.push_back(std::move(item));
  }
  items_.clear();
  bytes_ = 0;
  store_->drop_head();
}

void Chain::settle_locked(const ChainMark& mark, const Result<raft::LogIndex>& fate, Calls* calls) {
  auto it = std::lower_bound(watched_.begin(), watched_.end(), mark,
                             [](const Item& item, const ChainMark& m) { return item.mark < m; });
  if (it == watched_.end() || it->mark != mark) return;
  calls->emplace_back(std::move(it->waiters), fate);
  watched_.erase(it);
}

void Chain::close() {
  MutexLock lock(mutex_);
  leader_term_ = 0;
  draining_ = false;
  detach_locked();
}

void Chain::abandon(const Error& error) {
  Calls calls;
  {
    MutexLock lock(mutex_);
    leader_term_ = 0;
    detach_locked();
    for (Item& item : watched_) calls.emplace_back(std::move(item.waiters), Error(error));
    watched_.clear();
  }
  run(std::move(calls));
}

void Chain::set_draining(bool draining) {
  MutexLock lock(mutex_);
  draining_ = draining;
}

void Chain::set_throttled(bool throttled) {
  MutexLock lock(mutex_);
  throttled_ = throttled;
}

void Chain::set_format(FormatVersion format) {
  MutexLock lock(mutex_);
  format_ = format;
}

bool Chain::drained() const {
  MutexLock lock(mutex_);
  return items_.empty() && !batch_running_;
}

void Chain::set_leader(raft::Term term) {
  MutexLock lock(mutex_);
  GRAFT_CHECK(term != 0 && term >= leader_term_);
  if (leader_term_ == term) return;
  detach_locked();
  leader_term_ = term;
  last_number_ = 0;
  draining_ = false;
  throttled_ = false;
}

void Chain::refused(const ChainMark& mark, const Error& error) {
  Calls calls;
  {
    MutexLock lock(mutex_);
    if (!items_.empty() && items_.front().mark <= mark && mark <= items_.back().mark) detach_locked();
    settle_locked(mark, error, &calls);
  }
  run(std::move(calls));
}

void Chain::expire(env::Duration allowance) {
  Calls calls;
  {
    MutexLock lock(mutex_);
    env::Duration now = clock_.monotonic();
    const auto expire_in = [&](std::deque<Item>& items, env::Duration longest, Error (*error)()) {
      for (Item& item : items) {
        if (item.waiters.empty() || now - item.since < longest + allowance) continue;
        calls.emplace_back(std::exchange(item.waiters, {}), error());
      }
    };
    expire_in(watched_, kWatchTime, unknown_outcome);
    expire_in(items_, kLongestFlight, not_replicated);
  }
  run(std::move(calls));
}

bool Chain::expire_in_flight(env::Duration age, const Error& error) {
  Calls calls;
  {
    MutexLock lock(mutex_);
    const env::Duration now = clock_.monotonic();
    for (Item& item : items_) {
      if (!item.waiters.empty() && now - item.since >= age) calls.emplace_back(std::exchange(item.waiters, {}), error);
    }
  }
  const bool any = !calls.empty();
  run(std::move(calls));
  return any;
}

// Once an entry of a later term is committed, no further entry of `term` can be.
std::optional<Chain::TermEnd> Chain::end_of(raft::Term term) const {
  MutexLock lock(mutex_);
  const auto ending_with = [term](const ChainMark& last, raft::LogIndex index) {
    return TermEnd{last.term == term ? last.number : 0, index};
  };
  if (applied_.mark.term <= term && term < applied_.term) return ending_with(applied_.mark, applied_.index);
  for (const TermChange& change : term_changes_) {
    if (change.previous.term <= term && term < change.term) return ending_with(change.previous, change.index);
  }
  return std::nullopt;
}

std::optional<raft::Term> Chain::term_in_doubt() const {
  MutexLock lock(mutex_);
  const auto awaited = std::ranges::find_if(watched_, [](const Item& item) { return !item.waiters.empty(); });
  return awaited == watched_.end() ? std::nullopt : std::optional(awaited->mark.term);
}

// The items stay watched until this member's own log decides them.
void Chain::report_outcomes(raft::Term term, const TermEnd& end) {
  Calls calls;
  {
    MutexLock lock(mutex_);
    for (Item& item : watched_) {
      if (item.mark.term != term) continue;
      if (item.mark.number <= end.last_number) calls.emplace_back(std::exchange(item.waiters, {}), end.index);
      else calls.emplace_back(std::exchange(item.waiters, {}), lost_leadership());
    }
  }
  run(std::move(calls));
}

Chain::Gate Chain::begin_batch(Batch* batch) {
  MutexLock lock(mutex_);
  if (!leadership_) return leader_term_ == 0 ? Gate::kNotLeader : Gate::kStarting;
  if (draining_ || throttled_ || want_pause_ || items_.size() >= kMaxItems || bytes_ >= kMaxBytes) return Gate::kFull;
  GRAFT_CHECK(!batch_running_);
  batch_running_ = true;
  batch->store = store_;
  batch->leadership = leadership_;
  batch->head = store_->head();
  batch->generation = generation_;
  batch->mark = ChainMark{leader_term_, last_number_ + 1};
  batch->predecessor = predecessor_;
  batch->format = format_;
  return Gate::kOpen;
}

std::optional<storage::VersionNo> Chain::append(const Batch& batch, std::unique_ptr<storage::Fork> fork,
                                                std::shared_ptr<const std::string> envelope,
                                                std::vector<FateCallback> waiters) {
  MutexLock lock(mutex_);
  batch_running_ = false;
  if (batch.generation != generation_) return std::nullopt;
  GRAFT_CHECK(batch.mark.number > last_number_ && (items_.empty() || items_.back().mark < batch.mark));
  const uint64_t page_bytes = fork->bytes_made();
  storage::VersionNo version = store_->append_head(std::move(fork)).number();
  bytes_ += envelope->size();
  items_.push_back(Item{batch.mark, std::move(envelope), 1, std::move(waiters), clock_.monotonic(), page_bytes});
  last_number_ = batch.mark.number;
  predecessor_ = batch.mark.number;
  return version;
}

void Chain::end_batch(const Batch&) {
  MutexLock lock(mutex_);
  batch_running_ = false;
}

void Chain::when_head_applied(const Batch& batch, FateCallback done) {
  Result<raft::LogIndex> fate = raft::LogIndex{0};
  {
    MutexLock lock(mutex_);
    ChainMark wanted{batch.mark.term, batch.predecessor};
    for (std::deque<Item>* list : {&items_, &watched_}) {
      auto it = std::lower_bound(list->begin(), list->end(), wanted,
                                 [](const Item& item, const ChainMark& m) { return item.mark < m; });
      if (it != list->end() && it->mark == wanted) {
        it->waiters.push_back(std::move(done));
        return;
      }
    }
    fate = applied_.index;
    // Not pending, and the chain was closed since: the version read may have been dropped.
    if (batch.predecessor != 0 && batch.generation != generation_) fate = lost_leadership();
  }
  done(fate);
}

bool Chain::is_current(uint64_t generation) const {
  MutexLock lock(mutex_);
  return generation == generation_;
}

void Chain::begin_term(const TermStart& start) {
  MutexLock lock(mutex_);
  terms_.add(start);
}

Chain::Verdict Chain::judge(raft::LogIndex index, raft::Term term, const Envelope& envelope) {
  MutexLock lock(mutex_);
  GRAFT_CHECK(index > applied_.index);
  if (!fits(replay_mark_, term, envelope)) {
    settle_locked(envelope.mark, lost_leadership(), &ready_calls_);
    return Verdict::kNoOp;
  }
  if (replay_mark_.term != term) {
    term_changes_.push_back({replay_mark_, term, index});
    if (term_changes_.size() > kTermChangesKept) term_changes_.pop_front();
  }
  replay_mark_ = envelope.mark;
  if (!items_.empty() && items_.front().mark == envelope.mark) {
    Item item = std::move(items_.front());
    items_.pop_front();
    bytes_ -= item.envelope->size();
    window_.on_commit(item.envelope->size());
    for (uint32_t i = 0; i < item.versions; ++i) store_->advance_applied();
    applied_ = AppliedPoint{store_->applied(), index, term, envelope.mark};
    ready_calls_.emplace_back(std::move(item.waiters), index);
    return Verdict::kAdvanced;
  }
  // Another leader's entry: everything this leader built on the old `applied` is void.
  if (leadership_) detach_locked();
  settle_locked(envelope.mark, index, &ready_calls_);
  replaying_ = true;
  return Verdict::kReplay;
}

bool Chain::sums_apply(raft::Term term, const Envelope& envelope) const {
  MutexLock lock(mutex_);
  return !replaying_ && fits(applied_.mark, term, envelope);
}

void Chain::seal_replay(std::unique_ptr<storage::Fork> fork, raft::LogIndex index, raft::Term term) {
  MutexLock lock(mutex_);
  GRAFT_CHECK(replaying_ && items_.empty() && index > applied_.index);
  store_->append_head(std::move(fork));
  store_->advance_applied();
  applied_ = AppliedPoint{store_->applied(), index, term, replay_mark_};
  replaying_ = false;
}

void Chain::drop_replay() {
  MutexLock lock(mutex_);
  replaying_ = false;
  replay_mark_ = applied_.mark;
}

void Chain::advance_to(raft::LogIndex index, raft::Term term) {
  Calls calls;
  {
    MutexLock lock(mutex_);
    GRAFT_CHECK(!replaying_ && index >= applied_.index);
    applied_.index = index;
    applied_.term = term;
    calls.swap(ready_calls_);
    if (!window_waiters_.empty() && window_.has_room(items_.size(), bytes_))
      calls.emplace_back(std::exchange(window_waiters_, {}), index);
    while (!watched_.empty() && watched_.front().mark.term < term) {
      calls.emplace_back(std::move(watched_.front().waiters), lost_leadership());
      watched_.pop_front();
    }
  }
  run(std::move(calls));
}

bool Chain::try_open() {
  MutexLock lock(mutex_);
  if (leadership_ || leader_term_ == 0 || applied_.term != leader_term_ || replaying_) return false;
  // Entries of this term with an unknown outcome would land on top of what is read now.
  if (!watched_.empty() && watched_.back().mark.term == leader_term_) return false;
  auto leadership = std::make_shared<Leadership>(applied_.version.number(), write_sets_);
  leadership->term = leader_term_;
  leadership->number = generation_;
  leadership_ = std::move(leadership);
  predecessor_ = applied_.mark.term == leader_term_ ? applied_.mark.number : 0;
  last_number_ = std::max(last_number_, predecessor_);
  return true;
}

void Chain::replace_store(std::shared_ptr<storage::Store> store, AppliedPoint applied) {
  TermHistory terms = terms_of_checkpoint(store->durable_meta());
  Calls calls;
  {
    MutexLock lock(mutex_);
    leader_term_ = 0;
    detach_locked();
    GRAFT_CHECK(applied.index >= applied_.index);
    store_ = std::move(store);
    applied_ = std::move(applied);
    terms_ = std::move(terms);
    replay_mark_ = applied_.mark;
    replaying_ = false;
    // Items of the mark's own term up to its number are ancestors of what the snapshot holds: they took effect.
    auto it = watched_.begin();
    while (it != watched_.end()) {
      if (it->mark.term == applied_.mark.term && it->mark.number <= applied_.mark.number) {
        calls.emplace_back(std::move(it->waiters), applied_.index);
      } else if (it->mark.term < applied_.term) {
        calls.emplace_back(std::move(it->waiters), unknown_outcome());
      } else {
        ++it;
        continue;
      }
      it = watched_.erase(it);
    }
  }
  run(std::move(calls));
}

bool Chain::between_batches_locked() {
  const bool open = batch_running_ || replaying_;
  want_pause_ = open && leadership_ != nullptr;
  return !open;
}

// The store's head is a new version without a change set.
void Chain::adopt_version_locked() {
  if (!items_.empty()) {
    ++items_.back().versions;
    return;
  }
  store_->advance_applied();
  applied_.version = store_->applied();  // the same state at the same index
}

std::optional<bool> Chain::release_clean_pages(size_t max_pages) {
  MutexLock lock(mutex_);
  if (!between_batches_locked()) return std::nullopt;
  const storage::Store::Released released = store_->release_clean_pages(max_pages);
  if (released.version) adopt_version_locked();
  return released.more;
}

bool Chain::move_pages() {
  MutexLock lock(mutex_);
  if (!between_batches_locked()) return false;
  if (store_->move_pages()) adopt_version_locked();
  return true;
}

void Chain::cancel_release() {
  MutexLock lock(mutex_);
  want_pause_ = false;
}

}  // namespace graft::replication
