#include "cypher/functions/unicode.h"

#include <unicode/locid.h>
#include <unicode/normalizer2.h>
#include <unicode/uchar.h>
#include <unicode/unistr.h>
#include <unicode/utf8.h>

#include <algorithm>
#include <cstring>

#include "base/utf8.h"
#include "base/work_meter.h"
#include "cypher/runtime/query_context.h"

namespace graft::cypher {

namespace {

icu::UnicodeString to_icu(std::string_view text) {
  return icu::UnicodeString::fromUTF8(icu::StringPiece(text.data(), static_cast<int32_t>(text.size())));
}

std::string to_utf8(const icu::UnicodeString& text) {
  std::string out;
  text.toUTF8String(out);
  return out;
}

const icu::Normalizer2* normalizer(NormalForm form) {
  UErrorCode status = U_ZERO_ERROR;
  switch (form) {
    case NormalForm::kNfc: return icu::Normalizer2::getNFCInstance(status);
    case NormalForm::kNfd: return icu::Normalizer2::getNFDInstance(status);
    case NormalForm::kNfkc: return icu::Normalizer2::getNFKCInstance(status);
    case NormalForm::kNfkd: return icu::Normalizer2::getNFKDInstance(status);
  }
  return nullptr;
}

constexpr size_t kPiece = size_t{8} << 10;  // the part of a long text that is passed to a library at once

// The code point at `at`. Moves `at` past it.
uint32_t next_code_point(std::string_view text, size_t* at) {
  UChar32 code = 0;
  U8_NEXT_OR_FFFD(text.data(), *at, text.size(), code);
  return static_cast<uint32_t>(code);
}

// Where a piece that begins here can end without its normal form depending on what follows. Sorting the accents of one
// letter takes quadratic time, so more than some thousand of them are rejected.
size_t normal_piece_end(std::string_view text, size_t begin, const icu::Normalizer2& normalizer) {
  size_t end = std::min(begin + kPiece, text.size());
  while (end < text.size() && is_utf8_continuation(text[end])) ++end;
  while (end < text.size()) {
    size_t next = end;
    if (normalizer.hasBoundaryBefore(static_cast<UChar32>(next_code_point(text, &next)))) break;
    end = next;
    if (end - begin > 2 * kPiece)
      throw_error(ErrorCode::kArgument, "One letter of the text has too many accents for a normal form");
  }
  return end;
}

template <class IsTrimmed>
std::string_view trim_if(std::string_view text, TrimSide side, IsTrimmed is_trimmed) {
  size_t begin = 0, end = text.size();
  if (side != TrimSide::kTrailing) {
    while (begin < end) {
      size_t next = begin;
      if (!is_trimmed(next_code_point(text, &next))) break;
      begin = next;
    }
  }
  if (side != TrimSide::kLeading) {
    while (end > begin) {
      size_t start = end - 1;
      while (start > begin && is_utf8_continuation(text[start])) --start;
      size_t next = start;
      if (!is_trimmed(next_code_point(text, &next))) break;
      end = start;
    }
  }
  return text.substr(begin, end - begin);
}

}  // namespace

std::vector<uint32_t> decode_utf8(std::string_view text) {
  std::vector<uint32_t> out;
  for (size_t at = 0; at < text.size();) out.push_back(next_code_point(text, &at));
  return out;
}

void append_utf8(uint32_t c, std::string* out) {
  char bytes[U8_MAX_LENGTH];
  size_t length = 0;
  U8_APPEND_UNSAFE(bytes, length, c);
  out->append(bytes, length);
}

size_t find_text(std::string_view text, std::string_view part, size_t from) {
  constexpr size_t kShort = 1024, kBytesPerStep = 16;
  if (text.size() <= kShort || part.empty()) return text.find(part, from);
  const size_t piece = std::max(kPiece, 4 * part.size());
  for (size_t at = from; at < text.size() && part.size() <= text.size() - at; at += piece) {
    const size_t length = std::min(piece + part.size() - 1, text.size() - at);
    if (const void* found = ::memmem(text.data() + at, length, part.data(), part.size())) {
      return static_cast<size_t>(static_cast<const char*>(found) - text.data());
    }
    WorkMeter::steps(length / kBytesPerStep);
  }
  return std::string_view::npos;
}

bool is_ascii(std::string_view text) {
  return std::none_of(text.begin(), text.end(), [](char c) { return (c & 0x80) != 0; });
}

std::string to_upper(std::string_view text) {
  if (!is_ascii(text)) return to_utf8(to_icu(text).toUpper(icu::Locale::getRoot()));
  std::string out(text);
  for (char& c : out) c = c >= 'a' && c <= 'z' ? static_cast<char>(c - 32) : c;
  return out;
}

std::string to_lower(std::string_view text) {
  if (!is_ascii(text)) return to_utf8(to_icu(text).toLower(icu::Locale::getRoot()));
  std::string out(text);
  for (char& c : out) c = c >= 'A' && c <= 'Z' ? static_cast<char>(c + 32) : c;
  return out;
}

// White space as Java defines it, which excludes non-breaking spaces.
std::string_view trim(std::string_view text, TrimSide side) {
  return trim_if(text, side, [](uint32_t c) { return u_isWhitespace(static_cast<UChar32>(c)) != 0; });
}

std::string_view trim(std::string_view text, std::string_view characters, TrimSide side) {
  std::vector<uint32_t> set = decode_utf8(characters);
  std::sort(set.begin(), set.end());
  return trim_if(text, side, [&](uint32_t c) { return std::binary_search(set.begin(), set.end(), c); });
}

bool parse_normal_form(std::string_view name, NormalForm* form) {
  if (name == "NFC") return *form = NormalForm::kNfc, true;
  if (name == "NFD") return *form = NormalForm::kNfd, true;
  if (name == "NFKC") return *form = NormalForm::kNfkc, true;
  if (name == "NFKD") return *form = NormalForm::kNfkd, true;
  return false;
}

std::string normalize(std::string_view text, NormalForm form) {
  if (is_ascii(text)) return std::string(text);
  std::string out;
  for (size_t begin = 0, end; begin < text.size(); begin = end) {
    end = normal_piece_end(text, begin, *normalizer(form));
    WorkMeter::steps(end - begin);
    UErrorCode status = U_ZERO_ERROR;
    const std::string_view piece = text.substr(begin, end - begin);
    const icu::UnicodeString result = normalizer(form)->normalize(to_icu(piece), status);
    out += U_FAILURE(status) ? std::string(piece) : to_utf8(result);
  }
  return out;
}

bool is_normalized(std::string_view text, NormalForm form) {
  if (is_ascii(text)) return true;
  for (size_t begin = 0, end; begin < text.size(); begin = end) {
    end = normal_piece_end(text, begin, *normalizer(form));
    WorkMeter::steps(end - begin);
    UErrorCode status = U_ZERO_ERROR;
    if (normalizer(form)->isNormalized(to_icu(text.substr(begin, end - begin)), status) == 0) return false;
  }
  return true;
}

}  // namespace graft::cypher
