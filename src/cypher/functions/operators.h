#pragma once

// The operators of expressions. The result for null is null unless stated otherwise. All throw QueryError.

#include "cypher/runtime/query_context.h"
#include "graph/value/value.h"

namespace graft::cypher {

// a + b for two lists or for a list and an item; neither is null. Like add(), but can be interrupted.
graph::Value join_lists(QueryContext& context, const graph::Value& a, const graph::Value& b);
graph::Value add(const graph::Value& a, const graph::Value& b);  // numbers, strings, lists, temporals
// a := a + b in place, if a is an unshared list or string and keeps its type. False: nothing was changed.
bool add_in_place(QueryContext& context, graph::Value* a, const graph::Value& b);
graph::Value subtract(const graph::Value& a, const graph::Value& b);
graph::Value multiply(const graph::Value& a, const graph::Value& b);
graph::Value divide(const graph::Value& a, const graph::Value& b);
graph::Value modulo(const graph::Value& a, const graph::Value& b);
graph::Value power(const graph::Value& a, const graph::Value& b);
graph::Value negate(const graph::Value& a);
graph::Value unary_plus(const graph::Value& a);
graph::Value concatenate(const graph::Value& a, const graph::Value& b);  // ||: strings, lists or paths

graph::Value in_list(QueryContext& context, const graph::Value& item, const graph::Value& list);
graph::Value in_items(QueryContext& context, const graph::Value& item, std::span<const graph::Value> items);
graph::Value starts_with(const graph::Value& a, const graph::Value& b);
graph::Value ends_with(const graph::Value& a, const graph::Value& b);
graph::Value contains(const graph::Value& a, const graph::Value& b);

// Converts a byte array to a list of integers from -128 to 127, for use where a list is expected. Returns other values
// unchanged.
graph::Value bytes_as_list(QueryContext& context, graph::Value value);
// What IN, comprehensions and FOREACH go through: a single value is a list of one. Null stays null.
graph::Value coerce_to_list(QueryContext& context, graph::Value value);

// Throws for a list that would nest more deeply than Value allows.
graph::Value make_list(graph::List items);
graph::Value make_map(graph::Map entries);

}  // namespace graft::cypher
