#include "cypher/functions/string_kernels.h"

#include <algorithm>
#include <array>
#include <charconv>
#include <cstring>
#include <string>

namespace graft::cypher {
namespace {

using Text = std::string_view;

constexpr uint64_t kEachByte = 0x0101010101010101, kHighBits = kEachByte << 7;

// Calls visit(offset, bytes) for eight bytes at a time. The last chunk may overlap the previous one. A text of fewer
// than eight bytes is visited byte by byte.
template <class Visit>
void each_eight_bytes(Text text, const Visit& visit) {
  if (text.size() < 8) {
    for (size_t at = 0; at < text.size(); ++at) visit(at, static_cast<uint8_t>(text[at]));
    return;
  }
  for (size_t next = 0; next < text.size(); next += 8) {
    const size_t at = std::min(next, text.size() - 8);
    uint64_t bytes = 0;
    std::memcpy(&bytes, text.data() + at, sizeof(bytes));
    visit(at, bytes);
  }
}

bool has_only_ascii(Text text) {
  uint64_t all = 0;
  each_eight_bytes(text, [&](size_t, uint64_t bytes) { all |= bytes; });
  return (all & kHighBits) == 0;
}

size_t count_characters(Text text) { return has_only_ascii(text) ? text.size() : code_points(text); }

size_t offset_of_character(KernelCall& call, Text text, int64_t index) {
  if (index < 0) return call.decline<size_t>();
  const auto wanted = static_cast<size_t>(index);
  return has_only_ascii(text) ? std::min(wanted, text.size()) : byte_offset(text, wanted);
}

// Changes the case of the 26 letters from kFirst on. Other alphabets are left to `general`.
template <char kFirst>
bool change_case(KernelCall& call, std::string (*general)(Text)) {
  return map_words<Text>(call, [&](Text text) {
    if (!has_only_ascii(text)) return call.texts.copy(general(text));
    char* const out = call.texts.allocate(text.size());
    each_eight_bytes(text, [out](size_t at, auto bytes) {
      const uint64_t from_first = bytes + kEachByte * (0x80 - kFirst), after_last = from_first - kEachByte * 26;
      bytes ^= static_cast<decltype(bytes)>((from_first & ~after_last & kHighBits) >> 2);
      std::memcpy(out + at, &bytes, sizeof(bytes));
    });
    return Text(out, text.size());
  });
}

Text joined_text(KernelCall& call, Text a, Text b) {
  char* const out = call.texts.allocate(a.size() + b.size());
  a.copy(out, a.size());
  b.copy(out + a.size(), b.size());
  return {out, a.size() + b.size()};
}

class DecimalDigits {
 public:
  explicit DecimalDigits(int64_t n) : end_(std::to_chars(digits_.data(), digits_.data() + digits_.size(), n).ptr) {}
  Text text() const { return {digits_.data(), end_}; }

 private:
  std::array<char, 20> digits_{};
  const char* end_;
};

// The index counts from the end if it is negative.
std::optional<Text> part_between(Text text, Text delimiter, int64_t index) {
  const auto after = [&](size_t from) {
    const size_t at = text.find(delimiter, from);
    return at == Text::npos ? at : at + delimiter.size();
  };
  if (index < 0) {
    for (size_t from = 0; from != Text::npos; from = after(from)) ++index;
  }
  size_t from = 0;
  for (; index > 0 && from != Text::npos; --index) from = after(from);
  if (index < 0 || from == Text::npos) return std::nullopt;
  text.remove_prefix(from);
  return text.substr(0, text.find(delimiter));
}

}  // namespace

bool left_kernel(KernelCall& call) {
  return map_words<Text, int64_t>(
      call, [&](Text text, int64_t length) { return text.substr(0, offset_of_character(call, text, length)); });
}

bool right_kernel(KernelCall& call) {
  return map_words<Text, int64_t>(call, [&](Text text, int64_t length) {
    if (length < 0) return call.decline<Text>();
    const auto all = static_cast<int64_t>(count_characters(text));
    return length >= all ? text : text.substr(offset_of_character(call, text, all - length));
  });
}

bool substring_kernel(KernelCall& call) {
  const auto from = [&](Text text, int64_t start) { return text.substr(offset_of_character(call, text, start)); };
  return map_words<Text, int64_t>(call, from) ||
         map_words<Text, int64_t, int64_t>(call, [&](Text text, int64_t start, int64_t length) {
           const Text rest = from(text, start);
           return rest.substr(0, offset_of_character(call, rest, length));
         });
}

bool length_kernel(KernelCall& call) {
  return map_words<Text>(call, [](Text text) { return static_cast<int64_t>(count_characters(text)); });
}

bool upper_kernel(KernelCall& call) { return change_case<'a'>(call, to_upper); }
bool lower_kernel(KernelCall& call) { return change_case<'A'>(call, to_lower); }

bool replace_kernel(KernelCall& call) {
  std::array<char, graph::kMaxWordStringBytes> buffer{};
  return map_words<Text, Text, Text>(call, [&](Text text, Text search, Text by) {
    if (search.empty()) return call.decline<Text>();
    size_t size = 0, from = 0;
    const auto append = [&](Text part) {
      if (part.size() > buffer.size() - size) call.declined = true;
      else size += part.copy(buffer.data() + size, part.size());
    };
    for (size_t at = text.find(search); at != Text::npos; at = text.find(search, from)) {
      append(text.substr(from, at - from));
      append(by);
      from = at + search.size();
    }
    return from == 0 ? text : joined_text(call, {buffer.data(), size}, text.substr(from));
  });
}

bool split_item_kernel(KernelCall& call) {
  return map_words<Text, Text, int64_t>(call, [&](Text text, Text delimiter, int64_t index) {
    return delimiter.empty() ? call.decline<std::optional<Text>>() : part_between(text, delimiter, index);
  });
}

bool to_string_kernel(KernelCall& call) {
  return map_words<Text>(call, [](Text text) { return text; }) ||
         map_words<int64_t>(call, [&](int64_t n) { return call.texts.copy(DecimalDigits(n).text()); }) ||
         map_words<double>(call, [&](double x) { return call.texts.copy(graph::to_text(graph::Value::floating(x))); });
}

bool concatenate_kernel(KernelCall& call) {
  return map_words<Text, Text>(call, [&](Text a, Text b) { return joined_text(call, a, b); });
}

bool add_strings_kernel(KernelCall& call) {
  return concatenate_kernel(call) ||
         map_words<Text, int64_t>(call,
                                  [&](Text a, int64_t b) { return joined_text(call, a, DecimalDigits(b).text()); }) ||
         map_words<int64_t, Text>(call,
                                  [&](int64_t a, Text b) { return joined_text(call, DecimalDigits(a).text(), b); });
}

}  // namespace graft::cypher
