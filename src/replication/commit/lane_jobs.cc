#include "replication/commit/lane_jobs.h"

#include <bit>

#include "replication/commit/commit_errors.h"
#include "replication/commit/write_limits.h"

namespace graft::replication {

std::optional<uint64_t> undrops_of(const storage::VersionRef& version, graph::DatabaseNo database) {
  if (database == 0 || !version) return std::nullopt;
  const std::optional<graph::DatabaseRecord> record = graph::database_by_number(graph::GraphView(version), database);
  return record ? std::optional(record->undrops) : std::nullopt;
}

ForkTransaction::ForkTransaction(std::shared_ptr<storage::Store> store, std::shared_ptr<Leadership> leadership,
                                 AppliedPoint base, Position position, std::shared_ptr<Reservations> reservations,
                                 std::shared_ptr<Reservation> reservation)
    : reservations_(std::move(reservations)),
      reservation_(std::move(reservation)),
      store_(std::move(store)),
      leadership_(std::move(leadership)),
      base_(std::move(base)),
      position_(std::move(position)),
      read_set_(std::make_shared<graph::ReadSet>()),
      transaction_(std::make_unique<graph::GraphTransaction>(store_->fork(base_.version),
                                                             leadership_->ids.of(base_.version), read_set_)) {
  leadership_->forks.add(this->base());
}

ForkTransaction::~ForkTransaction() { leadership_->forks.remove(base()); }

void ForkTransaction::use(graph::DatabaseNo database) {
  if (database == this->database()) return;
  base_.version = base_.version.in(database);
  read_set_ = std::make_shared<graph::ReadSet>();
  transaction_ = std::make_unique<graph::GraphTransaction>(store_->fork(base_.version),
                                                           leadership_->ids.of(base_.version), read_set_);
  reservation_ = nullptr;
  allow_huge(max_change_bytes_);
}

void ForkTransaction::allow_huge(uint64_t max_change_bytes) {
  max_change_bytes_ = max_change_bytes;
  if (max_change_bytes != 0) transaction_->allow_huge(max_change_bytes);
}

const std::shared_ptr<Reservation>& ForkTransaction::reservation() {
  if (reservation_ == nullptr)
    reservation_ = std::make_shared<Reservation>(reservations_, leadership_, database(), requester);
  return reservation_;
}

bool ForkTransaction::reserve_as_remembered() {
  return reservations_->may_remember() && reservation()->reserve_as_remembered();
}

void ForkTransaction::begin_statement(const StatementTag& statement) {
  read_set_->start_log();
  read_set_->separate_increments();
  reservation()->begin_statement(statement);
}

bool ForkTransaction::is_small() const {
  return transaction_->change_bytes() <= kInlineBytes && !transaction_->is_huge() && read_set_->size() <= kInlineReads;
}

Claim ForkTransaction::claim(bool is_repeatable) {
  if (!reservation()->note_run(*read_set_, transaction_->write_set(), transaction_->has_changes(), is_repeatable) ||
      withdrawn_) {
    reservation_->release();
    return Claim::kFirm;
  }
  if (++claims_ > kWholeClaims && extend_claim()) return Claim::kFirm;
  copy_footprint();
  reservation_->intents().add_all_to(&footprint_->written);
  return reservation_->claim(footprint_, base());
}

// Increments are not reserved. The lane validates them, and repeats the transaction if a counter has changed.
void ForkTransaction::copy_footprint() {
  footprint_ = std::make_shared<Footprint>(Footprint{*read_set_, transaction_->write_set()});
  footprint_->read.drop_increments();
  copied_size_ = footprint_->size();
}

// The reservation has protected the earlier reads, so only the new ones are validated.
bool ForkTransaction::extend_claim() {
  const auto news =
      std::make_shared<Footprint>(Footprint{read_set_->take_news(), transaction_->take_news_of_write_set()});
  if (news->written.has_written_system_records() && !news->read.has_read_whole_graph()) {
    reservation_->release();
    return true;
  }
  reservation_->intents().add_current_to(&news->written);
  return reservation_->extend(footprint_.get(), news, [&] {
    later_writes_end_ =
        leadership_->recent_writes.collect(std::max(base(), later_writes_end_), database(), &later_writes_);
    // A union that has overflowed would cause a whole claim for each statement. Then the commit decides.
    return later_writes_.has_written_everything() || !conflicts(news->read, later_writes_);
  });
}

Claim ForkTransaction::claim_for_commit() {
  if (footprint_ == nullptr || claims_ > kWholeClaims ||
      copied_size_ != read_set_->size() + transaction_->write_set().size())
    copy_footprint();
  return reservation()->claim(footprint_, base());
}

void ForkTransaction::end_statements(Ending ending) {
  if (reservation_ == nullptr) return;
  reservation_->learn(transaction_->write_set(), ending == Ending::kCommit);
  if (ending == Ending::kConflict) reservation_->remember_failure();
}

void ForkTransaction::withdraw() {
  withdrawn_ = true;
  if (reservation_ != nullptr) reservation_->release();
}

void ForkTransaction::set_idle(bool idle) {
  if (reservation_ != nullptr) reservation_->set_idle(idle);
}

Status ForkTransaction::run(ClientWrite& write) {
  GRAFT_TRY(write.run(*transaction_, ClientWrite::Budget::kWorker));
  author = write.author();
  return transaction_->check_before_triggers();
}

Status ForkTransaction::replay_on(graph::GraphTransaction& head, std::string_view change_set) {
  head.restrict(transaction_->view().access());
  return head.replay(change_set, true);
}

Result<LaneJob::Next> RunJob::run(graph::GraphTransaction& transaction, const Chain::Batch&, const RecentWrites&) {
  GRAFT_TRY_ASSIGN(ClientWrite::Outcome outcome, write_->run(transaction, ClientWrite::Budget::kLane));
  author = write_->author();
  if (outcome == ClientWrite::Outcome::kDone && hook != nullptr && transaction.awaits_triggers()) {
    GRAFT_TRY_ASSIGN(outcome, hook->before_commit(transaction, ClientWrite::Budget::kLane, author, {}));
  }
  if (outcome == ClientWrite::Outcome::kDone && transaction.change_bytes() <= max_bytes_) return Next::kFinish;
  hand_on_();
  return Next::kHandedOn;
}

CommitJob::CommitJob(std::unique_ptr<ForkTransaction> transaction, std::string change_set, RouteCounters& routes,
                     Reroute reroute, JobCallback done)
    : transaction_(std::move(transaction)),
      change_set_(std::move(change_set)),
      written_(transaction_->graph().counters()),
      short_(change_set_.size() <= kInlineBytes && transaction_->graph().replay_cost() <= kLaneCost),
      routes_(routes),
      reroute_(std::move(reroute)),
      done_(std::move(done)) {
  author = transaction_->author;
  database = transaction_->database();
  undrops = transaction_->undrops();
  reservation = transaction_->reservation();
  origin = Origin::kClient;
  bulk = transaction_->graph().replay_cost() > kSmallWriteCost && !written_.contains_system_updates();
  on_fate = transaction_->pipeline;
  pipelined = on_fate && written_.unfinished.empty();
}

Result<LaneJob::Next> CommitJob::run(graph::GraphTransaction& transaction, const Chain::Batch& batch,
                                     const RecentWrites& recent_writes) {
  if (transaction_->leadership() != batch.leadership) {
    return leadership_lost_in_transaction();
  }
  Status replayed = recent_writes.validate(transaction_->read_set(), transaction_->base(), database);
  if (replayed.ok()) replayed = transaction_->replay_on(transaction, change_set_);
  if (replayed.ok()) return Next::kFinish;
  if (replayed.error().code != ErrorCode::kConflict) return std::move(replayed).error();
  GRAFT_TRY(reroute_(std::move(replayed).error()));
  return Next::kHandedOn;
}

// There is nothing to validate: nobody has written since, and no head was dropped, as the leadership is still the same.
std::optional<LaneJob::Ready> CommitJob::ready(const Chain::Batch& batch, const RecentWrites&, bool others_wait,
                                               Header header) {
  if (written_.contains_system_updates()) return std::nullopt;  // the lane may have to act on new options
  if (others_wait && change_set_.size() < kSealBytes) return std::nullopt;
  if (transaction_->leadership() != batch.leadership || transaction_->base() != batch.head.number())
    return std::nullopt;
  routes_.add(WriteRoute::kSealed);
  Ready ready;
  ready.counters = written_;
  ready.cost = transaction_->graph().replay_cost();
  ready.change_set = transaction_->graph().take_change_set(header());
  ready.write_sets.push_back(transaction_->graph().take_write_set());
  ready.fork = transaction_->graph().release_fork();
  return ready;
}

Result<LaneJob::Next> SystemJob::run(graph::GraphTransaction& transaction, const Chain::Batch&, const RecentWrites&) {
  GRAFT_TRY(work_(transaction));
  return Next::kFinish;
}

}  // namespace graft::replication
