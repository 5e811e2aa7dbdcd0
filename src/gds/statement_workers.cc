#include "gds/statement_workers.h"

#include "env/memory_shortage.h"

namespace graft::cypher::gds {

StatementWorkers::StatementWorkers(QueryContext& query, Job* job, const graph::GraphView* view)
    : Workers(query.options().brief || (view != nullptr && !view->is_version()) ? nullptr : query.options().processors),
      query_(query),
      job_(job),
      view_(view),
      begun_(query.monotonic()),
      helpers_(threads()) {}

// A loop ends early only by an error, which ends the kernel too. So cancelled helpers are not used again.
void StatementWorkers::run(env::ParallelLoop loop) {
  loop.begun = begun_;
  loop.produce = [this, produce = std::move(loop.produce)](size_t thread, size_t item) {
    if (thread == 0) return produce(thread, item);
    const env::Expendable expendable;
    QueryContext& context = *helpers_[thread].context;
    const QueryContext::Stretch stretch(context);
    produce(thread, item);
  };
  loop.prepare = [this](size_t thread) {
    Helper& helper = helpers_[thread];
    if (helper.context != nullptr) return;
    if (view_ != nullptr)
      helper.view = std::make_unique<graph::GraphView>(view_->everything().restricted(view_->access()));
    helper.context = std::make_unique<QueryContext>(query_, helper.view.get());
  };
  loop.poll = [this] { query_.check(); };
  loop.interrupt = [this] {
    for (const Helper& helper : helpers_) {
      if (helper.context != nullptr) helper.context->request_cancel(ErrorCode::kCancelled);
    }
  };
  Workers::run(std::move(loop));
}

}  // namespace graft::cypher::gds
