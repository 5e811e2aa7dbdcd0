// JSONPath (RFC 9535) with filters of one comparison, and length() as its only function.
#include <absl/strings/ascii.h>
#include <absl/strings/numbers.h>

#include <algorithm>
#include <optional>
#include <utility>
#include <vector>

#include "apoc/functions/json_value.h"
#include "base/utf8.h"

namespace graft::cypher {
namespace {

using graph::List;
using graph::Value;
using graph::ValueType;

// Reads the path step by step, and applies each step to the values that the one before has selected.
class JsonPathWalk {
 public:
  JsonPathWalk(QueryContext& context, std::string_view path, JsonPathOptions options)
      : context_(context), options_(options), several_(options.always_list), path_(path), rest_(path) {}

  Value select(const Value& root) {
    selected_ = {root};
    if (!take("$") && !rest_.empty() && rest_[0] != '[' && rest_[0] != '.') members({name()});
    while (!rest_.empty()) {
      context_.tick();
      const bool deep = take("..");
      if (deep) descend();
      const bool dot = deep || take(".");
      if (take("[")) brackets();
      else if (!dot) fail();
      else if (take("*")) children();
      else if (take("length()")) lengths();
      else members({name()});
    }
    if (several_) return Value::list(std::move(selected_));
    return selected_.empty() ? Value() : selected_[0];
  }

 private:
  [[noreturn]] void fail() const {
    throw_error(ErrorCode::kArgument,
                "The JSON path " + abbreviated(path_, 200) + " cannot be read at character " +
                    std::to_string(path_.size() - rest_.size() + 1) +
                    ". It may have .key, ['key'], [1], [1:3], *, .. and filters of one comparison.");
  }

  bool take(std::string_view token) {
    rest_.remove_prefix(std::min(rest_.find_first_not_of(' '), rest_.size()));
    if (!rest_.starts_with(token)) return false;
    rest_.remove_prefix(token.size());
    return true;
  }
  std::string_view until(std::string_view ends) {
    const std::string_view text = rest_.substr(0, rest_.find_first_of(ends));
    rest_.remove_prefix(text.size());
    return text;
  }
  std::string_view name(std::string_view ends = ".[(") {
    const std::string_view text = until(ends);
    if (text.empty()) fail();
    return text;
  }
  std::optional<std::string_view> quoted() {
    for (const std::string_view quote : {"'", "\""}) {
      if (!take(quote)) continue;
      const std::string_view text = until(quote);
      if (!take(quote)) fail();
      return text;
    }
    return std::nullopt;
  }
  std::optional<int64_t> index() {
    const std::string text(absl::StripAsciiWhitespace(std::string(until(",:]"))));
    int64_t number = 0;
    if (text.empty()) return std::nullopt;
    if (!absl::SimpleAtoi(text, &number)) fail();
    return number;
  }

  void brackets() {
    if (take("*")) {
      children();
    } else if (take("?(")) {
      filter();
    } else if (std::optional<std::string_view> key = quoted()) {
      std::vector<std::string_view> keys;
      for (; key; key = take(",") ? quoted() : std::nullopt) keys.push_back(*key);
      members(keys);
    } else {
      elements();
    }
    if (!take("]")) fail();
  }

  // Several keys select a map of them.
  void members(const std::vector<std::string_view>& keys) {
    for (const Value& from : std::exchange(selected_, {})) {
      if (from.type() != ValueType::kMap) continue;
      graph::Map found;
      for (const auto& entry : from.as_map()) {
        context_.tick();
        if (std::ranges::find(keys, entry.first) != keys.end()) found.push_back(entry);
      }
      if (keys.size() > 1) selected_.push_back(Value::map(std::move(found)));
      else if (!found.empty()) selected_.push_back(found[0].second);
      else if (options_.missing_as_null && (rest_.empty() || rest_ == "]")) selected_.emplace_back();
    }
  }

  void lengths() {
    for (Value& v : selected_)
      v = v.type() == ValueType::kList ? Value::integer(static_cast<int64_t>(v.list_size())) : Value();
  }

  void elements() {
    const std::optional<int64_t> first = index();
    if (take(":")) return slice(first.value_or(0), index().value_or(INT64_MAX));
    std::vector<int64_t> indexes;
    for (std::optional<int64_t> i = first; i; i = take(",") ? index() : std::nullopt) indexes.push_back(*i);
    if (indexes.empty()) fail();
    several_ |= indexes.size() > 1;
    for (const Value& from : std::exchange(selected_, {})) {
      const auto size = static_cast<int64_t>(from.type() == ValueType::kList ? from.list_size() : 0);
      for (const int64_t i : indexes) {
        context_.tick();
        if (i >= -size && i < size) selected_.push_back(from.list_item(static_cast<size_t>(i < 0 ? i + size : i)));
      }
    }
  }

  void slice(int64_t begin, int64_t end) {
    several_ = true;
    for (const Value& from : std::exchange(selected_, {})) {
      const auto size = static_cast<int64_t>(from.type() == ValueType::kList ? from.list_size() : 0);
      const auto place = [size](int64_t i) { return std::clamp<int64_t>(i < 0 ? i + size : i, 0, size); };
      for (int64_t i = place(begin); i < place(end); ++i) add(from.list_item(static_cast<size_t>(i)), &selected_);
    }
  }

  void add(const Value& value, List* out) {
    context_.tick();
    out->push_back(value);
  }
  void add_children(const Value& from, List* out) {
    if (from.type() == ValueType::kList)
      for (const Value& item : from.items()) add(item, out);
    if (from.type() == ValueType::kMap)
      for (const auto& entry : from.as_map()) add(entry.second, out);
  }
  void children() {
    several_ = true;
    for (const Value& from : std::exchange(selected_, {})) add_children(from, &selected_);
  }

  // Selects the values and everything in them, in the order of the text.
  void descend() {
    several_ = true;
    List pending = std::exchange(selected_, {});
    std::ranges::reverse(pending);
    while (!pending.empty()) {
      add(pending.back(), &selected_);
      pending.pop_back();
      const auto before = static_cast<ptrdiff_t>(pending.size());
      add_children(selected_.back(), &pending);
      std::reverse(pending.begin() + before, pending.end());
    }
  }

  Value literal() {
    if (const std::optional<std::string_view> text = quoted()) return Value::string(*text);
    const List values = values_of_json(context_, until(") "), "The value in the JSON path");
    if (values.size() != 1) fail();
    return values[0];
  }

  static bool holds(const Value& left, std::string_view comparison, const Value& right) {
    if (comparison == "==" || comparison == "!=") return graph::equivalent(left, right) == (comparison == "==");
    const graph::Comparison order = graph::compare(left, right);
    if (order == graph::Comparison::kEqual) return comparison.ends_with('=');
    return order == (comparison[0] == '<' ? graph::Comparison::kLess : graph::Comparison::kGreater);
  }

  // A filter without a comparison tests whether the key exists.
  void filter() {
    if (!take("@")) fail();
    std::vector<std::string_view> keys;
    while (take(".")) keys.push_back(name(". =!<>)"));
    std::string_view comparison;
    for (const std::string_view known : {"==", "!=", "<=", ">=", "<", ">"})
      if (comparison.empty() && take(known)) comparison = known;
    const Value right = comparison.empty() ? Value() : literal();
    if (!take(")")) fail();
    several_ = true;
    List candidates;
    for (const Value& from : std::exchange(selected_, {})) {
      if (from.type() == ValueType::kList) add_children(from, &candidates);
      else if (from.type() == ValueType::kMap) add(from, &candidates);
    }
    for (const Value& candidate : candidates) {
      const Value* left = &candidate;
      for (const std::string_view key : keys) {
        context_.tick();
        left = left != nullptr && left->type() == ValueType::kMap ? left->find(key) : nullptr;
      }
      if (left != nullptr && (comparison.empty() || holds(*left, comparison, right))) add(candidate, &selected_);
    }
  }

  QueryContext& context_;
  const JsonPathOptions options_;
  bool several_;
  const std::string_view path_;
  std::string_view rest_;
  List selected_;
};

}  // namespace

Value json_path(QueryContext& context, const Value& root, std::string_view path, JsonPathOptions options) {
  return JsonPathWalk(context, path, options).select(root);
}

}  // namespace graft::cypher
