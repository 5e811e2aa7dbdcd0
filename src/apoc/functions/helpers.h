#pragma once

// Helpers for defining and implementing APOC's functions. All of them may throw QueryError.

#include <absl/container/flat_hash_map.h>

#include <algorithm>
#include <functional>
#include <initializer_list>
#include <string>
#include <string_view>
#include <vector>

#include "cypher/functions/function_helpers.h"
#include "cypher/functions/operators.h"

namespace graft::cypher::apoc {

using graph::List;
using graph::Map;
using graph::Value;
using graph::ValueType;

// Flags that declare how a function's effects differ from the defaults of its family.
enum Trait : uint8_t {
  kSeesNull = 1,     // the function handles nulls; otherwise a null argument gives null
  kReadsEntity = 2,  // the labels or properties of nodes and relationships in its arguments
  kChanges = 4,      // the result differs from call to call
  kReadsClock = 8,
  kFindsEntities = 16,  // returns entities that were not in its arguments
  kSearchesGraph = 32,  // reads entities that its arguments do not lead to
  kRunsStatement = 64,
};

struct Function {
  std::string_view signature;  // without "apoc."
  ScalarFunction call;
  std::string_view description;
  int traits = 0;
};
void add_functions(FunctionTable& table, std::string_view category, std::initializer_list<Function> functions);

const FunctionTable& function_table();       // all of APOC's functions
int64_t unit_millis(std::string_view unit);  // "s", "hours" ...

void add_coll_functions(FunctionTable& table);
void add_coll_set_functions(FunctionTable& table);
void add_coll_order_functions(FunctionTable& table);
void add_map_functions(FunctionTable& table);
void add_map_tree_functions(FunctionTable& table);
void add_text_functions(FunctionTable& table);
void add_text_case_functions(FunctionTable& table);
void add_text_distance_functions(FunctionTable& table);
void add_text_format_functions(FunctionTable& table);
void add_text_regex_functions(FunctionTable& table);
void add_encoding_functions(FunctionTable& table);
void add_convert_functions(FunctionTable& table);
void add_date_functions(FunctionTable& table);
void add_entity_functions(FunctionTable& table);
void add_graph_functions(FunctionTable& table);
void add_math_functions(FunctionTable& table);
void add_nested_cypher_functions(FunctionTable& table);
void add_aggregations(FunctionTable& table);
void add_number_functions(FunctionTable& table);
void add_exact_number_functions(FunctionTable& table);
void add_metaphone_function(FunctionTable& table);
void add_fingerprint_functions(FunctionTable& table);
void add_compression_functions(FunctionTable& table);
void add_xml_function(FunctionTable& table);
void add_trigger_functions(FunctionTable& table);

// These read optional arguments. An integer or boolean argument may be omitted, but must not be null.
inline Value value_at(Arguments args, size_t i) { return i < args.size() ? args[i] : Value(); }
inline int64_t integer_at(Arguments args, size_t i, int64_t otherwise) {
  return i < args.size() ? integer_argument(args[i]) : otherwise;
}
inline bool boolean_at(Arguments args, size_t i, bool otherwise) {
  if (i < args.size() && args[i].type() != ValueType::kBoolean) throw_type("Boolean", args[i]);
  return i < args.size() ? args[i].as_boolean() : otherwise;
}
inline std::string_view string_at(Arguments args, size_t i, std::string_view otherwise) {
  return i < args.size() && !args[i].is_null() ? string_argument(args[i]) : otherwise;
}
// The items of a list; none for null.
inline Arguments items_of(const Value& list) {
  if (list.is_null()) return {};
  if (list.type() != ValueType::kList) throw_type("List", list);
  return list.items();
}
inline Arguments items_at(Arguments args, size_t i) { return i < args.size() ? items_of(args[i]) : Arguments(); }
// Returns the items of a list. Null counts as an empty list, and any other value as a list of one item.
inline Arguments one_or_many(const Value& value) {
  return value.is_null() || value.type() == ValueType::kList ? items_of(value) : Arguments(&value, 1);
}
// Whether `texts`, which is one string or a list of strings, contains `text`.
bool lists_text(const Value& texts, std::string_view text);
inline bool is_entity(const Value& value) {
  return value.type() == ValueType::kNode || value.type() == ValueType::kRelationship;
}
List sorted_labels_or_type(QueryContext& context, const Value& entity);
// Calls a function of APOC or Cypher. The arguments must have the types of its signature.
Value call_function(QueryContext& context, std::string_view name, const List& arguments);
// Converts to a map: a node or relationship gives its properties, and null gives an empty map.
Value map_of(QueryContext& context, const Value& value);
// An entry of a map of options; null if there is none.
Value option_of(const Value& options, std::string_view key);
// Fails if the map has another key whose value is not null. For the maps of functions and for inner maps, which
// help.ini does not describe.
void allow_only_options(const Value& options, std::initializer_list<std::string_view> keys);

inline void push(QueryContext& context, Value item, List* out) {
  context.tick();
  if (out->size() == out->capacity()) context.room_for(2 * out->size() * sizeof(Value));
  out->push_back(std::move(item));
}
inline void append(QueryContext& context, std::string_view text, std::string* out) {
  context.tick();
  if (out->size() + text.size() > out->capacity()) context.room_for(2 * (out->size() + text.size()));
  *out += text;
}
// Throws unless count * bytes_each bytes fit into the statement's memory.
void room_for_many(QueryContext& context, uint64_t count, size_t bytes_each);

template <class T, class Less>
void sort_stably(QueryContext& context, std::vector<T>* items, const Less& less) {
  std::stable_sort(items->begin(), items->end(), [&](const T& a, const T& b) {
    context.tick();
    return less(a, b);
  });
}

struct InCypherOrder {
  bool operator()(const Value& a, const Value& b) const { return compare_order(a, b) < 0; }
};

// Builds a map, with constant-time lookup of the keys added so far.
class MapBuilder {
 public:
  explicit MapBuilder(QueryContext& context) : context_(context) {}
  MapBuilder(QueryContext& context, const Value& first) : context_(context) { set_all(first); }
  void set(std::string_view key, Value value) { entry(key) = std::move(value); }
  void set_all(const Value& map);      // anything that map_of takes
  Value& entry(std::string_view key);  // inserts a null value if the key is new
  const Value* find(std::string_view key) const;
  Value build() { return make_map(std::move(entries_)); }

 private:
  QueryContext& context_;
  Map entries_;
  absl::flat_hash_map<std::string, size_t> places_;
};

std::vector<std::string_view> split_text(std::string_view text, std::string_view separator);  // without empty parts
std::string to_charset(QueryContext& context, std::string_view text, std::string_view charset);
Value from_charset(QueryContext& context, std::string_view bytes, std::string_view charset);

// These convert between UTF-8 and code points.
std::vector<uint32_t> characters_of(QueryContext& context, std::string_view text);
std::string text_of(QueryContext& context, std::span<const uint32_t> characters);

// The punctuation for printing nested lists and maps. The text of a key includes its separator, such as "k=".
struct NestedStyle {
  std::string_view comma;
  std::function<std::string(const std::string&)> key;
  std::function<Value(const Value&)> item;  // a string to write, or a list or map to go into
};
std::string nested_text(QueryContext& context, const Value& value, const NestedStyle& style);
// Formats a value like Java's toString(): strings without quotes, lists as [1, a], and maps as {k=1}.
std::string java_text(QueryContext& context, const Value& value);

// Shared with the procedures of the same names.
Value zip_lists(QueryContext& context, Arguments args);
Value partition_list(QueryContext& context, Arguments args);
Value pair_with_offset(QueryContext& context, Arguments args);
std::string soundex(QueryContext& context, std::string_view text);

// Returns the properties of a stored or virtual entity. A map is returned unchanged, and any other value gives null.
Value any_properties(QueryContext& context, const Value& thing);

}  // namespace graft::cypher::apoc
