#pragma once

// The keys of an ORDER BY in terms of a pattern's entities, and how many of them an index or a scan provides.

#include <algorithm>
#include <span>
#include <vector>

#include "base/work_meter.h"
#include "cypher/plan/plan.h"
#include "cypher/plan/slots_of.h"
#include "cypher/planner/join_order/query_graph.h"

namespace graft::cypher {

// The value in a slot, or a property or the id of the entity in it.
struct OrderKey {
  Slot slot = kNoSlot;
  bool descending = false;
  const Expr* access = nullptr;  // the property or id(); null: the value itself. A page may have an inner key too.

  // The property's name, followed by the inner keys. Empty for an id, and for the value itself.
  std::vector<std::string> path() const;
  // Restates the key in terms of the expression that gives the slot its value. False: that is not possible.
  bool follow(const Expr& e);
};
Expr* expression_of(const OrderKey& key, Arena* arena);

// Follows the keys through the items of a projection, and drops them from the first one that cannot be followed.
template <class Item>
void follow_items(const std::vector<Item>& items, std::vector<OrderKey>* keys) {
  for (size_t i = 0; i < keys->size(); ++i) {
    WorkMeter::steps(items.size());
    const auto item = std::ranges::find(items, (*keys)[i].slot, &Item::slot);
    if (item != items.end() && !(*keys)[i].follow(*item->expression)) keys->resize(i);
  }
}

struct ServedOrder {
  size_t keys = 0;        // the number of leading ORDER BY keys that are served
  size_t index_keys = 0;  // the number of index keys that are equal in rows which tie on the served keys
  bool descending = false;
  bool merges_list = false;  // as in PlanIndexSeek
  std::vector<EqualSortKey> equal_keys = {};
};
ServedOrder order_of_seek(const PlanIndexSeek& seek, std::span<const OrderKey> keys);
ServedOrder order_of_node_scan(Slot node, std::span<const OrderKey> keys);

// 1 for max(x), -1 for min(x), otherwise 0.
int extreme_of(const Expr& aggregation);

// An ORDER BY ... LIMIT after a MATCH. A lone min() or max() of a property wants the first row of such an order.
struct WantedOrder {
  std::vector<OrderKey> keys;  // the leading keys; empty if there is no such clause
  double rows = 0;             // SKIP plus LIMIT; a guess if either is a parameter
  bool more_keys = false;
  bool grouped = false;     // an aggregation or DISTINCT precedes the sort
  bool aggregated = false;  // an aggregation does, or the order is that of min() or max()
  bool of_page = false;     // the order is not written (page_key.h), and the ids of the entities break its ties
  bool keeps_key = false;   // a start at a key is not given up for the order
  SlotSet ties;             // what else the later clauses read. It orders the rows of one entity.
  // The conditions of later WITH clauses that only filter the matches before the sort.
  std::vector<const Expr*> later_filters;
  // Instead of keys: the items of a DISTINCT ... LIMIT without ORDER BY that follows directly. `rows` is then a usual
  // page, because the values of SKIP and LIMIT must not change the sequence of the rows.
  std::vector<const Expr*> distinct_items;
};
WantedOrder order_wanted_by(const QueryGraph& g, std::span<Clause* const> following);

// How many rows of a clause a later LIMIT takes in the order in which they come. Infinity: all rows are read for
// that page. 0: no such page is taken. `outer` is the same number for the rows that the last clause returns.
double unsorted_page_rows(std::span<Clause* const> following, double outer);

// Makes the plan's leaf return its rows in the order of as many leading keys as it can, if that order reaches the top
// of the plan. Returns their number (rewrite/plan_order.cc).
size_t provide_order(PlanNode* top, const std::vector<OrderKey>& keys);

// A seek keeps its index order only over an input of at most one row. A null plan stands for the argument row.
bool has_at_most_one_row(const PlanNode* plan);

}  // namespace graft::cypher
