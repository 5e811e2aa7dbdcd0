#include "storage/root_map.h"

#include <algorithm>
#include <atomic>

namespace graft::storage {

struct RootMap::Node {
  static constexpr uint32_t kBits = 5, kLevels = 7;  // enough for every RootNo
  using Ptr = std::shared_ptr<Node>;

  VersionNo owner = 0;
  std::vector<Ptr> children;  // above level 0; ends with the last one that exists
  Root root;                  // at level 0
  mutable std::atomic<bool> summed = false;
  mutable std::atomic<uint64_t> sum_low = 0, sum_high = 0;

  static size_t index(RootNo number, uint32_t level) { return (number >> ((level - 1) * kBits)) & ((1u << kBits) - 1); }
  static RootNo first_below(RootNo first, size_t index, uint32_t level) {
    return first + (static_cast<RootNo>(index) << ((level - 1) * kBits));
  }
  static size_t width(const Node* node) { return node == nullptr ? 0 : node->children.size(); }
  static const Node* child(const Node* node, size_t i) { return i < width(node) ? node->children[i].get() : nullptr; }

  static Node& own(Ptr& node, VersionNo stamp) {
    if (node != nullptr && node->owner == stamp) return *node;
    auto copy = std::make_shared<Node>();
    copy->owner = stamp;
    if (node != nullptr) {
      copy->children = node->children;
      copy->root = node->root;
    }
    node = std::move(copy);
    return *node;
  }

  static void erase(Ptr& node, uint32_t level, RootNo number, VersionNo stamp) {
    if (level != 0) {
      std::vector<Ptr>& children = own(node, stamp).children;
      erase(children[index(number, level)], level - 1, number, stamp);
      while (!children.empty() && children.back() == nullptr) children.pop_back();
      if (!children.empty()) return;
    }
    node = nullptr;
  }

  static bool visit(const Node* node, uint32_t level, RootNo first, RootNo from, const Visit& each) {
    if (node == nullptr) return true;
    if (level == 0) return each(first, node->root);
    for (size_t i = from > first ? index(from, level) : 0; i < width(node); ++i) {
      if (!visit(child(node, i), level - 1, first_below(first, i, level), from, each)) return false;
    }
    return true;
  }

  static void compare(const Node* a, const Node* b, uint32_t level, RootNo first, std::vector<RootNo>* out) {
    if (a == b) return;
    if (level == 0) return out->push_back(first);
    for (size_t i = 0; i < std::max(width(a), width(b)); ++i)
      compare(child(a, i), child(b, i), level - 1, first_below(first, i, level), out);
  }

  // Threads that race here store the same values.
  static Sum128 sum(const Node* node, uint32_t level, RootNo first, const Term& term) {
    if (node == nullptr) return {};
    if (node->summed) return {node->sum_low, node->sum_high};
    Sum128 total = level == 0 ? term(first, node->root) : Sum128{};
    for (size_t i = 0; i < width(node); ++i)
      total += sum(child(node, i), level - 1, first_below(first, i, level), term);
    node->sum_low = total.low;
    node->sum_high = total.high;
    node->summed = true;
    return total;
  }
};

const Root* RootMap::find(RootNo number) const {
  const Node* node = top_.get();
  for (uint32_t level = Node::kLevels; level != 0; --level) node = Node::child(node, Node::index(number, level));
  return node == nullptr ? nullptr : &node->root;
}

Root& RootMap::for_write(RootNo number, VersionNo stamp) {
  Node* node = &Node::own(top_, stamp);
  for (uint32_t level = Node::kLevels; level != 0; --level) {
    const size_t i = Node::index(number, level);
    if (i >= node->children.size()) node->children.resize(i + 1);
    node = &Node::own(node->children[i], stamp);
  }
  return node->root;
}

void RootMap::erase(RootNo number, VersionNo stamp) {
  if (find(number) != nullptr) Node::erase(top_, Node::kLevels, number, stamp);
}

void RootMap::for_each(RootNo from, const Visit& visit) const {
  Node::visit(top_.get(), Node::kLevels, 0, from, visit);
}

std::vector<RootNo> RootMap::differences(const RootMap& other) const {
  std::vector<RootNo> out;
  Node::compare(top_.get(), other.top_.get(), Node::kLevels, 0, &out);
  return out;
}

Sum128 RootMap::sum(const Term& term) const { return Node::sum(top_.get(), Node::kLevels, 0, term); }

}  // namespace graft::storage
