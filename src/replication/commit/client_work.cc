#include "replication/commit/client_work.h"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include "replication/commit/commit_errors.h"

namespace graft::replication {
namespace {

constexpr env::Duration kLookWhoLeads = std::chrono::milliseconds(250);

// The version on which a client's transaction is to begin. Waiting for it ends when another member leads: the disk of
// the old leader may hang, and then no version ever comes.
class LeadersVersion {
 public:
  explicit LeadersVersion(std::function<void(Result<ReadVersion>)> done) : done_(std::move(done)) {}
  void end(Result<ReadVersion> version) {
    if (!over_.exchange(true)) std::exchange(done_, nullptr)(std::move(version));
  }
  // leads: whether this member is still the leader.
  static void watch(const std::shared_ptr<LeadersVersion>& self, const env::RoleHandle& role,
                    const std::function<bool()>& leads) {
    if (self->over_) return;
    role.post_after(kLookWhoLeads, [self, role, leads] {
      if (!self->over_ && !leads())
        self->end(
            Error{ErrorCode::kLeadershipLost, "leadership moved before the transaction began; it may be begun again"});
      watch(self, role, leads);
    });
  }

 private:
  std::atomic<bool> over_{false};
  std::function<void(Result<ReadVersion>)> done_;
};

}  // namespace

ClientWork::ClientWork(Limits limits, const StatusBoard& board, const DiskRoom& room, Chain& chain, Lane& lane,
                       AppliedWaiters& waiters, SchemaBuilder& schema_builder, Consensus& consensus, FlowControl& flow,
                       const WritePrefetch& prefetch, const raft::LogFile& log, const env::Clock& clock,
                       env::RoleHandle worker, prometheus::Registry& metrics)
    : limits_(limits),
      board_(board),
      room_(room),
      chain_(chain),
      lane_(lane),
      waiters_(waiters),
      schema_builder_(schema_builder),
      consensus_(consensus),
      flow_(flow),
      prefetch_(prefetch),
      log_(log),
      clock_(clock),
      worker_(std::move(worker)),
      routes_(metrics),
      reservations_(lane.reservations()) {}

// ---- reads

Position ClientWork::position_at(raft::LogIndex index) const {
  ClusterRecord record = board_.cluster_record();
  return Position{std::move(record.id), record.epoch, index};
}

ReadVersion ClientWork::version_of(const AppliedPoint& point) const {
  return {.version = point.version, .position = position_at(point.index), .leading = chain_.leads_in(point.term)};
}

ReadVersion ClientWork::applied() const {
  const bool alone = consensus_.leads_alone();
  const raft::LogIndex committed = consensus_.commit_index();  // a learner may have applied this index already
  ReadVersion read = version_of(chain_.applied());
  read.doubtful = board_.doubtful();
  read.linearizable =
      alone && read.leading && read.position.index >= committed && !read.doubtful && board_.check_serving().ok();
  return read;
}

void ClientWork::wait_applied(raft::LogIndex index, env::Duration deadline, bool for_bookmark,
                              std::function<void(Result<ReadVersion>)> done) {
  Error late{for_bookmark ? ErrorCode::kBookmarkTimeout : ErrorCode::kUnavailable,
             fmt::format("this member has not applied log index {} in time", index)};
  waiters_.wait(index, deadline, std::move(late), [this, done = std::move(done)](Status status) {
    if (!status.ok()) return done(status.error());
    done(version_of(chain_.applied()));
  });
}

void ClientWork::read(ReadRequest request, std::function<void(Result<ReadVersion>)> done) {
  Status serving = board_.check_serving();
  if (!serving.ok()) return done(serving.error());
  if (board_.doubtful()) return done(Error{ErrorCode::kUnavailable, board_.status().reason});
  Result<raft::LogIndex> bookmark = newest_bookmark(request.bookmarks, position_at(0));
  if (!bookmark.ok()) return done(bookmark.error());
  env::Duration deadline = clock_.monotonic() + request.timeout;
  if (!request.linearizable)
    return wait_applied(std::max(*bookmark, request.min_index), deadline, *bookmark >= request.min_index,
                        std::move(done));
  consensus_.read_index(
      deadline, [this, bookmark = *bookmark, deadline, done = std::move(done)](Result<ReadPoint> point) mutable {
        if (!point.ok()) return done(point.error());
        wait_applied(std::max(bookmark, point->index), deadline, bookmark > point->index, std::move(done));
      });
}

// ---- transactions

void ClientWork::await_schema(std::vector<graph::SchemaTask> tasks, env::Duration timeout,
                              std::function<void(Status)> done) {
  Status serving = board_.check_serving();
  if (!serving.ok()) return done(serving);
  schema_builder_.await(std::move(tasks), clock_.monotonic() + timeout, nullptr, std::move(done));
}

Result<std::unique_ptr<ForkTransaction>> ClientWork::fork_transaction(Chain::Standing now, graph::DatabaseNo database,
                                                                      std::shared_ptr<Reservation> reservation) {
  if (!now.leadership) return board_.not_leader_error();
  if (reservation != nullptr && reservation->leadership() != now.leadership) return leadership_lost_in_transaction();
  now.applied.version = now.applied.version.in(database);
  auto transaction =
      std::make_unique<ForkTransaction>(std::move(now.store), std::move(now.leadership), now.applied,
                                        position_at(now.applied.index), reservations_, std::move(reservation));
  transaction->reads_ahead = now.is_ahead;
  transaction->allow_huge(limits_.huge_bytes);
  return transaction;
}

// Waits until `applied` holds every commit that a client can have seen on any member, provided that this member still
// leads. Followers may apply an entry before the leader does, but never before the leader has committed it.
void ClientWork::await_leaders_version(std::vector<std::string> bookmarks,
                                       std::function<void(Result<ReadVersion>)> done) {
  const bool just_elected = chain_.leadership() == nullptr;  // it does not know the commit index of earlier terms yet
  auto version = std::make_shared<LeadersVersion>(std::move(done));
  read({.bookmarks = std::move(bookmarks), .linearizable = just_elected, .min_index = consensus_.commit_index()},
       [version](Result<ReadVersion> read) { version->end(std::move(read)); });
  LeadersVersion::watch(version, worker_, [this] { return chain_.leadership() != nullptr || board_.leads(); });
}

void ClientWork::begin(std::vector<std::string> bookmarks, TransactionCallback done) {
  if (chain_.leadership() == nullptr && !board_.leads()) return done(board_.not_leader_error());
  await_leaders_version(std::move(bookmarks), [this, done = std::move(done)](const Result<ReadVersion>& read) {
    if (!read.ok()) return done(read.error());
    done(fork_transaction(chain_.standing(), 0));
  });
}

void ClientWork::confirm(const ForkTransaction& fork, std::function<void(Result<Position>)> done) {
  auto committed = [this, ahead = fork.reads_ahead, read = fork.read_position(),
                    done = std::move(done)](const Result<raft::LogIndex>& index) {
    index.ok() ? done(ahead ? position_at(index.value()) : read) : done(leadership_lost_in_transaction());
  };
  consensus_.confirm_leadership(
      fork.leadership()->term, [this, leadership = fork.leadership(), mark = fork.base_point().mark,
                                committed = std::move(committed)](const Status& leads) {
        leads.ok() ? chain_.when_applied(*leadership, mark, committed) : committed(leads.error());
      });
}

// Calls back when nobody is in the reservation's way, and the head has the changes of the writes that were.
void ClientWork::await_turn(Reservation& reservation, std::function<void(Status)> done) {
  reservation.wait([this, done = std::move(done)](const Status& status) {
    if (!status.ok()) return done(status);
    lane_.between_batches([done] { done({}); });
  });
}

void ClientWork::renew(ForkTransaction& fork, TransactionCallback done) {
  // Weak: a transaction that ends meanwhile ends its wait.
  await_turn(*fork.reservation(),
             [this, weak = std::weak_ptr(fork.reservation()), done = std::move(done)](const Status& status) {
               const std::shared_ptr<Reservation> reservation = weak.lock();
               if (!status.ok() || reservation == nullptr)
                 return done(status.ok() ? ended_while_waiting() : status.error());
               routes_.add(WriteRoute::kRenewed);
               done(fork_transaction(chain_.standing_at_head(), reservation->database(), reservation));
             });
}

}  // namespace graft::replication
