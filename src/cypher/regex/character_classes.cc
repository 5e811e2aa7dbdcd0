#include "cypher/regex/character_classes.h"

#include <absl/strings/ascii.h>
#include <unicode/uchar.h>

#include <algorithm>
#include <span>
#include <vector>

#include "base/work_meter.h"

namespace graft::cypher {

namespace {

struct NamedClass {
  std::string_view names;    // each name has a space before and after it
  std::string_view members;  // in the syntax of ICU's sets
  std::string_view ignoring_case = {};
};

constexpr std::string_view kCasedLetters = "[[:Lu:][:Ll:][:Lt:]]";
constexpr std::string_view kCasedCharacters = "[[:Lowercase:][:Uppercase:][:Lt:]]";
constexpr std::string_view kUnicodeWord = "[[:Alphabetic:][:M:][:Nd:][:Pc:][:Join_Control:]]";

// Case-sensitive class names, in addition to kGeneralCategories.
constexpr NamedClass kExactClasses[] = {
    {" Lu ", "[:Lu:]", kCasedLetters},
    {" Ll ", "[:Ll:]", kCasedLetters},
    {" Lt ", "[:Lt:]", kCasedLetters},
    {" LC ", kCasedLetters},
    {" LD javaLetterOrDigit ", "[[:L:][:Nd:]]"},
    {" L1 ", R"([\x00-\xFF])"},
    {" all ", "[:Any:]"},
    {" ASCII ", R"([\x00-\x7F])"},
    {" Alnum ", "[0-9A-Za-z]"},
    {" Alpha ", "[A-Za-z]"},
    {" Blank ", R"([\x09\x20])"},
    {" Cntrl ", R"([\x00-\x1F\x7F])"},
    {" Digit ", "[0-9]"},
    {" Graph ", R"([\x21-\x7E])"},
    {" Lower ", "[a-z]", "[A-Za-z]"},
    {" Print ", R"([\x20-\x7E])"},
    {" Punct ", R"([\x21-\x2F\x3A-\x40\x5B-\x60\x7B-\x7E])"},
    {" Space ", R"([\x09-\x0D\x20])"},
    {" Upper ", "[A-Z]", "[A-Za-z]"},
    {" XDigit ", "[0-9A-Fa-f]"},
    {" javaLowerCase ", "[:Lowercase:]", kCasedCharacters},
    {" javaUpperCase ", "[:Uppercase:]", kCasedCharacters},
    {" javaTitleCase ", "[:Lt:]", kCasedCharacters},
    {" javaAlphabetic ", "[:Alphabetic:]"},
    {" javaIdeographic ", "[:Ideographic:]"},
    {" javaDigit ", "[:Nd:]"},
    {" javaDefined ", "[:^Cn:]"},
    {" javaLetter ", "[:L:]"},
    {" javaJavaIdentifierStart ", "[[:L:][:Nl:][:Sc:][:Pc:]]"},
    {" javaJavaIdentifierPart ", R"([[:L:][:Nl:][:Sc:][:Pc:][:Nd:][:Mc:][:Mn:][:Cf:]\x00-\x08\x0E-\x1B\x7F-\x9F])"},
    {" javaUnicodeIdentifierStart ", R"([[:ID_Start:]\u2E2F])"},
    {" javaUnicodeIdentifierPart ", R"([[:ID_Continue:][:Cf:]\u2E2F\x00-\x08\x0E-\x1B\x7F-\x9F])"},
    {" javaIdentifierIgnorable ", R"([[:Cf:]\x00-\x08\x0E-\x1B\x7F-\x9F])"},
    {" javaSpaceChar ", "[:Z:]"},
    {" javaWhitespace ", R"([[[:Z:]-[\xA0\u2007\u202F]]\x09-\x0D\x1C-\x1F])"},
    {" javaISOControl ", "[:Cc:]"},
    {" javaMirrored ", "[:Bidi_Mirrored:]"},
};
constexpr std::string_view kGeneralCategories =
    " L Lm Lo M Mn Me Mc N Nd Nl No Z Zs Zl Zp C Cc Cf Co Cs Cn P Pd Ps Pe Pc Po Pi Pf S Sm Sc Sk So ";

// The Unicode meanings of the POSIX names, which apply with the prefix "Is" or under (?U).
constexpr NamedClass kUnicodePosixClasses[] = {
    {" ALPHA ", "[:Alphabetic:]"},
    {" LOWER ", "[:Lowercase:]", kCasedCharacters},
    {" UPPER ", "[:Uppercase:]", kCasedCharacters},
    {" SPACE ", "[:White_Space:]"},
    {" PUNCT ", "[:P:]"},
    {" XDIGIT ", "[[:Nd:][:Hex_Digit:]]"},
    {" ALNUM ", "[[:Alphabetic:][:Nd:]]"},
    {" CNTRL ", "[:Cc:]"},
    {" DIGIT ", "[:Nd:]"},
    {" BLANK ", R"([[:Zs:]\x09])"},
    {" GRAPH ", "[^[:Z:][:Cc:][:Cs:][:Cn:]]"},
    {" PRINT ", "[^[:Zl:][:Zp:][:Cc:][:Cs:][:Cn:]]"},
};

// Names that need the prefix "Is".
constexpr NamedClass kBinaryProperties[] = {
    {" ALPHABETIC ", "[:Alphabetic:]"},
    {" ASSIGNED ", "[:^Cn:]"},
    {" CONTROL ", "[:Cc:]"},
    {" HEXDIGIT HEX_DIGIT ", "[[:Nd:][:Hex_Digit:]]"},
    {" IDEOGRAPHIC ", "[:Ideographic:]"},
    {" JOINCONTROL JOIN_CONTROL ", "[:Join_Control:]"},
    {" LETTER ", "[:L:]"},
    {" LOWERCASE ", "[:Lowercase:]", kCasedCharacters},
    {" NONCHARACTERCODEPOINT NONCHARACTER_CODE_POINT ", "[:Noncharacter_Code_Point:]"},
    {" PUNCTUATION ", "[:P:]"},
    {" TITLECASE ", "[:Lt:]", kCasedCharacters},
    {" UPPERCASE ", "[:Uppercase:]", kCasedCharacters},
    {" WHITESPACE WHITE_SPACE ", "[:White_Space:]"},
    {" WORD ", kUnicodeWord},
};

icu::UnicodeSet set_from(std::string_view members) {
  UErrorCode status = U_ZERO_ERROR;
  icu::UnicodeSet set(icu::UnicodeString::fromUTF8({members.data(), static_cast<int32_t>(members.size())}), status);
  if (status == U_MEMORY_ALLOCATION_ERROR) throw std::bad_alloc();
  GRAFT_CHECK(U_SUCCESS(status));
  return set;
}

bool lists_name(std::string_view names, const std::string& name) {
  return name.find(' ') == std::string::npos && names.find(" " + name + " ") != std::string_view::npos;
}

std::optional<icu::UnicodeSet> class_in(std::span<const NamedClass> table, const std::string& name, bool ignore_case) {
  for (const NamedClass& entry : table) {
    if (lists_name(entry.names, name))
      return set_from(ignore_case && !entry.ignoring_case.empty() ? entry.ignoring_case : entry.members);
  }
  return std::nullopt;
}

std::optional<icu::UnicodeSet> exact_class(const std::string& name, bool ignore_case) {
  if (lists_name(kGeneralCategories, name)) return set_from("[:" + name + ":]");
  return class_in(kExactClasses, name, ignore_case);
}

// A script or a block. ICU also knows codes of scripts that no character has.
std::optional<icu::UnicodeSet> class_with_value(UProperty property, const std::string& name) {
  const int32_t value = u_getPropertyValueEnum(property, name.c_str());
  if (value == UCHAR_INVALID_CODE || name.find('\0') != std::string::npos) return std::nullopt;
  UErrorCode status = U_ZERO_ERROR;
  icu::UnicodeSet set;
  set.applyIntPropertyValue(property, value, status);
  if (U_FAILURE(status) || set.isEmpty()) return std::nullopt;
  return set;
}

// Java compares letters by the lower case of their upper case.
struct CasedCharacter {
  CodePoint folded, upper, itself;
};

CodePoint folded_case(CodePoint c) { return u_tolower(u_toupper(c)); }

// The characters that case mapping changes, sorted by `folded`.
const std::vector<CasedCharacter>& cased_characters() {
  static const std::vector<CasedCharacter> table = [] {
    std::vector<CasedCharacter> made;
    for (const auto& [first, last] : ranges_of(set_from("[:Case_Sensitive:]"))) {
      for (CodePoint c = first; c <= last; ++c)
        if (folded_case(c) != c || u_toupper(c) != c) made.push_back({folded_case(c), u_toupper(c), c});
    }
    std::ranges::sort(made, {}, &CasedCharacter::folded);
    return made;
  }();
  return table;
}

}  // namespace

icu::UnicodeSet shorthand_class(char letter, bool unicode) {
  switch (letter) {
    case 'd': return unicode ? set_from("[:Nd:]") : icu::UnicodeSet('0', '9');
    case 's': return unicode ? set_from("[:White_Space:]") : icu::UnicodeSet('\t', '\r').add(' ');
    case 'w': return unicode ? set_from(kUnicodeWord) : icu::UnicodeSet('0', '9').add('A', 'Z').add('_').add('a', 'z');
    case 'h': return set_from(R"([\x09\x20\xA0\u1680\u180E\u2000-\u200A\u202F\u205F\u3000])");
    default: return icu::UnicodeSet('\n', '\r').add(0x85).add(0x2028, 0x2029);
  }
}

std::optional<icu::UnicodeSet> named_class(const std::string& name, bool ignore_case, bool unicode) {
  if (const size_t equals = name.find('='); equals != std::string::npos) {
    const std::string key = absl::AsciiStrToLower(name.substr(0, equals)), value = name.substr(equals + 1);
    if (key == "sc" || key == "script") return class_with_value(UCHAR_SCRIPT, value);
    if (key == "blk" || key == "block") return class_with_value(UCHAR_BLOCK, value);
    return key == "gc" || key == "general_category" ? exact_class(value, ignore_case) : std::nullopt;
  }
  if (name.starts_with("In")) return class_with_value(UCHAR_BLOCK, name.substr(2));
  const bool is = name.starts_with("Is");
  const std::string bare = is ? name.substr(2) : name, capitals = absl::AsciiStrToUpper(bare);
  std::optional<icu::UnicodeSet> found;
  if (is) found = class_in(kBinaryProperties, capitals, ignore_case);
  if (!found && (is || unicode)) found = class_in(kUnicodePosixClasses, capitals, ignore_case);
  if (!found) found = exact_class(bare, ignore_case);
  return found || !is ? found : class_with_value(UCHAR_SCRIPT, bare);
}

CodePoint named_character(const std::string& name) {
  UErrorCode status = U_ZERO_ERROR;
  const CodePoint c = u_charFromName(U_UNICODE_CHAR_NAME, name.c_str(), &status);
  return U_SUCCESS(status) && name.find('\0') == std::string::npos ? c : -1;
}

CodePointRanges case_variants(CodePoint c, CaseFolding folding, bool in_string) {
  if (folding == CaseFolding::kAscii && c < 0x80 && absl::ascii_isalpha(static_cast<unsigned char>(c)))
    return {{c & ~0x20, c & ~0x20}, {c | 0x20, c | 0x20}};
  if (folding != CaseFolding::kUnicode || (!in_string && folded_case(c) == u_toupper(c))) return {{c, c}};
  const CodePoint folded = folded_case(c);
  icu::UnicodeSet variants(folded, folded);
  for (const CasedCharacter& other : std::ranges::equal_range(cased_characters(), folded, {}, &CasedCharacter::folded))
    variants.add(other.itself);
  return ranges_of(variants);
}

void add_range(CodePoint first, CodePoint last, CaseFolding folding, icu::UnicodeSet* set) {
  set->add(first, last);
  const auto inside = [&](CodePoint c) { return c >= first && c <= last; };
  if (folding == CaseFolding::kAscii) {
    for (CodePoint small = 'a'; small <= 'z'; ++small)
      if (inside(small) || inside(small & ~0x20)) set->add(small).add(small & ~0x20);
  } else if (folding == CaseFolding::kUnicode) {
    WorkMeter::steps(cased_characters().size());
    for (const CasedCharacter& c : cased_characters())
      if (inside(c.upper) || inside(c.folded)) set->add(c.itself);
  }
}

CodePointRanges ranges_of(const icu::UnicodeSet& set) {
  if (set.isBogus()) throw std::bad_alloc();
  CodePointRanges ranges;
  ranges.reserve(static_cast<size_t>(set.getRangeCount()));
  for (int32_t i = 0; i < set.getRangeCount(); ++i) ranges.emplace_back(set.getRangeStart(i), set.getRangeEnd(i));
  return ranges;
}

}  // namespace graft::cypher
