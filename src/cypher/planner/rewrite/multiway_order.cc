// Which nodes are bound by steps and which are only counted. A node goes into a counted branch when it is never read,
// its connections are known, and the constraints on it can be checked from its parent or, at a branch's root, from
// bound nodes.

#include <algorithm>

#include "cypher/planner/rewrite/multiway_pattern.h"

namespace graft::cypher {
namespace {

class Orderer {
 public:
  Orderer(const MultiwayPattern& pattern, const std::vector<Slot>& nodes, const SlotSet& needed)
      : p_(pattern), order_{nodes, std::vector<bool>(nodes.size(), true)}, needed_(needed) {
    for (const PatternEdge& e : p_.edges) owner_.push_back(later(e.from, e.to));
    for (const PatternPredicate& p : p_.predicates) {
      if (p.needs.size() > 1 || !p_.binds_node(*p.needs.begin())) correlated_.push_back(positions_read(p_, nodes, p));
    }
  }

  MultiwayOrder run() {
    for (int i = static_cast<int>(order_.nodes.size()) - 1; i >= 0; --i) {
      order_.bound[static_cast<size_t>(i)] = false;
      if (pinned(i) || !legal()) order_.bound[static_cast<size_t>(i)] = true;
    }
    return order_;
  }

 private:
  int position(Slot node) const {  // -1: of the input
    const auto at = std::find(order_.nodes.begin(), order_.nodes.end(), node);
    return at == order_.nodes.end() ? -1 : static_cast<int>(at - order_.nodes.begin());
  }
  int later(Slot a, Slot b) const { return std::max(position(a), position(b)); }
  bool bound(int at) const { return at < 0 || order_.bound[static_cast<size_t>(at)]; }

  // Whether the node needs a step: it or a relationship that leads to it is read above.
  bool pinned(int at) const {
    if (needed_.contains(order_.nodes[static_cast<size_t>(at)])) return true;
    for (size_t i = 0; i < p_.edges.size(); ++i) {
      if (owner_[i] == at && needed_.contains(p_.edges[i].slot)) return true;
    }
    return false;
  }

  // Sets the parent of each node in a branch: -1 for a root, -2 for none.
  bool find_parents() {
    parents_.assign(order_.nodes.size(), -2);
    std::vector<int> inner(order_.nodes.size(), 0), outer(order_.nodes.size(), 0);
    for (size_t i = 0; i < p_.edges.size(); ++i) {
      const int owner = owner_[i], other = std::min(position(p_.edges[i].from), position(p_.edges[i].to));
      if (bound(owner)) {
        if (!bound(other)) return false;  // a step behind a branch
        continue;
      }
      ++(bound(other) ? outer : inner)[static_cast<size_t>(owner)];
      parents_[static_cast<size_t>(owner)] = bound(other) ? -1 : other;
    }
    for (size_t i = 0; i < order_.nodes.size(); ++i) {
      if (order_.bound[i]) continue;
      if (inner[i] + outer[i] == 0 || inner[i] > 1 || (inner[i] == 1 && outer[i] > 0)) return false;
    }
    outer_ = std::move(outer);
    return true;
  }

  bool steps_connected() const {
    std::vector<bool> reached(order_.nodes.size(), false);
    for (size_t i = 0; i < p_.edges.size(); ++i) {
      const int owner = owner_[i], other = std::min(position(p_.edges[i].from), position(p_.edges[i].to));
      if (owner >= 0 && bound(owner) && bound(other)) reached[static_cast<size_t>(owner)] = true;
    }
    for (size_t i = 0; i < order_.nodes.size(); ++i) {
      const bool start = i == 0 && !p_.bottom;
      if (order_.bound[i] && !reached[i] && !start) return false;
    }
    return true;
  }

  // Whether a constraint between two nodes can be checked: both are bound, or one is the other's parent, or one is
  // bound and the other is a root.
  bool fits(Slot a, Slot b, bool with_parent) const {
    const int first = std::min(position(a), position(b)), second = std::max(position(a), position(b));
    if (bound(first) && bound(second)) return true;
    if (bound(first) != bound(second)) return parents_[static_cast<size_t>(bound(first) ? second : first)] == -1;
    return with_parent && parents_[static_cast<size_t>(second)] == first;
  }

  bool unique_fits(size_t edge) const {
    const int owner = owner_[edge];
    if (!bound(owner) && !p_.edges[edge].unique_slots.empty() && parents_[static_cast<size_t>(owner)] != -1)
      return false;
    for (int other : p_.edges[edge].unique_with) {
      const int with = owner_[static_cast<size_t>(other)];
      if (bound(owner) && bound(with)) continue;
      if (bound(owner) != bound(with)) {
        if (parents_[static_cast<size_t>(bound(owner) ? with : owner)] != -1) return false;
        continue;
      }
      if (owner == with) continue;  // edges of the same root
      const int above = parents_[static_cast<size_t>(owner)] == with   ? with
                        : parents_[static_cast<size_t>(with)] == owner ? owner
                                                                       : -1;
      if (above < 0 || outer_[static_cast<size_t>(above)] > 1) return false;
    }
    return true;
  }

  // Of all that a predicate reads, only one root with a single edge may be counted.
  bool predicate_fits(const std::set<size_t>& positions) const {
    int counted = 0;
    for (const size_t at : positions) {
      if (!order_.bound[at] && (++counted > 1 || outer_[at] != 1)) return false;
    }
    return true;
  }

  bool legal() {
    if (!p_.bottom && !order_.bound[0]) return false;  // the join starts from it
    if (!steps_connected() || !find_parents()) return false;
    for (size_t i = 0; i < p_.edges.size(); ++i) {
      if (!unique_fits(i)) return false;
    }
    for (const auto& [a, b] : p_.differs) {
      if (!fits(a, b, true)) return false;
    }
    if (!std::ranges::all_of(correlated_, [&](const auto& positions) { return predicate_fits(positions); }))
      return false;
    return std::all_of(p_.tests.begin(), p_.tests.end(),
                       [&](const PatternTest& t) { return fits(t.from, t.to, false); });
  }

  const MultiwayPattern& p_;
  MultiwayOrder order_;
  const SlotSet& needed_;
  std::vector<int> owner_, parents_, outer_;
  std::vector<std::set<size_t>> correlated_;  // what each predicate reads, unless that is just one node
};

}  // namespace

std::set<size_t> positions_read(const MultiwayPattern& pattern, const std::vector<Slot>& nodes,
                                const PatternPredicate& predicate) {
  std::set<size_t> out;
  const auto add_later = [&](Slot a, Slot b) {
    const auto last = std::find_if(nodes.rbegin(), nodes.rend(), [&](Slot node) { return node == a || node == b; });
    if (last != nodes.rend()) out.insert(static_cast<size_t>(nodes.rend() - last) - 1);
  };
  for (const Slot slot : predicate.needs) add_later(slot, slot);
  for (const PatternEdge& e : pattern.edges) {
    if (predicate.needs.contains(e.slot)) add_later(e.from, e.to);
  }
  return out;
}

MultiwayOrder order_multiway(const MultiwayPattern& pattern, const std::vector<Slot>& nodes, const SlotSet& needed) {
  return Orderer(pattern, nodes, needed).run();
}

}  // namespace graft::cypher
