#pragma once

#include <functional>

#include "graph/value/value.h"

namespace graft::tools {

using KeepsObject = std::function<bool(const std::string& name, const graph::Value& object)>;

bool has_nested_object(const graph::Map& members);

// Replaces each inner object by its members, under names such as "address.town", unless `keeps` says otherwise. An
// empty object becomes null. Names may then repeat.
graph::Map flatten_objects(const graph::Map& members, const KeepsObject& keeps);

// Returns the member at a path such as "user.id", or null.
graph::Value inner_member(const graph::Value& value, std::string_view path);
// Replaces each of MongoDB's {"$oid": "..."} by its string, so that it can be a key.
graph::Value with_plain_object_ids(const graph::Value& value);

}  // namespace graft::tools
