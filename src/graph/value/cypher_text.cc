#include "graph/value/cypher_text.h"

#include <unicode/uchar.h>
#include <unicode/utf8.h>

#include "base/work_meter.h"
#include "graph/value/json_text.h"

namespace graft::graph {
namespace {

bool is_plain_name(std::string_view name) {
  const auto* bytes = reinterpret_cast<const uint8_t*>(name.data());
  for (size_t at = 0; at < name.size();) {
    WorkMeter::steps(1);
    const bool first = at == 0;
    UChar32 c = 0;
    U8_NEXT_OR_FFFD(bytes, at, name.size(), c);  // NOLINT(bugprone-inc-dec-in-conditions): ICU's macro
    const bool fits = c == '_' || (first ? u_isIDStart(c) != 0 : u_isIDPart(c) != 0 && u_isIDIgnorable(c) == 0);
    if (!fits) return false;
  }
  return !name.empty();
}

void append_literal(const Value& value, Quotes quotes, std::string* out) {
  WorkMeter::steps(1);
  const auto parsed_by = [&](std::string_view function) {
    out->append(function).append("('").append(to_text(value)).append("')");
  };
  const auto each = [&](std::string_view brackets, const auto& items, const auto& append_item) {
    *out += brackets.front();
    std::string_view comma;
    for (const auto& item : items) {
      *out += comma;
      comma = ", ";
      append_item(item);
    }
    *out += brackets.back();
  };
  switch (value.type()) {
    case ValueType::kString:
      if (quotes == Quotes::kSingle) break;
      return append_json_string(value.as_string(), out);  // Cypher has all of JSON's escapes
    case ValueType::kBytes:
      return each("[]", value.as_bytes(),
                  [&](char byte) { append_literal(Value::integer(static_cast<int8_t>(byte)), quotes, out); });
    case ValueType::kList:
      return each("[]", value.items(), [&](const Value& item) { append_literal(item, quotes, out); });
    case ValueType::kMap:
      return each("{}", value.as_map(), [&](const auto& entry) {
        out->append(quoted_name(entry.first)).append(": ");
        append_literal(entry.second, quotes, out);
      });
    case ValueType::kDate: return parsed_by("date");
    case ValueType::kTime: return parsed_by("time");
    case ValueType::kLocalTime: return parsed_by("localtime");
    case ValueType::kDateTime: return parsed_by("datetime");
    case ValueType::kLocalDateTime: return parsed_by("localdatetime");
    case ValueType::kDuration: return parsed_by("duration");
    case ValueType::kUuid: return parsed_by("uuid");
    default: break;
  }
  *out += to_text(value);
}

}  // namespace

std::string quoted_name(std::string_view name) {
  std::string out = "`";
  for (size_t backslashes = 0; const char c : name) {
    // Backslashes before a u could be read as the start of a Unicode escape, so they are written as escapes themselves.
    if (c == 'u') {
      for (out.resize(out.size() - backslashes); backslashes > 0; --backslashes) out += "\\u005C";
    }
    backslashes = c == '\\' ? backslashes + 1 : 0;
    out.append(c == '`' ? 2 : 1, c);
  }
  return out + '`';
}

std::string cypher_name(std::string_view name) { return is_plain_name(name) ? std::string(name) : quoted_name(name); }

std::string cypher_literal(const Value& value, Quotes quotes) {
  std::string out;
  append_literal(value, quotes, &out);
  return out;
}

}  // namespace graft::graph
