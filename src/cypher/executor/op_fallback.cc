// Fallback: the rows of a plan that starts from an ordered seek, and if that gives up, the rest from another plan. The
// planner has to guess how soon an index's order leads to matches; this bounds the cost of a wrong guess.

#include <absl/container/flat_hash_set.h>

#include <vector>

#include "cypher/executor/executor.h"
#include "cypher/executor/operators.h"
#include "cypher/executor/parallel/pipeline_reader.h"

namespace graft::cypher {
namespace {

class FallbackOperator final : public Operator {
 public:
  FallbackOperator(Executor& executor, const PlanNode& plan)
      : Operator(executor, plan),
        union_(static_cast<const PlanUnion&>(plan)),
        seek_(*union_.fallback_of),
        out_(make_batch()),
        keep_(slots_but(union_.slots)),
        other_(executor, *plan.right),
        memory_(context()) {}

 private:
  void start() override {
    in_order_ = true;
    returned_.clear();
    memory_.reset();
    left().open(argument());
  }

  Batch* next() override {
    if (in_order_) {
      if (const Batch* batch = left().pull()) {
        const size_t before = returned_.size();
        for (const uint32_t row : batch->rows()) returned_.insert(entity_at(*batch, row));
        memory_.charge((returned_.size() - before) * 2 * sizeof(uint64_t));
        return give(*batch, batch->rows());
      }
      if (!executor_.locals()[seek_.fallback.gave_up].as_boolean()) return nullptr;
      in_order_ = false;
      other_.open(right(), argument());
    }
    while (const Batch* batch = other_.pull()) {
      rows_.clear();
      for (const uint32_t row : batch->rows()) {
        if (returned_.empty() || !returned_.contains(entity_at(*batch, row))) rows_.push_back(row);
      }
      if (!rows_.empty()) return give(*batch, rows_);
    }
    return nullptr;
  }

  uint64_t entity_at(const Batch& batch, uint32_t row) const {
    const Column& column = batch.column(seek_.entity);
    const bool relationships = seek_.op == PlanOp::kRelationshipIndexSeek || seek_.op == PlanOp::kRelationshipByIdSeek;
    return relationships ? column.get(row).as_relationship() : column.node(row);
  }

  Batch* give(const Batch& batch, std::span<const uint32_t> rows) {
    out_.clear_all();
    for (const Slot slot : union_.slots) out_.column(slot).append(batch.column(slot), rows, 0);
    out_.append_repeated(*argument().batch, argument().row, static_cast<uint32_t>(rows.size()), keep_);
    return &out_;
  }

  const PlanUnion& union_;
  const PlanSeek& seek_;
  Batch out_;
  std::vector<Slot> keep_;
  PipelineReader other_;
  MemoryAccount memory_;
  absl::flat_hash_set<uint64_t> returned_;  // entities of the seek, each with all its rows
  std::vector<uint32_t> rows_;
  bool in_order_ = true;
};

}  // namespace

OperatorPtr make_fallback(Executor& executor, const PlanNode& plan) {
  return std::make_unique<FallbackOperator>(executor, plan);
}

}  // namespace graft::cypher
