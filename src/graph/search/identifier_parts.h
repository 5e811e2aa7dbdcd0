#pragma once

// The rules of the analyzer `code`.

#include <string_view>
#include <vector>

#include "graph/search/text_analyzer.h"

namespace graft::graph {

inline constexpr std::string_view kCodeAnalyzer = "code";
inline constexpr uint8_t kFormatWithCodeAnalyzer = 11;

// The identifiers in a UTF-8 text, each as its parts: `self.SQLCompiler` gives [self] and [SQL, Compiler]. An
// identifier consists of letters, digits and underscores. A part ends at an underscore, between a letter and a digit,
// and before a capital that follows or precedes a small letter. A lone `s` after capitals is their plural, as in
// `URLs`.
std::vector<std::vector<std::string_view>> identifier_parts(std::string_view text);

// Removes the terms of whole identifiers, each of which has the position of its first part. A phrase is a sequence of
// parts, however they are joined.
void keep_only_parts(std::vector<TextToken>* tokens);

}  // namespace graft::graph
