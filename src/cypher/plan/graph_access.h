#pragma once

// The graph reads and writes of operators, by names of labels, types and property keys. Of two operators that run at
// the same time, neither may touch what the other changes: see planner/eager_analysis.h.

#include <absl/container/flat_hash_set.h>

#include <string>
#include <string_view>
#include <vector>

#include "cypher/plan/plan.h"

namespace graft::cypher {

// Labels, relationship types or property keys: some, or any.
class NameSet {
 public:
  void add(std::string_view name) { names_.emplace(name); }
  void add(const std::vector<Token>& tokens);
  void add(const NameSet& other);
  void add_any() { any_ = true; }
  bool empty() const { return !any_ && names_.empty(); }
  bool meets(const NameSet& other) const;
  bool has_any() const { return any_; }
  const absl::flat_hash_set<std::string>& names() const { return names_; }

 private:
  bool any_ = false;
  absl::flat_hash_set<std::string> names_;
};

struct GraphReads {
  bool existence = false;  // of known entities: only a deletion changes it
  bool all_nodes = false;  // finds nodes with any labels
  NameSet found;           // labels by which nodes are found: new nodes would appear too
  NameSet labels;          // of known nodes
  NameSet types;           // of relationships
  NameSet node_properties, relationship_properties;

  bool empty() const;
  void add(const GraphReads& other);
};

struct GraphWrites {
  bool creates_nodes = false, deletes_nodes = false, deletes_relationships = false;
  NameSet created;  // labels of new nodes
  NameSet labels;   // added to nodes or removed from them
  NameSet types;    // of new relationships
  NameSet node_properties, relationship_properties;

  bool empty() const;
  void add(const GraphWrites& other);
};

struct GraphAccess {
  GraphReads reads;
  GraphWrites writes;
  bool calls_procedure = false;  // see is_row_procedure(); `reads` and `writes` omit the procedure's own accesses
  void add(const GraphAccess& other);
  const GraphAccess& with_procedures() const;  // assumes that such a procedure reads and writes everything
};

// Whether the operator calls a writing procedure that runs row by row with neighbouring updates.
bool is_row_procedure(const PlanNode& op);
bool is_row_procedure(const ProcedureInfo& procedure);

// Whether the seek looks for one combination of values. Then an entity whose values change leaves its range, and none
// appears twice.
bool asks_for_one_key(const PlanIndexSeek& seek);

// Whether the values of two neighbouring items of a SET are computed before either is set: both set properties of one
// variable.
bool are_set_together(const SetItem& item, const SetItem& next);

// Whether `reads` may see the effects of `writes`.
bool sees(const GraphReads& reads, const GraphWrites& writes);
// Whether one of the two may delete an entity that the other needs.
bool collide(const GraphWrites& a, const GraphWrites& b);
// Whether both may set or remove the same property or label, so that the later one wins.
bool overwrite_each_other(const GraphWrites& a, const GraphWrites& b);

// The accesses of an operator and of its expressions, without those of its children.
struct OperatorAccess {
  GraphAccess own;  // to the row's own entity, through the given slot
  GraphAccess other;
};

// Reads plans from their leaves up.
class AccessReader {
 public:
  // entity_parameters: as in PlannerOptions.
  AccessReader(const std::vector<SlotInfo>& slots, bool entity_parameters)
      : slots_(slots), entity_parameters_(entity_parameters) {}
  // entity: the slot whose accesses go to `own`; kNoSlot: none.
  OperatorAccess of(const PlanNode& op, Slot entity);
  // From now on `row.key` counts as a read of the property `key` even if `row` cannot be an entity, unless `row` is a
  // map literal or a line of a CSV file. Neo4j knows no more than that.
  void assume_entities_in_values() { assumes_entities_ = true; }

 private:
  class Collector;
  void note_values(const PlanNode& op);
  bool is_value(const Expr* e) const;
  bool are_values(const std::vector<Expr*>& expressions) const;

  const std::vector<SlotInfo>& slots_;
  const bool entity_parameters_;
  // Slots whose values contain no entities, such as rows of a parameter or a file.
  absl::flat_hash_set<Slot> values_;
  absl::flat_hash_set<Slot> evident_maps_;
  bool assumes_entities_ = false;
};

// Whether the value certainly does not depend on the labels of any node.
bool ignores_labels(const Expr* e);

}  // namespace graft::cypher
