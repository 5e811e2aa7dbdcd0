#include "cypher/search/term_pattern.h"

#include <algorithm>
#include <memory>

#include "base/edit_distance.h"
#include "cypher/functions/unicode.h"
#include "cypher/regex/regex.h"
#include "cypher/search/text_distance.h"

namespace graft::cypher {

namespace {

using Spelling = graph::TextAnalyzer::Spelling;

constexpr float kNoMatch = -1;

float weight_if(bool matches) { return matches ? 1 : kNoMatch; }
bool never_passed(std::string_view) { return false; }

TermPattern terms_with_prefix(const std::string& prefix) {
  return {prefix, [prefix](std::string_view term) { return !term.starts_with(prefix); },
          [prefix](std::string_view term) { return weight_if(term.starts_with(prefix)); }};
}

TermPattern terms_like(const WildcardPattern& wildcard) {
  TermPattern pattern = terms_with_prefix(wildcard.literal_prefix());
  pattern.weight = [wildcard](std::string_view term) { return weight_if(wildcard.matches(term)); };
  return pattern;
}

TermPattern terms_between(const TextQuery& query, const std::string& low, const std::string& high) {
  const auto passed = [high, inclusive = query.high_inclusive](std::string_view term) {
    return !high.empty() && (inclusive ? term > high : term >= high);
  };
  return {low, passed, [low, passed, inclusive = query.low_inclusive](std::string_view term) {
            return weight_if((low.empty() || (inclusive ? term >= low : term > low)) && !passed(term));
          }};
}

TermPattern terms_matching(QueryContext& context, const std::string& source) {
  Result<std::unique_ptr<Regex>> compiled = Regex::compile(context, source);
  if (!compiled.ok())
    throw_error(ErrorCode::kProcedureCallFailed, "Cannot parse the full text query: " + compiled.error().message);
  return {
      {}, never_passed, [&context, regex = std::shared_ptr<Regex>(std::move(compiled).value())](std::string_view term) {
        return weight_if(regex->matches(context, term));
      }};
}

// `asked` is the number of edits, or a similarity if it is below 1.
TermPattern terms_near(const std::string& word, float asked) {
  const std::vector<uint32_t> wanted = decode_utf8(word);
  const auto length = static_cast<float>(wanted.size());
  const auto edits = static_cast<uint32_t>(std::min(asked >= 1 || asked == 0 ? asked : (1 - asked) * length, 2.0f));
  return {{}, never_passed, [wanted, edits](std::string_view term) {
            const std::vector<uint32_t> other = decode_utf8(term);
            const auto distance = static_cast<uint32_t>(edit_distance(wanted, other, edits, Transpositions::kOneEdit));
            if (distance > edits) return kNoMatch;
            const auto shorter = static_cast<float>(std::max<size_t>(1, std::min(wanted.size(), other.size())));
            return std::max(0.0f, 1 - static_cast<float>(distance) / shorter);
          }};
}

TermPattern spelled_pattern(const TextQuery& query, const graph::TextAnalyzer& analyzer, Spelling spelling) {
  const auto spell = [&](std::string_view part) { return analyzer.normalize(part, spelling); };
  switch (query.kind) {
    case TextQuery::Kind::kPrefix: return terms_with_prefix(spell(query.text));
    case TextQuery::Kind::kWildcard: return terms_like(WildcardPattern(query.text, spell));
    case TextQuery::Kind::kRange: return terms_between(query, spell(query.low), spell(query.high));
    default: return terms_near(spell(query.text), query.edits);
  }
}

}  // namespace

std::vector<TermPattern> term_patterns(QueryContext& context, const TextQuery& query,
                                       const graph::TextAnalyzer& analyzer) {
  using Kind = TextQuery::Kind;
  if (query.kind == Kind::kRegex) return {terms_matching(context, query.text)};
  // The ends of a range in two spellings would span far more than was asked for.
  if (query.kind == Kind::kRange) return {spelled_pattern(query, analyzer, Spelling::kAsStemmer)};
  if (query.kind != Kind::kPrefix && query.kind != Kind::kWildcard && query.kind != Kind::kFuzzy) return {};
  std::vector<TermPattern> patterns{spelled_pattern(query, analyzer, Spelling::kFolded)};
  if (analyzer.stems()) patterns.push_back(spelled_pattern(query, analyzer, Spelling::kAsStemmer));
  return patterns;
}

}  // namespace graft::cypher
