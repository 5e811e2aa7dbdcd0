#pragma once

// A fast path that finds most words without ICU. The text is cut into pieces before white space, where neither word
// boundaries nor normalisation depend on the neighbouring piece. A piece is "plain" if it is ASCII and has no
// punctuation that Unicode TR 29 may join to a word. The words of a plain piece are its runs of letters and digits.

#include <array>
#include <cstdint>
#include <string>
#include <string_view>

namespace graft::graph {

enum class AsciiClass : uint8_t {
  kSmall = 0,  // a lower-case letter or a digit
  kCapital = 1,
  kSeparator = 2,
  kOther = 4,
  kJoiner = 8,  // punctuation that may join two letters or digits into one word
  kSpace = 16,
};

inline constexpr std::array<AsciiClass, 256> kAsciiClasses = [] {
  std::array<AsciiClass, 256> classes{};
  for (size_t c = 0; c < classes.size(); ++c) {
    if ((c >= 'a' && c <= 'z') || (c >= '0' && c <= '9')) classes[c] = AsciiClass::kSmall;
    else if (c >= 'A' && c <= 'Z') classes[c] = AsciiClass::kCapital;
    else classes[c] = c > ' ' && c <= '~' && c != '_' ? AsciiClass::kSeparator : AsciiClass::kOther;
  }
  for (const char c : std::string_view(".,:;'")) classes[static_cast<uint8_t>(c)] = AsciiClass::kJoiner;
  for (const char c : std::string_view(" \t\n\r")) classes[static_cast<uint8_t>(c)] = AsciiClass::kSpace;
  return classes;
}();

inline AsciiClass ascii_class(char c) { return kAsciiClasses[static_cast<uint8_t>(c)]; }
inline bool is_ascii_word_character(char c) { return ascii_class(c) <= AsciiClass::kCapital; }

inline bool is_plain_ascii(std::string_view piece) {
  for (size_t i = 0; i < piece.size(); ++i) {
    if (ascii_class(piece[i]) == AsciiClass::kOther) return false;
    if (ascii_class(piece[i]) == AsciiClass::kJoiner && i > 0 && i + 1 < piece.size() &&
        is_ascii_word_character(piece[i - 1]) && is_ascii_word_character(piece[i + 1]))
      return false;
  }
  return true;
}

// Calls word() with each word of the plain pieces in lower case, and rest() with the text between those pieces, in the
// order of the text. A piece of more than max_bytes is not plain.
template <class Word, class Rest>
void split_ascii_words(std::string_view text, size_t max_bytes, const Word& word, const Rest& rest) {
  constexpr size_t kNone = std::string_view::npos;
  size_t rest_begin = kNone;
  std::string folded;
  for (size_t at = 0; at < text.size();) {
    const size_t cut = at;
    while (at < text.size() && ascii_class(text[at]) == AsciiClass::kSpace) ++at;
    const size_t begin = at;
    uint32_t classes = 0;
    for (; at < text.size() && ascii_class(text[at]) != AsciiClass::kSpace; ++at)
      classes |= static_cast<uint32_t>(ascii_class(text[at]));
    const std::string_view piece(text.data() + begin, at - begin);
    if (piece.size() > max_bytes || (classes >= static_cast<uint32_t>(AsciiClass::kOther) && !is_plain_ascii(piece))) {
      if (rest_begin == kNone) rest_begin = cut;
      continue;
    }
    if (rest_begin != kNone) rest(text.substr(rest_begin, cut - rest_begin));
    rest_begin = kNone;
    if (classes == 0 && !piece.empty()) {
      word(piece);
      continue;
    }
    for (size_t i = 0; i < piece.size(); ++i) {
      constexpr char kSmallBit = 0x20;  // set in lower-case letters, and also in digits
      folded.clear();
      for (; i < piece.size() && is_ascii_word_character(piece[i]); ++i)
        folded.push_back(static_cast<char>(piece[i] | kSmallBit));
      if (!folded.empty()) word(std::string_view(folded));
    }
  }
  if (rest_begin != kNone) rest(text.substr(rest_begin));
}

}  // namespace graft::graph
