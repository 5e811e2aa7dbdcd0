#pragma once

// Opens the neighbour lists of many nodes, one after another. A list is three dependent cache misses away, so a few
// dozen are looked up together.

#include <array>
#include <span>

#include "graph/read/view.h"

namespace graft::graph {

class NeighbourBatch {
 public:
  // All arguments must stay valid and unchanged while the lists are opened. `nodes` may have kNoId.
  void start(const GraphView& view, std::span<const NodeId> nodes, Direction direction, std::span<const TypeId> types) {
    view_ = &view;
    nodes_ = nodes;
    direction_ = direction;
    types_ = types;
    first_ = end_ = 0;
  }

  // Works like GraphView::expand for nodes[i], which must not be kNoId. `i` must not decrease from call to call.
  void open(size_t i, NeighbourCursor* cursor) {
    if (i >= end_) look_up_from(i);
    if (view_->direct_) view_->open_section(nodes_[i], direction_, types_, sections_[i - first_], cursor);
    else view_->expand(nodes_[i], direction_, types_, cursor);
  }

  // A quicker way to the list of nodes[i], which may be kNoId. Returns false if the list needs open(), because it is
  // not one piece of the node's own page, or because the view records or restricts its reads.
  bool in_one_piece(size_t i, EntryArrays* list) {
    if (!view_->direct_ || types_.size() != 1 || direction_ == Direction::kBoth) return false;
    if (i >= end_) look_up_from(i);
    const AdjacencySection section = sections_[i - first_];
    const auto* group = reinterpret_cast<const AdjacencyGroup*>(section.begin);
    if (section.begin != section.end && group->spilled()) return false;
    *list = section.begin == section.end ? EntryArrays() : group->entries();
    return true;
  }

 private:
  // Groups are sorted by type, so the cache lines of the later ones need not be read.
  static AdjacencySection group_of(TypeId type, AdjacencySection section) {
    for (const char* at = section.begin; at != section.end;) {
      const auto* group = reinterpret_cast<const AdjacencyGroup*>(at);
      if (group->type >= type) return {at, group->type == type ? at + group->bytes() : at};
      at += group->bytes();
    }
    return {};
  }

  void look_up_from(size_t first) {
    first_ = first;
    end_ = std::min(nodes_.size(), first + sections_.size());
    const auto part = nodes_.subspan(first_, end_ - first_);
    if (view_->open_ != nullptr) return;  // a transaction's pages move while it writes
    if (direction_ != Direction::kOutgoing) view_->find_sections(part, Direction::kIncoming, sections_.data());
    if (direction_ != Direction::kIncoming) view_->find_sections(part, Direction::kOutgoing, sections_.data());
    if (!view_->direct_ || types_.size() != 1) return;
    for (AdjacencySection& section : std::span(sections_).first(part.size())) section = group_of(types_[0], section);
  }

  const GraphView* view_ = nullptr;
  std::span<const NodeId> nodes_;
  Direction direction_ = Direction::kOutgoing;
  std::span<const TypeId> types_;
  size_t first_ = 0, end_ = 0;
  std::array<AdjacencySection, GraphView::kPrefetchNodes> sections_;
};

}  // namespace graft::graph
