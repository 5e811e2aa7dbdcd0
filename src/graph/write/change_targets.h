#pragma once

// Two transactions that do not conflict give the same state in either order, except where one overwrites without having
// read. This class knows what a change set overwrites, so that changes that come before it in the log can be added to a
// version that already contains it.

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <absl/container/flat_hash_map.h>

#include "graph/history/entity_set.h"
#include "graph/write/change_reader.h"

namespace graft::graph {

// One property or label of an entity.
struct ChangeTarget {
  EntityRef entity;
  bool is_label = false;
  uint32_t token = kNoToken;
};
std::optional<ChangeTarget> target_of(const Change& change);  // what it overwrites, if anything

class ChangeTargets {
 public:
  // For a change set made by GraphTransaction. Takes about 0.1 us per change.
  explicit ChangeTargets(std::string_view change_set);

  // False: only the log's order is correct, as after a change of typed schemas. ADR 0009 lists the cases.
  bool any_order() const { return any_order_; }
  // The part of an earlier change set that is still to be applied where this one already is. nullopt: only the log's
  // order is correct.
  std::optional<std::string> without_overwritten(std::string_view earlier) const;

 private:
  bool add(const Change& change);
  bool depends_on_order(const Change& earlier) const;
  bool overwrites(const ChangeTarget& target) const;

  absl::flat_hash_map<std::pair<bool, uint32_t>, EntitySet> targets_;  // by is_label and token
  EntitySet entities_;                                                 // of all targets
  std::vector<IndexDefinition> unique_indexes_;                        // new ones
  bool adds_rules_ = false;                                            // indexes or constraints
  bool any_order_ = true;
};

}  // namespace graft::graph
