#pragma once

// A procedure's configuration map. Reading a key marks the key as known, and finish() refuses all other keys. Keys
// ignore case, and null stands for the default. Errors are thrown as QueryError, and name the key.

#include <limits>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "cypher/functions/registry.h"

namespace graft::cypher::gds {

using graph::Value;
using graph::ValueType;
using Names = std::vector<std::string>;

[[noreturn]] void refuse(std::string message);  // kArgument

Names names_in(const Value& value, std::string_view what);  // a string or a list of strings
uint64_t id_in(const Value& value, std::string_view what);  // accepts a whole float, as JavaScript sends ids
Value list_of(const Names& names);
std::string quoted(const Names& names);  // ['a', 'b']

struct Interval {
  double low = -std::numeric_limits<double>::max(), high = std::numeric_limits<double>::max();
  bool without_low = false, without_high = false;
};
inline constexpr Interval kNotNegative{.low = 0}, kPositive{.low = 0, .without_low = true}, kUnit{0, 1};

class Config {
 public:
  static constexpr int64_t kMaxCount = std::numeric_limits<int32_t>::max();
  static constexpr int64_t kMaxInteger = std::numeric_limits<int64_t>::max();

  explicit Config(const Value& map);  // null: empty

  // Without a default, a key is mandatory.
  Value any(std::string_view key, const std::optional<Value>& otherwise = Value());
  int64_t integer(std::string_view key, std::optional<int64_t> otherwise, int64_t low, int64_t high = kMaxCount);
  size_t count(std::string_view key, std::optional<int64_t> otherwise, int64_t low, int64_t high = kMaxCount) {
    return static_cast<size_t>(integer(key, otherwise, low, high));
  }
  double number(std::string_view key, double otherwise, Interval interval = {});
  bool flag(std::string_view key, bool otherwise = false);
  std::string text(std::string_view key, bool mandatory = false);  // returns "" if the key is missing
  Names names(std::string_view key, const Names& otherwise);
  // Returns the position of the key's value in `choices`, ignoring case. The first choice is the default.
  size_t choice(std::string_view key, const Names& choices);
  uint64_t seed(std::string_view key);
  std::vector<uint64_t> node_ids(std::string_view key);  // accepts one id or a list; empty if the key is missing
  uint64_t node_id(std::string_view key) { return id_in(any(key, std::nullopt), key); }

  bool has(std::string_view key) const;
  bool was_read(std::string_view key) const;
  void note(std::string_view key, Value value);  // for effective()

  // The keys that all procedures of the library take. Most are hints that Graft does not need. Returns the job's id.
  std::string common(std::string_view threads_key, const std::string& user);
  void finish() const;
  Value effective() const { return Value::map(effective_); }  // the configuration including the defaults

 private:
  const Value* find(std::string_view key) const;
  Value typed(std::string_view key, const std::optional<Value>& otherwise, ValueType type);

  Value given_;
  Names known_;
  graph::Map effective_;
};

size_t choose(const Value& value, const Names& choices, std::string_view what);

}  // namespace graft::cypher::gds
