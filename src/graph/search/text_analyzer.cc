#include "graph/search/text_analyzer.h"

#include <libstemmer.h>
#include <unicode/brkiter.h>
#include <unicode/locid.h>
#include <unicode/normalizer2.h>
#include <unicode/translit.h>
#include <unicode/uchar.h>
#include <unicode/uniset.h>
#include <unicode/unistr.h>
#include <unicode/uscript.h>
#include <unicode/uversion.h>

#include <algorithm>
#include <array>
#include <map>
#include <memory>
#include <span>

#include <fmt/format.h>

#include "base/check.h"
#include "base/checksum.h"
#include "graph/search/ascii_words.h"
#include "graph/search/identifier_parts.h"
#include "graph/search/language_filters.h"
#include "graph/search/stop_words.h"

namespace graft::graph {

namespace {

using icu::UnicodeString;
using Words = TextAnalyzer::Words;

constexpr int32_t kMaxWordUnits = 255;  // longer words are split, as in Lucene

// Lucene's list for English, which Neo4j's analyzers use.
constexpr std::array<std::string_view, 33> kEnglishStopWords = {
    "a",   "an",    "and",  "are",   "as",    "at",   "be",   "but", "by",  "for",  "if",
    "in",  "into",  "is",   "it",    "no",    "not",  "of",   "on",  "or",  "such", "that",
    "the", "their", "then", "there", "these", "they", "this", "to",  "was", "will", "with"};

#define STEMMED(language, stemmer, text) {language, Words::kBoundaries, true, false, false, stemmer, text}
const TextAnalyzer kAnalyzers[] = {
    TextAnalyzer(STEMMED("arabic", "arabic", "Arabic words, stemmed.")),
    TextAnalyzer(STEMMED("armenian", "armenian", "Armenian words, stemmed.")),
    TextAnalyzer(STEMMED("basque", "basque", "Basque words, stemmed.")),
    TextAnalyzer(STEMMED("catalan", "catalan", "Catalan words, stemmed.")),
    TextAnalyzer({"cjk", Words::kBigrams, true, false, true, nullptr,
                  "Chinese, Japanese and Korean text as pairs of characters; English stop words."}),
    TextAnalyzer({kCodeAnalyzer, Words::kBoundaries, true, false, false, nullptr,
                  "Identifiers and their parts: SQLCompiler and sql_compiler give sql, compiler and sqlcompiler.",
                  true}),
    TextAnalyzer(STEMMED("danish", "danish", "Danish words, stemmed.")),
    TextAnalyzer(STEMMED("dutch", "dutch", "Dutch words, stemmed.")),
    TextAnalyzer(
        {"english", Words::kBoundaries, true, false, true, "porter", "English words, stemmed, without stop words."}),
    TextAnalyzer(STEMMED("finnish", "finnish", "Finnish words, stemmed.")),
    TextAnalyzer(STEMMED("french", "french", "French words, stemmed.")),
    TextAnalyzer(STEMMED("german", "german", "German words, stemmed.")),
    TextAnalyzer(STEMMED("greek", "greek", "Greek words, stemmed.")),
    TextAnalyzer(STEMMED("hindi", "hindi", "Hindi words, stemmed.")),
    TextAnalyzer(STEMMED("hungarian", "hungarian", "Hungarian words, stemmed.")),
    TextAnalyzer(STEMMED("indonesian", "indonesian", "Indonesian words, stemmed.")),
    TextAnalyzer({"irish", Words::kBoundaries, true, false, false, "irish", "Irish words, stemmed.", true}),
    TextAnalyzer(STEMMED("italian", "italian", "Italian words, stemmed.")),
    TextAnalyzer({"keyword", Words::kWhole, false, false, false, nullptr, "The whole text as one term, as it is."}),
    TextAnalyzer(STEMMED("lithuanian", "lithuanian", "Lithuanian words, stemmed.")),
    TextAnalyzer(STEMMED("nepali", "nepali", "Nepali words, stemmed.")),
    TextAnalyzer(STEMMED("norwegian", "norwegian", "Norwegian words, stemmed.")),
    TextAnalyzer(STEMMED("portuguese", "portuguese", "Portuguese words, stemmed.")),
    TextAnalyzer(STEMMED("romanian", "romanian", "Romanian words, stemmed.")),
    TextAnalyzer(STEMMED("russian", "russian", "Russian words, stemmed.")),
    TextAnalyzer(STEMMED("serbian", "serbian", "Serbian words, stemmed.")),
    TextAnalyzer({"simple", Words::kLetters, true, false, false, nullptr, "Runs of letters."}),
    TextAnalyzer(STEMMED("spanish", "spanish", "Spanish words, stemmed.")),
    TextAnalyzer({"standard", Words::kBoundaries, true, false, true, nullptr, "Words, without English stop words."}),
    TextAnalyzer({"standard-folding", Words::kBoundaries, true, true, true, nullptr,
                  "Words without accents and without English stop words."}),
    TextAnalyzer({"standard-no-stop-words", Words::kBoundaries, true, false, false, nullptr, "Words. The default."}),
    TextAnalyzer({"stop", Words::kLetters, true, false, true, nullptr, "Runs of letters, without English stop words."}),
    TextAnalyzer(STEMMED("swedish", "swedish", "Swedish words, stemmed.")),
    TextAnalyzer(STEMMED("tamil", "tamil", "Tamil words, stemmed.")),
    TextAnalyzer({"turkish", Words::kBoundaries, true, false, false, "turkish", "Turkish words, stemmed.", true}),
    TextAnalyzer({"unicode_whitespace", Words::kSpaces, false, false, false, nullptr,
                  "What stands between white space, as it is."}),
    TextAnalyzer(
        {"whitespace", Words::kSpaces, false, false, false, nullptr, "What stands between white space, as it is."}),
    TextAnalyzer(STEMMED("yiddish", "yiddish", "Yiddish words, stemmed.")),
};
#undef STEMMED

UnicodeString unicode_of(std::string_view text) {
  return UnicodeString::fromUTF8(icu::StringPiece(text.data(), static_cast<int32_t>(text.size())));
}

std::string utf8_of(const UnicodeString& text) {
  std::string out;
  text.toUTF8String(out);
  return out;
}

// ICU's iterators and Snowball's stemmers are stateful: each thread has its own.
icu::BreakIterator& word_iterator() {
  thread_local std::unique_ptr<icu::BreakIterator> iterator = [] {
    UErrorCode status = U_ZERO_ERROR;
    std::unique_ptr<icu::BreakIterator> made(icu::BreakIterator::createWordInstance(icu::Locale::getRoot(), status));
    GRAFT_CHECK(U_SUCCESS(status));
    return made;
  }();
  return *iterator;
}

const icu::Transliterator& accent_remover() {
  thread_local std::unique_ptr<icu::Transliterator> remover = [] {
    UErrorCode status = U_ZERO_ERROR;
    std::unique_ptr<icu::Transliterator> made(
        icu::Transliterator::createInstance("NFD; [:M:] Remove; NFC; Latin-ASCII", UTRANS_FORWARD, status));
    GRAFT_CHECK(U_SUCCESS(status));
    return made;
  }();
  return *remover;
}

struct StemmerEnd {
  void operator()(sb_stemmer* s) const { sb_stemmer_delete(s); }
};

std::string stem(const char* algorithm, const std::string& word) {
  thread_local std::map<std::string_view, std::unique_ptr<sb_stemmer, StemmerEnd>> stemmers;
  auto& stemmer = stemmers[algorithm];
  if (stemmer == nullptr) stemmer.reset(sb_stemmer_new(algorithm, nullptr));
  GRAFT_CHECK(stemmer != nullptr);
  const sb_symbol* stemmed =
      sb_stemmer_stem(stemmer.get(), reinterpret_cast<const sb_symbol*>(word.data()), static_cast<int>(word.size()));
  if (stemmed == nullptr) return word;
  return {reinterpret_cast<const char*>(stemmed), static_cast<size_t>(sb_stemmer_length(stemmer.get()))};
}

// Lucene converts each character by itself, so ß, ligatures and final sigmas stay as they are.
UnicodeString lower_each_character(const UnicodeString& text) {
  UnicodeString lower;
  for (int32_t at = 0; at < text.length(); at = text.moveIndex32(at, 1)) lower.append(u_tolower(text.char32At(at)));
  return lower;
}

// ICU takes quadratic time to sort the accents of one letter, and to transliterate a text. The pieces end where the
// result does not depend on the cut, unless a letter has hundreds of accents.
UnicodeString normalize_in_pieces(const UnicodeString& text, const icu::Normalizer2& normalizer, bool remove_accents) {
  constexpr int32_t kPieceCharacters = 256, kMaxPieceUnits = 1024;
  UnicodeString out;
  for (int32_t begin = 0, end = 0; begin < text.length(); begin = end) {
    end = text.moveIndex32(begin, kPieceCharacters);
    while (end < text.length() && end - begin < kMaxPieceUnits && normalizer.hasBoundaryBefore(text.char32At(end)) == 0)
      end = text.moveIndex32(end, 1);
    UErrorCode status = U_ZERO_ERROR;
    UnicodeString piece = normalizer.normalize(text.tempSubStringBetween(begin, end), status);
    if (U_FAILURE(status)) return text;
    if (remove_accents) accent_remover().transliterate(piece);
    out += piece;
  }
  return out;
}

UnicodeString fold(const TextAnalyzer::Rules& rules, uint8_t revision, UnicodeString text) {
  if (!rules.fold_case) return text;
  if (rules.name == "turkish") text.toLower(icu::Locale("tr"));
  UErrorCode status = U_ZERO_ERROR;
  const icu::Normalizer2& casefold = *icu::Normalizer2::getNFKCCasefoldInstance(status);
  // Lucene's analyzers for Greek and Hindi also unify the forms of a letter, and cjk unifies the widths.
  if (revision >= kFirstLuceneRevision && !rules.fold_accents && rules.name != "greek" && rules.name != "hindi") {
    if (rules.name != "cjk") return lower_each_character(text);
    const icu::UnicodeSet other_widths(0xFF01, 0xFF9F);
    return lower_each_character(normalize_in_pieces(text, icu::FilteredNormalizer2(casefold, other_widths), false));
  }
  return normalize_in_pieces(text, casefold, rules.fold_accents);
}

// Calls word(begin, end) in code units.
template <class F>
void split_at_boundaries(const UnicodeString& text, int32_t from, int32_t to, F&& word) {
  icu::BreakIterator& breaks = word_iterator();
  UnicodeString part = text.tempSubStringBetween(from, to);
  part.findAndReplace(UnicodeString(u'@'),
                      UnicodeString(u' '));  // ICU would keep an e-mail address whole; Unicode TR 29 does not
  breaks.setText(part);
  for (int32_t begin = breaks.first(), end = breaks.next(); end != icu::BreakIterator::DONE;
       begin = end, end = breaks.next()) {
    bool is_word = breaks.getRuleStatus() >= UBRK_WORD_NONE_LIMIT ||
                   u_hasBinaryProperty(part.char32At(begin), UCHAR_EXTENDED_PICTOGRAPHIC);
    if (is_word) word(from + begin, from + end);
  }
}

template <class Belongs, class F>
void split_runs(const UnicodeString& text, Belongs&& belongs, F&& word) {
  int32_t begin = 0, at = 0;
  for (; at < text.length(); at = text.moveIndex32(at, 1)) {
    if (belongs(text.char32At(at))) continue;
    if (at > begin) word(begin, at);
    begin = text.moveIndex32(at, 1);
  }
  if (at > begin) word(begin, at);
}

constexpr UChar32 kFirstCjkCharacter = 0x2E80;

bool is_katakana(UChar32 c) {
  return c >= kFirstCjkCharacter && u_getIntPropertyValue(c, UCHAR_WORD_BREAK) == U_WB_KATAKANA;
}

bool is_word_by_itself(UChar32 c) {
  if (c < kFirstCjkCharacter) return false;
  UErrorCode status = U_ZERO_ERROR;
  const UScriptCode script = uscript_getScript(c, &status);
  return script == USCRIPT_HAN || script == USCRIPT_HIRAGANA;
}

// Word boundaries without ICU's dictionary of Chinese and Japanese, which would hide a word inside a longer one.
template <class F>
void split_ideographs(const UnicodeString& text, F&& word) {
  int32_t rest = 0;
  for (int32_t at = 0; at < text.length();) {
    const UChar32 c = text.char32At(at);
    int32_t end = at + U16_LENGTH(c);
    if (const bool katakana = is_katakana(c); katakana || is_word_by_itself(c)) {
      while (katakana && end < text.length() && is_katakana(text.char32At(end))) end = text.moveIndex32(end, 1);
      if (rest < at) split_at_boundaries(text, rest, at, word);
      word(at, end);
      rest = end;
    }
    at = end;
  }
  if (rest < text.length()) split_at_boundaries(text, rest, text.length(), word);
}

bool has_cjk_script(UChar32 c) {
  UErrorCode status = U_ZERO_ERROR;
  switch (uscript_getScript(c, &status)) {
    case USCRIPT_HAN:
    case USCRIPT_HIRAGANA:
    case USCRIPT_KATAKANA:
    case USCRIPT_HANGUL: return true;
    default: return false;
  }
}

// Overlapping pairs for runs of Chinese, Japanese and Korean characters; words for everything else.
template <class F>
void split_bigrams(const UnicodeString& text, bool first_revision, F&& word) {
  // The sign for a long vowel belongs to no script.
  const auto is_cjk = [&](UChar32 c) { return has_cjk_script(c) || (!first_revision && is_katakana(c)); };
  for (int32_t begin = 0; begin < text.length();) {
    bool cjk = is_cjk(text.char32At(begin));
    int32_t end = begin;
    while (end < text.length() && is_cjk(text.char32At(end)) == cjk) end = text.moveIndex32(end, 1);
    if (!cjk) {
      split_at_boundaries(text, begin, end, word);
    } else if (text.countChar32(begin, end - begin) == 1) {
      word(begin, end);
    } else {
      for (int32_t at = begin; text.moveIndex32(at, 1) < end; at = text.moveIndex32(at, 1))
        word(at, text.moveIndex32(at, 2));
    }
    begin = end;
  }
}

template <class F>
void split(Words words, bool first_revision, const UnicodeString& text, F&& word) {
  switch (words) {
    case Words::kBoundaries:
      if (first_revision) split_at_boundaries(text, 0, text.length(), word);
      else split_ideographs(text, word);
      break;
    case Words::kLetters: split_runs(text, [](UChar32 c) { return u_isalpha(c) != 0; }, word); break;
    case Words::kSpaces: split_runs(text, [](UChar32 c) { return u_isUWhiteSpace(c) == 0; }, word); break;
    case Words::kBigrams: split_bigrams(text, first_revision, word); break;
    case Words::kWhole: word(0, text.length()); break;
  }
}

// Calls word(begin, end) for pieces of at most kMaxWordUnits code units.
template <class F>
void split_long_word(const UnicodeString& text, int32_t begin, int32_t end, F&& word) {
  for (; end - begin > kMaxWordUnits; begin = text.getChar32Start(begin + kMaxWordUnits))
    word(begin, text.getChar32Start(begin + kMaxWordUnits));
  word(begin, end);
}

// Each part has a position. Several parts also give one joined term, so that `sqlcomp*` finds `SQLCompiler`.
uint32_t analyze_identifier(std::span<const std::string_view> parts, uint32_t position, TokenVisitor visit) {
  std::vector<std::string> terms;
  UnicodeString whole;
  for (const std::string_view part : parts) {
    const UnicodeString lower = lower_each_character(unicode_of(part));
    whole += lower;
    split_long_word(lower, 0, lower.length(), [&](int32_t begin, int32_t end) {
      terms.push_back(utf8_of(lower.tempSubStringBetween(begin, end)));
    });
  }
  for (size_t i = 0; i < terms.size(); ++i) {
    visit(terms[i], position);
    if (i == 0 && parts.size() > 1 && whole.length() <= kMaxWordUnits) visit(utf8_of(whole), position);
    ++position;
  }
  return position;
}

// The case of the letters tells where the parts begin, so the text is split before it is folded.
uint32_t analyze_code(const UnicodeString& text, uint32_t position, TokenVisitor visit) {
  split_ideographs(text, [&](int32_t begin, int32_t end) {
    const std::string word = utf8_of(text.tempSubStringBetween(begin, end));
    for (const auto& parts : identifier_parts(word)) position = analyze_identifier(parts, position, visit);
  });
  return position;
}

// English: dog's and dog yield the same term.
void drop_possessive(std::string* word) {
  for (std::string_view ending : {"'s", "\u2019s"})
    if (word->ends_with(ending)) return word->resize(word->size() - ending.size());
}

// The letters as the stemmer leaves them inside a word. The digits keep it from finding an affix.
std::string letters_as_stemmed(const char* algorithm, const std::string& part) {
  const std::string pad = "00";
  const std::string stemmed = stem(algorithm, pad + part + pad);
  if (stemmed.size() <= 2 * pad.size() || !stemmed.starts_with(pad) || !stemmed.ends_with(pad)) return part;
  return stemmed.substr(pad.size(), stemmed.size() - 2 * pad.size());
}

// Snowball does not tell its version. Its releases differ in their languages, or in the stems of words like these.
uint32_t snowball_fingerprint() {
  std::string seen;
  for (const char** algorithm = sb_stemmer_list(); *algorithm != nullptr; ++algorithm) {
    seen += *algorithm;
    for (const char* word :
         {"universities", "schülerinnen", "l'aiguës", "ёлками", "divano", "ştiinţele", "lichamelijk"})
      seen += stem(*algorithm, word);
  }
  return static_cast<uint32_t>(checksum64(seen));
}

}  // namespace

const std::string& text_libraries() {
  static const std::string libraries = [] {
    UVersionInfo icu;
    u_getVersion(icu);
    return fmt::format("ICU {}.{}, Snowball {:08x}", icu[0], icu[1], snowball_fingerprint());
  }();
  return libraries;
}

TextAnalyzer::TextAnalyzer(const Rules& rules, uint8_t revision) : rules_(rules), revision_(revision) {
  if (revision >= kFirstLuceneRevision) stop_words_ = lucene_stop_words(rules.name);
  if (stop_words_.empty() && rules.english_stop_words) stop_words_ = kEnglishStopWords;
}

bool TextAnalyzer::is_stop_word(std::string_view word) const {
  if (stop_words_.empty() || rules_.name != "greek") return std::ranges::binary_search(stop_words_, word);
  UnicodeString plain = unicode_of(word);  // the Greek list has no accents
  accent_remover().transliterate(plain);
  return std::ranges::binary_search(stop_words_, std::string_view(utf8_of(plain)));
}

void TextAnalyzer::filter(std::string_view word, uint32_t position, TokenVisitor visit) const {
  const auto is_kept = [&](std::string_view w) { return !w.empty() && !is_stop_word(w); };
  if (rules_.stemmer == nullptr) {
    if (is_kept(word)) visit(word, position);
    return;
  }
  std::string term(word);
  if (rules_.name == "english") drop_possessive(&term);
  if (!is_first_revision()) {
    if (is_mutation_mark(rules_.name, term)) return;
    normalize_word(rules_.name, &term);
  }
  // The German list is spelled with umlauts, which normalize_word() has removed.
  if (is_kept(rules_.name == "german" ? word : term)) visit(stem(rules_.stemmer, term), position);
}

uint32_t TextAnalyzer::analyze(std::string_view text, uint32_t position, std::vector<TextToken>* out) const {
  return analyze(text, position, [&](std::string_view term, uint32_t at) { out->push_back({std::string(term), at}); });
}

uint32_t TextAnalyzer::analyze(std::string_view text, uint32_t position, TokenVisitor visit) const {
  if (rules_.words != Words::kBoundaries || !rules_.fold_case || rules_.reads_capitals)
    return analyze_with_icu(text, position, visit);
  const bool filters = rules_.stemmer != nullptr || rules_.english_stop_words;
  split_ascii_words(
      text, kMaxWordUnits,
      [&](std::string_view word) { filters ? filter(word, position++, visit) : visit(word, position++); },
      [&](std::string_view rest) { position = analyze_with_icu(rest, position, visit); });
  return position;
}

uint32_t TextAnalyzer::analyze_with_icu(std::string_view text, uint32_t position, TokenVisitor visit) const {
  if (rules_.name == kCodeAnalyzer) return analyze_code(unicode_of(text), position, visit);
  const bool filtered = rules_.stemmer != nullptr && !is_first_revision();
  UnicodeString folded =
      fold(rules_, revision_, filtered ? unicode_of(split_mutations(rules_.name, text)) : unicode_of(text));
  auto add = [&](int32_t begin, int32_t end) {
    filter(utf8_of(folded.tempSubStringBetween(begin, end)), position++, visit);
  };
  split(rules_.words, is_first_revision(), folded, [&](int32_t begin, int32_t end) {
    if (rules_.words == Words::kWhole) add(begin, end);
    else split_long_word(folded, begin, end, add);
  });
  return position;
}

std::string TextAnalyzer::normalize(std::string_view part, Spelling spelling) const {
  std::string folded = utf8_of(fold(rules_, revision_, unicode_of(part)));
  if (rules_.name == kCodeAnalyzer) std::erase(folded, '_');
  if (spelling == Spelling::kFolded || rules_.stemmer == nullptr) return folded;
  // No term is this long, and some stemmers take quadratic time.
  if (folded.size() > size_t{8} * kMaxWordUnits) return folded;
  if (!is_first_revision()) normalize_word(rules_.name, &folded);
  return letters_as_stemmed(rules_.stemmer, folded);
}

bool TextAnalyzer::splits_every_character(std::string_view text) const {
  if (rules_.words != Words::kBoundaries || is_first_revision()) return false;
  const UnicodeString characters = unicode_of(text);
  for (int32_t at = 0; at < characters.length(); at = characters.moveIndex32(at, 1))
    if (!is_word_by_itself(characters.char32At(at))) return false;
  return true;
}

const TextAnalyzer* TextAnalyzer::find(std::string_view name, uint8_t revision) {
  static const std::vector<TextAnalyzer> older = [] {
    std::vector<TextAnalyzer> made;
    for (uint8_t r = kFirstAnalyzerRevision; r < kNewestAnalyzerRevision; ++r)
      for (const TextAnalyzer& a : kAnalyzers) made.emplace_back(a.rules_, r);
    return made;
  }();
  for (const TextAnalyzer& a : revision == kNewestAnalyzerRevision ? std::span<const TextAnalyzer>(kAnalyzers) : older)
    if (a.name() == name && a.revision_ == revision) return &a;
  return nullptr;
}

std::vector<const TextAnalyzer*> TextAnalyzer::all() {
  std::vector<const TextAnalyzer*> out;
  for (const TextAnalyzer& a : kAnalyzers) out.push_back(&a);
  return out;
}

}  // namespace graft::graph
