// The functions that Cypher 25 adds, GQL's names for older ones, and the forms that only look like functions.
#include <algorithm>
#include <string>

#include "cypher/functions/function_helpers.h"
#include "cypher/functions/operators.h"
#include "cypher/functions/repeated_search.h"
#include "cypher/functions/unicode.h"
#include "cypher/runtime/distinct_values.h"

namespace graft::cypher {
namespace {

using graph::List;
using graph::Value;
using graph::ValueType;

bool in_cypher_order(const Value& a, const Value& b) { return compare_order(a, b) < 0; }

List copy_of_items(QueryContext& context, const Value& list) {
  List out;
  append_items(context, &out, list.items().begin(), list.items().end());
  return out;
}

// A position from 0 up to, but not including, `end`.
ptrdiff_t position_argument(const Value& v, size_t end, std::string_view function) {
  const int64_t index = integer_argument(v);
  if (index < 0 || static_cast<uint64_t>(index) >= end) {
    throw_error(ErrorCode::kArgument, "Function argument to '" + std::string(function) +
                                          "()' is out of range: the list has no position " + std::to_string(index));
  }
  return index;
}

Value sorted_list(QueryContext& context, Arguments args) {
  List out = copy_of_items(context, args[0]);
  std::stable_sort(out.begin(), out.end(), [&](const Value& a, const Value& b) {
    context.tick();
    return in_cypher_order(a, b);
  });
  return Value::list(std::move(out));
}

Value distinct_list(QueryContext& context, Arguments args) {
  DistinctValues seen;
  List out;
  for (const Value& item : args[0].items()) {
    context.tick();
    if (seen.insert(item)) out.push_back(item);
  }
  return Value::list(std::move(out));
}

template <bool kGreatest>
Value extreme_of_list(QueryContext& context, Arguments args) {
  const Value* best = nullptr;
  for (const Value& item : args[0].items()) {
    context.tick();
    if (best == nullptr || (kGreatest ? in_cypher_order(*best, item) : in_cypher_order(item, *best))) best = &item;
  }
  return best == nullptr ? Value() : *best;
}

void append_flattened(QueryContext& context, const Value& list, int64_t depth, List* out) {
  for (const Value& item : list.items()) {
    context.tick();
    if (depth > 0 && item.type() == ValueType::kList) {
      append_flattened(context, item, depth - 1, out);
      continue;
    }
    if (out->size() == out->capacity()) context.room_for(2 * out->size() * sizeof(Value));
    out->push_back(item);
  }
}

Value flattened_list(QueryContext& context, Arguments args) {
  const int64_t depth = args.size() > 1 ? integer_argument(args[1]) : 1;
  if (depth < 0)
    throw_error(ErrorCode::kArgument, "Function argument to 'coll.flatten()' is out of range: the depth is negative");
  List out;
  append_flattened(context, args[0], depth, &out);
  return Value::list(std::move(out));
}

Value position_in_list(QueryContext& context, Arguments args) {
  for (size_t i = 0, size = args[0].list_size(); i < size; ++i) {
    context.tick();
    if (compare_equal(args[0].list_item(i), args[1]) == 1) return Value::integer(static_cast<int64_t>(i));
  }
  return Value::integer(-1);
}

Value list_with_item(QueryContext& context, Arguments args) {
  if (any_null(args.first(2))) return {};
  const ptrdiff_t at = position_argument(args[1], args[0].list_size() + 1, "coll.insert");
  List out = copy_of_items(context, args[0]);
  out.insert(out.begin() + at, args[2]);
  return make_list(std::move(out));
}

Value list_without_item(QueryContext& context, Arguments args) {
  const ptrdiff_t at = position_argument(args[1], args[0].list_size(), "coll.remove");
  List out = copy_of_items(context, args[0]);
  out.erase(out.begin() + at);
  return Value::list(std::move(out));
}

// Whether `item IN list` is `wanted` for one of the items: true, false or null.
Value any_item_is(bool wanted, QueryContext& context, const Value& list, const Value& items) {
  ListSearch search(context);
  Value found = Value::boolean(false);
  for (size_t i = 0, size = items.list_size(); i < size; ++i) {
    context.tick();
    const Value is_in = search.contains(items.list_item(i), list);
    if (is_in.is_null()) found = Value();
    else if (is_in.as_boolean() == wanted) return Value::boolean(true);
  }
  return found;
}

Value opposite_of(const Value& truth) { return truth.is_null() ? truth : Value::boolean(!truth.as_boolean()); }
Value has_any_of(QueryContext& context, Arguments args) { return any_item_is(true, context, args[0], args[1]); }
Value has_none_of(QueryContext& context, Arguments args) { return opposite_of(has_any_of(context, args)); }
Value has_all_of(QueryContext& context, Arguments args) {
  return opposite_of(any_item_is(false, context, args[0], args[1]));
}

Value zipped_lists(QueryContext& context, Arguments args) {
  const size_t longest = std::ranges::max(args, {}, &Value::list_size).list_size();
  List out;
  for (size_t i = 0; i < longest; ++i) {
    context.tick();
    if (out.size() == out.capacity()) context.room_for(2 * out.size() * (1 + args.size()) * sizeof(Value));
    List row;
    for (const Value& list : args) row.push_back(i < list.list_size() ? list.list_item(i) : Value());
    out.push_back(make_list(std::move(row)));
  }
  return make_list(std::move(out));
}

Value joined_strings(QueryContext& context, Arguments args) {
  std::string out;
  bool first = true;
  for (const Value& item : args[0].items()) {
    context.tick();
    if (item.is_null()) continue;
    const std::string_view delimiter = std::exchange(first, false) ? "" : args[1].as_string();
    const size_t size = out.size() + delimiter.size() + string_argument(item).size();
    if (size > out.capacity()) context.room_for(2 * size);
    out.append(delimiter).append(item.as_string());
  }
  return Value::string(out);
}

Value position_in_string(QueryContext& context, Arguments args) {
  const std::string_view text = args[0].as_string();
  const size_t at = find_text(text, args[1].as_string());
  if (at == std::string_view::npos) return Value::integer(-1);
  return Value::integer(static_cast<int64_t>(context.text_positions().length(Value::string(text.substr(0, at)))));
}

Value cardinality_of(QueryContext&, Arguments args) {
  const Value& v = args[0];
  if (v.type() == ValueType::kList) return Value::integer(static_cast<int64_t>(v.list_size()));
  if (v.type() == ValueType::kMap) return Value::integer(static_cast<int64_t>(v.as_map().size()));
  return Value::integer(static_cast<int64_t>(v.as_path().nodes.size() + v.as_path().relationships.size()));
}

template <size_t kOffset>
Value half_of_uuid(QueryContext&, Arguments args) {
  uint64_t bits = 0;
  for (const char byte : args[0].as_uuid().substr(kOffset, sizeof bits))
    bits = bits << 8 | static_cast<unsigned char>(byte);
  return Value::integer(static_cast<int64_t>(bits));
}

Value has_no_node_twice(QueryContext&, Arguments args) {
  std::vector<graph::NodeId> nodes = args[0].as_path().nodes;
  WorkMeter::steps(nodes.size());
  std::sort(nodes.begin(), nodes.end());
  return Value::boolean(std::adjacent_find(nodes.begin(), nodes.end()) == nodes.end());
}

void add_coll_namespace(FunctionTable& t) {
  t.scalar("coll.distinct(list :: LIST<ANY>) :: LIST<ANY>", "List", distinct_list, "A list without repetitions.");
  t.scalar("coll.flatten(list :: LIST<ANY>, depth = 1 :: INTEGER) :: LIST<ANY>", "List", flattened_list,
           "A list with the elements of inner lists in their place.");
  t.scalar("coll.hasAllOf(list :: LIST<ANY>, subset :: LIST<ANY>) :: BOOLEAN", "List", has_all_of,
           "Whether each element of the subset is in the list.");
  t.scalar("coll.hasAnyOf(list1 :: LIST<ANY>, list2 :: LIST<ANY>) :: BOOLEAN", "List", has_any_of,
           "Whether two lists share an element.");
  t.scalar("coll.hasNoneOf(list1 :: LIST<ANY>, list2 :: LIST<ANY>) :: BOOLEAN", "List", has_none_of,
           "Whether two lists share no element.");
  t.scalar("coll.indexOf(list :: LIST<ANY>, value :: ANY) :: INTEGER", "List", position_in_list,
           "The first position of a value, or -1.");
  t.scalar("coll.insert(list :: LIST<ANY>, index :: INTEGER, value :: ANY) :: LIST<ANY>", "List", list_with_item,
           "A list with a further element at a position.", kPure, true);
  t.scalar("coll.max(list :: LIST<ANY>) :: ANY", "List", extreme_of_list<true>,
           "The element that ORDER BY puts last, which may be null.");
  t.scalar("coll.min(list :: LIST<ANY>) :: ANY", "List", extreme_of_list<false>,
           "The element that ORDER BY puts first.");
  t.scalar("coll.remove(list :: LIST<ANY>, index :: INTEGER) :: LIST<ANY>", "List", list_without_item,
           "A list without the element at a position.");
  t.scalar("coll.sort(list :: LIST<ANY>) :: LIST<ANY>", "List", sorted_list, "A list in the order of ORDER BY.");
  t.scalar("coll.zip(list1 :: LIST<ANY>, list2 :: LIST<ANY>...) :: LIST<ANY>", "List", zipped_lists,
           "For each position, a list of the lists' elements there. A shorter list gives nulls.");
}

// The parser handles these forms itself. They are registered for SHOW FUNCTIONS, and so that a call with ordinary
// arguments gets a helpful error.
void add_special_forms(FunctionTable& t) {
  const auto add = [&](const std::string& signature, std::string_view category, const std::string& description) {
    t.scalar(signature, category, nullptr, description);
  };
  for (const auto& [name, count] :
       {std::pair{"all", "all elements"}, {"any", "an element"}, {"none", "no element"}, {"single", "just one"}}) {
    add(std::string(name) + "(variable :: ANY, list :: LIST<ANY>, predicate :: BOOLEAN) :: BOOLEAN", "Predicate",
        std::string("Written ") + name + "(x IN list WHERE predicate): whether the predicate holds for " + count + ".");
  }
  const std::string steps = "(accumulator :: ANY, variable :: ANY, list :: LIST<ANY>, expression :: ANY";
  add("reduce" + steps + ") :: ANY", "List",
      "Written reduce(sum = 0, x IN list | sum + x): the accumulator after the last element.");
  add("allReduce" + steps + ", predicate :: BOOLEAN) :: BOOLEAN", "Predicate",
      "Written allReduce(sum = 0, x IN list | sum + x, sum < 9): whether the predicate holds after each element.");
  add("exists(input :: ANY) :: BOOLEAN", "Predicate", "Whether a pattern has a match.");
  add("property_exists(element :: NODE | RELATIONSHIP, key :: STRING) :: BOOLEAN", "Predicate",
      "Written property_exists(n, key): whether n has that property.");
  add("shortestPath(pattern :: ANY) :: PATH", "Scalar", "One of the shortest paths that match a pattern.");
  add("allShortestPaths(pattern :: ANY) :: LIST<PATH>", "Scalar", "All shortest paths that match a pattern.");
  add("linenumber() :: INTEGER", "Scalar", "Written linenumber(): the line that LOAD CSV is at.");
  add("file() :: STRING", "Scalar", "Written file(): the file that LOAD CSV reads.");
}

}  // namespace

const FunctionInfo& acyclic_test() {
  static const FunctionTable* own = [] {
    auto* t = new FunctionTable();
    t->scalar("acyclic(path :: PATH) :: BOOLEAN", "Predicate", has_no_node_twice, "", kPure);
    return t;
  }();
  return *own->all()[0];
}

void add_cypher25_functions(FunctionTable& t) {
  add_coll_namespace(t);
  add_special_forms(t);
  t.scalar("string.indexOf(input :: STRING, value :: STRING) :: INTEGER", "String", position_in_string,
           "The first position of a string in another, or -1.");
  t.scalar("string.join(input :: LIST<STRING>, delimiter :: STRING) :: STRING", "String", joined_strings,
           "The strings of a list with a delimiter between them; nulls are left out.");
  t.scalar("cardinality(input :: MAP | PATH | LIST<ANY>) :: INTEGER", "Scalar", cardinality_of,
           "How many entries a map has, elements a list, or nodes and relationships a path.");
  t.scalar("uuid.mostSignificantBits(uuid :: UUID) :: INTEGER", "Scalar", half_of_uuid<0>, "The first 64 bits.");
  t.scalar("uuid.leastSignificantBits(uuid :: UUID) :: INTEGER", "Scalar", half_of_uuid<8>, "The last 64 bits.");
  constexpr std::pair<std::string_view, std::string_view> kGqlNames[] = {
      {"ceiling", "ceil"},
      {"collect_list", "collect"},
      {"duration_between", "duration.between"},
      {"ln", "log"},
      {"local_datetime", "localdatetime"},
      {"local_time", "localtime"},
      {"path_length", "length"},
      {"percentile_cont", "percentileCont"},
      {"percentile_disc", "percentileDisc"},
      {"stdDev_pop", "stDevP"},
      {"stdDev_samp", "stDev"},
      {"stdev_pop", "stDevP"},
      {"stdev_samp", "stDev"},
      {"zoned_datetime", "datetime"},
      {"zoned_time", "time"},
  };
  for (const auto& [name, twin] : kGqlNames) t.alias(name, twin);
}

}  // namespace graft::cypher
