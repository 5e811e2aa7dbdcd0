// apoc.text.format and apoc.text.toCypher: values written into a text.
#include <absl/strings/ascii.h>
#include <fmt/format.h>
#include <unicode/dcfmtsym.h>

#include <cmath>

#include "apoc/functions/helpers.h"
#include "apoc/functions/locales.h"
#include "cypher/functions/decimal.h"
#include "cypher/functions/entities.h"
#include "cypher/functions/unicode.h"
#include "graph/value/cypher_text.h"

namespace graft::cypher::apoc {
namespace {

// %[index$][flags][width][.precision]conversion, as java.util.Formatter documents it.
class JavaFormatter {
 public:
  JavaFormatter(QueryContext& context, Arguments values, std::string_view language)
      : context_(context), values_(values) {
    if (language == "en" || language.empty()) return;
    UErrorCode status = U_ZERO_ERROR;
    const icu::DecimalFormatSymbols symbols(closest_locale(language), status);
    if (U_FAILURE(status)) fail("its language is unknown");
    point_.clear();
    comma_.clear();
    symbols.getSymbol(icu::DecimalFormatSymbols::kDecimalSeparatorSymbol).toUTF8String(point_);
    symbols.getSymbol(icu::DecimalFormatSymbols::kGroupingSeparatorSymbol).toUTF8String(comma_);
  }

  std::string format(std::string_view text) {
    std::string out;
    for (rest_ = text; !rest_.empty();) {
      const std::string_view plain = rest_.substr(0, rest_.find('%'));
      append(context_, plain, &out);
      rest_.remove_prefix(plain.size());
      if (take('%')) append(context_, field(), &out);
    }
    return out;
  }

 private:
  [[noreturn]] static void fail(const std::string& why) {
    throw_error(ErrorCode::kArgument, "apoc.text.format cannot fill in its text: " + why);
  }
  bool take(char c) {
    if (!rest_.starts_with(c)) return false;
    rest_.remove_prefix(1);
    return true;
  }
  size_t number() {
    size_t value = 0;
    for (; !rest_.empty() && absl::ascii_isdigit(static_cast<unsigned char>(rest_[0])); rest_.remove_prefix(1)) {
      value = value * 10 + static_cast<size_t>(rest_[0] - '0');
      if (value > INT32_MAX) fail("a number in it is too large");
    }
    return value;
  }
  bool has(char flag) const { return flags_.find(flag) != std::string_view::npos; }

  std::string field() {
    const std::string_view start = rest_;
    size_t index = number();
    if (!take('$')) {
      rest_ = start;
      index = 0;
    }
    flags_ = rest_.substr(0, std::min<size_t>(rest_.find_first_not_of("-#+ 0,(<"), 8));
    rest_.remove_prefix(flags_.size());
    width_ = number();
    precision_ = take('.') ? static_cast<int>(number()) : -1;
    if (take('%')) return "%";
    if (take('n')) return "\n";
    if (rest_.empty()) fail("it ends with %; write %% for a percent sign");
    const auto letter = static_cast<unsigned char>(rest_[0]);
    rest_.remove_prefix(1);
    if (!has('<')) used_ = index > 0 ? index : ++next_;
    if (used_ == 0 || used_ > values_.size()) fail("there are too few values");
    room_for_many(context_, width_ + static_cast<size_t>(int64_t{precision_} + 1) * (letter == 's' ? 0 : 1), 4);
    std::string text = converted(absl::ascii_tolower(letter), values_[used_ - 1]);
    if (absl::ascii_isupper(letter)) text = to_upper(text);
    return text.insert(has('-') ? text.size() : 0, width_ - std::min(width_, code_points(text)), ' ');
  }

  std::string converted(char letter, const Value& value) {
    if (std::string_view("sbdxofe").find(letter) == std::string_view::npos)
      fail("it may have %s, %d, %f, %e, %x, %o, %b, %n and %%");
    if (letter == 'b') return value.is_null() || identical(value, Value::boolean(false)) ? "false" : "true";
    if (letter == 's' || value.is_null()) {
      const std::string text = java_text(context_, value);
      return precision_ < 0 ? text : text.substr(0, byte_offset(text, static_cast<size_t>(precision_)));
    }
    if (letter == 'f' || letter == 'e') return floating(letter, number_argument(value));
    const int64_t integer = integer_argument(value);
    const auto bits = static_cast<uint64_t>(integer);
    if (letter == 'd') return with_sign(integer < 0, "", localized(std::to_string(integer < 0 ? 0 - bits : bits)));
    if (letter == 'x') return with_sign(false, has('#') ? "0x" : "", fmt::format("{:x}", bits));
    return with_sign(false, has('#') ? "0" : "", fmt::format("{:o}", bits));
  }

  std::string floating(char letter, double number) {
    if (!std::isfinite(number)) return graph::to_text(Value::floating(number));
    constexpr int kMostPlaces = 340;  // beyond the digits of any float
    const int places = precision_ < 0 ? 6 : std::min(precision_, kMostPlaces);
    const double size = std::fabs(number);
    if (letter == 'e') return with_sign(std::signbit(number), "", localized(fmt::format("{:.{}e}", size, places)));
    // Java rounds the shortest decimal form and fills it up with zeros.
    const double rounded = round_decimal(size, places, Rounding::kHalfUp);
    std::string digits = fmt::format("{}", rounded);
    if (places == 0 || digits.find('e') != std::string::npos) digits = fmt::format("{:.{}f}", rounded, places);
    else if (digits.find('.') == std::string::npos) digits += '.';
    if (places > 0) digits.resize(digits.find('.') + 1 + static_cast<size_t>(places), '0');
    return with_sign(std::signbit(number), "", localized(digits));
  }

  std::string localized(std::string digits) const {
    size_t whole = std::min(digits.find('.'), digits.size());
    if (whole < digits.size()) digits.replace(whole, 1, point_);
    for (; has(',') && whole > 3; whole -= 3) digits.insert(whole - 3, comma_);
    return digits;
  }

  std::string with_sign(bool negative, std::string_view prefix, std::string digits) const {
    std::string out = negative ? (has('(') ? "(" : "-") : has('+') ? "+" : has(' ') ? " " : "";
    out += prefix;
    if (negative && has('(')) digits += ')';
    if (has('0')) out.append(width_ - std::min(width_, out.size() + code_points(digits)), '0');
    return out + digits;
  }

  QueryContext& context_;
  const Arguments values_;
  std::string point_ = ".", comma_ = ",";
  std::string_view rest_, flags_;
  size_t width_ = 0, next_ = 0, used_ = 0;  // values count from 1
  int precision_ = -1;
};

Value text_format(QueryContext& context, Arguments args) {
  if (args[0].is_null() || args[1].is_null()) return args[0];
  return Value::string(JavaFormatter(context, args[1].items(), string_at(args, 2, "en")).format(args[0].as_string()));
}

class CypherText {
 public:
  CypherText(QueryContext& context, Value options) : context_(context), options_(std::move(options)) {}

  std::string write(const Value& value) {
    const auto key = [](const std::string& text) { return graph::cypher_name(text) + ":"; };
    return nested_text(context_, value, {",", key, [this](const Value& v) { return item(v); }});
  }

 private:
  std::string variable(std::string_view option) const {
    const Value given = option_of(options_, option);
    return given.is_null() ? "" : std::string(string_argument(given));
  }

  bool passes(const Value& v, std::string_view keep, std::string_view skip) const {
    const Value kept = option_of(options_, keep), skipped = option_of(options_, skip);
    const auto is_it = [&](const Value& listed) {
      context_.tick();
      return equivalent(listed, v);
    };
    return (kept.is_null() || std::ranges::any_of(items_of(kept), is_it)) &&
           std::ranges::none_of(items_of(skipped), is_it);
  }

  Value item(const Value& v) {
    switch (v.type()) {
      case ValueType::kList: return v;
      case ValueType::kMap: return chosen_entries(v);
      case ValueType::kNode: return Value::string(node(v, variable("node")));
      case ValueType::kRelationship: return Value::string(relationship(v));
      case ValueType::kPath: return path_elements(v.as_path());
      default: return Value::string(graph::cypher_literal(v, graph::Quotes::kSingle));
    }
  }

  Value chosen_entries(const Value& map) const {
    const bool skips_null = identical(option_of(options_, "skipNull"), Value::boolean(true));
    Map out;
    for (const auto& entry : map.as_map())
      if (!(skips_null && entry.second.is_null()) && passes(Value::string(entry.first), "keepKeys", "skipKeys") &&
          passes(entry.second, "keepValues", "skipValues"))
        out.push_back(entry);
    sort_stably(context_, &out, [](const auto& a, const auto& b) { return a.first < b.first; });
    return Value::map(std::move(out));
  }

  // Stored properties hold no entities, so this goes one level down at most.
  std::string properties(const Value& entity) { return write(properties_of(context_, entity)); }

  std::string node(const Value& v, const std::string& variable_name) {
    List labels = label_names(context_, graph::entity_id(v)).as_list();
    std::ranges::sort(labels, {}, &Value::as_string);
    std::string out = "(" + variable_name;
    for (const Value& label : labels) out += ":" + graph::cypher_name(label.as_string());
    return out + " " + properties(v) + ")";
  }

  std::string relationship(const Value& v) {
    const graph::RelationshipRecord record = relationship_record(context_, graph::entity_id(v));
    const auto end = [&](graph::NodeId id, std::string_view option) {
      return variable(option).empty() ? node(Value::node(id), "") : "(" + variable(option) + ")";
    };
    const Value type = relationship_type_name(context_, graph::entity_id(v));
    return end(record.start, "start") + "-[" + variable("relationship") + ":" +
           graph::cypher_name(string_argument(type)) + " " + properties(v) + "]->" + end(record.end, "end");
  }

  QueryContext& context_;
  const Value options_;
};

Value text_to_cypher(QueryContext& context, Arguments args) {
  allow_only_options(value_at(args, 1), {"node", "relationship", "start", "end", "keepKeys", "skipKeys", "keepValues",
                                         "skipValues", "skipNull"});
  return Value::string(CypherText(context, value_at(args, 1)).write(args[0]));
}

}  // namespace

void add_text_format_functions(FunctionTable& table) {
  add_functions(table, "String",
                {{"text.format(text :: STRING, params :: LIST<ANY>, language = en :: STRING) :: STRING", text_format,
                  "A text with values in place of %s, %d, %.2f and the like.", kSeesNull},
                 {"text.toCypher(value :: ANY, config = {} :: MAP) :: STRING", text_to_cypher,
                  "A value in the syntax of Cypher.", kSeesNull | kReadsEntity}});
}

}  // namespace graft::cypher::apoc
