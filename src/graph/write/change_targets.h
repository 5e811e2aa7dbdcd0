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

#include "base/codec.h"
#include "graph/catalog/catalog.h"

namespace graft::graph {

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
  using Target = std::pair<uint64_t, uint64_t>;  // entity; one of its properties or labels
  struct Change;

  bool add_next(ByteReader* in);
  bool depends_on_order(const Change& earlier) const;
  bool contains(const Target& target) const;
  bool contains_entity(uint64_t id, bool relationship) const;

  std::vector<Target> targets_;                  // sorted
  std::vector<IndexDefinition> unique_indexes_;  // new ones
  bool adds_rules_ = false;                      // indexes or constraints
  bool any_order_ = true;
};

}  // namespace graft::graph
