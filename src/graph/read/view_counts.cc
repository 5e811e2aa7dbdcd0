// The counts of entities and of index entries: as they are stored, and as reads of a transaction.

#include "graph/pages/btree.h"
#include "graph/read/open_graph.h"
#include "graph/read/relabelling.h"
#include "graph/read/restricted_reads.h"
#include "graph/read/unrecorded_counts.h"

namespace graft::graph {

uint64_t UnrecordedCounts::counter(LocalTable table, storage::PageNo page_no, uint32_t index) const {
  if (view_.open_ != nullptr) view_.open_->pending->write_counts();
  const storage::PageView page = view_.page(table, page_no);
  return page.data() == nullptr ? 0 : reinterpret_cast<const uint64_t*>(page.data())[index];
}

uint64_t UnrecordedCounts::nodes(LabelId label) const {
  if (label >= kMaxTokens) return 0;
  return counter(LocalTable::kLabelCounts, label / kCountersPerPage, label % kCountersPerPage);
}

uint64_t UnrecordedCounts::relationships(TypeId type) const {
  if (type >= kMaxTokens) return 0;
  return counter(LocalTable::kTypeCounts, type / kCountersPerPage, type % kCountersPerPage);
}

uint64_t UnrecordedCounts::relationships(LabelId label, TypeId type, Direction direction) const {
  if (label >= kMaxTokens || type >= kMaxTokens) return 0;
  if (direction == Direction::kBoth)
    return relationships(label, type, Direction::kOutgoing) + relationships(label, type, Direction::kIncoming);
  return counter(LocalTable::kPairCounts, pair_count_page(label, direction, type), type % kCountersPerPage);
}

uint64_t UnrecordedCounts::entities(EntityKind kind, uint32_t label_or_type) const {
  if (kind == EntityKind::kNode) return label_or_type == kNoToken ? nodes() : nodes(label_or_type);
  return label_or_type == kNoToken ? relationships() : relationships(label_or_type);
}

uint64_t UnrecordedCounts::index_entries(IndexId index) const {
  if (view_.open_ != nullptr) view_.open_->pending->write_index(index);
  return read_tree_header(view_.reader(), index_table(view_.meta().generation, index)).entries;
}

uint64_t UnrecordedCounts::index_distinct(IndexId index) const {
  if (view_.open_ != nullptr) view_.open_->pending->write_index(index);
  return read_tree_header(view_.reader(), index_table(view_.meta().generation, index)).distinct;
}

// A restricted view counts through the unrestricted one, which records those reads.

uint64_t GraphView::node_count() const {
  if (restriction_ != nullptr) return restriction_->node_count();
  record_label_read(kNoToken);
  return UnrecordedCounts(*this).nodes();
}

uint64_t GraphView::node_count(LabelId label) const {
  if (label >= kMaxTokens) return 0;
  if (restriction_ != nullptr) return restriction_->node_count(label);
  record_label_read(label);
  return UnrecordedCounts(*this).nodes(label);
}

uint64_t GraphView::relationship_count() const {
  if (restriction_ != nullptr) return restriction_->relationship_count();
  record_type_read(kNoToken);
  return UnrecordedCounts(*this).relationships();
}

uint64_t GraphView::relationship_count(TypeId type) const {
  if (type >= kMaxTokens) return 0;
  if (restriction_ != nullptr) return restriction_->relationship_count(type);
  record_type_read(type);
  return UnrecordedCounts(*this).relationships(type);
}

uint64_t GraphView::relationship_count(LabelId label, TypeId type, Direction direction) const {
  if (label >= kMaxTokens || type >= kMaxTokens) return 0;
  if (restriction_ != nullptr) return restriction_->relationship_count(label, type, direction);
  record_type_read(type);
  record_label_read(relabelling_of(label));
  return UnrecordedCounts(*this).relationships(label, type, direction);
}

uint64_t GraphView::index_entries(IndexId index) const {
  record_index_read(index);
  return UnrecordedCounts(*this).index_entries(index);
}

uint64_t GraphView::index_distinct(IndexId index) const {
  record_index_read(index);
  return UnrecordedCounts(*this).index_distinct(index);
}

}  // namespace graft::graph
