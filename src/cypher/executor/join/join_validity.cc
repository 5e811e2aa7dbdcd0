#include "cypher/executor/join/join_validity.h"

#include <algorithm>
#include <utility>

#include "cypher/runtime/query_context.h"
#include "graph/read/read_set.h"

namespace graft::cypher {

void JoinValidity::restart() {
  generation_ = context_.graph_generation();
  changes_.restart();
}

bool JoinValidity::holds() {
  const uint64_t generation = context_.graph_generation();
  if (std::exchange(generation_, generation) == generation) return true;
  if (context_.view().access() != nullptr) return false;  // any write may change which entities the user sees
  if (reads_.empty()) {
    add_reads(join_);
    add_reads_below(join_.left);
  }
  const std::vector<graph::EntityChange>* changes = changes_.next();
  return changes != nullptr &&
         std::ranges::none_of(*changes, [&](const auto& change) { return concerns_table(change); });
}

void JoinValidity::add_reads(const PlanNode& op) { reads_.add(AccessReader(slots_, true).of(op, kNoSlot).other.reads); }

void JoinValidity::add_reads_below(const PlanNode* top) {
  for (const PlanNode* n = top; n != nullptr; n = n->left) {
    add_reads(*n);
    add_reads_below(n->right);
  }
}

bool JoinValidity::concerns_table(const graph::EntityChange& change) const {
  QueryContext::tick();
  const bool of_node = change.entity == graph::EntityKind::kNode;
  if (change.kind == graph::EntityChange::Kind::kProperty) {
    const NameSet& keys = of_node ? reads_.node_properties : reads_.relationship_properties;
    return keys.has_any() || keys.names().contains(context_.view().planning_catalog().property_key_name(change.key));
  }
  if (reads_.existence) return true;
  if (!of_node) return has_changed_members(reads_.types, change.entity);
  return reads_.all_nodes || has_changed_members(reads_.found, change.entity) ||
         has_changed_members(reads_.labels, change.entity);
}

// A change does not name its labels or type, but the transaction's write set has all that it has touched so far.
bool JoinValidity::has_changed_members(const NameSet& names, graph::EntityKind entity) const {
  const graph::Catalog& catalog = context_.view().planning_catalog();
  const bool nodes = entity == graph::EntityKind::kNode;
  graph::ReadSet scans;
  for (const std::string& name : names.names()) {
    if (const auto id = nodes ? catalog.label(name) : catalog.type(name))
      nodes ? scans.read_label_scan(*id) : scans.read_type_scan(*id);
  }
  return names.has_any() || graph::conflicts(scans, context_.transaction()->write_set());
}

}  // namespace graft::cypher
