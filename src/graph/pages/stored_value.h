#pragma once

// Values as they lie in column, row and sparse pages.

#include <optional>
#include <string>
#include <string_view>

#include "graph/value/value.h"

namespace graft::graph {

struct SymbolTable;

// A value in its encoded form, or as the bits of a fixed-width type (column_format.h).
struct StoredValue {
  std::string_view encoded;
  ValueType type = ValueType::kNull;  // the type of the value in `bits`
  uint64_t bits = 0;
  const SymbolTable* symbols = nullptr;  // needed to decode a compressed value

  bool empty() const { return encoded.empty() && type == ValueType::kNull; }
  Value decode() const;  // null if empty
  // The numbers of a packed list of floats or of a VECTOR, in place. Empty for all other values.
  NumberArray numbers() const;
  // The text if the value is a plain string, which is encoded as its type, its length as a varint, and the text.
  std::optional<std::string_view> text() const {
    if (encoded.empty() || encoded[0] != static_cast<char>(ValueType::kString)) return std::nullopt;
    size_t last = 1;
    while ((encoded[last] & 0x80) != 0) ++last;
    return encoded.substr(last + 1);
  }
};

// As encode_value. With may_pack a list of floats is one tag and the bare numbers: of 4 bytes, if that loses no bit.
void encode_stored(const Value& value, bool may_pack, std::string* out);

}  // namespace graft::graph
