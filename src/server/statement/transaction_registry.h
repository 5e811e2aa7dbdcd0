#pragma once

// The running transactions, for SHOW and TERMINATE TRANSACTIONS. Thread-safe: sessions add and remove entries on their
// io roles; commands read them from any role.

#include <array>
#include <atomic>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/mutex.h"
#include "cypher/query.h"
#include "env/clock.h"
#include "graph/access/database_records.h"
#include "graph/access/owner.h"
#include "graph/history/commit_header.h"
#include "graph/value/value.h"
#include "server/statement/canceller.h"
#include "server/statement/tenants.h"

namespace graft::server {

class TransactionRegistry;

// What is known of a transaction when it begins.
struct TransactionOrigin {
  std::string user, client_address, connection, request_address;
  graph::Map metadata;                          // tx_metadata
  env::Duration wall{0}, monotonic{0};          // start time
  std::string impersonator;                     // who has logged in, if that is not `user`
  std::string identity, impersonator_identity;  // see graph::Owner

  graph::Owner owner() const { return {identity, user}; }
};

// One transaction; in the registry for as long as it lives.
class RunningTransaction {
 public:
  // Asks whoever runs the transaction to end it. Called on any thread, and possibly more than once.
  using OnEnd = std::function<void(const Error& why)>;
  RunningTransaction(std::shared_ptr<TransactionRegistry> registry, uint64_t number, TransactionOrigin origin,
                     OnEnd on_end);
  ~RunningTransaction();

  const TransactionOrigin& origin() const { return origin_; }
  uint64_t number() const { return number_; }
  std::string name() const;

  // Each statement tells its database. uses_graph: the transaction has to end if that is stopped or dropped.
  void note_database(const graph::DatabaseRecord& database, bool uses_graph);
  std::string database() const;
  std::optional<graph::DatabaseNo> used_graph() const;

  // From its first statement on a graph until leave_tenant() or its end, it counts as one of the tenant's
  // transactions. False: there are `most` others.
  bool join_tenant(Tenant& tenant, uint64_t most);
  void leave_tenant();
  const Tenant* tenant() const { return tenant_.load(); }  // null: it does not count

  // That of its origin, unless tx.setMetaData has replaced it.
  graph::Map metadata() const;
  void set_metadata(graph::Map metadata);
  graph::CommitAuthor author() const;

  // Sets the current statement; query_ended() clears it.
  void query_begins(std::string text, env::Duration wall, env::Duration monotonic,
                    std::shared_ptr<Canceller> canceller);
  void query_ended();

  // Keeps a warning for the summary of the next result that ends. Repeated and surplus warnings are
  // dropped.
  void warn(cypher::Notification warning);
  std::vector<cypher::Notification> take_warnings();

  // Records the memory held between statements: the transaction's changes.
  void note_memory(uint64_t bytes) { held_bytes_.store(bytes, std::memory_order_relaxed); }

  // The graph::BatchOrigin::token of its statement while that may still commit batches, and 0 otherwise.
  void set_batch_token(uint64_t token) { batch_token_.store(token); }
  uint64_t batch_token() const { return batch_token_.load(); }

  // Cancels running work and notifies the session. Returns false if already terminated.
  bool terminate();
  bool terminated() const;
  // Ends the transaction if its database has been stopped or dropped, or if its time there is up.
  void check_database(const graph::GraphView& newest, env::Duration now) const;

  struct Query {
    uint64_t number = 0;
    std::string text;
    env::Duration wall{0}, monotonic{0};
    bool running = false;
    uint64_t bytes = 0;  // memory that it holds
  };
  Query query() const;
  uint64_t held_bytes() const { return held_bytes_.load(std::memory_order_relaxed); }  // after its last statement

 private:
  const std::shared_ptr<TransactionRegistry> registry_;
  const uint64_t number_;
  const TransactionOrigin origin_;
  const OnEnd on_end_;
  mutable Mutex mutex_;
  std::optional<graph::Map> metadata_ ABSL_GUARDED_BY(mutex_);
  std::string database_ ABSL_GUARDED_BY(mutex_) = std::string(graph::kDefaultDatabase);
  std::optional<graph::DatabaseNo> used_graph_ ABSL_GUARDED_BY(mutex_);
  Query query_ ABSL_GUARDED_BY(mutex_);
  std::shared_ptr<Canceller> canceller_ ABSL_GUARDED_BY(mutex_);
  std::vector<cypher::Notification> warnings_ ABSL_GUARDED_BY(mutex_);
  bool terminated_ ABSL_GUARDED_BY(mutex_) = false;
  std::atomic<uint64_t> held_bytes_{0};
  std::atomic<uint64_t> batch_token_{0};
  std::atomic<Tenant*> tenant_{nullptr};
};

class TransactionRegistry : public std::enable_shared_from_this<TransactionRegistry> {
 public:
  std::shared_ptr<RunningTransaction> enter(TransactionOrigin origin, RunningTransaction::OnEnd on_end);
  std::vector<std::shared_ptr<RunningTransaction>> all() const;  // oldest first
  std::shared_ptr<RunningTransaction> find(uint64_t number) const;

  std::string next_name(std::string_view database);  // for a transaction that is not listed: a batch of IN TRANSACTIONS
  uint64_t next_query();
  static std::string name(std::string_view database, uint64_t number);
  // The number in "default-transaction-12"; 0: it is not such a name.
  static uint64_t number(std::string_view name);

 private:
  friend class RunningTransaction;
  void leave(uint64_t number);

  // Every statement enters and leaves, so the io roles would queue for a single lock.
  struct alignas(64) Stripe {
    mutable Mutex mutex;
    std::map<uint64_t, std::weak_ptr<RunningTransaction>> running ABSL_GUARDED_BY(mutex);
  };
  static constexpr size_t kStripes = 32;

  std::atomic<uint64_t> transactions_{0}, queries_{0};
  std::array<Stripe, kStripes> stripes_;  // by the transaction's number
};

}  // namespace graft::server
