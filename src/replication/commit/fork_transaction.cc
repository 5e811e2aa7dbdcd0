#include "replication/commit/fork_transaction.h"

#include <algorithm>
#include <utility>

#include "graph/access/database_records.h"
#include "replication/commit/contention/reservation.h"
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
      position_(std::move(position)) {
  open_fork();
  leadership_->forks.add(this->base());
}

ForkTransaction::~ForkTransaction() { leadership_->forks.remove(base()); }

void ForkTransaction::open_fork() {
  new_reads_ = std::make_shared<graph::ReadSet>();
  transaction_ = std::make_unique<graph::GraphTransaction>(store_->fork(base_.version),
                                                           leadership_->ids.of(base_.version), new_reads_);
  earlier_changes_ = transaction_->progress();
  allow_huge(max_change_bytes_);
}

void ForkTransaction::use(graph::DatabaseNo database) {
  GRAFT_CHECK(takes_statements());
  if (database == this->database()) return;
  base_.version = base_.version.in(database);
  reservation_ = nullptr;
  open_fork();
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

bool ForkTransaction::is_small() const {
  return transaction_->change_bytes() <= kInlineBytes && !transaction_->is_huge() &&
         earlier_reads_.size() + new_reads_->size() + (run_.own ? run_.own->read.size() : 0) <= kInlineReads;
}

// ---- claims

bool ForkTransaction::has_written() const {
  return transaction_->has_changes() || earlier_reads_.has_locks() || new_reads_->has_locks() ||
         (run_.own && run_.own->read.has_locks());
}

// No client may hold up an administrator. The exception is a write that depends on the whole graph, as a snapshot does.
bool ForkTransaction::is_exempt() const {
  return transaction_->write_set().has_written_system_records() && !earlier_reads_.has_read_whole_graph() &&
         !run_.own->read.has_read_whole_graph();
}

void ForkTransaction::begin_statement(const StatementTag& statement) {
  GRAFT_CHECK(takes_statements());
  GRAFT_CHECK(run_.own == nullptr);  // a claimed run is answered or replaced before another begins
  phase_ = Phase::kStatements;
  new_reads_->make_interactive();
  reservation()->begin_statement(statement, has_written());
}

bool ForkTransaction::holds_intents() const {
  return !withdrawn_ && reservation_ != nullptr && reservation_->holds_intents();
}

bool ForkTransaction::holds_reads() const {
  return !withdrawn_ && reservation_ != nullptr && (has_written() || reservation_->retry() != Attempt::Match::kNone);
}

std::shared_ptr<const Footprint> ForkTransaction::make_footprint(graph::ReadSet read, graph::WriteSet written) const {
  auto footprint = std::make_shared<Footprint>(
      Footprint{.read = std::move(read), .written = std::move(written), .is_commit = phase_ == Phase::kCommitting});
  footprint->written.add_locks(footprint->read);
  if (!new_reads_->has_increments()) return footprint;
  if (footprint->is_commit) {
    footprint->written.add_terms(new_reads_->counters());
  } else {
    footprint->incremented = new_reads_->counters();
    footprint->written.remove_terms(footprint->incremented);
  }
  return footprint;
}

void ForkTransaction::take_run() {
  GRAFT_CHECK(run_.own == nullptr && run_.state == Run::State::kNew);
  transaction_->note_counters_read_by_index();
  run_.own = make_footprint(new_reads_->take(), transaction_->take_news_of_write_set());
}

Claim ForkTransaction::claim(bool may_guess) {
  GRAFT_CHECK(takes_statements());
  if (run_.own == nullptr) {
    const std::vector<graph::LoggedRead> log = new_reads_->take_log();
    take_run();
    run_.guessed = reservation()->guess(log, run_.own->read, transaction_->write_set());
    if (!may_guess) run_.guessed = nullptr;
  }
  if (is_exempt()) reservation_->release();
  const bool reserves = !withdrawn_ && !is_exempt();
  const bool needs_reads = has_written() || reservation_->retry() == Attempt::Match::kData;
  // An empty request gives up the data that an earlier run of the statement has requested.
  if (reserves && (needs_reads || run_.guessed != nullptr || reservation_->has_request())) {
    if (const Claim claim = reserve_and_validate(needs_reads); claim != Claim::kFirm) return claim;
    reservation_->keep();
  }
  end_statement();
  holds_earlier_ = reserves && needs_reads;
  return Claim::kFirm;
}

// The validation follows the grant, from which on the data cannot change.
Claim ForkTransaction::reserve_and_validate(bool needs_reads) {
  GRAFT_CHECK(run_.own != nullptr);
  if (run_.state == Run::State::kStale) return Claim::kStale;
  if (reservation_->take_loss() && std::exchange(holds_earlier_, false)) run_.state = Run::State::kNew;
  if (std::exchange(run_.state, Run::State::kRequested) == Run::State::kNew) {
    if (needs_reads) run_.needed = run_.own;
    if (needs_reads && !holds_earlier_ && earlier_reads_.size() + earlier_changes_.change_bytes != 0) {
      graph::ReadSet all_reads = earlier_reads_;
      all_reads.add(run_.own->read);
      run_.needed = make_footprint(std::move(all_reads), transaction_->write_set());
    }
    // The request may end a deadlock at the transaction's own cost, so a grant needs another look.
    if (reservation_->request(run_.needed, run_.guessed)) return reserve_and_validate(needs_reads);
    return Claim::kBlocked;
  }
  if (is_current(needs_reads ? run_.needed : run_.guessed)) return Claim::kFirm;
  run_.state = Run::State::kStale;
  return reservation_->lose(has_written()) ? Claim::kBlocked : Claim::kStale;
}

bool ForkTransaction::is_unchanged(const graph::ReadSet& read) const {
  return leadership_->recent_writes.validate(read, base(), database()).ok();
}

// A transaction of many statements keeps the union of the commits since its base, instead of going through them all for
// each statement. The transaction counts as stale in time to be refreshed before those commits are forgotten.
bool ForkTransaction::is_current(const std::shared_ptr<const Footprint>& data) {
  if (data == nullptr || data->read.size() == 0) return true;
  if (++validations_ <= kValidationsWithoutUnion || transaction_->is_huge()) return is_unchanged(data->read);
  const RecentWrites& recent = leadership_->recent_writes;
  later_writes_end_ = recent.collect(std::max(base(), later_writes_end_), database(), &later_writes_);
  if (recent.forgets_soon(base()) && !later_writes_.empty()) return false;
  return !conflicts(data->read, later_writes_) || is_unchanged(data->read);
}

bool ForkTransaction::has_read_stale_data() const { return holds_earlier_ && !is_unchanged(*new_reads_); }

void ForkTransaction::take_earlier_reads() {
  transaction_->note_counters_read_by_index();
  if (new_reads_->size() != 0) {
    holds_earlier_ = false;
    earlier_reads_.add(new_reads_->take());
  }
  new_reads_->follow(earlier_reads_);
}

void ForkTransaction::end_statement() {
  GRAFT_CHECK(takes_statements());
  if (const Run run = std::exchange(run_, {}); run.own != nullptr) {
    holds_earlier_ = false;
    earlier_reads_.add(run.own->read);
  }
  take_earlier_reads();
  GRAFT_CHECK(new_reads_->size() == 0);
  earlier_increments_ = *new_reads_;
  earlier_changes_ = transaction_->progress();
}

Status ForkTransaction::read_for_earlier_statements(absl::FunctionRef<Status()> work) {
  GRAFT_CHECK(takes_statements());
  graph::ReadSet current = *new_reads_;
  new_reads_->take();
  Status status = work();
  take_earlier_reads();
  *new_reads_ = std::move(current);
  new_reads_->follow(earlier_reads_);
  return status;
}

// ---- moving to a newer version

bool ForkTransaction::can_be_refreshed() const {
  return earlier_changes_.ids != nullptr && is_unchanged(earlier_reads_);
}

// Only a run that nobody has been told of is given up, and its transaction moves forward in its own database.
void ForkTransaction::check_may_replace(const ForkTransaction& old) const {
  GRAFT_CHECK(phase_ == Phase::kNew && !transaction_->has_changes());
  GRAFT_CHECK(old.phase_ != Phase::kClaimed && old.phase_ != Phase::kReplaced);
  GRAFT_CHECK(old.run_.state == Run::State::kStale);
  GRAFT_CHECK(base() >= old.base() && database() == old.database());
  GRAFT_CHECK(reservation_ == old.reservation_ && leadership_ == old.leadership_);
}

void ForkTransaction::take_place_of(ForkTransaction& old) {
  phase_ = Phase::kStatements;
  old.phase_ = Phase::kReplaced;
  requester = old.requester;
  end_statement();
}

// The validation covers all commits up to this fork's base, so the commit has to validate only from there on.
bool ForkTransaction::refresh(ForkTransaction& old) {
  check_may_replace(old);
  if (!old.can_be_refreshed()) return false;
  *new_reads_ = old.earlier_increments_;
  if (!transaction_->redo(old.graph(), old.earlier_changes_)) {
    open_fork();
    return false;
  }
  trace_rule(ContentionRule::kRefresh);
  old.graph().release_charge();
  earlier_reads_ = std::move(old.earlier_reads_);
  // The reads of the redo are kept: a store may have found its value in place, and now depends on that.
  take_place_of(old);
  holds_earlier_ = old.holds_earlier_;
  author = old.author;
  return true;
}

bool ForkTransaction::repeat(ForkTransaction& old, ClientWrite& statements) {
  check_may_replace(old);
  new_reads_->make_interactive();
  transaction_->repeat_ids(old.earlier_changes_.ids);  // the client may have seen these ids
  if (!statements.run(*transaction_, ClientWrite::Budget::kWorker).ok()) return false;
  trace_rule(ContentionRule::kRepetition);
  take_place_of(old);
  return true;
}

// ---- the end

void ForkTransaction::end_statements(Ending ending) {
  if (reservation_ != nullptr) reservation_->learn(transaction_->write_set(), ending);
}

void ForkTransaction::withdraw() {
  withdrawn_ = true;
  if (reservation_ != nullptr) reservation_->release();
}

void ForkTransaction::set_idle(bool idle) {
  if (reservation_ != nullptr) reservation_->set_idle(idle);
}

Status ForkTransaction::run(ClientWrite& write) {
  GRAFT_CHECK(phase_ == Phase::kNew);
  phase_ = Phase::kStatements;
  GRAFT_TRY(write.run(*transaction_, ClientWrite::Budget::kWorker));
  author = write.author();
  return transaction_->check_before_triggers();
}

// In an explicit transaction, the reads since the last statement are those of the receipt and the deferred checks,
// which a refresh makes again.
void ForkTransaction::begin_commit() {
  GRAFT_CHECK(takes_statements() && run_.own == nullptr);
  if (holds_earlier_) earlier_changes_ = transaction_->progress();
  else if (transaction_->awaits_triggers()) end_statement();
  else earlier_changes_.ids = nullptr;  // the whole transaction is one run, so there is nothing to refresh
  phase_ = Phase::kCommitting;
}

Claim ForkTransaction::claim_for_commit() {
  GRAFT_CHECK(phase_ == Phase::kCommitting);
  if (run_.own == nullptr) take_run();
  reservation()->begin_commit();
  if (is_exempt()) reservation_->release();
  const Claim claim = is_exempt() ? Claim::kFirm : reserve_and_validate(true);
  if (claim != Claim::kFirm) return claim;
  phase_ = Phase::kClaimed;
  new_reads_->add(std::exchange(earlier_reads_, {}));
  new_reads_->add(std::exchange(run_, {}).own->read);
  return claim;
}

const graph::ReadSet& ForkTransaction::read_set() const {
  GRAFT_CHECK(phase_ != Phase::kCommitting && phase_ != Phase::kReplaced);
  GRAFT_CHECK(earlier_reads_.size() == 0 && run_.own == nullptr);
  return *new_reads_;
}

Status ForkTransaction::replay_on(graph::GraphTransaction& head, std::string_view change_set,
                                  std::span<const graph::Addition> additions) {
  head.restrict(transaction_->view().access());
  GRAFT_TRY(head.replay(change_set, true, additions));
  head.adopt_undos(transaction_->undos());
  return {};
}

}  // namespace graft::replication
