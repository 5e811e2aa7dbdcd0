#pragma once

// What Lucene's analyzers do to the words of some languages before they are stemmed. `language` is an analyzer's name.

#include <string>
#include <string_view>

namespace graft::graph {

// Before letter case is folded: separates what only the case sets apart, as in the Irish nAthair.
std::string split_mutations(std::string_view language, std::string_view text);

// A folded word without elided articles (l'homme) and with one spelling of each letter (mueller, müller).
void normalize_word(std::string_view language, std::string* word);

// Whether a folded word is only the mark of a mutation, as the Irish t in t-uisce.
bool is_mutation_mark(std::string_view language, std::string_view word);

}  // namespace graft::graph
