#pragma once

// Compares stored strings with one text, byte by byte, which for UTF-8 is the order of code points.

#include <algorithm>
#include <bit>
#include <cstdint>
#include <cstring>
#include <optional>
#include <string>
#include <string_view>

#include "graph/pages/stored_value.h"
#include "graph/pages/symbol_table.h"

namespace graft::graph {

// Results are computed with masks, because the processor could not predict branches on them.
class TextComparer {
 public:
  // Where a string stands relative to the text. A longer string that begins with the text is kExtension, not kGreater.
  enum Order : uint32_t { kLess = 1, kEqual = 2, kExtension = 4, kGreater = 8 };
  static constexpr uint32_t kUnequal = kLess | kExtension | kGreater;

  // accepted: the orders for which the comparison holds.
  TextComparer(std::string_view text, uint32_t accepted)
      : padded_(std::string(text).append(sizeof(uint64_t), '\0')),
        size_(text.size()),
        accepted_(accepted),
        only_equality_(accepted == kEqual || accepted == kUnequal) {}

  size_t size() const { return size_; }

  bool accepts(std::string_view plain) const {
    if (only_equality_ && plain.size() != size_) return accepts_order(kLess);
    if (!plain.empty() && differs_at_once(static_cast<uint8_t>(plain[0])))
      return accepts_first(static_cast<uint8_t>(plain[0]));
    // NOLINTNEXTLINE(bugprone-suspicious-stringview-data-usage): the size is passed
    const int order = std::char_traits<char>::compare(plain.data(), padded_.data(), std::min(plain.size(), size_));
    const int by_size = int{plain.size() >= size_} + int{plain.size() > size_};
    return accepts_order(kLess << ((by_size & -int{order == 0}) | (3 & -int{order > 0})));
  }

  // Reads the string's symbols up to the first difference. Comparing its codes with those of the text would be wrong,
  // because one text has many encodings.
  bool accepts(const CompressedValue& string, const SymbolTable& table) const {
    if (only_equality_ && string.plain_size() != size_) return accepts_order(kLess);
    const std::string_view codes = string.codes();
    if (!codes.empty() && static_cast<uint8_t>(codes[0]) != SymbolTable::kEscape) {
      const auto first = static_cast<uint8_t>(table.symbols[static_cast<uint8_t>(codes[0])]);
      if (differs_at_once(first)) return accepts_first(first);
    }
    size_t at = 0;
    for (size_t i = 0; i < codes.size(); ++i) {
      const auto code = static_cast<uint8_t>(codes[i]);
      const bool is_escape = code == SymbolTable::kEscape;
      if (is_escape && ++i == codes.size()) break;
      const uint64_t symbol = is_escape ? static_cast<uint8_t>(codes[i]) : table.symbols[code];
      const size_t length = is_escape ? 1 : table.lengths[code], left = size_ - at;
      uint64_t own = 0;
      std::memcpy(&own, padded_.data() + at, sizeof(own));
      if (static_cast<size_t>(std::countr_zero(symbol ^ own)) < 8 * std::min(length, left))
        return accepts_order(kLess << (3 & -int{__builtin_bswap64(symbol) > __builtin_bswap64(own)}));
      if (length > left) return accepts_order(kExtension);
      at += length;
    }
    return accepts_order(at == size_ ? kEqual : kLess);
  }

  // As in Cypher, a value of another type is unequal to the text, and has no order. No result stands for null.
  std::optional<bool> test(const StoredValue& value) const {
    if (const std::optional<std::string_view> plain = value.text()) return accepts(*plain);
    if (value.symbols != nullptr && CompressedValue(value.encoded).is_string())
      return accepts(CompressedValue(value.encoded), *value.symbols);
    return only_equality_ && !value.empty() ? std::optional(accepted_ == kUnequal) : std::nullopt;
  }

 private:
  bool accepts_order(uint32_t order) const { return (accepted_ & order) != 0; }
  // A string's first byte decides most comparisons.
  bool differs_at_once(uint8_t first) const { return first != first_ && size_ != 0; }
  bool accepts_first(uint8_t first) const { return accepts_order(kLess << (3 & -int{first > first_})); }

  std::string padded_;  // a whole word can be read at each byte of the text
  size_t size_;
  uint32_t accepted_;
  uint8_t first_ = static_cast<uint8_t>(padded_[0]);
  bool only_equality_;
};

}  // namespace graft::graph
