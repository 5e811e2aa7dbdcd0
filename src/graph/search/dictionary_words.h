#pragma once

// Chinese and Japanese are indexed character by character, so that a word is found inside a longer one. Scores go by
// the words of ICU's dictionary all the same, which the first revision of an analyzer finds: a word then weighs as much
// as one in any other script.

#include <algorithm>
#include <cstdint>
#include <vector>

#include "graph/search/fulltext.h"
#include "graph/search/text_analyzer.h"

namespace graft::graph {

inline bool is_split_into_characters(const TextAnalyzer& analyzer, const TextToken& token) {
  return token.term.size() >= 3 && static_cast<uint8_t>(token.term[0]) >= 0xE2 &&  // from U+2000 on
         analyzer.splits_every_character(token.term);
}

// tokens: those of the text. Empty if the dictionary has nothing to add to them.
inline std::vector<TextToken> dictionary_words(const TextAnalyzer& analyzer, const Value& text,
                                               const std::vector<TextToken>& tokens) {
  if (std::ranges::none_of(tokens, [&](const TextToken& token) { return is_split_into_characters(analyzer, token); }))
    return {};
  return tokens_of(*TextAnalyzer::find(analyzer.name(), kFirstAnalyzerRevision), text);
}

// The length of a text, for scores.
inline uint32_t word_count(const TextAnalyzer& analyzer, const Value& text, const std::vector<TextToken>& tokens) {
  const size_t words = dictionary_words(analyzer, text, tokens).size();
  return static_cast<uint32_t>(words > 0 ? words : tokens.size());
}

}  // namespace graft::graph
