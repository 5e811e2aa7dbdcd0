#include "graph/pages/encoded_map.h"

#include <cstdint>
#include <cstring>

#include "base/check.h"

namespace graft::graph {
namespace {

// Follows the form of encode_value() (value_codec.cc).
class EncodedCursor {
 public:
  explicit EncodedCursor(std::string_view bytes) : at_(bytes.data()), end_(bytes.data() + bytes.size()) {}
  const char* position() const { return at_; }

  uint64_t varint() {
    uint64_t number = 0;
    for (unsigned shift = 0;; shift += 7) {
      const auto byte = static_cast<uint8_t>(*take(1));
      number |= uint64_t{byte & 0x7fU} << (shift & 63);
      if (byte < 0x80) [[likely]]
        return number;
    }
  }

  std::string_view text() {
    const uint64_t size = varint();
    return {take(size), size};
  }

  void skip_value() {
    const auto type = static_cast<ValueType>(*take(1));
    if (type == ValueType::kString) text();
    else if (type == ValueType::kInteger) varint();
    else skip_content(type);
  }

 private:
  const char* take(uint64_t bytes) {
    GRAFT_CHECK(bytes <= static_cast<uint64_t>(end_ - at_));
    at_ += bytes;
    return at_ - bytes;
  }

  void skip_varints(int count) {
    while (count-- > 0) varint();
  }

  [[gnu::noinline]] void skip_content(ValueType type) {
    using enum ValueType;
    switch (type) {
      case kNull: break;
      case kBoolean: take(1); break;
      case kFloat: take(sizeof(double)); break;
      case kUuid: text(); break;
      case kDate:
      case kLocalTime: varint(); break;
      case kTime:
      case kLocalDateTime: skip_varints(2); break;
      case kDuration: skip_varints(4); break;
      case kDateTime:
        skip_varints(3);
        text();
        break;
      case kPoint:
        varint();
        take(3 * sizeof(double));
        break;
      case kList:
      case kMap:
        for (uint64_t left = varint(); left > 0; --left) {
          if (type == kMap) text();
          skip_value();
        }
        break;
      default: GRAFT_CHECK(false);  // no stored map holds such a value
    }
  }

  const char* at_;
  const char* const end_;
};

}  // namespace

std::string_view find_in_encoded_map(std::string_view map, std::string_view key) {
  GRAFT_CHECK(is_encoded_map(map));
  EncodedCursor cursor(map.substr(1));
  for (uint64_t left = cursor.varint(); left > 0; --left) {
    const std::string_view name = cursor.text();
    const char* const value = cursor.position();
    cursor.skip_value();
    // Most keys of one length differ in their first or last byte, which spares the call of memcmp.
    const bool may_match =
        name.size() == key.size() && (key.empty() || (name[0] == key[0] && name.back() == key.back()));
    if (may_match && name == key) return {value, static_cast<size_t>(cursor.position() - value)};
  }
  return {};
}

}  // namespace graft::graph
