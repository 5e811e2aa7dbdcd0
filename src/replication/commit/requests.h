#pragma once

// Request and result types of a replica's client interface.

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/result.h"
#include "env/clock.h"
#include "env/task_runner.h"
#include "graph/write/transaction.h"
#include "replication/commit/bookmark.h"
#include "replication/commit/wait_report.h"
#include "storage/store.h"

namespace graft::replication {

// Who makes a commit, for the log entry and the history. Null: the cluster itself.
using Author = std::shared_ptr<const graph::CommitAuthor>;

// How long a stop or a planned handover waits for running requests, and for a transaction whose client is silent.
inline constexpr env::Duration kLongestRequestAtStop = std::chrono::seconds(60);
inline constexpr env::Duration kLongestSilenceAtStop = std::chrono::seconds(5);

struct ReadRequest {
  std::vector<std::string> bookmarks;
  bool linearizable = false;  // access mode WRITE: ReadIndex, on the leader or a follower
  env::Duration timeout = std::chrono::seconds(30);
  raft::LogIndex min_index = 0;  // a committed entry that the version has to hold, like a bookmark
};
struct ReadVersion {
  storage::VersionRef version;
  Position position;
  bool doubtful = false;  // Replica::applied() only: the state differs from the leader's and is not for clients
  bool leading = false;   // this member leads, and the version has the commits of all leaders before it
  // Replica::applied() only: the version is known to have every commit so far, so a read needs no ReadIndex.
  bool linearizable = false;
};

// The statement that claims data or waits for it.
struct StatementTag {
  std::shared_ptr<const std::string> shape;  // the text without values, for the waiters' statistics; may be null
  std::shared_ptr<WaitReport> waits;         // receives the statement's own waits; may be null
  // Only in an explicit transaction:
  uint64_t number = 0;  // counts from 1
  uint64_t key = 0;     // a hash of the user, the database and the shape without its variables
};

// Whom a write is for, as far as reservations (reservations.h) need to know.
struct Requester {
  uint64_t transaction = 0;  // the number that SHOW TRANSACTIONS knows it by; 0: none
  // Polled during each of its waits, on any thread and under a lock. An error ends the wait. May be null.
  using Interruption = std::function<std::optional<Error>()>;
  Interruption interruption;
  std::string user;
  StatementTag tag;
  // Gets true when the write loses its data to a waiter, and false when it holds that data again. Called on any thread
  // and under a lock. May be null.
  std::function<void(bool has_lost_data)> on_holding_changed{};
};

// A write that holds a reservation or waits for one.
struct WriteWait {
  uint64_t transaction = 0;
  std::optional<uint64_t> blocked_by;  // the transaction at the head of its queue; null: it does not wait now
  env::Duration current{0}, total{0};  // of this wait, and of all its waits
  // How long its blocker has held up writes. That exceeds `current` if earlier writes have given up waiting for it.
  env::Duration blocked_for{0};
};

// What is found when a run's reads and writes are claimed.
enum class Claim : uint8_t {
  kFirm,     // its commit will pass
  kBlocked,  // another reservation is in its way
  kStale,    // others have changed what it read
};

// A client's write: a statement, or a whole transaction that is repeated. It runs on the lane against `head`, or beside
// it on a fork, and may run several times; the effects of an earlier run are rolled back first. It keeps its rows until
// the commit is known.
class ClientWrite {
 public:
  virtual ~ClientWrite() = default;
  // By its route (write_route.h). On a worker it has no limits but its own.
  enum class Budget { kLane, kWorker };
  // kOverBudget: it takes too long, and is rolled back.
  enum class Outcome { kDone, kOverBudget };
  // An error: the statement failed; the caller rolls back its effects.
  virtual Result<Outcome> run(graph::GraphTransaction& transaction, Budget budget) = 0;
  // Whether the thread that submits it may run it.
  virtual bool is_short() const { return true; }
  // Such a write starts on the lane even if pages are missing from memory, since all workers may be busy.
  virtual bool is_administrative() const { return false; }
  // Asked after each run, which may have set the metadata.
  virtual Author author() const { return nullptr; }
  virtual graph::DatabaseNo database() const { return 0; }
  virtual Requester requester() const { return {}; }
  // Posts a run with Budget::kWorker, perhaps after a wait for its database's turn.
  virtual void post_run(env::TaskRunner& workers, env::Task run) { workers.post(std::move(run)); }
};

// Runs the triggers of a client's write, on every route and in every rerun, before the constraints are checked.
class CommitHook {
 public:
  virtual ~CommitHook() = default;
  // Called if the transaction awaits_triggers(). The result is treated like that of ClientWrite::run.
  virtual Result<ClientWrite::Outcome> before_commit(graph::GraphTransaction& transaction, ClientWrite::Budget budget,
                                                     const Author& author, const Requester& requester) = 0;
  // Runs the task on a worker, in the database's turn.
  virtual void post(graph::DatabaseNo database, env::Task task) = 0;
};

struct CommitOutcome {
  Position position;  // of the commit, or of the version read when nothing was written
  graph::WriteCounters counters;
};
using CommitCallback = std::function<void(Result<CommitOutcome>)>;

enum class Ending : uint8_t { kCommit, kRollback, kConflict };  // of an explicit transaction's statements

class ForkTransaction;

// A series of transactions, each of which begins before its predecessor is durable. Their commits call back once they
// are proposed. If one is lost, all later ones are lost too. Any role, one at a time.
class CommitPipeline {
 public:
  virtual ~CommitPipeline() = default;
  // Both see all earlier commits of the series. kLeadershipLost: some of those may have been lost.
  virtual Result<std::unique_ptr<ForkTransaction>> begin() = 0;
  virtual Result<storage::VersionRef> after_commit() = 0;  // call once for each commit that has succeeded
  virtual uint64_t durable_commits() const = 0;            // a lower bound
  // Reserves the database of `like` for the next transaction, so that its commit cannot conflict. Calls back when that
  // transaction may begin.
  virtual void reserve_database(ForkTransaction& like, std::function<void(Status)> done) = 0;
  virtual void set_idle(bool idle) = 0;  // of that reservation; see ForkTransaction
  // Calls back when everything that the series has read and written is committed. No result may leave before.
  virtual void flush(std::function<void(Result<Position>)> done) = 0;
};

}  // namespace graft::replication
