#pragma once

// The front door: prepare (parse, analyse, plan), start, next. Other layers include nothing else of Cypher.

#include <algorithm>
#include <atomic>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <variant>
#include <vector>

#include "cypher/functions/moment_text.h"
#include "cypher/functions/temporal_text.h"
#include "cypher/functions/zone_ids.h"
#include "cypher/parser/fingerprint.h"
#include "cypher/plan/planner_options.h"
#include "cypher/planning.h"
#include "cypher/procedures/registry.h"
#include "cypher/procedures/server_calls.h"
#include "cypher/runtime/effects.h"
#include "cypher/runtime/execution.h"
#include "cypher/runtime/import_hosts.h"
#include "cypher/runtime/internal_error.h"
#include "cypher/runtime/other_graphs.h"
#include "cypher/runtime/other_members.h"
#include "cypher/runtime/scan_tallies.h"
#include "cypher/search/vector_index.h"
#include "cypher/secret_text.h"

namespace graft::cypher {

// How long a statement has taken to its first rows: tells whether handing it to another thread is worth it.
// Thread-safe. Falls fast and rises slowly, so that one interrupted run counts for little.
class RunningTime {
 public:
  void note(env::Duration elapsed) const {
    const int64_t now = std::min<int64_t>(elapsed.count(), kMaxNoted),
                  before = typical_.load(std::memory_order_relaxed);
    const int64_t after = before < 0 ? now : now < before ? (now + before) / 2 : before + (now - before) / 16;
    typical_.store(after, std::memory_order_relaxed);
  }
  bool is_short() const {
    const int64_t typical = typical_.load(std::memory_order_relaxed);
    return typical >= 0 && typical < kShort;
  }
  // Whether a write took too long for the lane. After two in a row the next one is expected to.
  void note_write(bool too_long) const {
    long_writes_.store(too_long ? std::min(long_writes_.load(std::memory_order_relaxed) + 1, 2) : 0,
                       std::memory_order_relaxed);
  }
  bool writes_too_long() const { return long_writes_.load(std::memory_order_relaxed) == 2; }

 private:
  static constexpr int64_t kShort = 100'000, kMaxNoted = 500'000;  // ns
  mutable std::atomic<int64_t> typical_{-1};                       // -1: never run
  mutable std::atomic<int> long_writes_{0};
};

// A statement's text without its values (parser/shape.h).
struct StatementShape {
  std::string text;
  uint64_t hash = 0;
};

// A parsed, checked and planned statement. Immutable, shared through the plan cache, thread-safe.
class PreparedQuery {
 public:
  virtual ~PreparedQuery() = default;
  virtual const std::vector<std::string>& columns() const = 0;
  virtual QueryMode mode() const = 0;
  virtual QueryType type() const = 0;                        // kRead: never writes
  virtual bool calls_server() const { return false; }        // it has a server_side procedure: see ServerCalls
  virtual bool is_server_call() const = 0;                   // it is a standalone CALL of such a procedure
  virtual bool expects_large_write() const = 0;              // the planner's guess: run it beside the lane
  virtual bool commits_in_batches() const { return false; }  // in an auto-commit transaction: see BatchTransactions
  virtual Effects effects() const { return {Effect::kReadsGraph}; }
  // It is answered from this member's own state, also during an outage: see ServerInformation.
  bool asks_member_only() const { return effects().only({Effect::kAsksMember}) && !calls_server(); }
  // The full-text indexes that it searches, as far as literals and parameters name them.
  virtual std::vector<std::string> searched_indexes(const graph::Map& /*parameters*/) const { return {}; }
  virtual Effects effects_outside_use() const { return effects(); }  // without the queries that have their own USE
  // The graphs that the parts read, if the statement runs in the database of `view`, at `moment`.
  virtual Result<PartGraphs> part_graphs(const graph::Map& /*parameters*/, const graph::GraphView& /*view*/,
                                         std::string_view /*moment*/) const {
    return PartGraphs();
  }
  // The database that USE chooses for the statement; empty: none. Errors: its parameter is missing, or no string.
  virtual Result<std::string> used_database(const graph::Map& /*parameters*/) const { return std::string(); }
  // The same for the source of CREATE DATABASE ... AS COPY OF or FROM TEMPLATE.
  virtual Result<std::string> copied_database(const graph::Map& /*parameters*/) const { return std::string(); }
  // How long WAIT lets the server wait for the members. It then makes the rows, of columns().
  virtual std::optional<env::Duration> waits_for_members() const { return std::nullopt; }
  virtual const std::vector<Notification>& notifications() const = 0;
  virtual PlanDescription plan() const = 0;  // with estimates
  virtual uint64_t memory_bytes() const { return 0; }
  // Whether the whole statement is one command, or one call, that only drops stored data. Such a statement runs even
  // while the audit log has no space.
  virtual bool only_frees_space() const { return false; }
  // Whether it calls substring(), which has another result in TuGraph, while the configuration names no dialect.
  virtual bool needs_dialect() const { return false; }
  // Whether several threads would share its work on this graph, and a second run would read the same and do nothing
  // else.
  virtual bool is_large_pure_read(const graph::GraphView& /*view*/) const { return false; }
  const RunningTime& running_time() const { return running_time_; }
  const StatementShape& shape() const { return shape_; }
  uint64_t fingerprint() const { return fingerprint_; }  // see parser/fingerprint.h

 protected:
  StatementShape shape_;
  uint64_t fingerprint_ = 0;

 private:
  RunningTime running_time_;
};

// The plan's operators from the top, each a map of operator, details and depth, without the statement's values.
graph::Value plan_outline(const PreparedQuery& query);

// Holds the plan cache, the functions and the procedures. One per database process; thread-safe.
class QueryEngine {
 public:
  // plans: the memory of the plan cache; outlives the engine. Null: no limit.
  static std::unique_ptr<QueryEngine> create(std::shared_ptr<const ProcedureRegistry> procedures,
                                             PlannerOptions options = {}, MemoryPool* plans = nullptr);
  virtual ~QueryEngine() = default;

  // Parses, analyses and plans, or returns the cached plan for this text and catalog version. limits: null for none.
  // The plan is right for any parameters, and is chosen for those in `limits`. entity_parameters: the parameters may
  // hold nodes or relationships, so the plan may need more barriers.
  virtual std::variant<std::shared_ptr<const PreparedQuery>, QueryError> prepare(std::string_view text,
                                                                                 const graph::GraphView& view,
                                                                                 Planning* limits = nullptr,
                                                                                 bool entity_parameters = false) = 0;

  // The cached plan; takes next to no time. Null: there is none, or prepare() has to look at the data to choose one.
  virtual std::shared_ptr<const PreparedQuery> find_prepared(std::string_view text, const graph::GraphView& view,
                                                             bool entity_parameters = false) = 0;
  // Whether the first words are those of a command that inspects the server or restrains its users, or the CALL of a
  // procedure about the server. Takes next to no time. It may only choose the thread on which a text is planned: what
  // the statement does is PreparedQuery::effects().
  virtual bool begins_with_server_command(std::string_view /*text*/) const { return false; }
  // How often the cache had the plan, and how often one was made. Any thread.
  struct PlanUse {
    uint64_t cached = 0, made = 0;
  };
  virtual PlanUse plan_use() const { return {}; }
  virtual size_t clear_plans() { return 0; }  // returns their number
  // view: the graph to read; transaction: null for a read, else the one whose view() it is.
  virtual std::unique_ptr<Execution> start(std::shared_ptr<const PreparedQuery> query, const graph::GraphView& view,
                                           graph::GraphMutations* transaction, ExecutionOptions options) = 0;
};

}  // namespace graft::cypher
