#include "cypher/runtime/query_context.h"

#include <algorithm>

#include <absl/cleanup/cleanup.h>
#include <absl/container/flat_hash_map.h>

#include "base/error_detail.h"
#include "base/mutex.h"
#include "cypher/runtime/quarantine_check.h"
#include "env/memory_shortage.h"
#include "graph/history/deleted_entities.h"
#include "graph/read/lost_pin.h"
#include "graph/value/id_set.h"

namespace graft::cypher {
namespace {

// The most bytes that one call may process where others wait for the thread.
constexpr size_t kMaxReadBriefly = size_t{128} << 10;
constexpr size_t kBytesPerStep = 64;
constexpr size_t kStepsPerTick = 8;

}  // namespace

struct QueryContext::Deleted {
  graph::IdSet nodes, relationships;
  absl::flat_hash_map<uint64_t, graph::TypeId> types;  // by block of ids, which has only one
};

// The library call that is running, so that another thread can stop it.
struct QueryContext::Stoppable {
  Mutex mutex;
  std::function<void()> stop ABSL_GUARDED_BY(mutex);  // null: no call is running
  bool stopped ABSL_GUARDED_BY(mutex) = false;

  void begin(std::function<void()> how) {
    MutexLock lock(mutex);
    stop = std::move(how);
    stopped = false;
  }
  void end() {
    MutexLock lock(mutex);
    if (stop == nullptr) return;
    stop();
    stopped = true;
  }
  bool over() {
    MutexLock lock(mutex);
    stop = nullptr;
    return stopped;
  }
};

QueryContext::QueryContext(const graph::GraphView* view, graph::GraphMutations* transaction, ExecutionOptions options)
    : statement_(*this),
      view_(view),
      transaction_(transaction),
      options_(std::move(options)),
      statement_time_(options_.statement_time),
      stoppable_(std::make_shared<Stoppable>()) {
  if (options_.timeout > env::Duration{0} && options_.clock != nullptr) {
    deadline_ = options_.clock->monotonic() + options_.timeout;
  }
  options_.procedure_context.view = view;
  memory_.attach(transaction_);
}

QueryContext::QueryContext(QueryContext& statement, const graph::GraphView* view)
    : statement_(statement),
      view_(view),
      transaction_(nullptr),
      options_(statement.options_),
      deadline_(statement.deadline_),
      statement_time_(statement.statement_time()),
      stoppable_(std::make_shared<Stoppable>()) {
  made_entities_ = statement.made_entities_;  // nothing makes one while helpers run
  options_.processors = nullptr;
  options_.procedure_context.view = view;
}

QueryContext::~QueryContext() = default;

void QueryContext::set_ground(const Ground& ground) {
  ++ground_changes_;
  ++graph_generation_;
  view_ = ground.view;
  transaction_ = ground.transaction;
  options_.procedure_context.view = ground.view;
  options_.procedure_context.transaction = ground.transaction;
  memory_.attach(transaction_);
}

void QueryContext::forget_deleted() { deleted_ = nullptr; }

const graph::GraphView& QueryContext::no_view() {
  throw_error(ErrorCode::kSemantic, "This expression reads the graph and cannot be used here");
}

graph::GraphMutations& QueryContext::no_writer() {
  throw_error(ErrorCode::kSemantic, "Writing is not possible in a read transaction");
}

const graph::Value& QueryContext::parameter(std::string_view name) const {
  for (const auto& [key, value] : options_.parameters) {
    if (key == name) return value;
  }
  throw_error(ErrorCode::kParameterMissing, "Expected parameter(s): " + std::string(name));
}

uint64_t QueryContext::random() {
  if (options_.random == nullptr) throw_error(ErrorCode::kSemantic, "Randomness is not available here");
  return options_.random->next();
}

env::Duration QueryContext::now() const {
  if (options_.clock == nullptr) throw_error(ErrorCode::kSemantic, "The clock is not available here");
  // Date-times with whole microseconds fit into a word (graph/value/date_time_word.h).
  const env::Duration time = std::chrono::floor<std::chrono::microseconds>(options_.clock->wall());
  // Helpers only read the transaction's time, because their statement has asked the clock before they began.
  if (options_.transaction_time != nullptr && *options_.transaction_time == env::Duration{0})
    *options_.transaction_time = time;
  return time;
}

env::Duration QueryContext::monotonic() const {
  return options_.clock == nullptr ? env::Duration{0} : options_.clock->monotonic();
}

env::Duration QueryContext::statement_time() {
  if (statement_time_ == env::Duration{0}) statement_time_ = now();
  return statement_time_;
}

env::Duration QueryContext::transaction_time() {
  const env::Duration own = statement_time();
  return options_.transaction_time == nullptr ? own : *options_.transaction_time;
}

void QueryContext::tick() { WorkMeter::steps(kStepsPerTick); }

void QueryContext::check() {
  memory_.check(transaction_);
  if (transaction_ != nullptr && !transaction_->is_huge() && options_.change_bytes > 0 &&
      transaction_->change_bytes() > options_.change_bytes) {
    throw_error(ErrorCode::kTransactionTooLarge,
                "The transaction changes more than " + std::to_string(options_.change_bytes >> 20) +
                    " MiB, which is the limit; split it, for instance with CALL { ... } IN TRANSACTIONS");
  }
  if (const int why = cancelled_.load(std::memory_order_relaxed); why != kNotCancelled) {
    const auto code = static_cast<ErrorCode>(why);
    if (code == ErrorCode::kTimeout) throw_timeout();
    if (code == ErrorCode::kOutOfMemory) throw_error(ended_for_memory());
    throw_error(
        code,
        code == ErrorCode::kTransactionTerminated
            ? "The transaction has been terminated. Retry your operation in a new transaction, and you should see a "
              "successful result. Explicitly terminated by the user."
            : "The query was cancelled");
  }
  if (deadline_ != env::Duration{0} && options_.clock->monotonic() > deadline_) {
    throw_timeout();
  }
  if (view_ != nullptr && view_->pin_cancelled()) throw_error(graph::lost_pin(*view_));
  throw_if_quarantined(options_);
}

void QueryContext::throw_timeout() const {
  const std::string setting =
      options_.timeout_setting.empty() ? "" : " (" + std::string(options_.timeout_setting) + ")";
  throw_error(options_.timeout_code, "The query has run longer than its time limit" + setting + " and was ended");
}

void QueryContext::request_cancel(ErrorCode why) {
  cancelled_.store(static_cast<int>(why), std::memory_order_relaxed);
  stoppable_->end();
}

void QueryContext::read_long(size_t bytes) {
  if (bytes > kMaxReadBriefly) refuse_briefly();
  WorkMeter::steps(bytes / kBytesPerStep);
}

void QueryContext::run_stoppable(const std::function<void()>& call, std::function<void()> stop) {
  stoppable_->begin(std::move(stop));
  const absl::Cleanup over = [this] {
    stoppable_->over();
  };  // also if the call throws: `stop` refers to its caller's variables
  const bool timed = options_.timers != nullptr && deadline_ != env::Duration{0};
  env::TimerId timer = 0;
  if (timed)
    timer = options_.timers->post_after(deadline_ - options_.clock->monotonic(),
                                        [stoppable = stoppable_] { stoppable->end(); });
  if (cancelled_.load(std::memory_order_relaxed) == kNotCancelled) call();
  if (timed) options_.timers->cancel(timer);
  const bool stopped = stoppable_->over();
  check();
  if (stopped) throw_timeout();
}

void QueryContext::add_to_portion(size_t bytes, const void* batch) {
  long_bytes_ += bytes;
  if (batch == portion_.batch && long_bytes_ > portion_.max_long_bytes) throw Portion::TooLarge();
  WorkMeter::steps(bytes / kBytesPerStep);
}

void QueryContext::make_room(size_t bytes) {
  long_bytes_ += bytes;
  memory_.require_room(bytes);
  read_long(bytes);
}

void QueryContext::mark_deleted_node(graph::NodeId id) {
  if (deleted_ == nullptr) deleted_ = std::make_unique<Deleted>();
  deleted_->nodes.insert(id);
}

void QueryContext::mark_deleted_relationship(graph::RelationshipId id, graph::TypeId type) {
  if (deleted_ == nullptr) deleted_ = std::make_unique<Deleted>();
  deleted_->relationships.insert(id);
  deleted_->types[id >> graph::kSlotBits] = type;
}

const graph::DeletedEntity* QueryContext::find_last_state(graph::EntityKind kind, uint64_t id) const {
  const auto found = options_.deleted_entities->by_id.find({kind, id});
  return found == options_.deleted_entities->by_id.end() ? nullptr : &found->second;
}

bool QueryContext::is_deleted_node(graph::NodeId id) const {
  return deleted_ != nullptr && deleted_->nodes.contains(id);
}

bool QueryContext::is_deleted_relationship(graph::RelationshipId id) const {
  return deleted_ != nullptr && deleted_->relationships.contains(id);
}

graph::TypeId QueryContext::deleted_relationship_type(graph::RelationshipId id) const {
  return is_deleted_relationship(id) ? deleted_->types.at(id >> graph::kSlotBits) : graph::kNoToken;
}

Error ended_for_memory() {
  return {
      ErrorCode::kOutOfMemory,
      "This member is beyond its memory limit (memory_limit_mb) and no other transaction held more, or the disk for "
      "temporary files is nearly full. If that happens again, provide more memory or disk space.",
      ErrorDetail::kInterrupted};
}

void throw_error(ErrorCode code, std::string message) { throw QueryError{code, std::move(message), std::nullopt}; }

void throw_error(const Error& error) { throw QueryError::of(error); }

void throw_type(std::string_view expected, const graph::Value& actual) {
  throw_error(
      {ErrorCode::kType,
       "Type mismatch: expected " + std::string(expected) + " but was " + std::string(graph::type_name(actual.type())),
       ErrorDetail::kTypeMismatch});
}

}  // namespace graft::cypher
