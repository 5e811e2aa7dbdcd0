#pragma once

// Language-specific filters that Lucene's analyzers apply to words before stemming. `language` is an analyzer's name.

#include <string>
#include <string_view>

namespace graft::graph {

// Inserts a hyphen after an Irish mutation prefix, so that nAthair becomes n-Athair. Call this before case folding,
// because only the capital letter marks the prefix.
std::string split_mutations(std::string_view language, std::string_view text);

// Removes an elided article (l'homme) from a case-folded word, and unifies spellings such as mueller and müller.
void normalize_word(std::string_view language, std::string* word);

// Whether a folded word is only the mark of a mutation, as the Irish t in t-uisce.
bool is_mutation_mark(std::string_view language, std::string_view word);

}  // namespace graft::graph
