#include "replication/commit/lane.h"

#include <algorithm>

#include <fmt/format.h>

#include "env/idle_tasks.h"
#include "graph/access/database_records.h"
#include "graph/history/history_writer.h"
#include "graph/read/stored_format.h"
#include "replication/commit/commit_errors.h"
#include "replication/commit/write_limits.h"
#include "storage/sizes.h"

namespace graft::replication {
namespace {

// Whether the job's database was dropped while the job waited, even if the database has since been undropped.
bool is_dropped(const LaneJob& job, const graph::GraphView& records) {
  if (job.database == 0) return false;  // its root stays, for the system records
  if (!job.undrops) return records.system_record(graph::database_number_key(job.database)).empty();
  const std::optional<graph::DatabaseRecord> record = graph::database_by_number(records, job.database);
  return !record || record->undrops != *job.undrops;
}

bool is_open(const graph::GraphView& records, graph::DatabaseNo database) {
  const std::optional<graph::DatabaseRecord> record = graph::database_by_number(records, database);
  return record && graph::check_writable(*record).ok();
}

// The first call finishes the job and lets go of it. Later calls do nothing. Any thread.
FateCallback finish_once(std::shared_ptr<LaneJob> job) {
  struct Once {
    std::shared_ptr<LaneJob> job;
    std::atomic<bool> called{false};
  };
  auto once = std::make_shared<Once>();
  once->job = std::move(job);
  return [once](const Result<raft::LogIndex>& fate) {
    if (!once->called.exchange(true)) std::exchange(once->job, nullptr)->finish(fate);
  };
}

CommitOrigin origin_of(const LaneJob& job) { return {job.author != nullptr ? job.author->user : "", job.database}; }

}  // namespace

// Applies a database's new options to its history, without waiting for its next commit. A commit drops only so much.
class Lane::TrimJob final : public LaneJob {
 public:
  TrimJob(Lane& lane, graph::DatabaseNo of) : lane_(lane) { database = of; }
  Result<Next> run(graph::GraphTransaction& transaction, const Chain::Batch& batch, const RecentWrites&) override {
    const graph::CommitHeader* header = lane_.header_for(batch, *this, transaction.view());
    if (header != nullptr && history_needs_trimming(transaction.view().reader(), header->options, header->time_us)) {
      // Only a purge conflicts with a huge commit, whose shadow would bring the records back.
      transaction.trim_history(!header->options.keeps_records());
      lane_.submit(std::make_shared<TrimJob>(lane_, database));
    }
    return Next::kFinish;
  }
  void finish(const Result<raft::LogIndex>&) override {}

 private:
  Lane& lane_;
};

Lane::Lane(Chain& chain, Consensus& consensus, const StatusBoard& board, const DiskRoom& room,
           std::shared_ptr<Reservations> reservations, env::RoleHandle role, env::RoleHandle prefetch_role,
           const env::Clock& clock, CommitAdmission::Limits limits)
    : chain_(chain),
      consensus_(consensus),
      board_(board),
      reservations_(std::move(reservations)),
      role_(std::move(role)),
      prefetch_role_(std::move(prefetch_role)),
      clock_(clock),
      admission_(limits, board, room) {}

Lane::~Lane() { reservations_->forget_waiters(); }

void Lane::prefetch_and_submit(std::shared_ptr<LaneJob> job, bool first) {
  const auto prefetch = std::exchange(job->prefetch, nullptr);
  if (const Chain::Standing head = chain_.standing_at_head(); head.leadership != nullptr)
    prefetch(ForkWriter(head.store->fork(head.applied.version.in(job->database))).in(job->database));
  submit(std::move(job), first);
}

void Lane::submit(std::shared_ptr<LaneJob> job, bool first) {
  if (job->origin == LaneJob::Origin::kClient && !job->submitted_at) job->submitted_at = clock_.monotonic();
  if (job->prefetch && chain_.store()->is_cold())
    return prefetch_role_.post(
        [this, job = std::move(job), first]() mutable { prefetch_and_submit(std::move(job), first); });
  bool full = false;
  {
    MutexLock lock(mutex_);
    full = !first && queue_.size_of(job->database) >= kMaxQueued;
    if (first) queue_.push_first(job);
    else if (!full) queue_.push(job->database, job);
  }
  if (full) {
    return job->finish(
        Error{ErrorCode::kOverloaded, fmt::format("{} writes are waiting already; try again later", kMaxQueued)});
  }
  if (!job->is_short()) return kick();
  env::IdleTasks::defer(role_.guarded([this] {
    // While commits are in flight there are other writers, and the lane's own thread makes batches of their jobs.
    if (queued() != 1 || !chain_.drained()) return kick();
    role_.dispatch([this] { run_batch(true); });
  }));
}

size_t Lane::queued() const {
  MutexLock lock(mutex_);
  return queue_.size();
}

OldestWait Lane::oldest_wait() const {
  using enum OldestWait::Place;
  OldestWait oldest;
  const auto note = [&oldest](env::Duration time, OldestWait::Place place) {
    if (time > oldest.time) oldest = {time, place};
  };
  for (const WriteWait& wait : reservations_->waits()) {
    if (wait.transaction != 0) note(wait.blocked_for, kReservation);
  }
  const env::Duration now = clock_.monotonic();
  MutexLock lock(mutex_);
  for (const std::shared_ptr<LaneJob>& job : delayed_) note(now - job->submitted_at.value_or(now), kBackPressure);
  queue_.visit_oldest([&](const std::shared_ptr<LaneJob>& job) {
    note(now - job->submitted_at.value_or(now), kQueue);
    return job->submitted_at.has_value();
  });
  return oldest;
}

void Lane::kick() {
  if ((queued() == 0 && !sums_wanted_) || scheduled_.exchange(true)) return;
  role_.post([this] {
    scheduled_ = false;
    run_batch(false);
  });
}

void Lane::set_back_pressure(BackPressure::Level level) {
  {
    MutexLock lock(mutex_);
    const bool was_calm = pressure_.level() == BackPressure::Level::kNone;
    pressure_.set(level, clock_.monotonic());
    if (was_calm) return;
    for (; !delayed_.empty(); delayed_.pop_back()) queue_.push_oldest(delayed_.back()->database, delayed_.back());
  }
  kick();
}

bool Lane::has_recent_bulk_work() const {
  MutexLock lock(mutex_);
  return pressure_.has_recent_bulk();
}

void Lane::abandon(const Error& error) {
  LaneQueue queue;
  {
    MutexLock lock(mutex_);
    std::swap(queue, queue_);
    for (std::shared_ptr<LaneJob>& job : std::exchange(delayed_, {})) queue.push_first(std::move(job));
  }
  while (queue.size() > 0) queue.pop()->finish(error);
  reservations_->fail_waiters(error);
}

std::shared_ptr<LaneJob> Lane::take(bool begins_batch) {
  MutexLock lock(mutex_);
  while (queue_.size() != 0) {
    const LaneJob& job = *queue_.front();
    if (job.bulk ? pressure_.admits_bulk(job.database)
                 : job.origin == LaneJob::Origin::kCluster || pressure_.admits_small(job.database))
      break;
    delayed_.emplace_back(queue_.pop())->on_back_pressure();
  }
  if (queue_.size() == 0 || (!begins_batch && queue_.front()->stands_alone())) return nullptr;
  if (dispatched_ && !queue_.front()->is_short()) return nullptr;
  return queue_.pop();
}

// The cost of a statement is known only after its run. True: the caller undoes the run, and the job comes back later.
bool Lane::delay_if_bulk(const std::shared_ptr<LaneJob>& job, graph::ReplayCost cost) {
  MutexLock lock(mutex_);
  job->bulk = job->yields && cost > kSmallWriteCost;
  if (!job->bulk || pressure_.admits_bulk(job->database)) return false;
  delayed_.push_back(job);
  return true;
}

// The gate that every commit passes. An admitted candidate may still have to wait for a reservation before record().
Status Lane::admit(const Chain::Batch& batch, const LaneJob& job, const Candidate& candidate) {
  CommitAdmission::Write write = job.for_admission(candidate.write);
  write.changes = candidate.transaction;
  const uint64_t checkpoint_bytes = storage::checkpoint_bytes(batch.head);
  return write.changes == nullptr ? admission_.admit(graph::GraphView(batch.head), write, checkpoint_bytes)
                                  : admission_.admit(write.changes->view(), write, checkpoint_bytes);
}

// Charges an admitted candidate to its database, and adds the change set to the batch.
void Lane::record(const LaneJob& job, const Candidate& candidate, std::string change_set, Made* made) {
  const graph::ReplayCost cost =
      std::max<graph::ReplayCost>(candidate.cost, candidate.write.log_bytes * graph::kCostOfByte);
  {
    MutexLock lock(mutex_);
    pressure_.charge_load(job.database, cost + candidate.page_bytes * kCostOfPageByte);
    if (job.bulk) pressure_.charge_bulk(job.database, cost);
    else if (job.origin == LaneJob::Origin::kClient && !candidate.write.counters.contains_system_updates())
      pressure_.charge_small(job.database, candidate.cost);
  }
  made->bytes += change_set.size();
  made->change_sets.push_back(std::move(change_set));
  made->origins.push_back(origin_of(job));
  made->change = job.configuration_change();
}

void Lane::request_sums() {
  sums_wanted_ = true;
  kick();
}

env::Duration Lane::clock_error() const {
  const env::Duration own = clock_.wall(), error = board_.cluster_time().value_or(own) - own;
  return std::chrono::abs(error) > std::chrono::minutes(1) ? error : env::Duration(0);
}

uint64_t Lane::advance_time() {
  const env::Duration now = clock_.wall();
  if (std::chrono::abs(now - clock_compared_) > std::chrono::milliseconds(100)) {
    clock_compared_ = now;
    clock_error_ = clock_error();
  }
  using Microseconds = std::chrono::duration<uint64_t, std::micro>;
  last_time_us_ = std::max(last_time_us_, std::chrono::duration_cast<Microseconds>(now + clock_error_).count());
  return last_time_us_;
}

// Valid until the next call. Null: the commit is not recorded.
const graph::CommitHeader* Lane::header_for(const Chain::Batch& batch, const LaneJob& job,
                                            const graph::GraphView& records) {
  if (batch.format < graph::kFormatWithHistory) return nullptr;
  const std::optional<graph::HistoryOptions>& options = history_options_.of(records, job.database);
  if (!options) return nullptr;
  header_ = {advance_time(), *options, board_.self(), job.author.get()};
  return &header_;
}

std::string Lane::encode(const Chain::Batch& batch, Envelope envelope) {
  envelope.format = batch.format;
  envelope.time_us = advance_time();
  return encode_envelope(envelope);
}

void Lane::propose_sums(const Chain::Batch& batch) {
  if (batch.head.number() == last_sums_) return;
  last_sums_ = batch.head.number();
  Envelope envelope;
  envelope.kind = PayloadKind::kSums;
  envelope.mark = ChainMark{batch.mark.term, 0};
  envelope.predecessor = batch.predecessor;
  envelope.sums = graph::state_sums(graph::GraphView(batch.head)).to_string();
  Proposal proposal;
  proposal.generation = batch.generation;
  proposal.mark = envelope.mark;
  proposal.bytes = encode(batch, std::move(envelope));
  consensus_.propose(std::move(proposal));
}

void Lane::run_batch(bool dispatched) {
  GRAFT_CHECK(role_.is_current());
  dispatched_ = dispatched;
  if (queued() == 0 && !sums_wanted_) return;
  Chain::Batch batch;
  switch (chain_.begin_batch(&batch)) {
    case Chain::Gate::kOpen: break;
    case Chain::Gate::kNotLeader:
      sums_wanted_ = false;
      abandon(board_.not_leader_error());
      return;
    case Chain::Gate::kStarting:  // the lane is kicked when the chain opens or has room again
    case Chain::Gate::kFull: return;
  }
  if (leadership_.lock() != batch.leadership) {
    leadership_ = batch.leadership;
    admission_.forget_sizes();
    clock_compared_ = {};
  }
  if (sums_wanted_.exchange(false)) propose_sums(batch);
  Made made;
  std::optional<ForkWriter> own;
  std::shared_ptr<LaneJob> first = take(true);
  std::unique_ptr<storage::Fork> fork = first ? take_ready(batch, first, &made) : nullptr;
  if (fork == nullptr) {
    own.emplace(batch.store->fork(batch.head), [&](graph::DatabaseNo database) -> graph::IdAllocator& {
      return batch.leadership->ids.of(batch.head.in(database));
    });
    fill(batch, *own, std::move(first), &made);
  }
  if (Status health = batch.store->health(); !health.ok()) {
    // Damaged pages read as absent, so nothing computed from them may leave this member. It stops serving.
    chain_.end_batch(batch);
    batch.leadership->recent_writes.drop_batch();
    for (Ran& ran : made.ran)
      ran.job->finish(Error{ErrorCode::kUnavailable, "the statement had no effect: " + health.error().message});
  } else if (made.spoilt) {
    chain_.end_batch(batch);
    batch.leadership->recent_writes.drop_batch();
    run_again(std::move(made.ran));
  } else if (made.change_sets.empty()) {
    chain_.end_batch(batch);
    withhold(batch, std::move(made.ran));
  } else {
    seal(batch, own ? own->release_fork() : std::move(fork), std::move(made));
  }
  kick();
}

// The job's own fork, if it is based on the current head. Then the job has the batch to itself.
std::unique_ptr<storage::Fork> Lane::take_ready(const Chain::Batch& batch, const std::shared_ptr<LaneJob>& job,
                                                Made* made) {
  if (job->undrops && is_dropped(*job, graph::GraphView(batch.head))) return nullptr;  // run_job() refuses the job
  const auto header = [&] { return header_for(batch, *job, graph::GraphView(batch.head)); };
  std::optional<LaneJob::Ready> ready = job->ready(batch, batch.leadership->recent_writes, queued() > 0, header);
  if (!ready) return nullptr;
  const bool replaces_graph = std::ranges::any_of(ready->write_sets, &graph::WriteSet::has_written_everything);
  const uint64_t page_bytes = ready->fork->bytes_made();
  const Candidate candidate{{job->origin, job->database, ready->counters, ready->change_set.size(), replaces_graph,
                             ready->fork.get(), page_bytes},
                            ready->cost,
                            page_bytes,
                            nullptr};
  if (Status admitted = admit(batch, *job, candidate); !admitted.ok()) {
    made->ran.push_back(Ran{job, std::move(admitted).error()});
    return std::move(ready->fork);
  }
  for (graph::WriteSet& written : ready->write_sets)
    batch.leadership->recent_writes.add(std::move(written), job->database);
  if (job->reservation != nullptr) job->reservation->release();
  record(*job, candidate, std::move(ready->change_set), made);
  made->ran.push_back(Ran{job, std::nullopt});
  return std::move(ready->fork);
}

// One job met a bug, so the batch's fork is dropped. The other jobs have no results yet.
void Lane::run_again(std::vector<Ran> ran) {
  MutexLock lock(mutex_);
  for (auto it = ran.rbegin(); it != ran.rend(); ++it) queue_.push_first(std::move(it->job));
}

void Lane::fill(const Chain::Batch& batch, ForkWriter& writer, std::shared_ptr<LaneJob> job, Made* made) {
  env::Duration end = clock_.monotonic() + kLaneTime;
  while (job) {
    bool alone = job->stands_alone();
    const WarmWrites::FaultWatch watch(warm_writes_, job->database);
    run_job(batch, writer, std::move(job), made);
    bool full = made->ran.size() >= kMaxBatchJobs || made->bytes >= kMaxBatchBytes;
    if (alone || full || made->spoilt || clock_.monotonic() >= end) return;
    job = take(false);
  }
}

void Lane::run_job(const Chain::Batch& batch, ForkWriter& writer, std::shared_ptr<LaneJob> job, Made* made) {
  const graph::GraphTransaction* latest = writer.current();  // sees a drop in the same batch
  if (latest != nullptr ? is_dropped(*job, latest->view()) : is_dropped(*job, graph::GraphView(batch.head)))
    return made->ran.push_back(Ran{std::move(job), graph::dropped_database()});
  graph::GraphTransaction& transaction = writer.in(job->database);
  const uint64_t made_before = writer.fork().bytes_made();
  const auto cost = [&, before = transaction.replay_cost()] {
    return std::max(transaction.replay_cost(), before) - before;
  };
  job->counters = {};  // an earlier run may have been undone
  graph::GraphTransaction::Savepoint savepoint = transaction.savepoint();
  Result<LaneJob::Next> next = job->run(transaction, batch, batch.leadership->recent_writes);
  if (!next.ok() && next.error().code == ErrorCode::kInternal) {  // a bug may have left a change half done
    made->spoilt = true;
    return job->finish(std::move(next).error());
  }
  const bool handed_on = next.ok() && *next == LaneJob::Next::kHandedOn;
  Status done;
  if (!next.ok()) done = std::move(next).error();
  else if (!handed_on) done = transaction.check_constraints();
  transaction.act_for(nullptr);  // the next job shares this transaction, and must not inherit this job's user
  const auto undo = [&] {
    transaction.rollback_to(savepoint);
    transaction.take_write_set();  // or the next job would wait in its place
  };
  if (handed_on) return undo();
  if (done.ok() && !job->bulk && job->origin == LaneJob::Origin::kClient &&
      !transaction.counters().contains_system_updates() && delay_if_bulk(job, cost()))
    return undo();
  std::optional<Candidate> candidate;
  if (done.ok() && transaction.has_changes()) {
    // Bytes that are appended in place make no page; adjacency lists and indexes hold them again.
    constexpr uint64_t kCopiesOfAChange = 8;
    transaction.view().write_pending();  // so that the admission sees all its pages
    const uint64_t page_bytes = std::max(writer.fork().bytes_made(), made_before) - made_before;
    job->counters = transaction.counters();
    const CommitAdmission::Write write{job->origin,
                                       job->database,
                                       job->counters,
                                       transaction.change_bytes(),
                                       transaction.write_set().has_written_everything(),
                                       &writer.fork(),
                                       page_bytes + kCopiesOfAChange * transaction.change_bytes()};
    done = admit(batch, *job, candidate.emplace(Candidate{write, cost(), page_bytes, &transaction}));
  }
  const bool found_closed = candidate && !done.ok() && !is_open(transaction.view(), job->database);
  if (done.ok() && transaction.has_changes() && !pass_reservations(batch, job, transaction)) return undo();
  if (job->reservation != nullptr) job->reservation->release();
  if (!done.ok()) {
    undo();
    // Open again without the job's changes: the job itself has closed the database.
    if (found_closed && is_open(transaction.view(), job->database)) done = closes_own_database();
    made->ran.push_back(Ran{std::move(job), std::move(done).error()});
    return;
  }
  std::vector<graph::DatabaseNo> altered;
  if (candidate) {
    std::string change_set = transaction.take_change_set(header_for(batch, *job, transaction.view()));
    if (job->counters.contains_system_updates()) altered = altered_databases(change_set, transaction.view());
    record(*job, *candidate, std::move(change_set), made);
  }
  made->ran.push_back(Ran{std::move(job), std::nullopt});
  // In the same entry: a purge is over when its ALTER DATABASE returns.
  for (const graph::DatabaseNo database : altered) {
    if (graph::has_history(writer.fork().reader_of(database)))
      run_job(batch, writer, std::make_shared<TrimJob>(*this, database), made);
  }
}

// Adds the job's writes to the recent ones. False: they meet a reservation, and the job comes back when that has ended.
bool Lane::pass_reservations(const Chain::Batch& batch, const std::shared_ptr<LaneJob>& job,
                             graph::GraphTransaction& transaction) {
  graph::WriteSet written = transaction.take_write_set();
  if (!job->yields) {
    batch.leadership->recent_writes.add(std::move(written), job->database);
    return true;
  }
  if (reservations_->admit(*batch.leadership, job->database, job->reservation.get(), &written)) return true;
  if (job->reservation == nullptr)
    job->reservation = std::make_shared<Reservation>(reservations_, batch.leadership, job->database, job->requester());
  job->reservation->queue(std::move(written));
  job->reservation->wait(
      [this, job](const Status& status) { status.ok() ? submit(job) : job->finish(status.error()); });
  return false;
}

void Lane::seal(const Chain::Batch& batch, std::unique_ptr<storage::Fork> fork, Made made) {
  GRAFT_CHECK(!made.change_sets.empty() && made.change_sets.size() == made.origins.size());
  Proposal proposal;
  proposal.generation = batch.generation;
  proposal.mark = batch.mark;
  proposal.change = made.change;
  Envelope envelope;
  envelope.mark = batch.mark;
  envelope.predecessor = batch.predecessor;
  envelope.change_sets = std::move(made.change_sets);
  envelope.origins = std::move(made.origins);
  proposal.bytes = encode(batch, std::move(envelope));

  std::vector<FateCallback> waiters, pipelined;
  for (Ran& ran : made.ran) {
    if (ran.job->pipelined && !ran.error) {
      if (ran.job->on_fate) waiters.push_back(std::move(ran.job->on_fate));
      waiters.push_back(pipelined.emplace_back(finish_once(ran.job)));
      continue;
    }
    waiters.push_back([ran](const Result<raft::LogIndex>& fate) {
      if (fate.ok() && ran.error) return ran.job->finish(*ran.error);
      ran.job->finish(fate);
    });
  }
  auto version =
      chain_.append(batch, std::move(fork), std::make_shared<const std::string>(proposal.bytes), std::move(waiters));
  if (!version) {
    batch.leadership->recent_writes.drop_batch();
    for (Ran& ran : made.ran) {
      ran.job->finish(
          Error{ErrorCode::kLeadershipLost, "leadership moved before the commit was proposed; it had no effect"});
    }
    return;
  }
  batch.leadership->recent_writes.seal_batch(*version, clock_.monotonic());
  consensus_.propose(std::move(proposal));
  for (FateCallback& finish : pipelined) chain_.when_window_has_room(std::move(finish));
}

// The jobs wrote nothing. Their results go out when the head that they read is committed and this member has proved
// that it still led after they read it.
void Lane::withhold(const Chain::Batch& batch, std::vector<Ran> ran) {
  // A refusal for lack of disk space says nothing about the data, and the head may be waiting for that very disk.
  std::erase_if(ran, [](const Ran& r) {
    const bool is_refused = r.error && r.error->code == ErrorCode::kUnavailable;
    if (is_refused) r.job->finish(*r.error);
    return is_refused;
  });
  if (ran.empty()) return;
  consensus_.confirm_leadership(batch.leadership->term, [this, batch, ran = std::move(ran)](Status confirmed) mutable {
    if (!confirmed.ok()) {
      for (Ran& r : ran) r.job->finish(confirmed.error());
      return;
    }
    chain_.when_head_applied(batch, [ran = std::move(ran)](const Result<raft::LogIndex>& fate) {
      for (const Ran& r : ran) {
        if (!fate.ok()) {
          // The job wrote nothing: it can run again, regardless of the outcome of the writes before it.
          r.job->finish(leadership_lost_in_statement());
        } else if (r.error) {
          r.job->finish(*r.error);
        } else {
          r.job->finish(fate);
        }
      }
    });
  });
}

}  // namespace graft::replication
