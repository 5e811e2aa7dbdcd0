#pragma once

// One session of a driver: it logs in, finds a server, passes its bookmark on, and repeats a transaction after errors
// that drivers retry.

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "sim/client/connection.h"
#include "sim/cluster.h"

namespace graft::sim {

struct Query {
  std::string text;
  graph::Map parameters = {};
  // More parameters, which the client computes from the results of the transaction's earlier queries. May be null.
  std::function<graph::Map(const std::vector<Rows>& earlier)> derived_parameters = nullptr;
};

struct Transaction {
  std::vector<Query> queries;  // exactly one, unless is_explicit
  bool is_explicit = false;
  bool read_only = false;  // access mode READ; a read in access mode WRITE is linearizable
  bool sends_bookmark = true;
  bool in_batches = false;    // has CALL { } IN TRANSACTIONS: it may fail after some batches have committed
  bool rolls_back = false;    // only for an explicit transaction
  Duration timeout{0};        // 0: none
  std::string database = {};  // empty: the default one
  graph::Map metadata = {};
  std::string host = {};  // empty: the driver chooses
  // For an explicit transaction: instead of committing, the client stays silent for this time and then disconnects.
  std::optional<Duration> dies_after = {};
  std::string user = std::string(kUser);  // all users have one password
  std::string impersonated = {};
  bool may_be_malformed = false;
  Duration longest_pause = std::chrono::milliseconds(2);  // after a statement, apart from a few much longer pauses
};

inline constexpr size_t kMaxConflicts = 10;  // after so many, a client gives its transaction up

enum class Outcome { kCommitted, kFailed, kUnknown };  // kFailed: certainly without effect

struct Completion {
  Outcome outcome = Outcome::kFailed;
  std::vector<Rows> results;  // one for each query; complete only if the transaction has committed
  raft::LogIndex index = 0;   // the log index in the transaction's bookmark
  // Whether the leader changed during the transaction. A write's bookmark may then name a later entry than its commit:
  // a former leader that learns the outcome from its successor, or from a snapshot, does not learn the index.
  bool leader_changed = false;
  int attempts = 0;
  std::string server;               // host of the last attempt
  std::string status;               // the status code of the last attempt's FAILURE, if any
  std::string message;              // the message of that FAILURE
  std::string received;             // the bytes that servers sent, in all attempts
  std::vector<Duration> conflicts;  // the duration of each attempt that ended in a conflict
};

class Driver {
 public:
  // kRouting: neo4j://, with routing tables. kDirect: bolt://, to any member, which has to forward writes.
  enum class Scheme { kRouting, kDirect };

  Driver(SimCluster& cluster, SimRandom& random, Scheme scheme) : cluster_(cluster), random_(random), scheme_(scheme) {}

  // Runs one transaction at a time. `done` is called once, in a separate event of the scheduler.
  void execute(Transaction transaction, std::function<void(const Completion&)> done);
  std::string describe() const;  // the transaction under way; empty without one

 private:
  struct RoutingTable {
    std::vector<std::string> writers, readers, routers;  // hosts
    Duration expires{0};
  };
  using Responses = std::vector<Response>;

  // Finding a server.
  void attempt();
  std::string any_member();
  std::string any_of(const std::vector<std::string>& hosts);
  std::vector<std::string>& candidates();
  RoutingTable& routing_table();
  void connect(const std::string& host, std::function<void()> then);
  void fetch_routing_table();
  void forget_host();

  // The transaction.
  server::bolt_request::Options options() const;
  void begin();
  void run_next(std::vector<std::string> requests);
  void pulled(Response response);
  void end_explicit();
  void committed(const server::BoltReply& summary);

  // Calls `then` if all requests succeed; otherwise the attempt ends.
  void ask(const std::vector<std::string>& requests, std::function<void(Responses)> then);
  void refused(const server::BoltReply& failure);
  void attempt_failed(bool retriable);
  void finish(Outcome outcome);

  SimCluster& cluster_;
  SimRandom& random_;
  const Scheme scheme_;
  std::map<std::string, std::shared_ptr<ClientConnection>> connections_;  // by user and host
  std::map<std::string, RoutingTable> tables_;                            // by user and database
  std::string direct_host_;                                               // empty: choose another
  std::string bookmark_;                                                  // the newest one seen
  raft::LogIndex bookmark_index_ = 0;

  // The transaction under way, and its current attempt.
  Transaction transaction_;
  std::function<void(const Completion&)> done_;
  raft::Term first_term_ = 0;  // the leader's term when execute() was called
  int attempts_ = 0;
  Duration attempt_began_{0};
  Completion completion_;
  std::shared_ptr<ClientConnection> connection_;
  bool logged_in_ = false;
  bool commit_sent_ = false;  // COMMIT or an auto-commit statement has been sent
  int64_t fetch_size_ = -1;
};

}  // namespace graft::sim
