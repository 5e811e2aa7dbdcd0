#pragma once

// Typed schemas (db.createVertexLabel) and property type constraints: whether a value fits, and how it is stored.

#include <string_view>

#include "base/result.h"
#include "graph/catalog/catalog.h"
#include "graph/value/value.h"

namespace graft::graph {

// True for a type name of TuGraph's typed schema (upper case).
bool is_field_type(std::string_view type);
bool is_shape_type(std::string_view type);  // LINESTRING or POLYGON

// Converts `value` to the field's type (numbers into each other, text to a date ...), or says why it does not fit:
// wrong type, out of range. A converted value stays as it is. Null passes: presence is checked elsewhere.
Status fit_field(const SchemaField& field, Value* value);

// Property type constraint (`IS :: INTEGER NOT NULL | STRING`, `LIST<FLOAT NOT NULL>`): true when the value conforms.
bool conforms(std::string_view property_type, const Value& value);

}  // namespace graft::graph
