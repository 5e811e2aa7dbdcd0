#include "storage/page_difference.h"

#include <algorithm>

#include "base/check.h"
#include "base/work_meter.h"
#include "storage/store_impl.h"

namespace graft::storage {
namespace {

struct Subtree {
  uint64_t slot = 0;
  uint32_t depth = 0;  // the levels of map nodes from `slot` down to the pages
};

// A checkpointed page may be named by its copy in memory in one tree, and by its extent in the other.
bool is_same_subtree(Subtree a, Subtree b) {
  if (a.slot == 0 || b.slot == 0) return a.slot == b.slot;
  return a.depth == b.depth && (a.slot == b.slot || extent_of(a.slot) == b.slot || extent_of(b.slot) == a.slot);
}

// A tree that is less deep than `level` lies wholly below the first child.
Subtree child_subtree(const FileMap& file, Subtree tree, uint32_t level, uint32_t i) {
  if (tree.depth < level) return i == 0 ? tree : Subtree{};
  return {file.child(tree.slot, i), tree.depth - 1};
}

void visit_unshared(const FileMap& file, Subtree a, Subtree b, PageNo first, absl::FunctionRef<void(PageNo)> visit) {
  if (is_same_subtree(a, b)) return;
  const uint32_t level = std::max(a.depth, b.depth);
  WorkMeter::steps(level == 0 ? 1 : kFanout);
  if (level == 0) return visit(first);
  for (uint32_t i = 0; i < kFanout; ++i) {
    visit_unshared(file, child_subtree(file, a, level, i), child_subtree(file, b, level, i),
                   first + (PageNo{i} << ((level - 1) * kFanoutBits)), visit);
  }
}

}  // namespace

void for_each_unshared_page(const TableOfRoot& a, const TableOfRoot& b, absl::FunctionRef<void(PageNo)> visit) {
  const auto tree_of = [](const TableOfRoot& table) {
    const TableRoot* top = StoreImpl::root_of(table.root).find(table.table);
    return top == nullptr ? Subtree{} : Subtree{top->slot, top->depth};
  };
  GRAFT_CHECK(&StoreImpl::file_of(a.root) == &StoreImpl::file_of(b.root));
  visit_unshared(StoreImpl::file_of(a.root), tree_of(a), tree_of(b), 0, visit);
}

}  // namespace graft::storage
