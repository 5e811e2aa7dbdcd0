#pragma once

// ALTER CURRENT GRAPH TYPE. The parser has resolved the aliases, so everything is given by name.

#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "cypher/parser/ast.h"
#include "graph/catalog/shape_rules.h"

namespace graft::cypher {

using ElementName = std::pair<graph::EntityKind, std::string>;  // the identifying label or type

struct ElementType {
  struct Property {
    std::string type;  // without NOT NULL; empty: any
    bool is_required = false;
    bool operator==(const Property& other) const {
      return is_required == other.is_required && graph::same_property_type(type, other.type);
    }
  };
  std::set<std::string> implied_labels;
  std::string source_label, target_label;  // empty: any node
  std::map<std::string, Property> properties;
  bool is_closed = false;
  bool operator==(const ElementType&) const = default;
};
using ElementTypes = std::map<ElementName, ElementType>;

struct GraphTypeCommand : Command {
  GraphTypeCommand() : Command(CommandKind::kGraphType) {}
  enum class Verb : uint8_t { kSet, kAdd, kAlter, kDrop } verb = Verb::kSet;
  ElementTypes elements;
  std::vector<CreateConstraintCommand*> constraints;  // also those that are written inside an element type
  std::vector<std::string> dropped_constraints;
  std::set<ElementName> references;  // written as (:Label =>), and so have to be element types
};

}  // namespace graft::cypher
