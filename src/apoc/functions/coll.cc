// apoc.coll: the functions that cut, join, edit and sum lists.
#include <cmath>
#include <numeric>

#include "apoc/functions/helpers.h"
#include "base/error_detail.h"

namespace graft::cypher::apoc {
namespace {

Value joined(QueryContext& context, std::initializer_list<Arguments> parts) {
  List out;
  for (const Arguments part : parts) append_items(context, &out, part.begin(), part.end());
  return make_list(std::move(out));
}

Value coll_flatten(QueryContext& context, Arguments args) {
  if (args.size() > 1 && args[1].is_null()) return {};
  const bool recursive = boolean_at(args, 1, false);
  List out;
  for (std::vector<Arguments> open{items_of(args[0])}; !open.empty();) {
    context.tick();
    if (open.back().empty()) {
      open.pop_back();
      continue;
    }
    const Value& item = open.back().front();
    open.back() = open.back().subspan(1);
    if (item.type() == ValueType::kList && (recursive || open.size() == 1)) open.push_back(item.items());
    else push(context, item, &out);
  }
  return Value::list(std::move(out));
}

// The list with `removed` items at args[1] replaced by `added`. An index outside of the list changes nothing.
Value spliced(QueryContext& context, Arguments args, uint64_t removed, Arguments added) {
  const Arguments items = items_of(args[0]);
  const auto at = static_cast<uint64_t>(integer_argument(args[1]));
  if (args[0].is_null() || at > items.size() || (at == items.size() && removed > 0)) return args[0];
  return joined(context, {items.first(at), added, items.subspan(at + std::min<uint64_t>(removed, items.size() - at))});
}
Value coll_insert(QueryContext& context, Arguments args) {
  return args[2].is_null() ? args[0] : spliced(context, args, 0, args.subspan(2));
}
Value coll_insert_all(QueryContext& context, Arguments args) { return spliced(context, args, 0, items_of(args[2])); }
Value coll_set(QueryContext& context, Arguments args) {
  return args[2].is_null() ? args[0] : spliced(context, args, 1, args.subspan(2));
}
Value coll_remove(QueryContext& context, Arguments args) {
  return spliced(context, args, static_cast<uint64_t>(std::max<int64_t>(integer_at(args, 2, 1), 0)), {});
}
Value coll_union_all(QueryContext& context, Arguments args) {
  if (any_null(args)) return args[0].is_null() ? args[1] : args[0];
  return joined(context, {args[0].items(), args[1].items()});
}

Value coll_fill(QueryContext& context, Arguments args) {
  const int64_t count = integer_argument(args[1]);
  if (count < 0) throw_error(ErrorCode::kArgument, "The count of apoc.coll.fill may not be negative");
  room_for_many(context, static_cast<uint64_t>(count), sizeof(Value));
  List out;
  for (int64_t i = 0; i < count; ++i) push(context, args[0], &out);
  return make_list(std::move(out));
}

// Pairs first[i] with second[i + offset], or with null if that index is out of range.
Value paired(QueryContext& context, Arguments first, Arguments second, int64_t offset) {
  List out;
  for (size_t i = 0; i < first.size(); ++i) {
    const uint64_t other = i + static_cast<uint64_t>(offset);  // a negative index wraps around and is out of range too
    push(context, make_list({first[i], other < second.size() ? second[other] : Value()}), &out);
  }
  return make_list(std::move(out));
}
Value coll_pairs(QueryContext& context, Arguments args) {
  return args[0].list_size() < 2 ? Value::list({}) : paired(context, args[0].items(), args[0].items(), 1);
}
Value coll_pairs_min(QueryContext& context, Arguments args) {
  const Arguments items = args[0].items();
  return paired(context, items.first(items.empty() ? 0 : items.size() - 1), items, 1);
}

// Adds the combinations in APOC's order: by the position of the last item, then of the item before it, and so on.
void add_combinations(QueryContext& context, Arguments items, size_t size, List* out) {
  std::vector<size_t> places(size);
  std::iota(places.begin(), places.end(), 0);
  while (places.back() < items.size()) {
    List chosen;
    for (const size_t place : places) push(context, items[place], &chosen);
    push(context, make_list(std::move(chosen)), out);
    size_t i = 0;
    for (; i + 1 < size && places[i] + 1 == places[i + 1]; ++i) places[i] = i;
    ++places[i];
  }
}
Value coll_combinations(QueryContext& context, Arguments args) {
  const Arguments items = items_of(args[0]);
  const int64_t least = integer_argument(args[1]), given = integer_at(args, 2, -1), most = given == -1 ? least : given;
  List out;
  if (least >= 1 && most <= static_cast<int64_t>(items.size()))
    for (int64_t size = least; size <= most; ++size) add_combinations(context, items, static_cast<size_t>(size), &out);
  return make_list(std::move(out));
}

Value coll_drop_neighbors(QueryContext& context, Arguments args) {
  List out;
  for (const Value& item : args[0].items()) {
    context.tick();
    if (out.empty() || !equivalent(out.back(), item)) push(context, item, &out);
  }
  return Value::list(std::move(out));
}

double sum_of(QueryContext& context, Arguments numbers) {
  double sum = 0;
  for (const Value& number : numbers) {
    context.tick();
    sum += number_argument(number);
  }
  return sum;
}
Value coll_sum(QueryContext& context, Arguments args) {
  return args[0].list_size() == 0 ? Value() : Value::floating(sum_of(context, args[0].items()));
}
Value coll_avg(QueryContext& context, Arguments args) {
  const Arguments numbers = args[0].items();
  return numbers.empty() ? Value() : Value::floating(sum_of(context, numbers) / static_cast<double>(numbers.size()));
}

bool fits_integer(double number) { return std::fabs(number) < 0x1p63; }
Value whole_if_possible(double number) {
  return fits_integer(number) && number == std::trunc(number) ? Value::integer(static_cast<int64_t>(number))
                                                              : Value::floating(number);
}

Value coll_sum_longs(QueryContext& context, Arguments args) {
  Value sum = Value::integer(0);
  for (const Value& number : args[0].items()) {
    context.tick();
    if (number.type() != ValueType::kInteger && !fits_integer(number_argument(number)))
      throw_error({ErrorCode::kArithmetic, "integer overflow: " + graph::to_text(number) + " does not fit in 64 bits",
                   ErrorDetail::kNumberOutOfRange});
    sum = add(sum, number.type() == ValueType::kInteger ? number : whole_if_possible(std::trunc(number.as_float())));
  }
  return sum;
}

Value coll_running_total(QueryContext& context, Arguments args) {
  List out;
  Value sum = Value::integer(0);
  for (const Value& number : args[0].items()) {
    if (!number.is_number()) throw_type("Integer or Float", number);
    sum = add(sum, number);
    push(context, sum.type() == ValueType::kFloat ? whole_if_possible(sum.as_float()) : sum, &out);
  }
  return out.empty() ? Value() : Value::list(std::move(out));
}

Value coll_stdev(QueryContext& context, Arguments args) {
  const Arguments numbers = args[0].items();
  if (numbers.empty()) return {};
  const auto count = static_cast<double>(numbers.size());
  const double mean = sum_of(context, numbers) / count;
  double squares = 0;
  for (const Value& number : numbers) squares += (number.as_number() - mean) * (number.as_number() - mean);
  return whole_if_possible(std::sqrt(squares / (boolean_at(args, 1, true) ? std::max(count - 1, 1.0) : count)));
}

}  // namespace

Value zip_lists(QueryContext& context, Arguments args) {
  return args[1].list_size() == 0 ? args[1] : paired(context, args[0].items(), args[1].items(), 0);
}

Value pair_with_offset(QueryContext& context, Arguments args) {
  return paired(context, args[0].items(), args[0].items(), args[1].as_integer());
}

Value partition_list(QueryContext& context, Arguments args) {
  const Arguments items = items_of(args[0]);
  if (integer_argument(args[1]) < 1)
    throw_error(ErrorCode::kArgument, "The batchSize of apoc.coll.partition must be at least 1");
  const auto size = static_cast<size_t>(args[1].as_integer());
  List out;
  for (size_t at = 0; at < items.size(); at += size)
    push(context, joined(context, {items.subspan(at, std::min(size, items.size() - at))}), &out);
  return make_list(std::move(out));
}

void add_coll_functions(FunctionTable& table) {
  add_functions(
      table, "List",
      {{"coll.flatten(coll :: LIST<ANY>, recursive = false :: BOOLEAN) :: LIST<ANY>", coll_flatten,
        "A list with the elements of the lists in it, and of those in them if recursive.", kSeesNull},
       {"coll.insert(coll :: LIST<ANY>, index :: INTEGER, value :: ANY) :: LIST<ANY>", coll_insert,
        "A list with a value inserted at an index.", kSeesNull},
       {"coll.insertAll(coll :: LIST<ANY>, index :: INTEGER, values :: LIST<ANY>) :: LIST<ANY>", coll_insert_all,
        "A list with values inserted at an index.", kSeesNull},
       {"coll.set(coll :: LIST<ANY>, index :: INTEGER, value :: ANY) :: LIST<ANY>", coll_set,
        "A list with another value at an index.", kSeesNull},
       {"coll.remove(coll :: LIST<ANY>, index :: INTEGER, length = 1 :: INTEGER) :: LIST<ANY>", coll_remove,
        "A list without some elements from an index on."},
       {"coll.unionAll(list1 :: LIST<ANY>, list2 :: LIST<ANY>) :: LIST<ANY>", coll_union_all,
        "One list after the other.", kSeesNull},
       {"coll.fill(item :: STRING, count :: INTEGER) :: LIST<ANY>", coll_fill, "A list that repeats an item.",
        kSeesNull},
       {"coll.zip(list1 :: LIST<ANY>, list2 :: LIST<ANY>) :: LIST<ANY>", zip_lists,
        "Each element of the first list in a pair with that of the second."},
       {"coll.pairs(list :: LIST<ANY>) :: LIST<ANY>", coll_pairs,
        "Each element in a pair with the next, the last with null."},
       {"coll.pairsMin(list :: LIST<ANY>) :: LIST<ANY>", coll_pairs_min, "The pairs of neighbouring elements."},
       {"coll.pairWithOffset(coll :: LIST<ANY>, offset :: INTEGER) :: LIST<ANY>", pair_with_offset,
        "Each element in a pair with the one at an offset from it."},
       {"coll.partition(coll :: LIST<ANY>, batchSize :: INTEGER) :: LIST<ANY>", partition_list,
        "A list cut into lists of a size.", kSeesNull},
       {"coll.combinations(coll :: LIST<ANY>, minSelect :: INTEGER, maxSelect = -1 :: INTEGER) :: LIST<ANY>",
        coll_combinations, "All ways to choose so many elements.", kSeesNull},
       {"coll.dropDuplicateNeighbors(list :: LIST<ANY>) :: LIST<ANY>", coll_drop_neighbors,
        "A list without the elements that equal the one before them."},
       {"coll.sum(coll :: LIST<NUMBER>) :: FLOAT", coll_sum, "The sum as a float; null for an empty list."},
       {"coll.sumLongs(coll :: LIST<NUMBER>) :: INTEGER", coll_sum_longs, "The sum of the numbers' whole parts."},
       {"coll.avg(coll :: LIST<NUMBER>) :: FLOAT", coll_avg, "The mean; null for an empty list."},
       {"coll.runningTotal(list :: LIST<NUMBER>) :: LIST<ANY>", coll_running_total, "The sum up to each element."},
       {"coll.stdev(list :: LIST<NUMBER>, isBiasCorrected = true :: BOOLEAN) :: INTEGER | FLOAT", coll_stdev,
        "The standard deviation of a sample, or else of a population."}});
}

}  // namespace graft::cypher::apoc
