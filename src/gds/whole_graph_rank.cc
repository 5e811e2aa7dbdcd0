#include "gds/whole_graph_rank.h"

#include "algorithms/centrality.h"
#include "gds/native_projection.h"
#include "gds/statement_workers.h"

namespace graft::cypher {
namespace {

class WholeGraphRanks final : public ProcedureRows {
 public:
  WholeGraphRanks(std::shared_ptr<const std::vector<uint64_t>> ids, std::vector<double> ranks)
      : ids_(std::move(ids)), ranks_(std::move(ranks)) {}
  bool next(Row* row) override {
    if (at_ == ranks_.size()) return false;
    *row = {graph::Value::node((*ids_)[at_]), graph::Value::floating(ranks_[at_])};
    ++at_;
    return true;
  }

 private:
  const std::shared_ptr<const std::vector<uint64_t>> ids_;
  const std::vector<double> ranks_;
  size_t at_ = 0;
};

}  // namespace

std::unique_ptr<ProcedureRows> page_rank_of_all(QueryContext& query, int64_t iterations) {
  const std::string all(gds::kEverything);
  const gds::Projection projection = gds::project(query, query.view(), {{{all, all}}, {{all, all}}}, nullptr);
  const algorithms::Graph graph = projection.types[0].lists->graph();
  gds::StatementWorkers workers(query, nullptr);
  algorithms::Ranks ranks =
      algorithms::page_rank(workers, graph, algorithms::transposed(graph).graph(),
                            {.rule = algorithms::PageRankOptions::Rule::kProbability, .iterations = iterations});
  return std::make_unique<WholeGraphRanks>(projection.ids, std::move(ranks.scores));
}

}  // namespace graft::cypher
