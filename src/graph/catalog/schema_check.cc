#include "graph/catalog/schema_check.h"

#include <cctype>

#include <fmt/format.h>

#include "graph/value/nested_value.h"
#include "graph/value/vector.h"

namespace graft::graph {

namespace {

// Reads "TYPE", "TYPE NOT NULL", "LIST<...>" separated by '|'.
class TypeText {
 public:
  explicit TypeText(std::string_view text) : text_(text) {}

  bool matches_any(const Value& v) {
    bool matched = matches_one(v);
    for (skip(); accept('|'); skip()) matched = matches_one(v) || matched;
    return matched;
  }

 private:
  bool matches_one(const Value& v) {
    skip();
    const size_t begin = at_;
    std::string name = words();
    if (text_.substr(begin).starts_with("VECTOR")) return matches_vector(begin, v);
    bool list = accept('<');
    if (!list) return is_type(name, v);
    bool all = v.type() == ValueType::kList;
    size_t inner = at_, after = inner;
    auto element = [&](const Value& item) {
      at_ = inner;
      bool fits = matches_any(item);
      after = at_;
      return fits;
    };
    bool ignored = element(Value());  // finds the end of the inner type, also for an empty list
    (void)ignored;
    if (all)
      for (const Value& item : v.as_list()) all = element(item) && all;
    at_ = after;
    skip();
    accept('>');
    words();  // NOT NULL
    return all;
  }
  // "VECTOR", with or without "<FLOAT32 NOT NULL>" and "(3)". Never inside a list.
  bool matches_vector(size_t begin, const Value& v) {
    at_ = std::min(text_.find('|', begin), text_.size());
    if (v.type() != ValueType::kVector) return false;
    const auto lacks_or_has = [type = text_.substr(begin, at_ - begin)](const std::string& part) {
      return type.find(part[0]) == std::string_view::npos || type.find(part) != std::string_view::npos;
    };
    return lacks_or_has(fmt::format("<{} ", coordinate_type_name(v.as_vector().type))) &&
           lacks_or_has(fmt::format("({})", v.as_vector().dimension()));
  }
  std::string words() {
    std::string out;
    for (skip(); at_ < text_.size(); ++at_) {
      char c = text_[at_];
      if (c == '|' || c == '<' || c == '>') break;
      out.push_back(static_cast<char>(std::toupper(static_cast<unsigned char>(c))));
    }
    while (!out.empty() && out.back() == ' ') out.pop_back();
    if (out.ends_with(" NOT NULL")) out.resize(out.size() - 9);
    return out;
  }
  void skip() {
    while (at_ < text_.size() && text_[at_] == ' ') ++at_;
  }
  bool accept(char c) {
    if (at_ >= text_.size() || text_[at_] != c) return false;
    ++at_;
    return true;
  }
  static bool is_type(std::string_view name, const Value& v) {
    switch (v.type()) {
      case ValueType::kBoolean: return name == "BOOLEAN" || name == "BOOL";
      case ValueType::kInteger: return name == "INTEGER" || name == "INT" || name == "SIGNED INTEGER";
      case ValueType::kFloat: return name == "FLOAT";
      case ValueType::kString: return name == "STRING" || name == "VARCHAR";
      case ValueType::kBytes: return name == "BYTES";
      case ValueType::kDate: return name == "DATE";
      case ValueType::kLocalTime:
        return name == "LOCAL TIME" || name == "TIME WITHOUT TIMEZONE" || name == "TIME WITHOUT TIME ZONE";
      case ValueType::kTime:
        return name == "ZONED TIME" || name == "TIME WITH TIMEZONE" || name == "TIME WITH TIME ZONE";
      case ValueType::kLocalDateTime:
        return name == "LOCAL DATETIME" || name == "TIMESTAMP WITHOUT TIMEZONE" ||
               name == "TIMESTAMP WITHOUT TIME ZONE";
      case ValueType::kDateTime:
        return name == "ZONED DATETIME" || name == "TIMESTAMP WITH TIMEZONE" || name == "TIMESTAMP WITH TIME ZONE";
      case ValueType::kDuration: return name == "DURATION";
      case ValueType::kPoint: return name == "POINT";
      case ValueType::kUuid: return name == "UUID";
      default: return false;
    }
  }

  std::string_view text_;
  size_t at_ = 0;
};

}  // namespace

bool conforms(std::string_view property_type, const Value& value) {
  if (value.type() == ValueType::kMap) return property_type.contains("MAP");
  return value.is_null() || (!is_nested(value) && TypeText(property_type).matches_any(value));
}

}  // namespace graft::graph
