// apoc.coll: sorting, extremes and random order.
#include <unicode/coll.h>
#include <unicode/uchar.h>

#include <memory>

#include "apoc/functions/helpers.h"
#include "apoc/functions/locales.h"
#include "cypher/functions/unicode.h"

namespace graft::cypher::apoc {
namespace {

// ICU's time to compare a run of accents grows much faster than the run. As in Unicode's stream-safe format, a grapheme
// joiner, which has no weight itself, ends each run after 30 accents.
std::string with_short_accent_runs(std::string_view text) {
  constexpr uint32_t kMaxRun = 30, kGraphemeJoiner = 0x34F;
  std::string out;
  for (uint32_t run = 0; const uint32_t c : decode_utf8(text)) {
    const bool is_accent = u_getIntPropertyValue(static_cast<UChar32>(c), UCHAR_LEAD_CANONICAL_COMBINING_CLASS) != 0;
    run = is_accent ? run + 1 : 0;
    append_utf8(c, &out);
    if (is_accent && run % kMaxRun == 0) append_utf8(kGraphemeJoiner, &out);
  }
  return out;
}

List copy_of(QueryContext& context, Arguments items) {
  List out;
  append_items(context, &out, items.begin(), items.end());
  return out;
}

Value coll_sort(QueryContext& context, Arguments args) {
  List out = copy_of(context, items_of(args[0]));
  sort_stably(context, &out, [](const Value& a, const Value& b) { return compare_order(a, b) < 0; });
  return Value::list(std::move(out));
}

// Sorts in descending order by each field, or in ascending order if the field's name begins with ^. Null is the least
// value.
Value sorted_by_fields(QueryContext& context, Arguments items, Arguments fields) {
  struct Keyed {
    Value item;
    List keys;
  };
  std::vector<Keyed> rows;
  for (const Value& item : items) {
    const Value map = map_of(context, item);
    List keys;
    for (const Value& field : fields) {
      const std::string_view name = string_argument(field);
      push(context, option_of(map, name.substr(name.starts_with('^') ? 1 : 0)), &keys);
    }
    context.tick();
    rows.push_back({item, std::move(keys)});
  }
  sort_stably(context, &rows, [&](const Keyed& a, const Keyed& b) {
    for (size_t i = 0; i < fields.size(); ++i) {
      context.tick();
      const int order = compare_order(a.keys[i], b.keys[i]) * (a.keys[i].is_null() || b.keys[i].is_null() ? -1 : 1);
      if (order != 0) return fields[i].as_string().starts_with('^') == (order < 0);
    }
    return false;
  });
  List out;
  for (Keyed& row : rows) push(context, std::move(row.item), &out);
  return Value::list(std::move(out));
}

Value coll_sort_maps(QueryContext& context, Arguments args) {
  return sorted_by_fields(context, items_of(args[0]), args.subspan(1));
}

Value coll_sort_multi(QueryContext& context, Arguments args) {
  if (args[0].is_null()) return {};
  const Value sorted = sorted_by_fields(context, args[0].items(), items_at(args, 1));
  const auto size = static_cast<int64_t>(sorted.list_size());
  const int64_t limit = integer_at(args, 2, -1), skip = std::clamp<int64_t>(integer_at(args, 3, 0), 0, size);
  const int64_t end = limit < 0 ? size : skip + std::min(limit, size - skip);
  return sorted.slice(static_cast<size_t>(skip), static_cast<size_t>(end));
}

// Rewrites a text so that ICU sorts it as Java would sort the original. Java orders punctuation differently, and treats
// spaces and hyphens like accents, which only break ties between equal letters.
std::string for_collation(QueryContext& context, std::string_view text) {
  constexpr std::string_view kJavaOrder = R"(_,;:!?/.`^~'"()[]{}@$*\&#%+<=>|)";
  constexpr std::string_view kIcuOrder = R"(_,;:!?.'"()[]{}@*/\&#%`^+<=>|~$)";
  static_assert(kJavaOrder.size() == kIcuOrder.size());
  constexpr std::string_view kFirstAccent = "\u0332", kLateAccent = "\u0323";
  constexpr size_t kComparedBytes = size_t{1} << 16;  // a comparison cannot be interrupted
  std::string out;
  for (const char c : text.substr(0, kComparedBytes)) {
    context.tick();
    if (c == ' ' || (c >= '\t' && c <= '\r')) out += kFirstAccent;
    else if (c == '-') out += kLateAccent;
    else if (const size_t place = kJavaOrder.find(c); place != std::string_view::npos) out += kIcuOrder[place];
    else out += c;
  }
  return with_short_accent_runs(out);
}

Value coll_sort_text(QueryContext& context, Arguments args) {
  const Value language = option_of(value_at(args, 1), "locale");
  const std::string name(language.is_null() ? "en" : string_argument(language).substr(0, ULOC_FULLNAME_CAPACITY));
  UErrorCode status = U_ZERO_ERROR;
  const std::unique_ptr<icu::Collator> collator(icu::Collator::createInstance(closest_locale(name), status));
  if (U_FAILURE(status)) throw_error(ErrorCode::kArgument, "'" + name + "' is not a locale such as de or en_US");
  if (items_of(args[0]).size() == 1) return args[0];
  std::vector<std::pair<std::string, Value>> keyed;
  for (const Value& text : items_of(args[0])) {
    context.tick();
    keyed.emplace_back(for_collation(context, string_argument(text)), text);
  }
  sort_stably(context, &keyed, [&](const auto& a, const auto& b) {
    context.reads(a.first.size() + b.first.size());
    return collator->compareUTF8(a.first, b.first, status) == UCOL_LESS;
  });
  List out;
  for (auto& entry : keyed) push(context, std::move(entry.second), &out);
  return Value::list(std::move(out));
}

// Elements that cannot be compared with the best so far are passed over.
template <graph::Comparison better>
Value coll_extreme(QueryContext& context, Arguments args) {
  Value best;
  for (const Value& item : args[0].items()) {
    context.tick();
    if (best.is_null() || graph::compare(item, best) == better) best = item;
  }
  return best;
}

Value drawn(QueryContext& context, Arguments items, uint64_t count, bool again) {
  List out;
  if (again && !items.empty()) {
    room_for_many(context, count, sizeof(Value));
    while (out.size() < count) push(context, items[context.random() % items.size()], &out);
    return Value::list(std::move(out));
  }
  out = copy_of(context, items);
  const size_t size = std::min<uint64_t>(count, out.size());
  for (size_t i = 0; i < size; ++i) {
    context.tick();
    std::swap(out[i], out[i + context.random() % (out.size() - i)]);
  }
  out.resize(size);
  return Value::list(std::move(out));
}
Value coll_shuffle(QueryContext& context, Arguments args) {
  return drawn(context, items_of(args[0]), UINT64_MAX, false);
}
Value coll_random_items(QueryContext& context, Arguments args) {
  const auto count = static_cast<uint64_t>(std::max<int64_t>(integer_argument(args[1]), 0));
  return drawn(context, items_of(args[0]), count, boolean_at(args, 2, false));
}
Value coll_random_item(QueryContext& context, Arguments args) {
  return args[0].list_size() == 0 ? Value() : args[0].list_item(context.random() % args[0].list_size());
}

}  // namespace

void add_coll_order_functions(FunctionTable& table) {
  add_functions(
      table, "List",
      {{"coll.sort(coll :: LIST<ANY>) :: LIST<ANY>", coll_sort, "A list in ascending order.", kSeesNull},
       {"coll.sortMaps(list :: LIST<MAP>, prop :: STRING) :: LIST<ANY>", coll_sort_maps,
        "Maps in descending order of a key; ascending with ^ before it.", kSeesNull | kReadsEntity},
       {"coll.sortNodes(coll :: LIST<NODE>, prop :: STRING) :: LIST<ANY>", coll_sort_maps,
        "Nodes in descending order of a property; ascending with ^ before it.", kSeesNull | kReadsEntity},
       {"coll.sortMulti(coll :: LIST<MAP>, orderFields = [] :: LIST<STRING>, limit = -1 :: INTEGER, skip = 0 :: "
        "INTEGER) :: LIST<ANY>",
        coll_sort_multi, "Maps in descending order of several keys; ascending for those with ^ before them.",
        kSeesNull | kReadsEntity},
       {"coll.sortText(coll :: LIST<STRING>, conf = {} :: MAP) :: LIST<ANY>", coll_sort_text,
        "Texts in the alphabetical order of a locale.", kSeesNull},
       {"coll.max(values :: LIST<ANY>) :: ANY", coll_extreme<graph::Comparison::kGreater>, "The greatest element."},
       {"coll.min(values :: LIST<ANY>) :: ANY", coll_extreme<graph::Comparison::kLess>, "The least element."},
       {"coll.shuffle(coll :: LIST<ANY>) :: LIST<ANY>", coll_shuffle, "A list in random order.", kSeesNull | kChanges},
       {"coll.randomItem(coll :: LIST<ANY>) :: ANY", coll_random_item, "A random element.", kChanges},
       {"coll.randomItems(coll :: LIST<ANY>, itemCount :: INTEGER, allowRepick = false :: BOOLEAN) :: LIST<ANY>",
        coll_random_items, "So many random elements.", kSeesNull | kChanges}});
}

}  // namespace graft::cypher::apoc
