#include "apoc/functions/json_value.h"

#include <absl/strings/ascii.h>

#include <algorithm>
#include <cmath>
#include <utility>
#include <vector>

#include "apoc/functions/helpers.h"
#include "cypher/functions/entities.h"
#include "cypher/functions/spatial.h"
#include "cypher/functions/unicode.h"
#include "graph/value/json_text.h"
#include "graph/value/vector.h"

namespace graft::cypher {
namespace {

using graph::Value;
using graph::ValueType;

// Rewrites the lenient forms as strict JSON, and cuts the text into its top-level values.
class LenientJson {
 public:
  LenientJson(QueryContext& context, std::string_view text) : context_(context), rest_(text) {
    if (rest_.starts_with("\xEF\xBB\xBF")) rest_.remove_prefix(3);
  }

  // Returns the next value, or an empty string at the end. Malformed text is passed on for the parser to report.
  std::string next() {
    std::string out;
    int64_t depth = 0;
    do {
      skip_space(out.empty() ? nullptr : &out);
      if (rest_.empty()) break;
      const char c = rest_[0];
      if (c == '"' || c == '\'') {
        copy_string(&out);
      } else if (is_word(c)) {
        copy_word(depth > 0, &out);
      } else {
        depth += (c == '[' || c == '{' ? 1 : 0) - (c == ']' || c == '}' ? 1 : 0);
        out += c;
        rest_.remove_prefix(1);
      }
    } while (depth > 0);
    return out;
  }

 private:
  static bool is_word(char c) {
    const auto byte = static_cast<unsigned char>(c);
    return byte >= 0x80 || absl::ascii_isalnum(byte) || std::string_view("_$@#*+-.").find(c) != std::string_view::npos;
  }

  // Blanks replace the skipped text, so that positions in error messages stay right.
  void skip_space(std::string* out) {
    for (;;) {
      context_.tick();
      size_t length = 0;
      if (rest_.starts_with("//")) length = std::min(rest_.find('\n'), rest_.size());
      else if (rest_.starts_with("/*")) length = std::min(rest_.find("*/", 2), rest_.size() - 2) + 2;
      else length = std::min(rest_.find_first_not_of(" \t\r\n"), rest_.size());
      if (length == 0) return;
      if (out != nullptr) out->append(length, ' ');
      rest_.remove_prefix(length);
    }
  }

  void copy_string(std::string* out) {
    const char quote = rest_[0];
    *out += '"';
    size_t i = 1;
    for (; i < rest_.size() && rest_[i] != quote; ++i) {
      context_.tick();
      if (rest_[i] == '\\' && i + 1 < rest_.size()) {
        if (std::string_view("\"\\/bfnrtu").find(rest_[++i]) != std::string_view::npos) {
          out->append(rest_.substr(i - 1, 2));
          continue;
        }
      }
      graph::append_json_escaped(rest_.substr(i, 1), SIZE_MAX, out);
    }
    if (i < rest_.size()) *out += '"';
    rest_.remove_prefix(std::min(i + 1, rest_.size()));
  }

  void copy_word(bool may_be_key, std::string* out) {
    const std::string_view word(rest_.begin(), std::find_if_not(rest_.begin(), rest_.end(), is_word));
    rest_.remove_prefix(word.size());
    const size_t next = rest_.find_first_not_of(" \t\r\n");
    const bool is_key = may_be_key && next != std::string_view::npos && rest_[next] == ':';
    if (is_key) *out += '"';
    *out += word;
    if (is_key) *out += '"';
  }

  QueryContext& context_;
  std::string_view rest_;
};

class JsonOfValue {
 public:
  JsonOfValue(QueryContext& context, JsonKeys keys) : context_(context), keys_(keys) {}

  std::string write(const Value& root) {
    begin(root);
    while (!open_.empty()) {
      context_.tick();
      Open& top = open_.back();
      const bool is_map = top.container.type() == ValueType::kMap;
      if (top.next == (is_map ? top.container.as_map().size() : top.container.list_size())) {
        out_ += is_map ? '}' : ']';
        open_.pop_back();
        continue;
      }
      const size_t i = top.next++;
      if (i > 0) out_ += ',';
      if (is_map) {
        quoted(top.container.as_map()[i].first);
        out_ += ':';
      }
      begin(is_map ? top.container.as_map()[i].second : top.container.list_item(i));
    }
    return std::move(out_);
  }

 private:
  struct Open {
    Value container;
    size_t next = 0;
  };

  void quoted(std::string_view text) {
    context_.reads(text.size());
    if (out_.size() + text.size() > out_.capacity()) context_.room_for(2 * (out_.size() + text.size()));
    out_ += '"';
    constexpr std::string_view kControls = "\t\r\b\f", kLetters = "trbf";  // APOC writes these in their short form
    for (size_t at = 0; (at = text.find_first_of(kControls)) != std::string_view::npos; text.remove_prefix(at + 1)) {
      context_.tick();
      graph::append_json_escaped(text.substr(0, at), SIZE_MAX, &out_);
      out_ += {'\\', kLetters[kControls.find(text[at])]};
    }
    graph::append_json_escaped(text, SIZE_MAX, &out_);
    out_ += '"';
  }

  void open(Value container) {
    const bool is_map = container.type() == ValueType::kMap;
    if (is_map && keys_ != JsonKeys::kAsGiven) {
      graph::Map sorted = container.as_map();
      apoc::sort_stably(context_, &sorted, [&](const auto& a, const auto& b) {
        return keys_ == JsonKeys::kSorted ? a.first < b.first : to_lower(a.first) < to_lower(b.first);
      });
      container = Value::map(std::move(sorted));
    }
    out_ += is_map ? '{' : '[';
    open_.push_back({std::move(container)});
  }

  void begin(const Value& value) {
    switch (value.type()) {
      case ValueType::kFloat:
        if (!std::isfinite(value.as_float())) return quoted(graph::to_text(value));
        [[fallthrough]];
      case ValueType::kNull:
      case ValueType::kBoolean:
      case ValueType::kInteger: out_ += graph::to_text(value); return;
      case ValueType::kString: return quoted(value.as_string());
      case ValueType::kBytes: return open(bytes_as_list(context_, value));
      case ValueType::kList:
      case ValueType::kMap: return open(value);
      case ValueType::kNode: return open(node(graph::entity_id(value)));
      case ValueType::kRelationship: return open(relationship(graph::entity_id(value)));
      case ValueType::kPath: return open(path_elements(value.as_path()));
      case ValueType::kPoint: return open(point(value.as_point()));
      case ValueType::kVector: return open(Value::list(value.as_vector().coordinates()));
      default: return quoted(apoc::java_text(context_, value));
    }
  }

  static Value id_text(uint64_t id) { return Value::string(std::to_string(static_cast<int64_t>(id))); }

  Value node(graph::NodeId id) {
    graph::Map map{{"id", id_text(id)}, {"type", Value::string("node")}};
    graph::List labels = label_names(context_, id).as_list();
    std::ranges::sort(labels, {}, &Value::as_string);
    if (!labels.empty()) map.emplace_back("labels", Value::list(std::move(labels)));
    if (Value properties = apoc::any_properties(context_, Value::node(id)); !properties.as_map().empty())
      map.emplace_back("properties", std::move(properties));
    return Value::map(std::move(map));
  }

  Value relationship(graph::RelationshipId id) {
    const graph::RelationshipRecord record = relationship_record(context_, id);
    graph::Map map{{"id", id_text(id)},
                   {"type", Value::string("relationship")},
                   {"label", relationship_type_name(context_, id)},
                   {"start", Value::node(record.start)},
                   {"end", Value::node(record.end)}};
    if (Value properties = apoc::any_properties(context_, Value::relationship(id)); !properties.as_map().empty())
      map.emplace_back("properties", std::move(properties));
    return Value::map(std::move(map));
  }

  static Value point(const graph::Point& p) {
    const bool geographic = p.srid == 4326 || p.srid == 4979, three = p.srid == 9157 || p.srid == 4979;
    return Value::map({{"crs", point_component(p, "crs")},
                       {geographic ? "latitude" : "x", Value::floating(geographic ? p.y : p.x)},
                       {geographic ? "longitude" : "y", Value::floating(geographic ? p.x : p.y)},
                       {geographic ? "height" : "z", three ? Value::floating(p.z) : Value()}});
  }

  QueryContext& context_;
  const JsonKeys keys_;
  std::vector<Open> open_;
  std::string out_;
};

}  // namespace

graph::List values_of_json(QueryContext& context, std::string_view text, std::string_view subject) {
  context.reads(text.size());
  context.room_for(2 * text.size());
  graph::List values;
  LenientJson source(context, text);
  for (std::string one = source.next(); !one.empty(); one = source.next())
    values.push_back(unwrap(graph::read_json(one, {.subject = subject})));
  return values;
}

Value parsed_if_text(QueryContext& context, const Value& value) {
  return value.type() == ValueType::kString ? apoc::value_at(values_of_json(context, value.as_string()), 0) : value;
}

std::string json_of_value(QueryContext& context, const Value& value, JsonKeys keys) {
  return JsonOfValue(context, keys).write(value);
}

}  // namespace graft::cypher
