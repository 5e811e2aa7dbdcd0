#pragma once

// Counts by node. Ids come in blocks, so the counts are kept in arrays by id, but only once enough nodes have been
// seen: a query over few nodes does not pay for the size of the graph.

#include <absl/container/flat_hash_map.h>

#include <atomic>
#include <memory>
#include <span>
#include <vector>

#include "cypher/executor/parallel/morsels.h"
#include "graph/read/dense_ids.h"

namespace graft::cypher {

// A multiset of nodes, such as the entries of one adjacency list.
class NodeMarks {
 public:
  void clear();
  void add(graph::NodeId node) {
    if (node / 64 >= bits_.size() || (bits_[node / 64] >> node % 64 & 1) != 0) return add_rare(node);
    bits_[node / 64] |= uint64_t{1} << node % 64;
    nodes_.push_back(node);
  }
  uint32_t count(graph::NodeId node) const { return reader().count(node); }
  const std::vector<graph::NodeId>& nodes() const { return nodes_; }  // without duplicates

  // A view for tight loops, valid until the marks change.
  class Reader {
   public:
    [[gnu::always_inline]] uint32_t count(graph::NodeId node) const {
      if (node / 64 >= words_) [[unlikely]]
        return counts_->empty() && marks_->after_gaps_.empty() ? 0 : marks_->count_rare(node);
      if ((bits_[node / 64] >> node % 64 & 1) == 0) return 0;
      return counts_->empty() ? 1 : counted(node, 1);
    }

   private:
    friend class NodeMarks;
    uint32_t counted(graph::NodeId node, uint32_t otherwise) const;
    const NodeMarks* marks_ = nullptr;
    const uint64_t* bits_ = nullptr;
    size_t words_ = 0;
    const absl::flat_hash_map<graph::NodeId, uint32_t>* counts_ = nullptr;
  };
  Reader reader() const {
    Reader out;
    out.marks_ = this;
    out.bits_ = bits_.data();
    out.words_ = bits_.size();
    out.counts_ = &counts_;
    return out;
  }

 private:
  void add_rare(graph::NodeId node);
  uint32_t count_rare(graph::NodeId node) const;
  uint64_t* word_of(graph::NodeId node);  // null: no bitmap reaches the node
  void grow(graph::NodeId node);

  size_t beyond_ = 0;  // nodes of all lists that the bitmap did not reach
  std::vector<uint64_t> bits_;
  // Bitmap i begins at the id (i + 1) * kIdGap, so the ids that a recovery has skipped take no memory.
  std::vector<std::vector<uint64_t>> after_gaps_;
  absl::flat_hash_map<graph::NodeId, uint32_t> counts_;  // only for nodes that repeat or lie beyond the bitmap
  std::vector<graph::NodeId> nodes_;
};

// Remembers a count for each node, which depends only on the graph.
class NodeCounts {
 public:
  static constexpr uint64_t kUnknown = ~uint64_t{0};
  static constexpr uint64_t kBytesPerId = 5;

  struct Options {
    graph::DenseIds ids = graph::DenseIds();  // the nodes that the array covers; none: use no array
    // The threads of a pipeline fill one array together. Racing threads write the same number.
    SharedStates* shared = nullptr;
    const void* owner = nullptr;
  };
  void start(const Options& options);  // discards all counts

  // Returns the node's count, or kUnknown. The count of kNoId is 0.
  uint64_t find(graph::NodeId node) const {
    const uint8_t cell = node < size_ ? small_[node].load(std::memory_order_relaxed) : kLarge;
    return cell != kLarge ? uint64_t{cell} - 1 : find_large(node);
  }
  // Announces `nodes` calls of put(). May discard cached counts.
  void expect(size_t nodes);
  void put(graph::NodeId node, uint64_t count) {
    if (node >= size_ || count >= kLarge - 1) return put_large(node, count);
    small_[node].store(static_cast<uint8_t>(count + 1), std::memory_order_relaxed);
  }
  // Whether lookups are so frequent that counting for all nodes, in id order, is cheaper.
  bool is_crowded() const { return array_ != nullptr && asked_ * 8 >= array_->ids.size(); }

  // Sets out[i] to the count of nodes[i]. `count` receives the distinct uncached nodes, and must put() their counts.
  template <class Count>
  void look_up(std::span<const graph::NodeId> nodes, uint64_t* out, const Count& count) {
    if (!find_known(nodes, out)) return;
    count(std::span<const graph::NodeId>(unknown_.nodes()));
    for (const uint32_t place : places_) out[place] = find(nodes[place]);
  }

 private:
  // A cell holds a count plus 1, or 0 if it is unknown, or its greatest value if the count does not fit. Most counts
  // are small, and an array of bytes stays in the processor's cache.
  struct Cells {
    explicit Cells(graph::DenseIds covered) : ids(std::move(covered)), small(ids.size()), large(ids.size()) {}
    graph::DenseIds ids;
    std::vector<std::atomic<uint8_t>> small;
    std::vector<std::atomic<uint32_t>> large;
  };
  static constexpr uint8_t kLarge = 0xff;
  static constexpr uint32_t kElsewhere = ~uint32_t{0};

  uint64_t cell_of(graph::NodeId node) const {
    return array_ == nullptr ? graph::kNoId : array_->ids.position_of(node);
  }
  uint64_t find_large(graph::NodeId node) const;
  void put_large(graph::NodeId node, uint64_t count);
  bool find_known(std::span<const graph::NodeId> nodes, uint64_t* out);  // true: some are unknown

  Options options_;
  uint64_t asked_ = 0;
  std::shared_ptr<Cells> array_;
  std::atomic<uint8_t>* small_ = nullptr;
  uint64_t size_ = 0;                                       // the ids below this one are the numbers of their cells
  absl::flat_hash_map<graph::NodeId, uint64_t> elsewhere_;  // counts for nodes beyond the array, and large counts
  NodeMarks unknown_;
  std::vector<uint32_t> places_;
};

}  // namespace graft::cypher
