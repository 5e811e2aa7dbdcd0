// apoc.text: letter case, and texts taken apart into words.
#include <unicode/uchar.h>

#include "apoc/functions/helpers.h"
#include "cypher/functions/unicode.h"

namespace graft::cypher::apoc {
namespace {

bool has_category(uint32_t c, uint32_t mask) { return (U_GET_GC_MASK(static_cast<UChar32>(c)) & mask) != 0; }
bool is_letter_or_number(uint32_t c) { return has_category(c, U_GC_L_MASK | U_GC_N_MASK); }
bool continues_word(uint32_t c) { return has_category(c, U_GC_LL_MASK | U_GC_N_MASK); }

// Calls visit(word) for each run of characters that satisfy `kept`. A character that satisfies `begins` starts a new
// word.
template <class Kept, class Begins, class Visit>
void for_each_word(QueryContext& context, std::string_view text, Kept kept, Begins begins, Visit visit) {
  std::string word;
  for (const uint32_t c : characters_of(context, text)) {
    context.tick();
    if (!word.empty() && (!kept(c) || begins(c))) visit(std::exchange(word, {}));
    if (kept(c)) append_utf8(c, &word);
  }
  if (!word.empty()) visit(word);
}
bool never(uint32_t) { return false; }
bool breaks_word(uint32_t c) { return !continues_word(c); }

template <bool upper>
std::string with_first(std::string_view text) {
  const size_t first = byte_offset(text.substr(0, 4), 1);
  return (upper ? to_upper(text.substr(0, first)) : to_lower(text.substr(0, first))).append(text.substr(first));
}

template <bool upper>
Value text_first(QueryContext& context, Arguments args) {
  context.room_for(2 * args[0].as_string().size());
  return Value::string(with_first<upper>(args[0].as_string()));
}

// Spaces at the end are dropped, as by APOC.
template <bool upper>
Value text_every_first(QueryContext& context, Arguments args) {
  std::string_view rest = args[0].as_string();
  rest = rest.substr(0, rest.find_last_not_of(' ') + 1);
  std::string out;
  while (!rest.empty()) {
    const size_t length = std::min(rest.find(' '), rest.size() - 1) + 1;
    append(context, with_first<upper>(rest.substr(0, length)), &out);
    rest.remove_prefix(length);
  }
  return Value::string(out);
}

Value text_swap_case(QueryContext& context, Arguments args) {
  std::vector<uint32_t> characters = characters_of(context, args[0].as_string());
  for (uint32_t& c : characters) {
    context.tick();
    const auto code = static_cast<UChar32>(c);
    c = static_cast<uint32_t>(u_isULowercase(code) != 0 ? u_toupper(code) : u_tolower(code));
  }
  return Value::string(text_of(context, characters));
}

template <bool upper>
Value text_camel_case(QueryContext& context, Arguments args) {
  std::string out;
  for_each_word(context, args[0].as_string(), is_letter_or_number, never,
                [&](const std::string& word) { append(context, with_first<true>(to_lower(word)), &out); });
  return Value::string(with_first<upper>(out));
}

// Despite its name, APOC's function joins words with hyphens. Every capital begins a word, except in a text such as
// FOO_BAR.
Value text_snake_case(QueryContext& context, Arguments args) {
  std::string text(args[0].as_string()), out;
  const auto is_shouted = [](uint32_t c) { return c == '_' || has_category(c, U_GC_LU_MASK | U_GC_N_MASK); };
  if (std::ranges::all_of(characters_of(context, text), is_shouted)) {
    text = to_lower(text);
    std::ranges::replace(text, '_', ' ');
  }
  for_each_word(
      context, text, [](uint32_t c) { return c > ' '; }, breaks_word,
      [&](const std::string& word) { append(context, (out.empty() ? "" : "-") + to_lower(word), &out); });
  return Value::string(out);
}

Value text_to_upper_case(QueryContext& context, Arguments args) {
  std::string out;
  for_each_word(context, args[0].as_string(), is_letter_or_number, breaks_word,
                [&](const std::string& word) { append(context, (out.empty() ? "" : "_") + to_upper(word), &out); });
  return Value::string(out);
}

Value text_slug(QueryContext& context, Arguments args) {
  std::string out;
  bool in_gap = false;
  for (const uint32_t c : characters_of(context, trim(args[0].as_string(), TrimSide::kBoth))) {
    context.tick();
    const bool kept = c == '_' || (c >= '0' && c <= '9') || has_category(c, U_GC_L_MASK);
    if (kept) append_utf8(c, &out);
    else if (!in_gap) append(context, string_at(args, 1, "-"), &out);
    in_gap = !kept;
  }
  return Value::string(out);
}

std::string cleaned(QueryContext& context, std::string_view text) {
  std::string spelled, out;
  for (const uint32_t c : characters_of(context, to_lower(text))) {
    context.tick();
    if (c == U'ä' || c == U'ö' || c == U'ü') spelled += c == U'ä' ? "ae" : c == U'ö' ? "oe" : "ue";
    else if (c == U'ß') spelled += "ss";
    else append_utf8(c, &spelled);
  }
  for_each_word(context, normalize(spelled, NormalForm::kNfd), is_letter_or_number, never,
                [&](const std::string& word) { out += word; });
  return out;
}
Value text_clean(QueryContext& context, Arguments args) { return Value::string(cleaned(context, args[0].as_string())); }
Value text_compare_cleaned(QueryContext& context, Arguments args) {
  return Value::boolean(!any_null(args) &&
                        cleaned(context, args[0].as_string()) == cleaned(context, args[1].as_string()));
}

}  // namespace

void add_text_case_functions(FunctionTable& table) {
  add_functions(
      table, "String",
      {{"text.capitalize(text :: STRING) :: STRING", text_first<true>, "A text with its first letter in upper case."},
       {"text.decapitalize(text :: STRING) :: STRING", text_first<false>,
        "A text with its first letter in lower case."},
       {"text.capitalizeAll(text :: STRING) :: STRING", text_every_first<true>,
        "A text with the first letter of each word in upper case."},
       {"text.decapitalizeAll(text :: STRING) :: STRING", text_every_first<false>,
        "A text with the first letter of each word in lower case."},
       {"text.swapCase(text :: STRING) :: STRING", text_swap_case, "A text with upper and lower case swapped."},
       {"text.camelCase(text :: STRING) :: STRING", text_camel_case<false>, "The words of a text as fooBar."},
       {"text.upperCamelCase(text :: STRING) :: STRING", text_camel_case<true>, "The words of a text as FooBar."},
       {"text.snakeCase(text :: STRING) :: STRING", text_snake_case, "The words of a text as foo-bar."},
       {"text.toUpperCase(text :: STRING) :: STRING", text_to_upper_case, "The words of a text as FOO_BAR."},
       {"text.slug(text :: STRING, delimiter = - :: STRING) :: STRING", text_slug,
        "A text with a delimiter for all that is between its words."},
       {"text.clean(text :: STRING) :: STRING", text_clean,
        "The letters and digits of a text, in lower case and without accents."},
       {"text.compareCleaned(text1 :: STRING, text2 :: STRING) :: BOOLEAN", text_compare_cleaned,
        "Whether apoc.text.clean makes two texts equal.", kSeesNull}});
}

}  // namespace graft::cypher::apoc
