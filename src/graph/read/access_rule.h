#pragma once

// Visibility rules as stated by the privileges of a user's roles: by name, since labels and types may not exist yet.

#include <cstdint>
#include <string>
#include <vector>

#include "graph/value/ids.h"

namespace graft::graph {

enum class AccessAction : uint8_t {
  kTraverse = 1,  // the element is there: matched, counted, walked through
  kRead = 2,      // a property of a visible element
};

// An element is visible if a rule grants it and none denies it; a property likewise. A relationship needs both of its
// nodes as well. Nothing is visible without a rule.
struct AccessRule {
  bool deny = false;
  AccessAction action = AccessAction::kTraverse;
  EntityKind kind = EntityKind::kNode;
  std::string name;  // a label or a relationship type; empty: every element
  std::string key;   // kRead: a property key; empty: every one
  bool operator==(const AccessRule&) const = default;
};
using AccessRules = std::vector<AccessRule>;

}  // namespace graft::graph
