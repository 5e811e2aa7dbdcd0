// Fork and head have a common base, so they share most map nodes and pages. Pages that only the fork has stay; the
// head's pages in their place are retired; base pages that the fork still uses but the head has replaced are copied,
// since they end with the base.

#include "storage/rebase.h"

#include <array>
#include <cstring>
#include <utility>

#include "base/check.h"
#include "storage/store_impl.h"

namespace graft::storage {

class StoreImpl::Rebase {
 public:
  Rebase(Fork& fork, VersionRef head) : fork_(fork), head_(std::move(head)) {}

  void run() {
    Version& version = *fork_.version_;
    GRAFT_CHECK(version.families == fork_.base_.version_->families);  // it has linked nothing
    version.number = fork_.set_.next_number();
    for (PageHeader* page : version.made) page->born = version.number;
    version.retired.clear();
    for (const RetiredTable& table : version.retired_tables) free_own_tree(table.slot, table.depth);
    version.retired_tables.clear();
    for (const GivenUp& tree : std::exchange(version.given_up, {})) {
      if (tree.with_tree) free_own_tree(tree.slot, tree.place.level);
    }
    take_other_roots();
    const Root& theirs = head_.version_->root_of(fork_.root());
    for (const TableRoot& table : fork_.root_->list()) merge_table(table, theirs.find(table.id));
    for (const TableRoot& table : theirs.list()) {
      if (fork_.root_->find(table.id) == nullptr) fork_.retire_tree(table.slot, {table.id, 0, table.depth});
    }
    fork_.base_ = std::move(head_);
  }

 private:
  struct Tree {  // a slot of the head, and the levels of nodes below it
    uint64_t slot = 0;
    uint32_t depth = 0;
  };

  void take_other_roots() {
    Version& version = *fork_.version_;
    std::vector<RootNo> changed = version.others.differences(fork_.base_.version_->others);
    changed.push_back(0);
    std::erase(changed, fork_.root());
    for (const RootNo root : changed) {
      for (const TableRoot& table : version.root_of(root).list()) free_own_tree(table.slot, table.depth);
    }
    Root selected = *fork_.root_;
    version.root = head_.version_->root;
    version.others = head_.version_->others;
    version.families = head_.version_->families;
    fork_.select(fork_.root());
    *fork_.root_ = std::move(selected);
  }

  void merge_table(TableRoot ours, const TableRoot* theirs) {
    const Tree tree = theirs != nullptr ? Tree{theirs->slot, theirs->depth} : Tree{0, ours.depth};
    uint64_t slot = ours.slot;
    for (; ours.depth < tree.depth; ++ours.depth) {
      if (slot == 0) continue;
      std::array<uint64_t, kFanout> children{slot};
      slot = make_node(children);
    }
    slot = merge(slot, {ours.id, 0, ours.depth}, tree);
    const TableRoot* now = fork_.root_->find(ours.id);
    if (now->slot == slot && now->depth == ours.depth) return;
    TableRoot& root = fork_.root_->for_write(ours.id, fork_.version_->number, &fork_.bytes_copied_);
    root.slot = slot;
    root.depth = ours.depth;
  }

  // The fork's new slot where it had `ours` and the head has `theirs`, which is at most as deep.
  uint64_t merge(uint64_t ours, const Place& place, Tree theirs) {
    if (place.level == theirs.depth && (ours == theirs.slot || (theirs.slot != 0 && extent_of(ours) == theirs.slot)))
      return theirs.slot;
    if (ours == 0) {
      retire_all(theirs.slot, {place.table, place.first, theirs.depth});
      return 0;
    }
    return place.level == 0 ? merge_page(ours, place, theirs.slot) : merge_node(ours, place, theirs);
  }

  uint64_t merge_page(uint64_t ours, const Place& place, uint64_t theirs) {
    if (!fork_.owns(ours)) {
      // Both may name one buffer, with different lengths: then it belongs to the head's page too. But another root may
      // have got it since the fork has appended (S3).
      const bool one_buffer = !slot_in_file(ours) && slot_identity(theirs) == slot_identity(ours);
      if (one_buffer && PageHeader::of(ours)->born > fork_.floor_) return ours;
      PageView old = fork_.file_->view(ours);
      PageHeader* page = fork_.make(old.size(), old.size());
      if (!old.empty()) std::memcpy(page->bytes(), old.data(), old.size());
      fork_.bytes_copied_ += old.size();
      ours = heap_slot(page, old.size());
    }
    fork_.retire(theirs, place);
    return ours;
  }

  uint64_t merge_node(uint64_t ours, const Place& place, Tree theirs) {
    bool own = fork_.owns(ours);
    bool level = place.level == theirs.depth;
    const FileMap& file = *fork_.file_;
    std::array<uint64_t, kFanout> merged{};
    bool as_theirs = level && file.resolve(theirs.slot) != nullptr;
    for (uint32_t i = 0; i < kFanout; ++i) {
      Tree below{0, place.level - 1};
      if (level) below.slot = file.child(theirs.slot, i);
      if (!level && i == 0) below = theirs;
      merged[i] = merge(file.child(ours, i), child_of(place, i), below);
      as_theirs = as_theirs && merged[i] == below.slot;
    }
    if (!own && as_theirs) return theirs.slot;
    if (level) fork_.retire(theirs.slot, place);
    if (!own) return make_node(merged);
    // A slot that was empty stays empty, so the node is long enough.
    std::memcpy(SizeCache::reset(PageHeader::of(ours)), merged.data(), slot_length_field(ours));
    return ours;
  }

  uint64_t make_node(const std::array<uint64_t, kFanout>& children) {
    uint64_t slots = kFanout;
    while (slots != 0 && children[slots - 1] == 0) --slots;
    const uint64_t length = node_bytes_for(slots);
    PageHeader* node = fork_.make(length, length + SizeCache::kBytesBehindSlots);
    std::memcpy(SizeCache::reset(node), children.data(), length);
    return heap_slot(node, length);
  }

  // A table that the fork had changed before it dropped it.
  void free_own_tree(uint64_t slot, uint32_t depth) {
    if (!fork_.owns(slot)) return;
    const auto* children = reinterpret_cast<const uint64_t*>(PageHeader::of(slot)->bytes());
    for (uint32_t i = 0; depth != 0 && i < stored_slots(slot); ++i) free_own_tree(children[i], depth - 1);
    fork_.free_own(PageHeader::of(slot));
  }

  void retire_all(uint64_t theirs, const Place& place) {
    if (theirs == 0) return;
    for (uint32_t i = 0; place.level != 0 && i < stored_slots(theirs); ++i)
      retire_all(fork_.file_->child(theirs, i), child_of(place, i));
    fork_.retire(theirs, place);
  }

  Fork& fork_;
  VersionRef head_;
};

void rebase(Fork& fork, VersionRef head) { StoreImpl::rebase(fork, std::move(head)); }

void StoreImpl::rebase(Fork& fork, VersionRef head) { Rebase(fork, std::move(head)).run(); }

}  // namespace graft::storage
