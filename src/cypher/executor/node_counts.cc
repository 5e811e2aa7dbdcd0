#include "cypher/executor/node_counts.h"

#include <algorithm>

namespace graft::cypher {

using graph::NodeId;

namespace {

// Clearing this many bytes of an array costs about as much as one insertion into a hash table.
constexpr uint64_t kArrayBytesPerNode = 256;
constexpr size_t kMaxHashedCounts = size_t{1} << 20;

}  // namespace

uint32_t NodeMarks::Reader::counted(NodeId node, uint32_t otherwise) const {
  const auto found = counts_->find(node);
  return found == counts_->end() ? otherwise : found->second;
}

void NodeMarks::clear() {
  for (const NodeId node : nodes_) {
    if (node / 64 < bits_.size()) bits_[node / 64] = 0;
  }
  if (!counts_.empty()) counts_.clear();
  nodes_.clear();
}

void NodeMarks::add_rare(NodeId node) {
  if (node / 64 < bits_.size()) return static_cast<void>(++counts_.try_emplace(node, 1).first->second);
  if (++counts_[node] == 1) nodes_.push_back(node);
  if (++beyond_ * kArrayBytesPerNode > node / 4) grow(node);
}

void NodeMarks::grow(NodeId node) {
  bits_.resize(std::max(node / 64 + 1, 2 * bits_.size()));
  absl::erase_if(counts_, [&](const auto& entry) {
    if (entry.first / 64 >= bits_.size()) return false;
    bits_[entry.first / 64] |= uint64_t{1} << entry.first % 64;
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
  const uint32_t cell = node < size_ ? array_->large[node].load(std::memory_order_relaxed) : kElsewhere;
  if (cell != kElsewhere) return uint64_t{cell} - 1;
  const auto found = elsewhere_.find(node);
  return found == elsewhere_.end() ? kUnknown : found->second;
}

void NodeCounts::expect(size_t nodes) {
  asked_ += nodes;
  if (elsewhere_.size() >= kMaxHashedCounts) elsewhere_.clear();
  if (size_ == options_.id_limit || asked_ * kArrayBytesPerNode < options_.id_limit * kBytesPerId) return;
  const auto make = [this] { return std::make_shared<Cells>(options_.id_limit); };
  array_ = options_.shared == nullptr ? make() : options_.shared->get<Cells>(options_.owner, make);
  small_ = array_->small.data();
  size_ = array_->small.size();
  for (const auto& [node, count] : std::exchange(elsewhere_, {})) put(node, count);
}

void NodeCounts::put_large(NodeId node, uint64_t count) {
  const bool fits = node < size_ && count < kElsewhere - 1;
  if (node < size_)
    array_->large[node].store(fits ? static_cast<uint32_t>(count) + 1 : kElsewhere, std::memory_order_relaxed);
  if (node < size_) small_[node].store(kLarge, std::memory_order_relaxed);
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
