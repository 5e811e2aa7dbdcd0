#pragma once

// Turns text into the terms of a full text index. Words are split at ICU's word boundaries (Unicode TR 29, with
// dictionaries for Thai and its neighbours), converted to lower case, and
// stemmed by Snowball. Stored terms depend on every detail of that, so a change needs a new revision, and the older
// ones stay for the indexes that were built with them (analysis_version.h).
//
//   1  Chinese and Japanese are split into dictionary words
//   2  each ideograph and each hiragana is a word, as in Lucene; the filters of language_filters.h
//   3  the same terms; an index packs its postings (packed_text.h)
//   4  Lucene's lower case and stop words. Earlier revisions use NFKC_Casefold, and have only English stop words

#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include <absl/functional/function_ref.h>

namespace graft::graph {

struct TextToken {
  std::string term;       // UTF-8
  uint32_t position = 0;  // counts words; an omitted stop word leaves a gap
};
using TokenVisitor = absl::FunctionRef<void(std::string_view term, uint32_t position)>;

inline constexpr std::string_view kDefaultAnalyzer = "standard-no-stop-words";
inline constexpr uint8_t kFirstAnalyzerRevision = 1, kFirstPackedRevision = 3, kFirstLuceneRevision = 4,
                         kNewestAnalyzerRevision = 4;

// Names the versions of ICU and Snowball in this process.
const std::string& text_libraries();

// Immutable, any thread.
class TextAnalyzer {
 public:
  enum class Words : uint8_t { kBoundaries, kLetters, kSpaces, kWhole, kBigrams };
  struct Rules {
    std::string_view name;
    Words words = Words::kBoundaries;
    bool fold_case = true, fold_accents = false, english_stop_words = false;
    const char* stemmer = nullptr;  // Snowball's name for the language
    std::string_view description;
    bool reads_capitals = false;  // an ASCII capital is not just its small letter
  };

  explicit TextAnalyzer(const Rules& rules, uint8_t revision = kNewestAnalyzerRevision);
  std::string_view name() const { return rules_.name; }
  std::string_view description() const { return rules_.description; }
  std::span<const std::string_view> stop_words() const { return stop_words_; }  // sorted
  bool stems() const { return rules_.stemmer != nullptr; }
  bool takes_whole_texts() const { return rules_.words == Words::kWhole; }

  // Appends the terms of `text`; positions begin at `position`. Returns the position after the last word.
  uint32_t analyze(std::string_view text, uint32_t position, std::vector<TextToken>* out) const;
  uint32_t analyze(std::string_view text, uint32_t position, TokenVisitor visit) const;
  // The same, but plain ASCII goes through ICU too, which is much slower.
  uint32_t analyze_with_icu(std::string_view text, uint32_t position, TokenVisitor visit) const;
  // How part of a word may be spelled in the terms, without stemming: for prefixes, wildcards, fuzzy words and ranges.
  // Stemmers change letters too, some only near the end of a word, so a term may have either spelling.
  enum class Spelling : uint8_t { kFolded, kAsStemmer };
  std::string normalize(std::string_view part, Spelling spelling) const;
  // Whether the text has only characters that are each a word by themselves.
  bool splits_every_character(std::string_view text) const;

  // Null: no such analyzer.
  static const TextAnalyzer* find(std::string_view name, uint8_t revision = kNewestAnalyzerRevision);
  static std::vector<const TextAnalyzer*> all();  // sorted by name

 private:
  bool is_first_revision() const { return revision_ == kFirstAnalyzerRevision; }
  bool is_stop_word(std::string_view word) const;
  // Passes on the term of a folded word, if it has one.
  void filter(std::string_view word, uint32_t position, TokenVisitor visit) const;

  Rules rules_;
  uint8_t revision_;
  std::span<const std::string_view> stop_words_;
};

}  // namespace graft::graph
