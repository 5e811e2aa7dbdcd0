#include "cypher/executor/nested_execution.h"

#include <absl/cleanup/cleanup.h>

#include "cypher/executor/executor.h"
#include "cypher/runtime/quarantine_check.h"

namespace graft::cypher {
namespace {

class NestedExecution final : public NestedStatement {
 public:
  NestedExecution(std::shared_ptr<const Plan> plan, QueryMode mode, LanguageVersion language, QueryContext& context,
                  graph::Map parameters, uint64_t fingerprint)
      : executor_(std::move(plan), context),
        parameters_(std::move(parameters)),
        fingerprint_(fingerprint),
        language_(language),
        nesting_(context.options().nesting + 1),
        ended_(mode == QueryMode::kExplain) {
    if (executor_.plan().root->op != PlanOp::kProduceResults) return;
    for (const auto& [name, slot] : executor_.plan().root->as<PlanResults>().columns) {
      columns_.push_back(name);
      slots_.push_back(slot);
    }
  }

  const std::vector<std::string>& columns() const override { return columns_; }

  bool next(std::vector<graph::Value>* row) override {
    executor_.context().tick();
    while (batch_ == nullptr || position_ == batch_->count() || slots_.empty()) {
      if (ended_) return false;
      pull();
    }
    const uint32_t at = batch_->rows()[position_++];
    row->clear();
    for (const Slot slot : slots_) row->push_back(batch_->column(slot).get(at));
    return true;
  }

 private:
  // The caller goes on between two pulls, with its own parameters.
  void pull() {
    const NestedMark mark(executor_.context().options(), fingerprint_);
    const auto swap = [this] { executor_.context().swap_inputs(&parameters_, &language_, &nesting_); };
    swap();
    const absl::Cleanup back = swap;
    batch_ = executor_.root().pull();
    position_ = 0;
    ended_ = batch_ == nullptr;
  }

  Executor executor_;
  graph::Map parameters_;
  const uint64_t fingerprint_;
  LanguageVersion language_;
  int nesting_;
  bool ended_;
  std::vector<std::string> columns_;
  std::vector<Slot> slots_;
  Batch* batch_ = nullptr;
  uint32_t position_ = 0;
};

}  // namespace

std::unique_ptr<NestedStatement> start_nested_execution(std::shared_ptr<const Plan> plan, QueryMode mode,
                                                        LanguageVersion language, QueryContext& context,
                                                        graph::Map parameters, uint64_t fingerprint) {
  return std::make_unique<NestedExecution>(std::move(plan), mode, language, context, std::move(parameters),
                                           fingerprint);
}

}  // namespace graft::cypher
