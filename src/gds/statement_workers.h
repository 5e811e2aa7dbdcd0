#pragma once

// The threads of a kernel, under the limits of the statement that runs it.

#include <memory>
#include <vector>

#include "algorithms/workers.h"
#include "gds/catalog.h"

namespace graft::cypher::gds {

class StatementWorkers final : public algorithms::Workers {
 public:
  // `job` receives the progress, and may be null. `view` is the graph that the threads read, if any. Only the calling
  // thread may read the view of a transaction.
  StatementWorkers(QueryContext& query, Job* job, const graph::GraphView* view = nullptr);

  const graph::GraphView& view(const algorithms::Chunk& chunk) const {
    return chunk.thread == 0 ? *view_ : *helpers_[chunk.thread].view;
  }
  void progress(double fraction) override {
    if (job_ != nullptr) job_->progress(fraction);
  }

 private:
  struct Helper {
    std::unique_ptr<graph::GraphView> view;
    std::unique_ptr<QueryContext> context;
  };
  void run(env::ParallelLoop loop) override;

  QueryContext& query_;
  Job* const job_;
  const graph::GraphView* const view_;
  const env::Duration begun_;
  std::vector<Helper> helpers_;
};

}  // namespace graft::cypher::gds
