#include "cypher/executor/aggregate/node_counts.h"

#include <algorithm>

namespace graft::cypher {

using graph::NodeId;

namespace {

// Clearing this many bytes of an array costs about as much as one insertion into a hash table.
constexpr uint64_t kArrayBytesPerNode = 256;
constexpr size_t kMaxHashedCounts = size_t{1} << 20;
constexpr uint64_t kMostMarkedGaps = 1024;

}  // namespace

uint32_t NodeMarks::Reader::counted(NodeId node, uint32_t otherwise) const {
  const auto found = counts_->find(node);
  return found == counts_->end() ? otherwise : found->second;
}

void NodeMarks::clear() {
  for (const NodeId node : nodes_) {
    if (node / 64 < bits_.size()) bits_[node / 64] = 0;
    else if (uint64_t* word = word_of(node)) *word = 0;
  }
  if (!counts_.empty()) counts_.clear();
  nodes_.clear();
}

uint64_t* NodeMarks::word_of(NodeId node) {
  const uint64_t gaps = node / graph::kIdGap, at = node % graph::kIdGap / 64;
  if (gaps > after_gaps_.size()) return nullptr;
  std::vector<uint64_t>& bits = gaps == 0 ? bits_ : after_gaps_[gaps - 1];
  return at < bits.size() ? &bits[at] : nullptr;
}

uint32_t NodeMarks::count_rare(NodeId node) const {
  const uint64_t* word = const_cast<NodeMarks*>(this)->word_of(node);
  if (word != nullptr && (*word >> node % 64 & 1) == 0) return 0;
  const uint32_t marked = word != nullptr ? 1 : 0;
  return counts_.empty() ? marked : reader().counted(node, marked);
}

void NodeMarks::add_rare(NodeId node) {
  if (uint64_t* word = word_of(node)) {
    if ((*word >> node % 64 & 1) != 0) return static_cast<void>(++counts_.try_emplace(node, 1).first->second);
    *word |= uint64_t{1} << node % 64;
    return nodes_.push_back(node);
  }
  if (++counts_[node] == 1) nodes_.push_back(node);
  if (++beyond_ * kArrayBytesPerNode > node % graph::kIdGap / 4 && node / graph::kIdGap <= kMostMarkedGaps) grow(node);
}

void NodeMarks::grow(NodeId node) {
  const uint64_t gaps = node / graph::kIdGap;
  if (gaps > after_gaps_.size()) after_gaps_.resize(gaps);
  std::vector<uint64_t>& bits = gaps == 0 ? bits_ : after_gaps_[gaps - 1];
  bits.resize(std::clamp(2 * bits.size(), node % graph::kIdGap / 64 + 1, graph::kIdGap / 64));
  absl::erase_if(counts_, [&](const auto& entry) {
    uint64_t* word = word_of(entry.first);
    if (word == nullptr) return false;
    *word |= uint64_t{1} << entry.first % 64;
    return entry.second == 1;
  });
}

void NodeCounts::start(const Options& options) {
  options_ = options;
  asked_ = size_ = 0;
  array_ = nullptr;
  elsewhere_.clear();
}

uint64_t NodeCounts::find_large(NodeId node) const {
  if (node == graph::kNoId) return 0;
  if (const uint64_t at = cell_of(node); at != graph::kNoId) {
    if (const uint8_t cell = small_[at].load(std::memory_order_relaxed); cell != kLarge) return uint64_t{cell} - 1;
    if (const uint32_t cell = array_->large[at].load(std::memory_order_relaxed); cell != kElsewhere)
      return uint64_t{cell} - 1;
  }
  const auto found = elsewhere_.find(node);
  return found == elsewhere_.end() ? kUnknown : found->second;
}

void NodeCounts::expect(size_t nodes) {
  asked_ += nodes;
  if (elsewhere_.size() >= kMaxHashedCounts) elsewhere_.clear();
  const uint64_t cells = options_.ids.size();
  if (array_ != nullptr || cells == 0 || asked_ * kArrayBytesPerNode < cells * kBytesPerId) return;
  const auto make = [this] { return std::make_shared<Cells>(options_.ids); };
  array_ = options_.shared == nullptr ? make() : options_.shared->get<Cells>(options_.owner, make);
  small_ = array_->small.data();
  size_ = array_->ids.prefix();
  for (const auto& [node, count] : std::exchange(elsewhere_, {})) put(node, count);
}

void NodeCounts::put_large(NodeId node, uint64_t count) {
  const uint64_t at = cell_of(node);
  const bool fits = at != graph::kNoId && count < kElsewhere - 1;
  if (fits && count < kLarge - 1) return small_[at].store(static_cast<uint8_t>(count + 1), std::memory_order_relaxed);
  if (at != graph::kNoId) {
    array_->large[at].store(fits ? static_cast<uint32_t>(count) + 1 : kElsewhere, std::memory_order_relaxed);
    small_[at].store(kLarge, std::memory_order_relaxed);
  }
  if (!fits) elsewhere_[node] = count;
}

// The first loop does not branch on the loaded counts, so that its cache misses overlap.
bool NodeCounts::find_known(std::span<const NodeId> nodes, uint64_t* out) {
  expect(nodes.size());
  const std::atomic<uint8_t>* const cells = small_;
  const uint64_t size = size_;
  for (size_t i = 0; i < nodes.size(); ++i)
    out[i] = uint64_t{nodes[i] < size ? cells[nodes[i]].load(std::memory_order_relaxed) : kLarge} - 1;
  places_.resize(nodes.size());
  size_t unknown = 0;
  for (uint32_t i = 0; i < nodes.size(); ++i) {
    if (out[i] == kLarge - 1) [[unlikely]]
      out[i] = find_large(nodes[i]);
    places_[unknown] = i;
    unknown += out[i] == kUnknown ? 1 : 0;
  }
  places_.resize(unknown);
  if (unknown == 0) return false;
  unknown_.clear();
  for (const uint32_t place : places_) unknown_.add(nodes[place]);
  return true;
}

}  // namespace graft::cypher
