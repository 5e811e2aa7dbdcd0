// apoc.coll: lists as sets and bags. Elements are equal as for DISTINCT, and keep the order of their first appearance.
#include <unordered_map>

#include "apoc/functions/helpers.h"

namespace graft::cypher::apoc {
namespace {

// The different items of lists, with how often each occurs.
class Tally {
 public:
  struct Entry {
    Value item;
    size_t count = 0;
  };

  Tally(QueryContext& context, Arguments items) : context_(context) { add(items); }

  void add(Arguments items) {
    for (const Value& item : items) {
      const uint64_t hash = hash_equivalent(item);
      const size_t place = find(item, hash);
      if (place == entries_.size()) {
        places_.emplace(hash, place);
        entries_.push_back({item});
      }
      ++entries_[place].count;
    }
  }
  size_t count(const Value& item) const {
    const size_t place = find(item, hash_equivalent(item));
    return place == entries_.size() ? 0 : entries_[place].count;
  }
  const std::vector<Entry>& entries() const { return entries_; }

  template <class Wanted>
  Value items_if(const Wanted& wanted) const {
    List out;
    for (const Entry& entry : entries_)
      if (wanted(entry)) push(context_, entry.item, &out);
    return Value::list(std::move(out));
  }
  Value items() const {
    return items_if([](const Entry&) { return true; });
  }

 private:
  size_t find(const Value& item, uint64_t hash) const {
    context_.tick();
    for (auto [at, end] = places_.equal_range(hash); at != end; ++at)
      if (equivalent(entries_[at->second].item, item)) return at->second;
    return entries_.size();
  }

  QueryContext& context_;
  std::vector<Entry> entries_;
  std::unordered_multimap<uint64_t, size_t> places_;
};

Value coll_to_set(QueryContext& context, Arguments args) { return Tally(context, args[0].items()).items(); }

Value convert_to_set(QueryContext& context, Arguments args) {
  return Tally(context, args[0].type() == ValueType::kList ? args[0].items() : args).items();
}

Value coll_union(QueryContext& context, Arguments args) {
  if (any_null(args)) return args[0].is_null() ? args[1] : args[0];
  Tally all(context, args[0].items());
  all.add(args[1].items());
  return all.items();
}

Value coll_intersection(QueryContext& context, Arguments args) {
  const Tally second(context, items_of(args[1]));
  return Tally(context, items_of(args[0])).items_if([&](const Tally::Entry& e) { return second.count(e.item) > 0; });
}

Value coll_subtract(QueryContext& context, Arguments args) {
  if (any_null(args)) return args[0];
  const Tally second(context, args[1].items());
  return Tally(context, args[0].items()).items_if([&](const Tally::Entry& e) { return second.count(e.item) == 0; });
}

Value coll_remove_all(QueryContext& context, Arguments args) {
  if (any_null(args)) return args[0];
  const Tally second(context, args[1].items());
  List out;
  for (const Value& item : args[0].items())
    if (second.count(item) == 0) push(context, item, &out);
  return Value::list(std::move(out));
}

Value coll_disjunction(QueryContext& context, Arguments args) {
  if (any_null(args)) return args[0].is_null() ? args[1] : args[0];
  const Tally second(context, args[1].items());
  Tally all(context, args[0].items());
  all.add(args[1].items());
  return all.items_if([&](const Tally::Entry& e) {
    const size_t in_second = second.count(e.item);
    return in_second == 0 || in_second == e.count;
  });
}

Value coll_contains_all(QueryContext& context, Arguments args) {
  if (items_of(args[0]).empty() || args[1].is_null()) return Value::boolean(false);
  const Tally first(context, args[0].items());
  return Value::boolean(std::ranges::all_of(args[1].items(), [&](const Value& v) { return first.count(v) > 0; }));
}

Value coll_is_equal(QueryContext& context, Arguments args) {
  if (any_null(args)) return Value::boolean(args[0].is_null() && args[1].is_null());
  if (args[0].list_size() != args[1].list_size()) return Value::boolean(false);
  const Tally first(context, args[0].items()), second(context, args[1].items());
  return Value::boolean(
      std::ranges::all_of(first.entries(), [&](const Tally::Entry& e) { return second.count(e.item) == e.count; }));
}

bool has_duplicates(QueryContext& context, Arguments items) {
  return Tally(context, items).entries().size() < items.size();
}
Value coll_contains_duplicates(QueryContext& context, Arguments args) {
  return Value::boolean(has_duplicates(context, items_of(args[0])));
}
Value coll_different(QueryContext& context, Arguments args) {
  return Value::boolean(!args[0].is_null() && !has_duplicates(context, args[0].items()));
}
Value coll_duplicates(QueryContext& context, Arguments args) {
  return Tally(context, items_of(args[0])).items_if([](const Tally::Entry& e) { return e.count > 1; });
}

template <size_t least>
Value coll_frequencies(QueryContext& context, Arguments args) {
  const Tally tally(context, items_of(args[0]));
  List out;
  for (const Tally::Entry& e : tally.entries())
    if (e.count >= least) push(context, make_map({{"item", e.item}, {"count", count_value(e.count)}}), &out);
  return make_list(std::move(out));
}

Value coll_frequencies_as_map(QueryContext& context, Arguments args) {
  const Tally tally(context, items_of(args[0]));
  MapBuilder out(context);
  for (const Tally::Entry& e : tally.entries()) out.set(java_text(context, e.item), count_value(e.count));
  return out.build();
}

// Null never matches an item.
bool is_wanted(QueryContext& context, const Value& item, const Value& wanted) {
  context.tick();
  return !wanted.is_null() && equivalent(item, wanted);
}
Value coll_index_of(QueryContext& context, Arguments args) {
  const Arguments items = items_of(args[0]);
  const auto found = std::ranges::find_if(items, [&](const Value& v) { return is_wanted(context, v, args[1]); });
  return Value::integer(found == items.end() ? -1 : found - items.begin());
}
Value coll_contains(QueryContext& context, Arguments args) {
  return Value::boolean(coll_index_of(context, args).as_integer() >= 0);
}
Value coll_occurrences(QueryContext& context, Arguments args) {
  return Value::integer(
      std::ranges::count_if(items_of(args[0]), [&](const Value& v) { return is_wanted(context, v, args[1]); }));
}

}  // namespace

void add_coll_set_functions(FunctionTable& table) {
  add_functions(
      table, "List",
      {{"coll.toSet(coll :: LIST<ANY>) :: LIST<ANY>", coll_to_set, "A list without its duplicates."},
       {"convert.toSet(list :: ANY) :: LIST<ANY>", convert_to_set, "A value as a list without duplicates."},
       {"coll.union(list1 :: LIST<ANY>, list2 :: LIST<ANY>) :: LIST<ANY>", coll_union,
        "The elements of either list, each once.", kSeesNull},
       {"coll.intersection(list1 :: LIST<ANY>, list2 :: LIST<ANY>) :: LIST<ANY>", coll_intersection,
        "The elements of both lists, each once.", kSeesNull},
       {"coll.subtract(list1 :: LIST<ANY>, list2 :: LIST<ANY>) :: LIST<ANY>", coll_subtract,
        "The elements of the first list that the second lacks, each once.", kSeesNull},
       {"coll.removeAll(list1 :: LIST<ANY>, list2 :: LIST<ANY>) :: LIST<ANY>", coll_remove_all,
        "The first list without the elements of the second; duplicates stay.", kSeesNull},
       {"coll.disjunction(list1 :: LIST<ANY>, list2 :: LIST<ANY>) :: LIST<ANY>", coll_disjunction,
        "The elements that only one of the lists has.", kSeesNull},
       {"coll.contains(coll :: LIST<ANY>, value :: ANY) :: BOOLEAN", coll_contains, "Whether a list has a value.",
        kSeesNull},
       {"coll.containsSorted(coll :: LIST<ANY>, value :: ANY) :: BOOLEAN", coll_contains,
        "Whether a sorted list has a value.", kSeesNull},
       {"coll.containsAll(coll1 :: LIST<ANY>, coll2 :: LIST<ANY>) :: BOOLEAN", coll_contains_all,
        "Whether the first list has all elements of the second.", kSeesNull},
       {"coll.containsAllSorted(coll1 :: LIST<ANY>, coll2 :: LIST<ANY>) :: BOOLEAN", coll_contains_all,
        "Whether the first, sorted list has all elements of the second.", kSeesNull},
       {"coll.isEqualCollection(coll :: LIST<ANY>, values :: LIST<ANY>) :: BOOLEAN", coll_is_equal,
        "Whether two lists differ at most in their order.", kSeesNull},
       {"coll.containsDuplicates(coll :: LIST<ANY>) :: BOOLEAN", coll_contains_duplicates,
        "Whether an element occurs twice.", kSeesNull},
       {"coll.different(coll :: LIST<ANY>) :: BOOLEAN", coll_different, "Whether all elements differ.", kSeesNull},
       {"coll.duplicates(coll :: LIST<ANY>) :: LIST<ANY>", coll_duplicates, "The elements that occur more than once.",
        kSeesNull},
       {"coll.duplicatesWithCount(coll :: LIST<ANY>) :: LIST<ANY>", coll_frequencies<2>,
        "A map of item and count for each element that occurs more than once.", kSeesNull},
       {"coll.frequencies(coll :: LIST<ANY>) :: LIST<ANY>", coll_frequencies<1>,
        "A map of item and count for each different element.", kSeesNull},
       {"coll.frequenciesAsMap(coll :: LIST<ANY>) :: MAP", coll_frequencies_as_map,
        "How often each element occurs, by its text.", kSeesNull},
       {"coll.indexOf(coll :: LIST<ANY>, value :: ANY) :: INTEGER", coll_index_of, "The first index of a value, or -1.",
        kSeesNull},
       {"coll.occurrences(coll :: LIST<ANY>, item :: ANY) :: INTEGER", coll_occurrences, "How often a value occurs.",
        kSeesNull}});
}

}  // namespace graft::cypher::apoc
