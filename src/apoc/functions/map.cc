// apoc.map: building and reading flat maps. A node or relationship stands for its properties.
#include "apoc/functions/helpers.h"
#include "base/utf8.h"
#include "cypher/functions/unicode.h"
#include "cypher/runtime/distinct_values.h"

namespace graft::cypher::apoc {
namespace {

// Any key except null is converted to a string.
void set_entry(QueryContext& context, const Value& key, const Value& value, MapBuilder* out) {
  context.tick();
  if (!key.is_null()) out->set(java_text(context, key), value);
}

Value with_pairs(QueryContext& context, const Value& map, const Value& pairs) {
  if (pairs.is_null()) return {};
  MapBuilder out(context, map);
  for (const Value& pair : pairs.items())
    set_entry(context, value_at(items_of(pair), 0), value_at(items_of(pair), 1), &out);
  return out.build();
}

Value with_values(QueryContext& context, const Value& map, const Value& values) {
  if (values.is_null()) return {};
  const Arguments items = values.items();
  if (items.size() % 2 != 0)
    throw_error(ErrorCode::kArgument, "The list must have keys and values in turn, but its last key has no value");
  MapBuilder out(context, map);
  for (size_t i = 0; i < items.size(); i += 2) set_entry(context, items[i], items[i + 1], &out);
  return out.build();
}

Value with_lists(QueryContext& context, const Value& map, const Value& keys, const Value& values) {
  if (keys.is_null() || values.is_null() || keys.list_size() != values.list_size())
    throw_error(ErrorCode::kArgument, "The lists of keys and values must have the same size, and may not be null");
  MapBuilder out(context, map);
  for (size_t i = 0; i < keys.list_size(); ++i) set_entry(context, keys.list_item(i), values.list_item(i), &out);
  return out.build();
}

Value map_from_pairs(QueryContext& context, Arguments args) { return with_pairs(context, {}, args[0]); }
Value map_set_pairs(QueryContext& context, Arguments args) { return with_pairs(context, args[0], args[1]); }
Value map_from_values(QueryContext& context, Arguments args) { return with_values(context, {}, args[0]); }
Value map_set_values(QueryContext& context, Arguments args) { return with_values(context, args[0], args[1]); }
Value map_from_lists(QueryContext& context, Arguments args) { return with_lists(context, {}, args[0], args[1]); }
Value map_set_lists(QueryContext& context, Arguments args) { return with_lists(context, args[0], args[1], args[2]); }

Value map_set_key(QueryContext& context, Arguments args) {
  MapBuilder out(context, args[0]);
  set_entry(context, args[1], args[2], &out);
  return out.build();
}

Value map_merge(QueryContext& context, Arguments maps) {
  MapBuilder out(context);
  for (const Value& map : maps) {
    context.tick();
    out.set_all(map);
  }
  return out.build();
}
Value map_merge_list(QueryContext& context, Arguments args) { return map_merge(context, args[0].items()); }

[[noreturn]] void throw_missing_key(std::string_view key) {
  throw_error(ErrorCode::kArgument, "The map has no key '" + abbreviated(key, 200) +
                                        "': give a default value, or false as the fourth argument to get null");
}

Value map_get(QueryContext& context, Arguments args) {
  if (args[0].is_null()) return {};
  const Value map = map_of(context, args[0]);
  if (const Value* found = args[1].is_null() ? nullptr : map.find(args[1].as_string())) return *found;
  if (value_at(args, 2).is_null() && boolean_at(args, 3, true)) throw_missing_key(string_at(args, 1, "null"));
  return value_at(args, 2);
}

Value map_mget(QueryContext& context, Arguments args) {
  if (args[0].is_null() || args[1].is_null()) return {};
  const MapBuilder map(context, args[0]);
  List out;
  for (const Value& key : args[1].items()) {
    const Value* found = map.find(string_argument(key));
    const Value otherwise = value_at(items_at(args, 2), out.size());
    if (found == nullptr && otherwise.is_null() && boolean_at(args, 3, true)) throw_missing_key(key.as_string());
    push(context, found == nullptr ? otherwise : *found, &out);
  }
  return make_list(std::move(out));
}

Value map_submap(QueryContext& context, Arguments args) {
  const Value values = map_mget(context, args);
  return values.is_null() ? values : with_lists(context, {}, args[1], values);
}

Value map_values(QueryContext& context, Arguments args) {
  if (args[0].is_null()) return {};
  const MapBuilder map(context, args[0]);
  List out;
  for (const Value& key : items_at(args, 1)) {
    const Value* found = map.find(string_argument(key));
    if (found != nullptr || boolean_at(args, 2, false)) push(context, found == nullptr ? Value() : *found, &out);
  }
  return Value::list(std::move(out));
}

Value map_clean(QueryContext& context, Arguments args) {
  const auto set_of = [&](const Value& list) {
    DistinctValues set;
    for (const Value& item : list.items()) {
      context.tick();
      set.insert(item);
    }
    return set;
  };
  const DistinctValues keys = set_of(args[1]), values = set_of(args[2]);
  const Value map = map_of(context, args[0]);
  Map out;
  for (const auto& [key, value] : map.as_map()) {
    context.tick();
    if (!value.is_null() && !keys.contains(Value::string(key)) && !values.contains(value)) out.emplace_back(key, value);
  }
  return Value::map(std::move(out));
}

Value map_sorted_properties(QueryContext& context, Arguments args) {
  const Value map = map_of(context, args[0]);
  std::vector<std::pair<std::string, Value>> pairs;
  for (const auto& [key, value] : map.as_map()) {
    context.tick();
    pairs.emplace_back(boolean_at(args, 1, true) ? to_lower(key) : key, make_list({Value::string(key), value}));
  }
  sort_stably(context, &pairs, [](const auto& a, const auto& b) { return a.first < b.first; });
  List out;
  for (const auto& pair : pairs) push(context, pair.second, &out);
  return make_list(std::move(out));
}

template <bool all>
Value map_group_by(QueryContext& context, Arguments args) {
  if (args[0].is_null()) return {};
  MapBuilder out(context);
  for (const Value& item : args[1].is_null() ? Arguments() : args[0].items()) {
    context.tick();
    const Value key = option_of(any_properties(context, item), args[1].as_string());
    if (key.is_null()) continue;
    Value& group = out.entry(java_text(context, key));
    if (!all) group = item;
    else if (group.is_null()) group = make_list({item});
    else GRAFT_CHECK(group.append(&item, 1));
  }
  return out.build();
}

}  // namespace

void add_map_functions(FunctionTable& table) {
  constexpr int kBoth = kSeesNull | kReadsEntity;
  add_functions(
      table, "Map",
      {{"map.fromPairs(pairs :: LIST<LIST<ANY>>) :: MAP", map_from_pairs, "A map from [key, value] pairs."},
       {"map.fromValues(values :: LIST<ANY>) :: MAP", map_from_values, "A map from keys and values in turn."},
       {"map.fromLists(keys :: LIST<STRING>, values :: LIST<ANY>) :: MAP", map_from_lists,
        "A map from a list of keys and one of values.", kSeesNull},
       {"map.setPairs(map :: MAP | NODE | RELATIONSHIP, pairs :: LIST<LIST<ANY>>) :: MAP", map_set_pairs,
        "A map with further [key, value] pairs.", kBoth},
       {"map.setValues(map :: MAP | NODE | RELATIONSHIP, pairs :: LIST<ANY>) :: MAP", map_set_values,
        "A map with further keys and values, given in turn.", kBoth},
       {"map.setLists(map :: MAP | NODE | RELATIONSHIP, keys :: LIST<STRING>, values :: LIST<ANY>) :: MAP",
        map_set_lists, "A map with further keys and values, given as two lists.", kBoth},
       {"map.setKey(map :: MAP | NODE | RELATIONSHIP, key :: STRING, value :: ANY) :: MAP", map_set_key,
        "A map with one further or changed entry.", kBoth},
       {"map.setEntry(map :: MAP | NODE | RELATIONSHIP, key :: STRING, value :: ANY) :: MAP", map_set_key,
        "The same as apoc.map.setKey.", kBoth},
       {"map.merge(map1 :: MAP | NODE | RELATIONSHIP, map2 :: MAP | NODE | RELATIONSHIP) :: MAP", map_merge,
        "The entries of two maps; the second wins.", kBoth},
       {"map.mergeList(maps :: LIST<MAP>) :: MAP", map_merge_list, "The entries of all maps; the last wins.",
        kReadsEntity},
       {"map.get(map :: MAP | NODE | RELATIONSHIP, key :: STRING, value = null :: ANY, fail = true :: BOOLEAN) :: ANY",
        map_get, "The value of a key, or else a default value, or else an error.", kBoth},
       {"map.mget(map :: MAP | NODE | RELATIONSHIP, keys :: LIST<STRING>, values = [] :: LIST<ANY>, fail = true :: "
        "BOOLEAN) :: LIST<ANY>",
        map_mget, "The values of keys, as by apoc.map.get.", kBoth},
       {"map.submap(map :: MAP | NODE | RELATIONSHIP, keys :: LIST<STRING>, values = [] :: LIST<ANY>, fail = true :: "
        "BOOLEAN) :: MAP",
        map_submap, "A map of these keys, with values as by apoc.map.get.", kBoth},
       {"map.values(map :: MAP | NODE | RELATIONSHIP, keys = [] :: LIST<STRING>, addNullsForMissing = false :: "
        "BOOLEAN) :: LIST<ANY>",
        map_values, "The values of these keys.", kBoth},
       {"map.clean(map :: MAP | NODE | RELATIONSHIP, keys :: LIST<STRING>, values :: LIST<ANY>) :: MAP", map_clean,
        "A map without these keys, without these values and without nulls.", kReadsEntity},
       {"map.sortedProperties(map :: MAP | NODE | RELATIONSHIP, ignoreCase = true :: BOOLEAN) :: LIST<ANY>",
        map_sorted_properties, "The [key, value] pairs in the order of the keys.", kReadsEntity},
       {"map.groupBy(values :: LIST<ANY>, key :: STRING) :: MAP", map_group_by<false>,
        "Maps or entities by their value of a key; the last wins.", kBoth},
       {"map.groupByMulti(values :: LIST<ANY>, key :: STRING) :: MAP", map_group_by<true>,
        "Lists of maps or entities by their value of a key.", kBoth}});
}

}  // namespace graft::cypher::apoc
