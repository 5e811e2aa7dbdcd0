#pragma once

// Chinese and Japanese are indexed character by character, so that a search finds a word inside a longer word. Scores
// still count the words of ICU's dictionary, so that such a word weighs as much as a word in any other script. The
// first revision of each analyzer finds those dictionary words.

#include <cstdint>
#include <vector>

#include "graph/search/fulltext.h"
#include "graph/search/text_analyzer.h"

namespace graft::graph {

inline bool is_split_into_characters(const TextAnalyzer& analyzer, std::string_view term) {
  return term.size() >= 3 && static_cast<uint8_t>(term[0]) >= 0xE2 &&  // from U+2000 on
         analyzer.splits_every_character(term);
}

inline std::vector<TextToken> dictionary_words(const TextAnalyzer& analyzer, const Value& text) {
  return tokens_of(*TextAnalyzer::find(analyzer.name(), kFirstAnalyzerRevision), text);
}

// The length of a text, for scores.
class WordCount {
 public:
  explicit WordCount(const TextAnalyzer& analyzer) : analyzer_(analyzer) {}
  void add(std::string_view term) {  // call once for each term of the text
    ++tokens_;
    split_ = split_ || is_split_into_characters(analyzer_, term);
  }
  uint32_t of(const Value& text) const {
    const size_t words = split_ ? dictionary_words(analyzer_, text).size() : 0;
    return words > 0 ? static_cast<uint32_t>(words) : tokens_;
  }

 private:
  const TextAnalyzer& analyzer_;
  uint32_t tokens_ = 0;
  bool split_ = false;
};

inline uint32_t word_count(const TextAnalyzer& analyzer, const Value& text, const std::vector<TextToken>& tokens) {
  WordCount count(analyzer);
  for (const TextToken& token : tokens) count.add(token.term);
  return count.of(text);
}

}  // namespace graft::graph
