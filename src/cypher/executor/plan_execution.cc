#include "cypher/executor/plan_execution.h"

#include <set>

#include "base/check.h"
#include "cypher/executor/executor.h"
#include "cypher/executor/filtered_search.h"
#include "cypher/executor/operators.h"
#include "cypher/executor/path_shortcut_runner.h"
#include "cypher/functions/foreign_entities.h"
#include "cypher/functions/made_entities.h"
#include "cypher/plan/describe.h"
#include "cypher/plan/failure.h"
#include "cypher/plan/plan_slots.h"
#include "cypher/runtime/internal_error.h"
#include "env/crash/running_statement.h"
#include "env/fiber.h"
#include "env/memory_shortage.h"

namespace graft::cypher {

using graph::Value;

namespace {

// The work of a plan that is not shown counts for the operator that runs the plan.
class SubqueryWork {
 public:
  explicit SubqueryWork(Executor& executor) : executor_(executor) { mark_shown(executor.plan().root); }

  void add(const PlanNode& node, OperatorCounters* sum) {
    if (const Expr* recheck = recheck_of(node)) return add_tree(recheck->plan, sum);  // its children are a filter's
    each_expression(node, [&](const Expr* e) { add(e, sum); });
  }

 private:
  void mark_shown(const PlanNode* top) {
    for (const PlanNode* n = top; n != nullptr && counted_.insert(n).second; n = n->left) {
      for (const PlanNode* subquery : shown_subqueries(*n)) mark_shown(subquery);
      mark_shown(n->right);
    }
  }
  void add(const Expr* e, OperatorCounters* sum) {
    if (e == nullptr) return;
    add_tree(e->plan, sum);
    for (const Expr* child : e->children) add(child, sum);
  }
  void add_tree(const PlanNode* top, OperatorCounters* sum) {
    for (const PlanNode* n = top; n != nullptr && counted_.insert(n).second; n = n->left) {
      sum->add_work(executor_.counters(*n));
      add(*n, sum);
      add_tree(n->right, sum);
    }
  }

  Executor& executor_;
  std::set<const PlanNode*> counted_;
};

class PlanExecution final : public Execution {
 public:
  PlanExecution(std::shared_ptr<const Plan> plan, std::string_view text, QueryMode mode, const graph::GraphView& view,
                graph::GraphMutations* transaction, ExecutionOptions options, PlanReview review)
      : plan_(plan),
        user_(options.procedure_context.user),
        client_(options.client),
        database_(options.database),
        identity_{text, options.fingerprint, user_, client_, database_},
        explain_(mode == QueryMode::kExplain),
        review_(std::move(review)),
        executor_(std::move(plan), mode, &view, transaction, std::move(options)) {
    find_columns();
    if (QueryContext& context = executor_.context();
        context.options().other_graphs && !context.options().moment.empty())
      made_entities_of(context).own_moment = context.options().moment;
    executor_.limit_work(review_.work_limit, [this] { return review_plan(); });
  }

  ~PlanExecution() override { destroying_.emplace(identity_); }

  Result<RowBatch> next(size_t max_rows, bool* done) override {
    const env::RunningStatement running(identity_);
    const env::Processors::Occupied occupied(executor_.context().options().processors);
    const QueryContext::Stretch stretch(executor_.context());
    return run(max_rows, done);
  }

  Status run_within(const std::function<Status()>& work) override {
    const env::RunningStatement running(identity_);
    QueryContext& context = executor_.context();
    const QueryContext::Stretch stretch(context);
    const size_t before = context.memory().heap_held();
    Status status = guarded(work);
    if (status.ok()) status = check_foreign_pins(context);
    if (const size_t now = context.memory().heap_held(); now > before) context.memory().hand_over(now - before);
    return status;
  }

  std::optional<ErrorCode> failure_cause() const override { return failure_cause_; }
  void cancel(ErrorCode why) override { executor_.context().request_cancel(why); }
  uint64_t memory_bytes() const override { return const_cast<Executor&>(executor_).context().memory().with_changes(); }

  const graph::GraphView* view() const override { return const_cast<Executor&>(executor_).context().ground().view; }
  std::unique_ptr<BatchTransaction> batch_to_commit() override { return executor_.batches().take(); }
  Status repeat_batch(graph::GraphMutations& transaction) override {
    return run_within([&] {
      executor_.batches().repeat(transaction);
      return Status();
    });
  }
  void batch_committed(BatchOutcome outcome) override { executor_.batches().committed(std::move(outcome)); }

  PlanDescription profile() const override {
    auto& executor = const_cast<Executor&>(executor_);  // counters are only read
    const bool restricted = executor.context().view().access() != nullptr;
    SubqueryWork subqueries(executor);
    int64_t next_id = 2 * static_cast<int64_t>(executor.plan().node_count);  // behind those of groups of subqueries
    return describe_plan(executor.plan(), !restricted, [&](const PlanNode& node, PlanDescription* description) {
      if (&node == executor.plan().root && review_.corrected) {
        description->arguments.emplace_back(kCorrectedArgument, Value::boolean(true));
        if (abandoned_work_ > 0)
          description->arguments.emplace_back("AbandonedDbHits", Value::integer(abandoned_work_));
      }
      const GraphPart* const part = node.op == PlanOp::kUse ? node.as<PlanGraphPart>().part : nullptr;
      const uint64_t hidden_hits =
          part == nullptr ? 0 : describe_part(executor.context(), *part, &next_id, description);
      if (!executor.profiling()) return;
      OperatorCounters counters = executor.counters(node);
      counters.hits += hidden_hits;
      subqueries.add(node, &counters);
      description->arguments.emplace_back("Rows", Value::integer(static_cast<int64_t>(counters.rows)));
      description->arguments.emplace_back("DbHits", Value::integer(static_cast<int64_t>(counters.hits)));
      description->arguments.emplace_back("Time", Value::integer(counters.time.count()));
      const auto add_if_any = [&](const char* name, int64_t number) {
        if (number > 0) description->arguments.emplace_back(name, Value::integer(number));
      };
      if (&node == executor.plan().root) {  // a statement never gives back what it has reserved, so this is its peak
        const uint64_t peak = std::max<uint64_t>(memory_bytes(), executor.context().memory().used());
        description->arguments.emplace_back("GlobalMemory", Value::integer(static_cast<int64_t>(peak)));
      }
      add_if_any("SpilledBytes", static_cast<int64_t>(counters.spilled_bytes));
      describe_path_mechanisms(counters, description);
      describe_search_outcome(counters, description);
      if (restricted) return;  // pages hold hidden data too
      add_if_any("PageCacheMisses", counters.disk.page_faults);
      add_if_any("DiskWaitTime", counters.disk.wait.count());
      add_if_any("WrittenBytes", counters.disk.written_bytes);
    });
  }

 private:
  // Not a QueryError, so that no operator or expression catches it.
  struct StartOver {
    std::shared_ptr<const Plan> plan;
  };

  void find_columns() {
    if (executor_.plan().root->op == PlanOp::kProduceResults)
      columns_ = &executor_.plan().root->as<PlanResults>().columns;
  }

  uint64_t review_plan() {
    PlanReview::Verdict verdict = review_.review(executor_.context(), executor_.work(), !has_answered_);
    review_.corrected |= verdict.corrected;
    if (verdict.start_over != nullptr) throw StartOver{std::move(verdict.start_over)};
    return verdict.work_limit;
  }

  RowBatch rows_of_best_plan(size_t max_rows, bool* done) {
    try {
      RowBatch out = rows(max_rows, done);
      has_answered_ = true;
      return out;
    } catch (StartOver& again) {
      abandoned_work_ = static_cast<int64_t>(executor_.work());
      batch_ = nullptr;
      executor_.start_over(std::move(again.plan));
    }
    find_columns();
    return rows(max_rows, done);
  }

  Result<RowBatch> run(size_t max_rows, bool* done) {
    if (executor_.context().options().batches == nullptr || explain_) return guarded_rows(max_rows, done);
    // Runs on a stack of its own, so that it can be suspended in the middle of a plan while a batch is committed.
    wanted_ = max_rows;
    if (fiber_ == nullptr) {
      executor_.batches().on_commit([this] { fiber_->suspend(); });
      fiber_ = std::make_unique<env::Fiber>([this](env::Fiber& fiber) { run_on_fiber(fiber); });
    }
    fiber_->resume();
    *done = false;
    if (executor_.batches().wants_commit()) return RowBatch{columns_ == nullptr ? 0 : columns_->size(), {}, 0};
    *done = fiber_done_;
    return std::exchange(fiber_result_, RowBatch{});
  }

  Result<RowBatch> guarded_rows(size_t max_rows, bool* done) {
    return guarded([&]() -> Result<RowBatch> {
      RowBatch out = rows_of_best_plan(max_rows, done);
      executor_.hold_reads();
      return out;
    });
  }

  // Building an error may fail for lack of memory too, and no exception may leave the fiber.
  template <class Work>
  auto guarded(const Work& work) -> decltype(work()) {
    try {
      return result_or_error(work);
    } catch (const std::bad_alloc&) {
      failure_cause_.reset();
      return Error{ErrorCode::kOutOfMemory, "Out of memory"};  // short enough to need no allocation
    }
  }

  template <class Work>
  auto result_or_error(const Work& work) -> decltype(work()) {
    try {
      return env::expendable(work, []() -> decltype(work()) {
        return Error{ErrorCode::kOutOfMemory, "The server does not have enough memory for this query"};
      });
    } catch (const QueryError& e) {
      failure_cause_ = e.cause;
      Error error = e.error();
      const bool is_timeout = e.code == ErrorCode::kTimeout || e.code == executor_.context().options().timeout_code;
      if (is_timeout && executor_.long_listings() > 0) error.message += kTooManyPathsAdvice;
      return error;
    } catch (const std::bad_alloc&) {
      throw;  // not a bug
    } catch (const std::exception& e) {
      return internal_error(e);
    }
  }

  void run_on_fiber(env::Fiber& fiber) {
    while (true) {
      fiber_result_ = guarded_rows(wanted_, &fiber_done_);
      if (fiber_done_ || !fiber_result_.ok()) return;
      fiber.suspend();
    }
  }

  void precheck_new_rules() {
    graph::GraphMutations* const transaction = executor_.context().transaction();
    if (transaction == nullptr) return;
    try {
      unwrap(transaction->precheck_new_rules());
    } catch (QueryError& error) {
      if (error.code == ErrorCode::kQueryMemory)
        error.message =
            "Checking the new constraint beside other changes needs too much memory. Create it in a transaction of its "
            "own.";
      throw;
    }
  }

  RowBatch rows(size_t max_rows, bool* done) {
    executor_.context().check();
    RowBatch out;
    out.columns = columns_ == nullptr ? 0 : columns_->size();
    *done = explain_;  // EXPLAIN shows the plan and runs nothing
    if (explain_) return out;
    GRAFT_CHECK(!ended_);  // no next() after *done
    size_t wanted = std::max<size_t>(max_rows, 1);
    size_t bytes = 0;  // of long values
    while (out.rows() < wanted && bytes < kMaxBytes) {
      if (batch_ == nullptr) {
        batch_ = executor_.root().pull();
        position_ = 0;
        if (batch_ == nullptr) {
          executor_.batches().settle();
          precheck_new_rules();
          *done = ended_ = true;
          return out;
        }
      }
      take(wanted - out.rows(), &out, &bytes);
      out.made_entities = executor_.context().made_entities().get();
    }
    return out;
  }

  // Returns fewer rows than wanted if their values are long, so that a caller that sends them on holds no more at once.
  static constexpr size_t kMaxBytes = size_t{1} << 20;

  void take(size_t wanted, RowBatch* out, size_t* bytes) {
    auto rows = batch_->rows();
    const auto end = position_ + static_cast<uint32_t>(std::min<size_t>(wanted, rows.size() - position_));
    if (columns_ != nullptr && !columns_->empty()) {
      out->values.reserve(out->values.size() + (end - position_) * columns_->size());
      for (; position_ < end && *bytes < kMaxBytes; ++position_) {
        for (const auto& column : *columns_) {
          out->values.push_back(batch_->column(column.second).get(rows[position_]));
          const Value& value = out->values.back();
          // A range is built within the statement's limits.
          if (value.type() == graph::ValueType::kList && value.as_range() != nullptr) value.items();
          *bytes += value.heap_bytes();
        }
      }
    } else {
      position_ = end;
    }
    if (position_ == rows.size()) batch_ = nullptr;
  }

  // These precede the executor, so that a crash in the destruction of operators and values is attributed too.
  const std::shared_ptr<const Plan> plan_;  // owns the text
  const std::string user_, client_, database_;
  const env::StatementIdentity identity_;
  std::optional<env::RunningStatement> destroying_;

  bool explain_;
  PlanReview review_;
  Executor executor_;
  const std::vector<std::pair<std::string, Slot>>* columns_ = nullptr;  // null: no rows are returned
  Batch* batch_ = nullptr;
  uint32_t position_ = 0;
  bool has_answered_ = false, ended_ = false;
  int64_t abandoned_work_ = 0;
  std::optional<ErrorCode> failure_cause_;

  size_t wanted_ = 0;
  bool fiber_done_ = false;
  Result<RowBatch> fiber_result_ = RowBatch{};
  std::unique_ptr<env::Fiber> fiber_;  // last: unwound before what runs on it
};

}  // namespace

std::unique_ptr<Execution> start_execution(std::shared_ptr<const Plan> plan, std::string_view text, QueryMode mode,
                                           const graph::GraphView& view, graph::GraphMutations* transaction,
                                           ExecutionOptions options, PlanReview review) {
  return std::make_unique<PlanExecution>(std::move(plan), text, mode, view, transaction, std::move(options),
                                         std::move(review));
}

}  // namespace graft::cypher
