// apoc.text: the functions with regular expressions.
#include "apoc/functions/helpers.h"
#include "cypher/regex/regex_search.h"

namespace graft::cypher::apoc {
namespace {

Value text_replace(QueryContext& context, Arguments args) {
  return Value::string(replace_matches(context, args[0].as_string(), args[1].as_string(), args[2].as_string()));
}

// As Java's String.split: with the limit 0, empty parts at the end are dropped.
Value text_split(QueryContext& context, Arguments args) {
  const std::string_view text = args[0].as_string();
  const int64_t limit = integer_at(args, 2, 0);
  const RegexMatches matches = find_matches(context, text, args[1].as_string());
  List out;
  size_t at = 0;
  for (size_t i = 0; i < matches.size() && (limit <= 0 || std::ssize(out) < limit - 1); ++i) {
    if (matches.end(i) == 0) continue;
    push(context, Value::string(text.substr(at, matches.begin(i) - at)), &out);
    at = matches.end(i);
  }
  out.push_back(Value::string(text.substr(at)));
  while (limit == 0 && at > 0 && !out.empty() && out.back().as_string().empty()) out.pop_back();
  return Value::list(std::move(out));
}

Value group_value(QueryContext& context, const RegexMatches& matches, size_t match, size_t number) {
  const std::optional<std::string_view> group = matches.group(match, number);
  if (!group) return {};
  context.room_for(group->size());
  return Value::string(*group);
}

Value numbered_groups(QueryContext& context, const RegexMatches& matches, size_t match) {
  List groups;
  for (size_t number = 0; number < matches.groups; ++number)
    push(context, group_value(context, matches, match, number), &groups);
  return Value::list(std::move(groups));
}

Value named_groups(QueryContext& context, const RegexMatches& matches, size_t match) {
  MapBuilder groups(context);
  for (const auto& [name, number] : matches.names)
    if (matches.group(match, number)) groups.set(name, group_value(context, matches, match, number));
  return Value::map({{"group", group_value(context, matches, match, 0)}, {"matches", groups.build()}});
}

template <Value (*describe)(QueryContext&, const RegexMatches&, size_t)>
Value text_groups(QueryContext& context, Arguments args) {
  if (any_null(args)) return Value::list({});
  const RegexMatches matches = find_matches(context, args[0].as_string(), args[1].as_string());
  List out;
  for (size_t i = 0; i < matches.size(); ++i) push(context, describe(context, matches, i), &out);
  return Value::list(std::move(out));
}

}  // namespace

void add_text_regex_functions(FunctionTable& table) {
  add_functions(table, "String",
                {{"text.replace(text :: STRING, regex :: STRING, replacement :: STRING) :: STRING", text_replace,
                  "A text with each match of a regular expression replaced; $1 stands for a group."},
                 {"text.regreplace(text :: STRING, regex :: STRING, replacement :: STRING) :: STRING", text_replace,
                  "The same as apoc.text.replace."},
                 {"text.split(text :: STRING, regex :: STRING, limit = 0 :: INTEGER) :: LIST<ANY>", text_split,
                  "The parts of a text between the matches of a regular expression."},
                 {"text.regexGroups(text :: STRING, regex :: STRING) :: LIST<ANY>", text_groups<numbered_groups>,
                  "For each match of a regular expression, a list of it and its groups.", kSeesNull},
                 {"text.regexGroupsByName(text :: STRING, regex :: STRING) :: LIST<ANY>", text_groups<named_groups>,
                  "For each match of a regular expression, a map of it and its named groups.", kSeesNull}});
}

}  // namespace graft::cypher::apoc
