// Scans of statements that are repaired at their commit.

#include <algorithm>
#include <array>

#include "base/work_meter.h"
#include "graph/catalog/catalog_data.h"
#include "graph/read/block_sequence.h"
#include "graph/read/read_set.h"
#include "graph/read/restricted_reads.h"
#include "graph/read/view.h"

namespace graft::graph {
namespace {

// Returns the ids of nodes or of relationships.
class RepairableScan final : public NodeCursor {
 public:
  RepairableScan(const GraphView& view, ReadSet* reads, EntityKind entity, uint32_t token, const GraphView* before)
      : view_(view),
        reads_(reads),
        before_(before),
        nodes_(entity == EntityKind::kNode),
        token_(token),
        blocks_(view, nodes_ ? LocalTable::kLabelBlocks : LocalTable::kTypeBlocks, token,
                nodes_ ? view.meta().next_node_block : view.meta().next_relationship_block) {
    if (reads_ != nullptr) reads_->keep_indexes();  // the repair may use one that this run does not get to
  }

  size_t next(std::span<uint64_t> out) override {
    size_t n = 0;
    while (n < out.size() && (!left_.empty() || open_next_block())) {
      out[n++] = left_.back();
      record(left_.back());
      left_.pop_back();
    }
    return n;
  }

 private:
  bool open_next_block() {
    while (left_.empty()) {
      const uint64_t block = blocks_.next(next_block_);
      if (block == kNoBlock) return false;
      next_block_ = block + 1;
      WorkMeter::steps(kSlotsPerBlock / 64);
      const storage::PageView page = page_of(view_, block);
      const storage::PageView old_page = before_ == nullptr ? storage::PageView() : page_of(*before_, block);
      if (page.data() == old_page.data()) continue;
      LiveBitmap found = members(view_, page);
      if (old_page.data() != nullptr) {
        const LiveBitmap old = members(*before_, old_page);
        for (size_t i = 0; i < std::size(found.words); ++i) found.words[i] &= ~old.words[i];
      }
      for_each_live(found, 0, [&](uint32_t slot) {
        left_.push_back(block << kSlotBits | slot);
        return true;
      });
    }
    std::reverse(left_.begin(), left_.end());
    return true;
  }

  storage::PageView page_of(const GraphView& view, uint64_t block) const {
    const LocalTable table = nodes_ ? LocalTable::kNodes : LocalTable::kRelationships;
    return view.reader().page(table_of(view.meta().generation, table), block);
  }

  // The slots of a block that belong to the scan.
  LiveBitmap members(const GraphView& view, storage::PageView page) const {
    if (page.data() == nullptr) return {};
    if (!nodes_) return reinterpret_cast<const RelationshipBlock*>(page.data())->live;  // a block has one type
    const auto& block = *reinterpret_cast<const NodeBlock*>(page.data());
    const auto has_label = [&](LabelSetId set) {
      return std::ranges::binary_search(view.label_sets().set(set), token_);
    };
    if (token_ == kNoToken) return block.live;
    if (block.mixed == 0) return has_label(block.label_set) ? block.live : LiveBitmap();
    LiveBitmap labelled;
    for_each_live(block.live, 0, [&](uint32_t slot) {
      if (has_label(block.label_sets()[slot])) labelled.set(slot);
      return true;
    });
    return labelled;
  }

  void record(uint64_t id) {
    if (reads_ == nullptr) return;
    reads_->read_entity(id, !nodes_);
    if (nodes_ && token_ != kNoToken) reads_->read_label(id, token_);
  }

  const GraphView& view_;
  ReadSet* const reads_;
  const GraphView* const before_;
  const bool nodes_;
  const uint32_t token_;
  const BlockSequence blocks_;
  uint64_t next_block_ = 0;
  std::vector<uint64_t> left_;  // of the open block, descending
};

class RelationshipsWithEnds final : public RelationshipCursor {
 public:
  RelationshipsWithEnds(const GraphView& view, std::unique_ptr<NodeCursor> ids) : view_(view), ids_(std::move(ids)) {}

  size_t next(std::span<Item> out) override {
    std::array<RelationshipId, kSlotsPerBlock> ids;
    const size_t n = ids_->next(std::span(ids).first(std::min(ids.size(), out.size())));
    for (size_t i = 0; i < n; ++i) {
      const RelationshipRecord record = view_.relationship(ids[i]);
      out[i] = {ids[i], record.start, record.end};
    }
    return n;
  }

 private:
  const GraphView& view_;
  const std::unique_ptr<NodeCursor> ids_;
};

}  // namespace

std::unique_ptr<NodeCursor> GraphView::repairable_node_scan(LabelId label, const GraphView* before) const {
  if (restriction_ != nullptr) return restriction_->visible_nodes(everything().repairable_node_scan(label, before));
  return std::make_unique<RepairableScan>(*this, read_set_.get(), EntityKind::kNode, label, before);
}

std::unique_ptr<RelationshipCursor> GraphView::repairable_relationship_scan(TypeId type,
                                                                            const GraphView* before) const {
  if (restriction_ != nullptr)
    return restriction_->visible_relationships(everything().repairable_relationship_scan(type, before));
  return std::make_unique<RelationshipsWithEnds>(
      *this, std::make_unique<RepairableScan>(*this, read_set_.get(), EntityKind::kRelationship, type, before));
}

}  // namespace graft::graph
