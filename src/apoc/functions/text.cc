// apoc.text: joining, padding and finding. Positions and lengths count code points, as Cypher's do.
#include <fmt/format.h>

#include "apoc/functions/helpers.h"
#include "cypher/functions/unicode.h"

namespace graft::cypher::apoc {
namespace {

Value text_join(QueryContext& context, Arguments args) {
  std::string out;
  const Arguments texts = args[0].items();
  for (size_t i = 0; i < texts.size(); ++i) {
    if (i > 0) append(context, args[1].as_string(), &out);
    append(context, string_at(texts, i, "null"), &out);
  }
  return Value::string(out);
}

std::string repeated(QueryContext& context, std::string_view text, uint64_t count) {
  room_for_many(context, count, 2 * text.size());
  std::string out;
  out.reserve(text.size() * count);
  for (uint64_t i = 0; i < count && !text.empty(); ++i) append(context, text, &out);
  return out;
}

uint64_t count_argument(const Value& count) {
  if (count.as_integer() < 0)
    throw_error(ErrorCode::kArgument, "The count may not be negative: " + graph::to_text(count));
  return static_cast<uint64_t>(count.as_integer());
}

Value text_repeat(QueryContext& context, Arguments args) {
  return Value::string(repeated(context, args[0].as_string(), count_argument(args[1])));
}

template <bool left>
Value text_pad(QueryContext& context, Arguments args) {
  const std::string_view text = args[0].as_string(), filler = string_at(args, 2, " ");
  const auto length = static_cast<int64_t>(code_points(text));
  if (args[1].as_integer() <= length) return args[0];
  if (filler.empty()) throw_error(ErrorCode::kArgument, "The character to pad with may not be empty");
  std::string out =
      repeated(context, filler.substr(0, byte_offset(filler, 1)), static_cast<uint64_t>(args[1].as_integer() - length));
  return Value::string(out.insert(left ? out.size() : 0, text));
}

// Returns up to `most` positions at which args[1] occurs entirely between the positions args[2] and args[3].
List places_of(QueryContext& context, Arguments args, size_t most) {
  std::string_view text = args[0].as_string();
  const int64_t from = std::max<int64_t>(integer_at(args, 2, 0), 0), to = integer_at(args, 3, -1);
  List out;
  if (args[1].is_null() || (to != -1 && to <= from)) return out;
  if (to != -1) text = text.substr(0, byte_offset(text, static_cast<size_t>(to)));
  size_t counted = 0, position = 0;  // `position` code points take `counted` bytes
  for (size_t at = byte_offset(text, static_cast<size_t>(from)); out.size() < most;) {
    context.reads(args[1].as_string().size());
    at = find_text(text, args[1].as_string(), at);
    if (at == std::string_view::npos || (at == text.size() && most > 1)) break;
    position += code_points(text.substr(counted, at - counted));
    counted = at;
    push(context, count_value(position), &out);
    at += byte_offset(text.substr(at, 4), 1);
  }
  return out;
}
Value text_index_of(QueryContext& context, Arguments args) {
  if (args[0].is_null()) return {};
  const List places = places_of(context, args, 1);
  return places.empty() ? Value::integer(-1) : places[0];
}
Value text_indexes_of(QueryContext& context, Arguments args) {
  return args[0].is_null() ? Value() : Value::list(places_of(context, args, SIZE_MAX));
}

Value text_char_at(QueryContext& context, Arguments args) {
  if (args[1].as_integer() < 0) return {};
  const size_t at = context.text_positions().offset(args[0], static_cast<size_t>(args[1].as_integer()));
  const std::vector<uint32_t> characters = decode_utf8(args[0].as_string().substr(at, 4));
  return characters.empty() ? Value() : Value::integer(characters[0]);
}

Value text_hex_value(QueryContext&, Arguments args) {
  const int64_t number = args[0].as_integer();
  if (number > int64_t{UINT32_MAX} || number < INT32_MIN)
    return Value::string(fmt::format("{:016X}", static_cast<uint64_t>(number)));
  return Value::string(fmt::format("{:0{}X}", static_cast<uint32_t>(number), number > 0xFFFF ? 8 : 4));
}

Value text_hex_char_at(QueryContext& context, Arguments args) {
  const Value code = text_char_at(context, args);
  return code.is_null() ? code : text_hex_value(context, {&code, 1});
}

bool is_character(int64_t code) { return code >= 0 && code <= 0x10FFFF && (code < 0xD800 || code > 0xDFFF); }

Value text_code(QueryContext&, Arguments args) {
  if (!is_character(args[0].as_integer())) return {};
  std::string out;
  append_utf8(static_cast<uint32_t>(args[0].as_integer()), &out);
  return Value::string(out);
}

Value text_random(QueryContext& context, Arguments args) {
  std::vector<uint32_t> valid;
  for (const uint32_t c : characters_of(context, string_at(args, 1, "A-Za-z0-9"))) {
    context.tick();
    const uint32_t first = c == 'Z' ? U'A' : c == 'z' ? U'a' : U'0';  // A-Z, a-z and 0-9 are the only ranges
    const size_t size = valid.size();
    if ((c == 'Z' || c == 'z' || c == '9') && size >= 2 && valid[size - 2] == first && valid[size - 1] == '-') {
      valid.pop_back();
      for (uint32_t between = first + 1; between < c; ++between) valid.push_back(between);
    }
    valid.push_back(c);
  }
  if (valid.empty()) throw_error(ErrorCode::kArgument, "apoc.text.random needs at least one valid character");
  const uint64_t length = count_argument(args[0]);
  room_for_many(context, length, 2);
  std::string out;
  for (uint64_t i = 0; i < length; ++i) {
    context.tick();
    append_utf8(valid[context.random() % valid.size()], &out);
  }
  return Value::string(out);
}

}  // namespace

void add_text_functions(FunctionTable& table) {
  add_functions(
      table, "String",
      {{"text.join(texts :: LIST<STRING>, delimiter :: STRING) :: STRING", text_join,
        "Texts with a delimiter between them."},
       {"text.repeat(item :: STRING, count :: INTEGER) :: STRING", text_repeat, "A text so many times."},
       {"text.lpad(text :: STRING, count :: INTEGER, delimiter = ' ' :: STRING) :: STRING", text_pad<true>,
        "A text filled up to a length on the left."},
       {"text.rpad(text :: STRING, count :: INTEGER, delimiter = ' ' :: STRING) :: STRING", text_pad<false>,
        "A text filled up to a length on the right."},
       {"text.indexOf(text :: STRING, lookup :: STRING, from = 0 :: INTEGER, to = -1 :: INTEGER) :: INTEGER",
        text_index_of, "The first position of a text in another, or -1.", kSeesNull},
       {"text.indexesOf(text :: STRING, lookup :: STRING, from = 0 :: INTEGER, to = -1 :: INTEGER) :: LIST<ANY>",
        text_indexes_of, "All positions of a text in another.", kSeesNull},
       {"text.charAt(text :: STRING, index :: INTEGER) :: INTEGER", text_char_at, "The code point at a position."},
       {"text.hexCharAt(text :: STRING, index :: INTEGER) :: STRING", text_hex_char_at,
        "The code point at a position, in hexadecimal digits."},
       {"text.hexValue(value :: INTEGER) :: STRING", text_hex_value, "An integer in 4, 8 or 16 hexadecimal digits."},
       {"text.code(codepoint :: INTEGER) :: STRING", text_code, "The character with a code point."},
       {"text.random(length :: INTEGER, valid = A-Za-z0-9 :: STRING) :: STRING", text_random,
        "A random text of the valid characters.", kChanges}});
}

}  // namespace graft::cypher::apoc
