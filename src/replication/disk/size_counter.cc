#include "replication/disk/size_counter.h"

#include "base/check.h"
#include "storage/sizes.h"

namespace graft::replication {

void SizeCounter::poll(const std::shared_ptr<storage::Store>& store) {
  GRAFT_CHECK(role_.is_current());
  // A checkpoint beside a count may write nodes whose sizes are not known yet. Counting again finds those nodes.
  constexpr int kPollsBetweenCounts = 200;
  if (store_.lock() == store && (next_ || ++polls_ < kPollsBetweenCounts)) return;
  polls_ = 0;
  store_ = store;
  if (!std::exchange(next_, storage::RootNo{0}).has_value()) count_slice();
}

void SizeCounter::count_slice() {
  const std::shared_ptr<storage::Store> store = store_.lock();
  if (store == nullptr) return next_.reset();
  const storage::VersionRef version = store->applied();
  storage::CountBudget budget{.nodes = 64};
  while (next_) {
    const storage::RootNo root = *next_;
    const storage::PageReader pages = version.reader_of(root);
    for (const storage::TableId table : pages.tables()) {
      if (storage::table_size(pages, table, &budget).complete) continue;
      role_.post_after(std::chrono::milliseconds(1), [this] { count_slice(); });
      return;
    }
    next_ = version.root_after(root);
  }
}

}  // namespace graft::replication
