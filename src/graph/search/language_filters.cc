#include "graph/search/language_filters.h"

#include <algorithm>
#include <array>
#include <cctype>
#include <utility>

namespace graft::graph {

namespace {

// The words that lose their vowel before an apostrophe, each between spaces.
std::string_view elided_words(std::string_view language) {
  if (language == "french") return " c d j l m n s t qu jusqu lorsqu puisqu quoiqu ";
  if (language == "italian") return " c d l m s t v gl un all coll dall dell nell pell sull agl dagl degl negl sugl ";
  if (language == "catalan") return " d l m n s t ";
  if (language == "irish") return " b d m ";
  return {};
}

// Where the first apostrophe begins and ends; npos: there is none.
std::pair<size_t, size_t> first_apostrophe(std::string_view word) {
  constexpr std::string_view kTypographic = "\u2019";
  const size_t plain = word.find('\''), typographic = word.find(kTypographic);
  if (typographic < plain) return {typographic, typographic + kTypographic.size()};
  return {plain, plain + 1};
}

void drop_elision(std::string_view elided, std::string* word) {
  const auto [begin, end] = first_apostrophe(*word);
  if (begin != std::string::npos && elided.find(" " + word->substr(0, begin) + " ") != std::string_view::npos)
    word->erase(0, end);
}

// ä and ae become a, and so on. The ue in Quelle and Bauer is no umlaut.
std::string without_umlauts(std::string_view word) {
  constexpr std::array<std::pair<std::string_view, char>, 3> kUmlauts{{{"ä", 'a'}, {"ö", 'o'}, {"ü", 'u'}}};
  std::string out;
  bool may_take_e = false, behind_vowel = false;
  while (!word.empty()) {
    const auto umlaut = std::ranges::find_if(kUmlauts, [&](const auto& u) { return word.starts_with(u.first); });
    const bool plain = umlaut == kUmlauts.end();
    const char c = plain ? word.front() : umlaut->second;
    word.remove_prefix(plain ? 1 : umlaut->first.size());
    if (c != 'e' || !may_take_e) out.push_back(c);
    may_take_e = plain && (c == 'a' || c == 'o' || (c == 'u' && !behind_vowel));
    behind_vowel = std::string_view("aeiouyq").find(c) != std::string_view::npos;
  }
  return out;
}

bool starts_with_capital_vowel(std::string_view text) {
  constexpr std::array<std::string_view, 10> kVowels{"A", "E", "I", "O", "U", "Á", "É", "Í", "Ó", "Ú"};
  return std::ranges::any_of(kVowels, [&](std::string_view vowel) { return text.starts_with(vowel); });
}

}  // namespace

std::string split_mutations(std::string_view language, std::string_view text) {
  if (language != "irish") return std::string(text);
  std::string out;
  for (size_t at = 0; at < text.size(); ++at) {
    out.push_back(text[at]);
    const bool begins_word = at == 0 || std::isalnum(static_cast<unsigned char>(text[at - 1])) == 0;
    if (begins_word && (text[at] == 'n' || text[at] == 't') && starts_with_capital_vowel(text.substr(at + 1)))
      out.push_back('-');
  }
  return out;
}

void normalize_word(std::string_view language, std::string* word) {
  if (const std::string_view elided = elided_words(language); !elided.empty()) drop_elision(elided, word);
  if (language == "german") *word = without_umlauts(*word);
  // An apostrophe sets off the endings of a name: İstanbul'da.
  if (language == "turkish") word->resize(std::min(word->size(), first_apostrophe(*word).first));
}

bool is_mutation_mark(std::string_view language, std::string_view word) {
  return language == "irish" && (word == "h" || word == "n" || word == "t");
}

}  // namespace graft::graph
