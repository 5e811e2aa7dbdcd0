#pragma once

// State shared by the operators, expressions, functions and procedures of a running statement: the graph, parameters,
// clock, limits, and the entities that the statement has deleted. One per execution, and one more for each thread that
// helps it. Used by one thread, except for request_cancel().

#include <algorithm>
#include <atomic>
#include <cstdint>
#include <functional>
#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/check.h"
#include "base/mutex.h"
#include "base/work_meter.h"
#include "cypher/parser/position.h"
#include "cypher/runtime/execution.h"
#include "cypher/runtime/library_states.h"
#include "cypher/runtime/property_cache.h"
#include "cypher/runtime/statement_memory.h"
#include "cypher/runtime/text_positions.h"
#include "graph/read/view.h"
#include "graph/value/value.h"
#include "graph/write/mutations.h"

namespace graft::cypher {

struct CompiledSearches;  // regex/regex.cc

// Over 40 methods, mostly accessors: it is the one object that every operator and function receives.
class QueryContext {
 public:
  // view may be null (constant folding): then view() throws.
  QueryContext(const graph::GraphView* view, graph::GraphMutations* transaction, ExecutionOptions options);
  // For a thread that helps `statement` to read: with its limits, and counting towards its memory. view: of the same
  // version.
  QueryContext(QueryContext& statement, const graph::GraphView* view);
  ~QueryContext();

  const graph::GraphView& view() const { return view_ != nullptr ? *view_ : no_view(); }
  graph::GraphMutations* transaction() const { return transaction_; }
  graph::GraphMutations& writer() const { return transaction_ != nullptr ? *transaction_ : no_writer(); }
  const ExecutionOptions& options() const { return options_; }
  // The graph that the statement reads and writes. CALL { } IN TRANSACTIONS changes it between versions.
  struct Ground {
    const graph::GraphView* view = nullptr;
    graph::GraphMutations* transaction = nullptr;
  };
  Ground ground() const { return {view_, transaction_}; }
  void set_ground(const Ground& ground);
  void set_rights(const graph::AccessRights* rights) { options_.procedure_context.rights = rights; }
  uint64_t ground_changes() const { return ground_changes_; }  // calls of set_ground()
  // A positive counter that grows whenever the graph may have changed. Cached graph data is valid while it stays equal.
  // The change set shrinks only in a rollback, after which set_ground() must be called.
  uint64_t graph_generation() const {
    if (transaction_ != nullptr) {
      const size_t bytes = transaction_->change_bytes();
      if (std::exchange(seen_change_bytes_, bytes) != bytes) ++graph_generation_;
    }
    return graph_generation_;
  }
  // Whether the statement reads one version from beginning to end, so that it may keep pointers into the pages.
  bool reads_one_version() const { return view_ != nullptr && view_->is_version() && options_.batches == nullptr; }
  const graph::Value& parameter(std::string_view name) const;  // throws kParameterMissing
  // Exchanges what a nested statement does not share with its caller.
  void swap_inputs(graph::Map* parameters, LanguageVersion* language, int* nesting) {
    std::swap(options_.parameters, *parameters);
    std::swap(options_.language, *language);
    std::swap(options_.nesting, *nesting);
  }
  uint64_t random();
  env::Duration statement_time();    // wall clock, the same throughout the statement
  env::Duration transaction_time();  // the same throughout the transaction
  env::Duration now() const;         // wall clock
  env::Duration monotonic() const;
  // When the statement's time ends, by monotonic(); 0: never. Helpers keep the deadline that they began with.
  env::Duration deadline() const { return deadline_; }
  void set_deadline(env::Duration deadline) { deadline_ = deadline; }

  TextPositions& text_positions() { return text_positions_; }
  LibraryStates& library_states() { return library_states_; }
  PropertyCache& property_cache() { return property_cache_; }
  std::shared_ptr<CompiledSearches>& compiled_searches() { return compiled_searches_; }  // null at first
  std::shared_ptr<graph::MadeEntities>& made_entities() { return made_entities_; }       // null: there are none

  // Throws kCancelled, kTimeout or kTransactionTerminated if the statement has to end. tick() is cheap enough to be
  // called for every element of a list; check() always checks.
  // Not inline: a statement on a fiber changes its thread, and the compiler would keep the old thread's meter.
  [[gnu::noinline]] static void tick();
  void check();
  void request_cancel(ErrorCode why);
  // Call before processing this many bytes without checks. Counts as time. Throws for large amounts if others wait for
  // this thread (ExecutionOptions::brief).
  void reads(size_t bytes) {
    if (bytes >= kLongValue) read_long(bytes);
  }
  // Call before other long operations. Throws if others wait for this thread.
  void refuse_briefly() const {
    if (options_.brief) throw_timeout();
  }
  // Runs a library call that cannot check limits. `stop` must make it return soon; another thread calls it at the time
  // limit or in request_cancel(). Throws like check() if the call was stopped.
  void run_stoppable(const std::function<void()>& call, std::function<void()> stop);

  StatementMemory& memory() { return memory_; }
  const StatementMemory& memory() const { return memory_; }
  // Call before building a long value. Throws if it would not fit into the budget. Counts as time.
  void room_for(size_t bytes) {
    if (bytes >= kLongValue) make_room(bytes);
  }
  // Notes that a long value was created or read. Their sum limits the number of rows for which an expression is
  // evaluated at once: see Portions.
  void note_long(const graph::Value& value) {
    if (value.fits_word()) return;
    if (const size_t bytes = value.heap_bytes(); bytes >= kLongValue) long_bytes_ += bytes;
  }
  uint64_t long_bytes() const { return long_bytes_; }
  // The rows of `batch` for which an operator is evaluating expressions, if it can start over with fewer rows.
  struct Portion {
    const void* batch = nullptr;
    uint64_t max_long_bytes = 0;
    struct TooLarge {};  // not a QueryError, so that only Portions catches it
  };
  Portion& portion() { return portion_; }
  // Like note_long(), for a value that is one of a column for the rows of `batch`. May throw Portion::TooLarge.
  void note_long_in_column(const graph::Value& value, const void* batch) {
    if (const size_t bytes = value.fits_word() ? 0 : value.heap_bytes(); bytes >= kLongValue)
      add_to_portion(bytes, batch);
  }
  // Exists while the statement runs on a thread. Measures its heap, and lets check() also stop loops below Cypher.
  class Stretch {
   public:
    explicit Stretch(QueryContext& context)
        : context_(context),
          meter_([](void* c) { static_cast<QueryContext*>(c)->check(); }, &context,
                 [](void* c, size_t bytes) { static_cast<QueryContext*>(c)->room_for(bytes); }) {
      context.memory_.enter_thread();
    }
    ~Stretch() {
      context_.memory_.leave_thread();
      context_.report_disk_use();
    }
    Stretch(const Stretch&) = delete;
    Stretch& operator=(const Stretch&) = delete;

   private:
    QueryContext& context_;
    WorkMeter::Scope meter_;
    env::DiskUseScope disk_{&context_.disk_use_};
  };
  void note_spilled(uint64_t bytes) { spilled_bytes_ += bytes; }
  void note_index_read(graph::IndexId index) const {
    if (options_.report != nullptr) options_.report->note_index(index);
  }
  uint64_t spilled_bytes() const { return spilled_bytes_; }   // by this context, so far
  const env::DiskUse& disk_use() const { return disk_use_; }  // likewise

  // Whether a predicate has let a row pass instead of failing, on any of the statement's threads: Expr::defers_errors.
  void note_deferred_error() { statement_.deferred_error_.store(true); }
  bool has_deferred_error() const { return statement_.deferred_error_.load(); }

  // Entities that this statement has deleted. They are still values, but have no properties or labels.
  void mark_deleted_node(graph::NodeId id);
  void mark_deleted_relationship(graph::RelationshipId id, graph::TypeId type);
  void forget_deleted();  // their transaction has ended
  bool has_deleted() const { return deleted_ != nullptr || options_.deleted_entities != nullptr; }
  // A deleted entity that a trigger may still read; null for any other entity.
  const graph::DeletedEntity* last_state_of(graph::EntityKind kind, uint64_t id) const {
    return options_.deleted_entities == nullptr ? nullptr : find_last_state(kind, id);
  }
  bool is_deleted_node(graph::NodeId id) const;
  bool is_deleted_relationship(graph::RelationshipId id) const;
  graph::TypeId deleted_relationship_type(graph::RelationshipId id) const;  // kNoToken: it was not deleted

 private:
  static constexpr int kNotCancelled = -1;
  static constexpr size_t kLongValue = 4096;
  struct Deleted;
  struct Stoppable;
  const graph::DeletedEntity* find_last_state(graph::EntityKind kind, uint64_t id) const;
  void read_long(size_t bytes);
  [[noreturn]] void throw_timeout() const;
  [[noreturn]] static const graph::GraphView& no_view();
  [[noreturn]] static graph::GraphMutations& no_writer();
  void add_to_portion(size_t bytes, const void* batch);
  void make_room(size_t bytes);
  void report_disk_use() {
    if (options_.report != nullptr) options_.report->note_disk_use(disk_use_ - reported_disk_use_);
    reported_disk_use_ = disk_use_;
  }

  QueryContext& statement_;  // this one, unless it is a helper's
  const graph::GraphView* view_;
  graph::GraphMutations* transaction_;
  ExecutionOptions options_;
  StatementMemory memory_{options_, &statement_ == this ? nullptr : &statement_.memory_};
  env::Duration deadline_{0};
  env::Duration statement_time_{0};
  std::atomic<int> cancelled_{kNotCancelled};
  std::atomic<bool> deferred_error_{false};
  uint64_t long_bytes_ = 0, spilled_bytes_ = 0;
  Portion portion_;
  env::DiskUse disk_use_, reported_disk_use_;
  std::unique_ptr<Deleted> deleted_;
  TextPositions text_positions_;
  std::shared_ptr<CompiledSearches> compiled_searches_;
  LibraryStates library_states_;
  std::shared_ptr<graph::MadeEntities> made_entities_;
  uint64_t ground_changes_ = 0;
  mutable uint64_t graph_generation_ = 1;
  mutable size_t seen_change_bytes_ = 0;
  PropertyCache property_cache_{*this};
  const std::shared_ptr<Stoppable> stoppable_;
};

// Memory that one holder has charged. Released when the account is reset or destroyed.
class MemoryAccount {
 public:
  explicit MemoryAccount(QueryContext& context) : context_(context) {}
  MemoryAccount(const MemoryAccount&) = delete;
  MemoryAccount& operator=(const MemoryAccount&) = delete;
  ~MemoryAccount() { reset(); }
  void charge(size_t bytes) {
    held_ += bytes;
    context_.memory().charge(bytes);
  }
  void reset() {
    context_.memory().release(held_);
    held_ = 0;
  }

 private:
  QueryContext& context_;
  size_t held_ = 0;
};

[[noreturn]] void throw_error(ErrorCode code, std::string message);
[[noreturn]] void throw_error(const Error& error);
// "Type mismatch: expected String but was Integer".
[[noreturn]] void throw_type(std::string_view expected, const graph::Value& actual);

template <class T>
T unwrap(Result<T> result) {
  if (!result.ok()) throw_error(result.error());
  return std::move(result).value();
}
inline void unwrap(const Status& status) {
  if (!status.ok()) throw_error(status.error());
}

// The memory of a new list with the same items, whose parts are shared. A range may have nearly 2^64 items.
inline size_t bytes_to_copy(const graph::Value& list) {
  return std::min(list.list_size(), size_t{1} << 40) * sizeof(graph::Value);
}

}  // namespace graft::cypher
