#include "cypher/executor/executor.h"
#include "cypher/executor/filtered_search.h"
#include "cypher/executor/operators.h"
#include "cypher/executor/procedure_batches.h"
#include "cypher/functions/entities.h"
#include "cypher/functions/foreign_entities.h"
#include "cypher/procedures/registry.h"
#include "cypher/procedures/server_calls.h"

namespace graft::cypher {

using graph::Value;

namespace {

class ProcedureCallOperator final : public Operator {
 public:
  ProcedureCallOperator(Executor& executor, const PlanNode& plan)
      : Operator(executor, plan),
        call_(plan.as<PlanProcedureCall>()),
        out_(make_batch()),
        commits_(commits_batches(executor, plan)) {
    for (const Expr* e : call_.arguments) arguments_.push_back(compile_expression(e));
    std::vector<Slot> own;
    for (const auto& item : call_.yields) own.push_back(item.second);
    keep_ = slots_but(own);
    yielded_.resize(call_.procedure->outputs.size());
    for (const auto& item : call_.yields) yielded_[item.first] = true;
    if (call_.search != nullptr) search_ = std::make_unique<FilteredSearch>(executor, call_);
  }

 private:
  void start() override {
    caller_ = context().options().procedure_context;
    left().open(argument());
    in_ = nullptr;
    rows_ = nullptr;
    growth_.reset();
  }

  Batch* next() override {
    if (call_.is_void) return next_void();
    while (true) {
      if (in_ == nullptr) {
        in_ = left().pull();
        if (commits_) executor_.batches().go_on_outside();  // also if there was no call
        if (in_ == nullptr) return nullptr;
        position_ = 0;
      }
      fill();
      if (out_.size > 0) return &out_;
    }
  }

  Batch* next_void() {
    Batch* batch = left().pull();
    if (commits_) executor_.batches().go_on_outside();
    if (batch == nullptr) return nullptr;
    std::vector<Value> ignored;
    for (uint32_t row : batch->rows()) {
      auto rows = call(*batch, row);
      while (rows != nullptr && rows->next(&ignored)) context().tick();
    }
    return batch;
  }

  void fill() {
    out_.clear_all();
    sources_.clear();
    auto rows = in_->rows();
    uint32_t capacity = growth_.next();
    constexpr size_t kMaxBytes = size_t{8} << 20;
    for (size_t bytes = 0; position_ < rows.size() && sources_.size() < capacity && bytes < kMaxBytes;) {
      if (rows_ == nullptr) rows_ = call(*in_, rows[position_]);
      context().tick();
      if (rows_ == nullptr || !rows_->next(&values_)) {
        rows_ = nullptr;
        ++position_;
        continue;
      }
      GRAFT_CHECK(values_.size() >= call_.procedure->outputs.size());
      auto at = static_cast<uint32_t>(sources_.size());
      for (const auto& [field, slot] : call_.yields) {
        if (!values_[field].fits_word()) bytes += values_[field].heap_bytes();
        out_.column(slot).set(at, values_[field]);
      }
      sources_.push_back(rows[position_]);
    }
    out_.append(*in_, sources_, keep_);
    if (position_ == rows.size()) in_ = nullptr;
  }

  std::unique_ptr<ProcedureRows> call(const Batch& batch, uint32_t row) {
    const ProcedureInfo& procedure = *call_.procedure;
    caller_.rights = context().options().procedure_context.rights;  // each batch has those of its time
    require_executable(procedure, caller_);
    std::vector<Value> values;
    for (const EvaluatorPtr& e : arguments_) values.push_back(e->eval(frame(batch, row)));
    // One call can take as long as thousands of ticks.
    context().check();
    for (const Value& value : values) context().reads(value.heap_bytes());
    hit();
    entities_to_maps(&values);
    refuse_foreign_arguments(context(), values, procedure.name);
    check_options(procedure, values);
    values = check_arguments(procedure, std::move(values));
    const auto batches = procedure.runs_batches ? make_procedure_batches(executor_, commits_) : nullptr;
    caller_.view = &context().view();
    caller_.transaction = context().transaction();
    // Batches have transactions of their own, and their statements are checked one by one.
    const graph::GraphMutations* watched = commits_ ? nullptr : caller_.transaction;
    const graph::WriteCounters before = watched == nullptr ? graph::WriteCounters() : watched->counters();
    auto rows = rows_of(ProcedureCall{caller_, context(), std::move(values), batches.get(), &yielded_});
    if (search_ != nullptr && rows != nullptr)
      rows = search_->run(dynamic_cast<OpenSearch&>(*rows), {&batch, row}, argument());
    if (watched != nullptr) require_declared(watched->counters() - before);
    if (commits_) executor_.batches().go_on_outside();
    return rows;
  }

  std::unique_ptr<ProcedureRows> rows_of(const ProcedureCall& call) {
    const ProcedureInfo& procedure = *call_.procedure;
    if (ServerCalls* server = context().options().server_calls.get()) {
      if (auto rows = server->rows_of(procedure, call)) return rows;
    }
    if (procedure.call) return procedure.call(call);
    throw_error(ErrorCode::kProcedureCallFailed,
                procedure.name +
                    " waits for the cluster, which only a client's statement can do, and only before it commits a "
                    "batch. Call the procedure in a statement of its own.");
  }

  // The statement was admitted and is audited by its declared effects, so nothing else may commit.
  void require_declared(const graph::WriteCounters& written) const {
    const Effects declared = call_.procedure->effects;
    if ((written.contains_system_updates() && !declared.changes_records()) ||
        (written.contains_updates() && !declared.has(Effect::kWritesGraph))) {
      throw_error(ErrorCode::kInternal,
                  "The procedure " + call_.procedure->name + " has changed what it does not declare to change");
    }
  }

  // Where a map is expected, a node or relationship stands for its properties.
  void entities_to_maps(std::vector<Value>* values) {
    const std::vector<ProcedureInput>& inputs = call_.procedure->inputs;
    for (size_t i = 0; i < std::min(values->size(), inputs.size()); ++i) {
      Value& value = (*values)[i];
      const bool entity = value.type() == graph::ValueType::kNode || value.type() == graph::ValueType::kRelationship;
      if (entity && inputs[i].type == "MAP") value = properties_of(context(), value);
    }
  }

  const PlanProcedureCall& call_;
  Batch out_;
  const bool commits_;
  std::vector<Slot> keep_;
  std::vector<bool> yielded_;
  std::vector<EvaluatorPtr> arguments_;
  std::unique_ptr<FilteredSearch> search_;  // null unless this is a SEARCH with a WHERE
  ProcedureContext caller_;
  Batch* in_ = nullptr;
  uint32_t position_ = 0;
  std::unique_ptr<ProcedureRows> rows_;
  std::vector<Value> values_;
  std::vector<uint32_t> sources_;
  BatchGrowth growth_;
};

}  // namespace

OperatorPtr make_procedure_call(Executor& executor, const PlanNode& plan) {
  return std::make_unique<ProcedureCallOperator>(executor, plan);
}

}  // namespace graft::cypher
