#include <algorithm>

#include "base/check.h"
#include "cypher/planner/rewrite/multiway_pattern.h"

namespace graft::cypher {
namespace {

class Builder {
 public:
  Builder(const MultiwayPattern& pattern, const MultiwayOrder& order, const SlotSet& needed)
      : p_(pattern), order_(order), needed_(needed) {
    // Numbers the bound nodes in the order of their steps
    int steps = 0;
    depth_.assign(order.nodes.size(), -1);
    for (size_t i = 0; i < order.nodes.size(); ++i) {
      const bool start = i == 0 && !pattern.bottom;  // of the scan below
      if (order.bound[i]) depth_[i] = start ? 0 : ++steps;
    }
    step_count_ = steps;
  }

  void build(PlanMultiwayJoin* out) {
    out->edge_count = static_cast<int>(p_.edges.size());
    out->steps.resize(static_cast<size_t>(step_count_));
    out->branches.resize(static_cast<size_t>(step_count_) + 1);
    for (size_t i = 0; i < order_.nodes.size(); ++i) {
      if (order_.bound[i] && depth_[i] > 0) out->steps[static_cast<size_t>(depth_[i]) - 1] = step(i);
    }
    add_predicates(out);
    for (size_t i = 0; i < order_.nodes.size(); ++i) {
      if (order_.bound[i] || parent(i) >= 0) continue;
      CountedBranch root = branch(i, -1);
      out->branches[static_cast<size_t>(depth_of_root(i, root))].push_back(std::move(root));
    }
  }

 private:
  int position(Slot node) const {
    const auto at = std::find(order_.nodes.begin(), order_.nodes.end(), node);
    return at == order_.nodes.end() ? -1 : static_cast<int>(at - order_.nodes.begin());
  }
  int depth(Slot node) const {  // 0: of the input or the start; -1: in a branch
    const int at = position(node);
    return at < 0 ? 0 : depth_[static_cast<size_t>(at)];
  }
  int owner(const PatternEdge& e) const { return std::max(position(e.from), position(e.to)); }

  // The node above it in its branch; -1: it is the root.
  int parent(size_t at) const {
    for (const PatternEdge& e : p_.edges) {
      if (owner(e) != static_cast<int>(at)) continue;
      const int other = std::min(position(e.from), position(e.to));
      if (other >= 0 && !order_.bound[static_cast<size_t>(other)]) return other;
    }
    return -1;
  }

  MultiwayEdge edge(size_t i, Slot node) const {
    const PatternEdge& e = p_.edges[i];
    MultiwayEdge out;
    out.id = static_cast<int>(i);
    out.from = e.to == node ? e.from : e.to;
    out.direction = e.to == node ? e.direction : graph::reversed(e.direction);
    out.types = e.types;
    out.relationship = e.read ? e.slot : kNoSlot;
    out.unique_with = e.unique_with;
    out.unique_slots = e.unique_slots;
    out.tracked = e.read || !e.unique_with.empty();
    return out;
  }

  MultiwayStep step(size_t at) const {
    MultiwayStep out;
    out.node = order_.nodes[at];
    for (size_t i = 0; i < p_.edges.size(); ++i) {
      if (owner(p_.edges[i]) == static_cast<int>(at)) out.edges.push_back(edge(i, out.node));
    }
    // The last edge is that of the node bound last: its list is the one to go through
    std::stable_sort(out.edges.begin(), out.edges.end(),
                     [&](const MultiwayEdge& a, const MultiwayEdge& b) { return depth(a.from) < depth(b.from); });
    if (auto found = p_.labels.find(out.node); found != p_.labels.end()) out.labels = found->second;
    for (const auto& [a, b] : p_.differs) {
      if (a == out.node && settles(at, b)) out.differs.push_back(b);
      if (b == out.node && settles(at, a)) out.differs.push_back(a);
    }
    for (const PatternTest& t : p_.tests) {
      if (t.to == out.node && settles(at, t.from)) out.tests.push_back(test(t, t.from, t.direction));
      if (t.from == out.node && settles(at, t.to)) out.tests.push_back(test(t, t.to, graph::reversed(t.direction)));
    }
    return out;
  }

  // Whether this node checks a constraint with `other`: it does if the other one is bound before it.
  bool settles(size_t at, Slot other) const {
    const int there = position(other);
    if (there < 0) return true;
    if (order_.bound[at]) return order_.bound[static_cast<size_t>(there)] && there < static_cast<int>(at);
    return order_.bound[static_cast<size_t>(there)];
  }

  static MultiwayEdge test(const PatternTest& t, Slot from, graph::Direction direction) {
    MultiwayEdge out;
    out.from = from;
    out.direction = direction;
    out.types = t.types;
    out.negated = t.negated;
    return out;
  }

  CountedBranch branch(size_t at, int above) const {
    CountedBranch out;
    out.step = step(at);
    for (const PatternPredicate& p : p_.predicates) {
      if (p.needs == SlotSet{out.step.node}) out.step.predicates.push_back(p.expression);
      else if (positions_read(p_, order_.nodes, p).contains(at)) out.correlated.push_back(p.expression);
    }
    if (above >= 0) {
      const Slot parent_node = order_.nodes[static_cast<size_t>(above)];
      MultiwayEdge& e = out.step.edges[0];
      for (int other : e.unique_with) out.unique_above |= owner(p_.edges[static_cast<size_t>(other)]) == above;
      for (const auto& [a, b] : p_.differs)
        out.no_loop |= (a == parent_node && b == out.step.node) || (b == parent_node && a == out.step.node);
    }
    for (size_t i = 0; i < order_.nodes.size(); ++i) {
      if (!order_.bound[i] && parent(i) == static_cast<int>(at))
        out.children.push_back(branch(i, static_cast<int>(at)));
    }
    return out;
  }

  // How many steps must be done before the branch can be counted.
  int depth_of_root(size_t at, const CountedBranch& root) const {
    int out = 0;
    for (const MultiwayEdge& e : root.step.edges) {
      out = std::max(out, depth(e.from));
      for (int other : e.unique_with) {
        const int with = owner(p_.edges[static_cast<size_t>(other)]);
        if (with >= 0 && with != static_cast<int>(at)) out = std::max(out, depth_[static_cast<size_t>(with)]);
      }
    }
    for (const MultiwayEdge& e : root.step.tests) out = std::max(out, depth(e.from));
    for (Slot slot : root.step.differs) out = std::max(out, depth(slot));
    for (const PatternPredicate& p : p_.predicates) {
      const std::set<size_t> read = positions_read(p_, order_.nodes, p);
      if (!read.contains(at)) continue;
      for (const size_t other : read) out = std::max(out, depth_[other]);
    }
    return out;
  }

  // Attaches each predicate to the first step at which everything it reads is bound. Predicates on the start alone are
  // filters below the join.
  void add_predicates(PlanMultiwayJoin* out) const {
    for (const PatternPredicate& p : p_.predicates) {
      int at = 0;
      bool in_branch = false;
      for (const size_t read : positions_read(p_, order_.nodes, p)) {
        in_branch |= depth_[read] < 0;
        at = std::max(at, depth_[read]);
      }
      if (!in_branch && at > 0) out->steps[static_cast<size_t>(at) - 1].predicates.push_back(p.expression);
    }
  }

  const MultiwayPattern& p_;
  const MultiwayOrder& order_;
  const SlotSet& needed_;
  std::vector<int> depth_;  // by position: 0: the start, then 1 + its step; -1: in a branch
  int step_count_ = 0;
};

}  // namespace

void build_multiway(const MultiwayPattern& pattern, const MultiwayOrder& order, const SlotSet& needed,
                    PlanMultiwayJoin* out) {
  GRAFT_CHECK(order.nodes.size() == pattern.nodes.size() && order.bound.size() == order.nodes.size());
  Builder(pattern, order, needed).build(out);
}

}  // namespace graft::cypher
