// A predicate that has moved ahead of a projection has copies of that projection's calls (predicate_pushdown.cc). The
// copies keep their latest results by node, and all look there before they compute. Every call still has its own
// evaluator, so a result that is not found, or that was an error, is computed where it would have been anyway.

#include <algorithm>

#include "cypher/expression/evaluators.h"
#include "cypher/expression/mentions.h"

namespace graft::cypher {

// Keeps only the short results of a few batches, so the memory is small and bounded.
class SharedResults {
 public:
  void keep(uint64_t generation, std::span<const graph::NodeId> nodes, const Column& results) {
    if (!std::ranges::all_of(results.values(), is_short)) return;
    if (std::exchange(generation_, generation) != generation) drop_all();
    if (nodes_.size() > size_t{2} * kMaxBatchRows) drop_oldest();
    latest_ = nodes_.size();
    results_.append_range(results, 0, static_cast<uint32_t>(nodes.size()), static_cast<uint32_t>(latest_));
    nodes_.insert(nodes_.end(), nodes.begin(), nodes.end());
  }

  // Succeeds if the nodes were kept in this order, which filters and expansions preserve. A filter mostly fails to
  // find its nodes, so only_latest spares it a search of more than the last call of keep().
  bool find(uint64_t generation, std::span<const graph::NodeId> nodes, bool only_latest, Column* out) {
    if (generation != generation_) return false;
    places_.resize(nodes.size());
    const size_t begin = only_latest ? latest_ : 0;
    size_t end = nodes_.size();
    for (size_t i = nodes.size(); i-- > 0;) {
      while (end > begin && nodes_[end - 1] != nodes[i]) --end;
      if (end == begin) return false;
      places_[i] = static_cast<uint32_t>(end - 1);
    }
    out->clear();
    out->append(results_, places_, 0);
    finish_rows(nodes.size(), out);
    return true;
  }

 private:
  static bool is_short(const graph::Value& value) {
    return value.fits_word() || (value.depth() == 0 && value.heap_bytes() <= graph::kMaxWordStringBytes);
  }

  void drop_all() {
    nodes_.clear();
    results_.clear();
  }

  // Keeps a whole batch, since a filter may evaluate one in several portions.
  void drop_oldest() {
    const auto dropped = static_cast<uint32_t>(nodes_.size() - kMaxBatchRows);
    Column latest;
    latest.append_range(results_, dropped, kMaxBatchRows, 0);
    results_ = std::move(latest);
    nodes_.erase(nodes_.begin(), nodes_.begin() + dropped);
  }

  uint64_t generation_ = 0;  // of the graph
  std::vector<graph::NodeId> nodes_;
  size_t latest_ = 0;  // where the nodes of the last keep() begin
  Column results_;
  std::vector<uint32_t> places_;
};

namespace {

class SharedCall final : public Evaluator {
 public:
  SharedCall(EvaluatorPtr call, Slot node, bool keeps, std::shared_ptr<SharedResults> results)
      : call_(std::move(call)), node_(node), keeps_(keeps), results_(std::move(results)) {}

  graph::Value eval(const Frame& frame) override { return call_->eval(frame); }

  void eval_rows(const Frame& frame, std::span<const uint32_t> rows, Column* out) override {
    const Column& column = frame.batch->column(node_);
    if (rows.empty() || column.form() != Column::Form::kNodes) return call_->eval_rows(frame, rows, out);
    const std::span<const graph::NodeId> nodes = column.ids_at(rows, &ids_);
    if (results_->find(frame.context.graph_generation(), nodes, keeps_, out)) return;
    call_->eval_rows(frame, rows, out);
    if (keeps_) results_->keep(frame.context.graph_generation(), nodes, *out);
  }

 private:
  EvaluatorPtr call_;
  Slot node_;
  bool keeps_;
  std::shared_ptr<SharedResults> results_;
  std::vector<graph::NodeId> ids_;
};

}  // namespace

EvaluatorPtr Compiler::with_shared_results(const Expr& e, EvaluatorPtr call) {
  SlotSet slots;
  collect_slots(&e, &slots);
  if (!has_row() || context_.options().row_by_row || slots.size() != 1 || is_local(*slots.begin())) return call;
  std::weak_ptr<SharedResults>& known = subqueries_->shared_results[e.shared_with];
  std::shared_ptr<SharedResults> results = known.lock();
  if (results == nullptr) known = results = std::make_shared<SharedResults>();
  return std::make_unique<SharedCall>(std::move(call), *slots.begin(), e.keeps_results, std::move(results));
}

}  // namespace graft::cypher
