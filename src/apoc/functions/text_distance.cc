// apoc.text: how alike two texts are, by spelling and by sound.
#include <absl/strings/ascii.h>

#include <numeric>

#include "apoc/functions/helpers.h"
#include "base/edit_distance.h"
#include "cypher/functions/unicode.h"

namespace graft::cypher::apoc {
namespace {

struct TextPair {
  TextPair(QueryContext& context, Arguments args)
      : a(characters_of(context, args[0].as_string())), b(characters_of(context, args[1].as_string())) {}
  std::vector<uint32_t> a, b;
};

Value text_levenshtein(QueryContext& context, Arguments args) {
  const TextPair texts(context, args);
  return count_value(edit_distance(texts.a, texts.b));
}

Value text_levenshtein_similarity(QueryContext& context, Arguments args) {
  const TextPair texts(context, args);
  const auto longer = static_cast<double>(std::max(texts.a.size(), texts.b.size()));
  return Value::floating(longer == 0 ? 1 : (longer - static_cast<double>(edit_distance(texts.a, texts.b))) / longer);
}

Value text_fuzzy_match(QueryContext& context, Arguments args) {
  const TextPair texts(context, args);
  const size_t allowed = texts.a.size() < 3 ? 0 : texts.a.size() < 5 ? 1 : 2;
  return Value::boolean(edit_distance(texts.a, texts.b, allowed) <= allowed);
}

Value text_hamming(QueryContext& context, Arguments args) {
  const TextPair texts(context, args);
  if (texts.a.size() != texts.b.size())
    throw_error(ErrorCode::kArgument, "The texts of apoc.text.hammingDistance must have the same length");
  size_t different = 0;
  for (size_t i = 0; i < texts.a.size(); ++i) different += texts.a[i] == texts.b[i] ? 0 : 1;
  return count_value(different);
}

// Winkler, "String Comparator Metrics and Enhanced Decision Rules in the Fellegi-Sunter Model" (1990).
Value text_jaro_winkler(QueryContext& context, Arguments args) {
  TextPair texts(context, args);
  if (texts.a == texts.b) return Value::floating(0);
  if (texts.a.size() > texts.b.size()) std::swap(texts.a, texts.b);
  const std::vector<uint32_t>&a = texts.a, &b = texts.b;
  const size_t reach = std::max<size_t>(b.size() / 2, 1) - 1;
  std::vector<bool> taken(b.size());
  std::vector<uint32_t> common;
  for (size_t i = 0; i < a.size(); ++i) {
    for (size_t j = i - std::min(i, reach); j < std::min(i + reach + 1, b.size()); ++j) {
      context.tick();
      if (taken[j] || a[i] != b[j]) continue;
      taken[j] = true;
      common.push_back(a[i]);
      break;
    }
  }
  if (common.empty()) return Value::floating(1);
  double misplaced = 0;
  for (size_t j = 0, i = 0; j < b.size(); ++j)
    if (taken[j] && common[i++] != b[j]) ++misplaced;
  size_t prefix = 0;
  while (prefix < std::min<size_t>(a.size(), 4) && a[prefix] == b[prefix]) ++prefix;
  const auto m = static_cast<double>(common.size());
  const double jaro =
      (m / static_cast<double>(a.size()) + m / static_cast<double>(b.size()) + (m - misplaced / 2) / m) / 3;
  return Value::floating(1 - (jaro < 0.7 ? jaro : jaro + 0.1 * static_cast<double>(prefix) * (1 - jaro)));
}

// Compares the pairs of neighbouring letters within words.
Value text_sorensen_dice(QueryContext& context, Arguments args) {
  const std::string upper[] = {to_upper(args[0].as_string()), to_upper(args[1].as_string())};
  if (upper[0] == upper[1]) return Value::floating(1);
  absl::flat_hash_map<uint64_t, size_t> unmatched;  // of the first text
  double pairs = 0, shared = 0;
  for (const std::string& text : upper) {
    const std::vector<uint32_t> characters = characters_of(context, text);
    for (size_t i = 1; i < characters.size(); ++i) {
      context.tick();
      if (characters[i - 1] <= ' ' || characters[i] <= ' ') continue;
      ++pairs;
      size_t& count = unmatched[uint64_t{characters[i - 1]} << 32 | characters[i]];
      if (&text == upper) {
        ++count;
      } else if (count > 0) {
        --count;
        ++shared;
      }
    }
  }
  return Value::floating(pairs == 0 ? 0 : 2 * shared / pairs);
}

Value text_phonetic(QueryContext& context, Arguments args) {
  const auto in_word = [](unsigned char c) { return absl::ascii_isalnum(c) || c == '_'; };
  std::string out;
  for (std::string_view rest = args[0].as_string(); !rest.empty();) {
    const std::string_view word(rest.begin(), std::ranges::find_if_not(rest, in_word));
    append(context, soundex(context, word), &out);
    rest.remove_prefix(std::min(word.size() + 1, rest.size()));
  }
  return Value::string(out);
}

}  // namespace

// American Soundex, of the Latin letters alone. Empty if there are none.
std::string soundex(QueryContext& context, std::string_view text) {
  // The codes of A to Z. H and W do not separate letters.
  constexpr std::string_view kCodes = "0123012-02245501262301-202";
  std::string out;
  char last = 0;
  for (size_t i = 0; i < text.size() && out.size() < 4; ++i) {
    context.tick();
    const char letter = absl::ascii_toupper(static_cast<unsigned char>(text[i]));
    if (letter < 'A' || letter > 'Z') continue;
    const char code = kCodes[static_cast<size_t>(letter - 'A')];
    if (out.empty()) out += letter;
    else if (code > '0' && code != last) out += code;
    if (code != '-') last = code;
  }
  if (!out.empty()) out.resize(4, '0');
  return out;
}

void add_text_distance_functions(FunctionTable& table) {
  add_functions(table, "String",
                {{"text.levenshteinDistance(text1 :: STRING, text2 :: STRING) :: INTEGER", text_levenshtein,
                  "The edit distance of two texts."},
                 {"text.distance(text1 :: STRING, text2 :: STRING) :: INTEGER", text_levenshtein,
                  "The edit distance of two texts."},
                 {"text.levenshteinSimilarity(text1 :: STRING, text2 :: STRING) :: FLOAT", text_levenshtein_similarity,
                  "One minus the edit distance per character of the longer text."},
                 {"text.fuzzyMatch(text1 :: STRING, text2 :: STRING) :: BOOLEAN", text_fuzzy_match,
                  "Whether two texts differ by at most two edits; fewer if the first is short."},
                 {"text.hammingDistance(text1 :: STRING, text2 :: STRING) :: INTEGER", text_hamming,
                  "At how many positions two texts of one length differ."},
                 {"text.jaroWinklerDistance(text1 :: STRING, text2 :: STRING) :: FLOAT", text_jaro_winkler,
                  "The Jaro-Winkler distance, from 0 for equal texts to 1."},
                 {"text.sorensenDiceSimilarity(text1 :: STRING, text2 :: STRING, languageTag = en :: STRING) :: FLOAT",
                  text_sorensen_dice, "The share of pairs of letters that two texts have in common."},
                 {"text.phonetic(text :: STRING) :: STRING", text_phonetic, "The Soundex codes of a text's words."}});
}

}  // namespace graft::cypher::apoc
