// Functions on strings; positions and lengths are in code points.
#include <unicode/uchar.h>
#include <unicode/utf8.h>

#include <string>

#include "cypher/functions/function_helpers.h"
#include "cypher/functions/string_kernels.h"
#include "cypher/functions/unicode.h"

namespace graft::cypher {
namespace {

using graph::List;
using graph::Value;
using graph::ValueType;

// Reserves memory for a conversion through UTF-16, whose result may be longer than the text.
std::string_view roomy_text(QueryContext& context, const Value& v) {
  const std::string_view text = string_argument(v);
  context.room_for(text.size() * 6);
  return text;
}

size_t count_argument(const Value& v, std::string_view what) {
  int64_t n = integer_argument(v);
  if (n < 0)
    throw_error(ErrorCode::kArgument, std::string(what) + " must not be negative, but was " + std::to_string(n));
  return static_cast<size_t>(n);
}

Value left(QueryContext& context, Arguments args) {
  if (args[1].is_null() || args[0].is_null()) return Value();
  const std::string_view text = string_argument(args[0]);
  return Value::string(
      text.substr(0, context.text_positions().offset(args[0], count_argument(args[1], "The length of left()"))));
}

Value right(QueryContext& context, Arguments args) {
  if (args[1].is_null() || args[0].is_null()) return Value();
  const std::string_view text = string_argument(args[0]);
  const size_t n = count_argument(args[1], "The length of right()"), all = context.text_positions().length(args[0]);
  return Value::string(n >= all ? text : text.substr(context.text_positions().offset(args[0], all - n)));
}

Value substring(QueryContext& context, Arguments args) {
  if (any_null(args)) return Value();
  std::string_view text = string_argument(args[0]);
  text.remove_prefix(context.text_positions().offset(args[0], count_argument(args[1], "The start of substring()")));
  if (args.size() > 2) text = text.substr(0, byte_offset(text, count_argument(args[2], "The length of substring()")));
  return Value::string(text);
}

Value trim_ends(Arguments args, TrimSide side) {
  if (any_null(args)) return Value();
  std::string_view text = string_argument(args[0]);
  return Value::string(args.size() > 1 ? trim(text, string_argument(args[1]), side) : trim(text, side));
}

Value ltrim(QueryContext&, Arguments args) { return trim_ends(args, TrimSide::kLeading); }
Value rtrim(QueryContext&, Arguments args) { return trim_ends(args, TrimSide::kTrailing); }
Value trim_both(QueryContext&, Arguments args) { return trim_ends(args, TrimSide::kBoth); }

Value upper(QueryContext& context, Arguments args) {
  return args[0].is_null() ? Value() : Value::string(to_upper(roomy_text(context, args[0])));
}
Value lower(QueryContext& context, Arguments args) {
  return args[0].is_null() ? Value() : Value::string(to_lower(roomy_text(context, args[0])));
}

Value normalized(QueryContext& context, Arguments args) {
  if (any_null(args)) return Value();
  std::string_view name = args.size() > 1 ? string_argument(args[1]) : "NFC";
  NormalForm form;
  if (!parse_normal_form(name, &form)) {
    throw_error(ErrorCode::kArgument, "Unknown normal form '" + std::string(name) + "': use NFC, NFD, NFKC or NFKD");
  }
  return Value::string(normalize(roomy_text(context, args[0]), form));
}

// The empty string matches before and after each character.
std::string between_characters(QueryContext& context, std::string_view text, std::string_view by, size_t limit) {
  context.room_for(text.size() * (by.size() + 1));
  std::string out(by);
  size_t done = 1;
  for (uint32_t c : decode_utf8(text)) {
    context.tick();
    append_utf8(c, &out);
    if (done++ < limit) out.append(by);
  }
  return out;
}

Value replace(QueryContext& context, Arguments args) {
  if (any_null(args)) return Value();
  std::string_view text = string_argument(args[0]), search = string_argument(args[1]), by = string_argument(args[2]);
  size_t limit = args.size() > 3 ? count_argument(args[3], "The limit of replace()") : SIZE_MAX;
  if (search.empty() && limit > 0) return Value::string(between_characters(context, text, by, limit));
  std::string out;
  size_t from = 0;
  size_t roomy = 0;  // memory was checked up to this length
  for (size_t at; limit > 0 && (at = find_text(text, search, from)) != std::string_view::npos; --limit) {
    context.tick();
    out.append(text.substr(from, at - from)).append(by);
    from = at + search.size();
    if (out.size() <= roomy) continue;
    roomy = std::max<size_t>(2 * out.size(), 4096);
    context.room_for(roomy);
  }
  return Value::string(out.append(text.substr(from)));
}

struct Delimiter {
  std::string_view text;
  size_t next = 0;  // its next position; npos: none
};

// The next delimiter; of several at the same position the first one listed. Null: none.
const Delimiter* find_delimiter(std::string_view text, size_t from, std::vector<Delimiter>* delimiters) {
  const Delimiter* best = nullptr;
  for (Delimiter& d : *delimiters) {
    if (d.next < from || from == 0) d.next = find_text(text, d.text, from);
    if (d.next != std::string_view::npos && (best == nullptr || d.next < best->next)) best = &d;
  }
  return best;
}

List characters(QueryContext& context, std::string_view text) {
  context.room_for(text.size() * 64);
  List out;
  for (uint32_t c : decode_utf8(text)) {
    context.tick();
    std::string character;
    append_utf8(c, &character);
    out.push_back(Value::string(character));
  }
  if (text.empty()) out.push_back(Value::string(""));
  return out;
}

Value split(QueryContext& context, Arguments args) {
  if (any_null(args)) return Value();
  std::string_view text = string_argument(args[0]);
  std::vector<Delimiter> delimiters;
  if (args[1].type() == ValueType::kList) {
    for (const Value& d : args[1].as_list()) {
      if (d.is_null()) return Value();
      delimiters.push_back({string_argument(d)});
    }
  } else {
    delimiters.push_back({string_argument(args[1])});
  }
  std::erase_if(delimiters, [](const Delimiter& d) { return d.text.empty(); });
  if (delimiters.empty() && (args[1].type() == ValueType::kString || !args[1].as_list().empty()))
    return Value::list(characters(context, text));
  List out;
  size_t from = 0;
  while (const Delimiter* next = find_delimiter(text, from, &delimiters)) {
    context.tick();
    out.push_back(Value::string(text.substr(from, next->next - from)));
    from = next->next + next->text.size();
  }
  out.push_back(Value::string(text.substr(from)));
  return Value::list(std::move(out));
}

Value char_length(QueryContext& context, Arguments args) {
  if (args[0].is_null()) return Value();
  string_argument(args[0]);
  return Value::integer(static_cast<int64_t>(context.text_positions().length(args[0])));
}

// Makes a single term of the query syntax, which the index's analyzer splits into words. Capital letters are
// escaped too, because AND, OR and NOT are operators.
std::string escaped_term(std::string_view text) {
  std::string term;
  for (const char c : text) {
    const bool is_harmless = (c >= 'a' && c <= 'z') || (c >= '0' && c <= '9') || (c & 0x80) != 0;
    if (!is_harmless) term.push_back('\\');
    term.push_back(c);
  }
  return term;
}

// The word that a text ends with, or nothing if the text ends with a separator. `joiners` may stand inside the word.
std::string_view unfinished_word(std::string_view text, std::string_view joiners) {
  size_t begin = text.size();
  for (auto at = static_cast<int32_t>(text.size()); at > 0;) {
    UChar32 c = 0;
    U8_PREV_OR_FFFD(text.data(), 0, at, c);
    if ((U_GET_GC_MASK(c) & (U_GC_L_MASK | U_GC_M_MASK | U_GC_ND_MASK)) != 0) begin = static_cast<size_t>(at);
    else if (c != '_' && (begin == text.size() || !joiners.contains(text[at]))) break;
  }
  return text.substr(begin);
}

Value plain_words(QueryContext& context, Arguments args) {
  const std::string_view text = string_argument(args[0]);
  if (args.size() > 1 && args[1].type() != ValueType::kBoolean) throw_type("Boolean", args[1]);
  const bool last_is_prefix = args.size() > 1 && args[1].as_boolean();
  context.room_for((last_is_prefix ? 6 : 2) * text.size());
  std::string query = escaped_term(text.empty() ? " " : text);
  if (!last_is_prefix) return Value::string(query);
  // The last word also stays a whole word, so that it is stemmed and its exact matches rank first. Some analyzers take
  // `os.pa` for the beginning of one word, and others for two words.
  const std::string_view narrow = unfinished_word(text, ""), wide = unfinished_word(text, ".'");
  if (!narrow.empty()) query += " " + escaped_term(narrow) + "*";
  if (wide != narrow) query += " " + escaped_term(wide) + "*";
  return Value::string(query);
}

}  // namespace

void add_string_functions(FunctionTable& t) {
  t.scalar("left(original :: STRING, length :: INTEGER) :: STRING", "String", left, "The first characters of a string.")
      .kernel = left_kernel;
  t.scalar("right(original :: STRING, length :: INTEGER) :: STRING", "String", right,
           "The last characters of a string.")
      .kernel = right_kernel;
  t.scalar("substring(original :: STRING, start :: INTEGER, length = null :: INTEGER) :: STRING", "String", substring,
           "Part of a string, from a position counted from 0.")
      .kernel = substring_kernel;
  t.scalar("lTrim(input :: STRING, characters = null :: STRING) :: STRING", "String", ltrim,
           "A string without leading white space, or without the characters given.")
      .kernel = trim_kernel<TrimSide::kLeading>;
  t.scalar("rTrim(input :: STRING, characters = null :: STRING) :: STRING", "String", rtrim,
           "A string without trailing white space, or without the characters given.")
      .kernel = trim_kernel<TrimSide::kTrailing>;
  t.scalar("trim(input :: STRING, characters = null :: STRING) :: STRING", "String", trim_both,
           "A string without white space at either end, or without the characters given.")
      .kernel = trim_kernel<TrimSide::kBoth>;
  t.scalar("btrim(input :: STRING, characters = null :: STRING) :: STRING", "String", trim_both, "As trim().").kernel =
      trim_kernel<TrimSide::kBoth>;
  for (const char* name : {"toUpper(input :: STRING) :: STRING", "upper(input :: STRING) :: STRING"})
    t.scalar(name, "String", upper, "A string in upper case.").kernel = upper_kernel;
  for (const char* name : {"toLower(input :: STRING) :: STRING", "lower(input :: STRING) :: STRING"})
    t.scalar(name, "String", lower, "A string in lower case.").kernel = lower_kernel;
  t.scalar("normalize(input :: STRING, normalForm = NFC :: STRING) :: STRING", "String", normalized,
           "A string in a Unicode normal form.");
  t.scalar("replace(original :: STRING, search :: STRING, replace :: STRING, limit = all :: INTEGER) :: STRING",
           "String", replace, "A string with every occurrence of another replaced, or the first ones.")
      .kernel = replace_kernel;
  t.scalar("split(original :: STRING, splitDelimiters :: STRING | LIST<STRING>) :: LIST<STRING>", "String", split,
           "The parts of a string between delimiters.")
      .item_kernel = split_item_kernel;
  t.scalar("fulltext.plain(text :: STRING, prefix = false :: BOOLEAN) :: STRING", "String", plain_words,
           "A full-text query for any of the words of a text, in which no character is an operator. With `prefix`, the "
           "last word may be unfinished.");
  for (const char* name : {"char_length(input :: STRING) :: INTEGER", "character_length(input :: STRING) :: INTEGER"})
    t.scalar(name, "Scalar", char_length, "How many characters a string has.").kernel = length_kernel;
}

}  // namespace graft::cypher
