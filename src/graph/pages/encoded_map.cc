#include "graph/pages/encoded_map.h"

#include <cstdint>
#include <cstring>

#include "base/check.h"

namespace graft::graph {
namespace {

// These functions follow the form of encode_value() (value_codec.cc). A scan spends most of its time in them, so they
// pass the position by value, which keeps it in a register, and check the end once for each entry.

[[gnu::always_inline]] inline uint64_t take_encoded_varint(const char*& at) {
  uint64_t number = static_cast<uint8_t>(*at++);
  if (number < 0x80) [[likely]]
    return number;
  number &= 0x7f;
  for (unsigned shift = 7;; shift += 7) {
    const auto byte = static_cast<uint8_t>(*at++);
    number |= uint64_t{byte & 0x7fU} << (shift & 63);
    if (byte < 0x80) return number;
  }
}

[[gnu::always_inline]] inline const char* behind_varints(const char* at, int count) {
  for (; count > 0; --count)
    while ((*at++ & 0x80) != 0) continue;
  return at;
}

[[gnu::always_inline]] inline std::string_view take_encoded_text(const char*& at) {
  const uint64_t size = take_encoded_varint(at);
  at += size;
  return {at - size, size};
}

const char* behind_other_value(const char* at, const char* end);

[[gnu::always_inline]] inline const char* behind_value(const char* at, const char* end) {
  GRAFT_CHECK(at < end);
  const auto type = static_cast<ValueType>(*at++);
  if (type == ValueType::kString) return take_encoded_text(at).end();
  if (type == ValueType::kInteger) return behind_varints(at, 1);
  if (type == ValueType::kFloat) return at + sizeof(double);
  if (type == ValueType::kBoolean) return at + 1;
  return behind_other_value(at - 1, end);
}

const char* behind_other_value(const char* at, const char* end) {
  using enum ValueType;
  const auto type = static_cast<ValueType>(*at++);
  if (type == kList || type == kMap) {
    for (uint64_t left = take_encoded_varint(at); left > 0; --left) {
      if (type == kMap) take_encoded_text(at);
      at = behind_value(at, end);
    }
    return at;
  }
  switch (type) {
    case kNull: return at;
    case kDate:
    case kLocalTime: return behind_varints(at, 1);
    case kTime:
    case kLocalDateTime: return behind_varints(at, 2);
    case kDuration: return behind_varints(at, 4);
    case kPoint: return behind_varints(at, 1) + 3 * sizeof(double);
    case kDateTime: at = behind_varints(at, 3); break;
    default: GRAFT_CHECK(type == kUuid);  // no stored map or list holds another value
  }
  return take_encoded_text(at).end();
}

// Keys and tags are short and mostly differ early, so a loop is faster than a call of memcmp.
[[gnu::always_inline]] inline bool has_same_text(std::string_view a, std::string_view b) {
  if (a.size() != b.size()) return false;
  for (size_t i = 0; i < a.size(); ++i)
    if (a[i] != b[i]) return false;
  return true;
}

// Returns the position of the key's value in the map at `at`, or null.
[[gnu::always_inline]] inline const char* value_of_key(const char* at, const char* end, std::string_view key) {
  ++at;
  for (uint64_t left = take_encoded_varint(at); left > 0; --left) {
    if (has_same_text(take_encoded_text(at), key)) return at;
    at = behind_value(at, end);
  }
  return nullptr;
}

}  // namespace

std::string_view follow_encoded_path(std::string_view encoded, std::span<const std::string> path, size_t* steps) {
  *steps = 0;
  if (path.empty() || !is_encoded_map(encoded)) return encoded;
  const char *at = encoded.begin(), *const end = encoded.end();
  for (const std::string& key : path) {
    if (static_cast<ValueType>(*at) != ValueType::kMap) break;
    ++*steps;
    at = value_of_key(at, end, key);
    if (at == nullptr) return {};
  }
  const char* const behind = behind_value(at, end);
  GRAFT_CHECK(behind <= end);
  return {at, behind};
}

std::optional<int> find_in_encoded_list(std::string_view list, const Value& item) {
  const bool is_text = item.type() == ValueType::kString;
  if (!list.starts_with(static_cast<char>(ValueType::kList)) || (!is_text && item.type() != ValueType::kInteger))
    return std::nullopt;
  const std::string_view text = is_text ? item.as_string() : std::string_view();
  const uint64_t number = is_text ? 0 : static_cast<uint64_t>(item.as_integer());
  const uint64_t zigzag = (number << 1) ^ (0 - (number >> 63));
  const char *at = list.begin() + 1, *const end = list.end();
  int truth = 0;
  for (uint64_t left = take_encoded_varint(at); left > 0; --left) {
    GRAFT_CHECK(at < end);
    const auto type = static_cast<ValueType>(*at);
    if (type == item.type()) {
      ++at;
      if (is_text ? has_same_text(take_encoded_text(at), text) : take_encoded_varint(at) == zigzag) return 1;
      continue;
    }
    if (type == ValueType::kFloat && !is_text) return std::nullopt;
    if (type == ValueType::kNull) truth = -1;
    at = behind_value(at, end);
  }
  return truth;
}

}  // namespace graft::graph
