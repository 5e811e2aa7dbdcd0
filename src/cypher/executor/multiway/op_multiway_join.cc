// The worst-case-optimal (multiway) join, shown as Walk: see plan/multiway_join.h.

#include <algorithm>
#include <array>
#include <tuple>

#include "base/check.h"
#include "cypher/executor/executor.h"
#include "cypher/executor/multiway/multiway_level.h"
#include "cypher/executor/operators.h"
#include "cypher/plan/slots_of.h"

namespace graft::cypher {

namespace {

class MultiwayJoin final : public Operator {
 public:
  MultiwayJoin(Executor& executor, const PlanNode& plan)
      : Operator(executor, plan), join_(plan.as<PlanMultiwayJoin>()), out_(make_batch()) {
    GRAFT_CHECK(join_.branches.size() == join_.steps.size() + 1);
    bindings_.nodes.assign(executor.slot_count(), graph::kNoId);
    bindings_.relationships.assign(executor.slot_count(), graph::kNoId);
    bindings_.walked.resize(static_cast<size_t>(join_.edge_count));
    for (const MultiwayStep& step : join_.steps)
      levels_.push_back(std::make_unique<MultiwayLevel>(executor, step, &work_));
    for (const auto& list : join_.branches) {
      branches_.emplace_back();
      for (const CountedBranch& branch : list)
        branches_.back().push_back(std::make_unique<BranchRoot>(executor, branch, &work_));
    }
    weights_.resize(levels_.size() + 1);
    find_slots();
    only_weighs_ = levels_.empty() && join_.weight != kNoSlot &&
                   std::ranges::all_of(branches_[0], [](const auto& branch) { return branch->depends_on_one_node(); });
    find_onward_edge();
  }

 private:
  static constexpr uint32_t kRowsPerPrefetch = 8;
  struct Shown {
    Slot slot;
    bool node;
    std::vector<uint64_t>* ids;
  };

  // Finds the slots copied from the input, the steps' output slots, and the step from which nothing more is output.
  void find_slots() {
    SlotSet own;
    if (join_.weight != kNoSlot) own.insert(join_.weight);
    for (size_t i = 0; i < join_.steps.size(); ++i) {
      own.insert(join_.steps[i].node);
      show(join_.steps[i].node, true, i + 1);
      for (const MultiwayEdge& e : join_.steps[i].edges) {
        if (e.relationship == kNoSlot) continue;
        own.insert(e.relationship);
        show(e.relationship, false, i + 1);
      }
    }
    if (join_.weight == kNoSlot) shown_depth_ = levels_.size();
    for (Slot slot : plan_node_.available) {
      if (!own.contains(slot)) keep_.push_back(slot);
    }
    for (const MultiwayStep& step : join_.steps) add_base(step, own);
    for (const auto& list : join_.branches) {
      for (const CountedBranch& branch : list) add_base(branch.step, own);
    }
  }

  void show(Slot slot, bool node, size_t depth) {
    if (std::find(plan_node_.available.begin(), plan_node_.available.end(), slot) == plan_node_.available.end()) return;
    shown_.push_back({slot, node, nullptr});
    shown_depth_ = depth;
  }

  void add_base(const MultiwayStep& step, const SlotSet& own) {
    const auto add = [&](Slot slot) {
      if (!own.contains(slot)) base_.insert(slot);
    };
    for (const MultiwayEdge& e : step.edges) add(e.from);
    for (const MultiwayEdge& e : step.tests) add(e.from);
    for (Slot slot : step.differs) add(slot);
  }

  void start() override {
    left().open(argument());
    in_ = nullptr;
    active_ = ended_ = false;
    repeat_ = 0;
    std::fill(bindings_.walked.begin(), bindings_.walked.end(), Walked());
    look_again();
  }

  // Forgets everything remembered about the graph if the statement has written since, or even created new names.
  void look_again() {
    SharedStates* const shared = argument().morsel == nullptr ? nullptr : argument().morsel->shared;
    const std::pair state(context().graph_generation(), shared);
    if (std::exchange(remembered_for_, state) == state) return;
    for (auto& level : levels_) level->start();
    for (auto& list : branches_) {
      for (auto& branch : list) branch->start(shared);
    }
  }

  // Without steps, the input's rows stay as they are, and get their weights all at once.
  Batch* next_weighed() {
    while (Batch* batch = left().pull()) {
      look_again();
      sources_.assign(batch->rows().begin(), batch->rows().end());
      uint64_t* const weights = batch->column(join_.weight).set_words(Column::Form::kIntegers, batch->size);
      std::fill_n(weights, batch->size, 1);
      for (const auto& branch : branches_[0]) {
        count_totals(*branch, nodes_at(batch->column(branch->hangs_from()), sources_, &from_));
        size_t kept = 0;
        for (size_t i = 0; i < sources_.size(); ++i) {
          const uint32_t row = sources_[kept] = sources_[i];
          weights[row] = checked_product(weights[row], totals_[i]);
          kept += totals_[i] != 0 ? 1 : 0;
        }
        sources_.resize(kept);
      }
      if (sources_.empty()) continue;
      hit(sources_.size());
      if (sources_.size() < batch->count()) batch->select(sources_);
      return batch;
    }
    return nullptr;
  }

  void count_totals(BranchRoot& branch, std::span<const graph::NodeId> from) {
    totals_.resize(from.size());
    branch.totals(from, totals_.data());
  }

  Batch* next() override {
    if (only_weighs_) return next_weighed();
    out_.clear_all();
    sources_.clear();
    for (Shown& s : shown_)
      s.ids = &out_.column(s.slot).set_ids(s.node ? Column::Form::kNodes : Column::Form::kRelationships);
    if (join_.weight != kNoSlot) row_weights_ = &out_.column(join_.weight);
    if (row_weights_ != nullptr) row_weights_->set_words(Column::Form::kIntegers, 0);
    while (sources_.size() < kBatchRows && (repeat_ > 0 || find())) give();
    hit(visible_work(context(), std::exchange(work_, 0)));
    if (sources_.empty()) return nullptr;
    hit(sources_.size());
    out_.append(*in_, sources_, keep_);
    return &out_;
  }

  void give() {
    const auto n = static_cast<uint32_t>(std::min<uint64_t>(repeat_, kBatchRows - sources_.size()));
    sources_.insert(sources_.end(), n, bindings_.row);
    for (const Shown& s : shown_) {
      const auto& bound = s.node ? bindings_.nodes : bindings_.relationships;
      s.ids->insert(s.ids->end(), n, bound[static_cast<size_t>(s.slot)]);
    }
    if (join_.weight != kNoSlot) row_weights_->push_word(row_weight_);
    repeat_ -= n;
  }

  // Finds the next row and how often to return it. False: there is none, or the output must first copy what it needs
  // from the current input batch.
  bool find() {
    while (true) {
      if (!active_ && !next_input()) return false;
      if (shown_depth_ == 0) {
        active_ = false;
        if (found(checked_product(weights_[0], sum(0)))) return true;
        continue;
      }
      const uint64_t times = levels_[depth_]->advance(&bindings_);
      if (times == 0) {
        if (depth_ == 0) active_ = false;
        else --depth_;
        if (executor_.takes_turns()) hit(visible_work(context(), std::exchange(work_, 0)));
        executor_.check_turn();
        continue;
      }
      const uint64_t weight = checked_product(checked_product(weights_[depth_], times), branches_weight(depth_ + 1));
      if (weight == 0) continue;
      weights_[depth_ + 1] = weight;
      if (depth_ + 1 < shown_depth_) {
        open_level(++depth_);
      } else if (found(checked_product(weight, sum(depth_ + 1)))) {
        return true;
      }
    }
  }

  bool found(uint64_t weight) {
    row_weight_ = weight;
    repeat_ = join_.weight == kNoSlot ? weight : std::min<uint64_t>(weight, 1);
    return weight > 0;
  }

  // The next input row for which the branches that need no step all have matches.
  bool next_input() {
    while (!ended_) {
      if (in_ == nullptr || position_ == in_->count()) {
        if (!sources_.empty()) return false;
        in_ = left().pull();
        ended_ = in_ == nullptr;
        position_ = 0;
        if (ended_) return false;
        look_again();
        prepare_branches();
        continue;
      }
      if (position_ % kRowsPerPrefetch == 0) prefetch_onward();
      bindings_.in = in_;
      bindings_.row = in_->rows()[position_++];
      for (Slot slot : base_) bindings_.nodes[static_cast<size_t>(slot)] = in_->column(slot).node(bindings_.row);
      weights_[0] = branches_weight(0);
      if (weights_[0] == 0) continue;
      active_ = true;
      depth_ = 0;
      if (shown_depth_ > 0) open_level(0);
      return true;
    }
    return false;
  }

  // Counts for all rows of the batch at once, but only the first branch: the others may not be needed.
  void prepare_branches() {
    const Slot from = branches_[0].empty() ? kNoSlot : branches_[0][0]->hangs_from();
    if (from != kNoSlot && in_->count() > 1)
      count_totals(*branches_[0][0], nodes_at(in_->column(from), in_->rows(), &from_));
  }

  // The same for all candidates of a step.
  void open_level(size_t depth) {
    MultiwayLevel& level = *levels_[depth];
    level.open(bindings_);
    const auto& branches = branches_[depth + 1];
    if (branches.empty() || branches[0]->hangs_from() != level.node() || level.candidates().size() < 2) return;
    from_.clear();
    for (const MultiwayLevel::Candidate& candidate : level.candidates()) from_.push_back(candidate.node);
    count_totals(*branches[0], from_);
  }

  void find_onward_edge() {
    if (levels_.empty()) return;
    const auto look_at = [this](const MultiwayStep& step) {
      if (step.edges.back().from == join_.steps[0].node) onward_ = &step.edges.back();
    };
    for (const CountedBranch& branch : join_.branches[1]) look_at(branch.step);
    if (levels_.size() > 1) look_at(join_.steps[1]);
  }

  // A node has too few neighbours for their cache misses to overlap, so those of several rows are fetched together.
  void prefetch_onward() {
    const graph::GraphView& view = context().view();
    if (onward_ == nullptr || in_->count() - position_ < 2 || !view.is_version() || view.restriction() != nullptr)
      return;
    const ListReader& edge = levels_[0]->last_edge();
    const auto rows = in_->rows().subspan(position_, std::min(kRowsPerPrefetch, in_->count() - position_));
    std::array<graph::NodeId, graph::GraphView::kPrefetchNodes> nodes{};
    size_t count = 0;
    graph::NeighbourCursor cursor;
    graph::NeighbourRun run;
    for (const graph::NodeId from : nodes_at(in_->column(edge.edge.from), rows, &from_)) {
      if (from == graph::kNoId || !edge.known) continue;
      view.expand(from, edge.edge.direction, edge.ids(), &cursor);
      if (!cursor.next(&run) || run.count > nodes.size() - count) continue;
      for (uint32_t i = 0; i < run.count; ++i) nodes[count++] = run.neighbour(i);
    }
    view.prefetch_adjacency({nodes.data(), count}, onward_->direction);
    std::array<uint64_t, nodes.size()> degrees{};  // tell hubs apart
    view.degrees({nodes.data(), count}, onward_->direction, {}, {degrees.data(), count});
  }

  uint64_t branches_weight(size_t depth) {
    uint64_t out = 1;
    for (auto& branch : branches_[depth]) {
      out = checked_product(out, branch->count(bindings_));
      if (out == 0) break;
    }
    return out;
  }

  // The sum over all candidates of the steps from `depth` on, whose nodes are not in the output.
  uint64_t sum(size_t depth) {
    if (depth == levels_.size()) return 1;
    open_level(depth);
    if (depth + 1 == levels_.size() && branches_[depth + 1].size() == 1 &&
        branches_[depth + 1][0]->sums_over(levels_[depth]->node())) {
      return branches_[depth + 1][0]->sum_over(*levels_[depth], &bindings_);
    }
    uint64_t out = 0;
    while (const uint64_t times = levels_[depth]->advance(&bindings_)) {
      const uint64_t weight = checked_product(times, branches_weight(depth + 1));
      if (weight > 0) out = checked_sum(out, checked_product(weight, sum(depth + 1)));
    }
    return out;
  }

  const PlanMultiwayJoin& join_;
  Batch out_;
  uint64_t work_ = 0;  // of intersections
  std::vector<std::unique_ptr<MultiwayLevel>> levels_;
  std::vector<std::vector<std::unique_ptr<BranchRoot>>> branches_;
  std::vector<Slot> keep_;
  std::vector<Shown> shown_;
  SlotSet base_;
  size_t shown_depth_ = 0;
  bool only_weighs_ = false;
  const MultiwayEdge* onward_ = nullptr;  // one that starts from the node of the first step

  MultiwayBindings bindings_;
  std::vector<uint64_t> weights_;  // of the first i steps
  Batch* in_ = nullptr;
  uint32_t position_ = 0;
  bool active_ = false, ended_ = false;
  size_t depth_ = 0;
  uint64_t repeat_ = 0, row_weight_ = 0;
  std::vector<graph::NodeId> from_;
  std::vector<uint32_t> sources_;
  std::vector<uint64_t> totals_;
  Column* row_weights_ = nullptr;
  std::pair<uint64_t, SharedStates*> remembered_for_;  // begins with the graph's generation
};

}  // namespace

OperatorPtr make_multiway_join(Executor& executor, const PlanNode& plan) {
  return std::make_unique<MultiwayJoin>(executor, plan);
}

}  // namespace graft::cypher
