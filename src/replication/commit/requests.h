#pragma once

// Request and result types of a replica's client interface.

#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"
#include "env/clock.h"
#include "graph/write/transaction.h"
#include "replication/commit/bookmark.h"
#include "storage/store.h"

namespace graft::replication {

// Who makes a commit, for the log entry and the history. Null: the cluster itself.
using Author = std::shared_ptr<const graph::CommitAuthor>;

struct ReadRequest {
  std::vector<std::string> bookmarks;
  bool linearizable = false;  // access mode WRITE: ReadIndex, on the leader or a follower
  env::Duration timeout = std::chrono::seconds(30);
};
struct ReadVersion {
  storage::VersionRef version;
  Position position;
  bool doubtful = false;  // Replica::applied() only: the state differs from the leader's and is not for clients
  bool leading = false;   // this member leads, and the version has the commits of all leaders before it
};

// A client's write: a statement, or a whole transaction that is repeated. It runs on the lane against `head`, or beside
// it on a fork, and may run several times; the effects of an earlier run are rolled back first. It keeps its rows until
// the commit is known.
class ClientWrite {
 public:
  virtual ~ClientWrite() = default;
  // By its route (write_route.h). On a worker it has no limits but its own.
  enum class Budget { kLane, kLastResort, kWorker };
  // kOverBudget: it takes too long, and is rolled back.
  enum class Outcome { kDone, kOverBudget };
  // An error: the statement failed; the caller rolls back its effects.
  virtual Result<Outcome> run(graph::GraphTransaction& transaction, Budget budget) = 0;
  // Lane role. Completes a run beside the lane for the phantoms that its read set has left out (ADR 0017). transaction:
  // the head with the changes of that run. before: the version that it ran on. After an error it is run again.
  // Called a second time if the lane drops the batch.
  virtual Status repair(graph::GraphTransaction& /*transaction*/, const storage::VersionRef& /*before*/) { return {}; }
  // Polled while existing data is checked against a constraint that this write created. True: the client has given up,
  // and the constraint is dropped. Any thread.
  virtual bool cancelled() const { return false; }
  // Whether the thread that submits it may run it.
  virtual bool is_short() const { return true; }
  // Asked after each run, which may have set the metadata.
  virtual Author author() const { return nullptr; }
  virtual graph::DatabaseNo database() const { return 0; }
};

struct CommitOutcome {
  Position position;  // of the commit, or of the version read when nothing was written
  graph::WriteCounters counters;
};
using CommitCallback = std::function<void(Result<CommitOutcome>)>;

// An explicit transaction: works on a fork of `applied` and records a read set. Any role, one at a time.
class ExplicitTransaction {
 public:
  virtual ~ExplicitTransaction() = default;  // rolls back
  virtual graph::GraphTransaction& graph() = 0;
  // It begins in database 0. This begins it anew, on the same version, in another one; the former graph() is gone.
  virtual void use(graph::DatabaseNo database) = 0;
  virtual Position read_position() const = 0;
  Author author;                           // set before the commit
  virtual bool outlived_term() const = 0;  // true: leadership changed; every further call should fail kLeadershipLost
  // Call after each statement, before responding to the client. shown: the statement returned rows. Returns false if
  // other transactions are changing data it used, so the commit would conflict; see Replica::renew. An empty statement
  // marks all earlier work as done.
  virtual bool take_turn(std::string_view statement, bool shown) = 0;
};

}  // namespace graft::replication
