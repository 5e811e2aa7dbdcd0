#include "cypher/search/text_search.h"

#include <absl/container/flat_hash_map.h>
#include <absl/container/flat_hash_set.h>
#include <algorithm>
#include <cmath>
#include <map>
#include <memory>

#include "cypher/functions/unicode.h"
#include "cypher/search/phrase_frequency.h"
#include "cypher/search/term_pattern.h"
#include "cypher/search/text_query.h"
#include "cypher/search/unindexed.h"
#include "graph/search/analysis_version.h"
#include "graph/search/dictionary_words.h"
#include "graph/search/fulltext.h"
#include "graph/search/search_options.h"

namespace graft::cypher {

namespace {

using graph::FulltextPosting;
using graph::TextToken;
using Kind = TextQuery::Kind;
using Occur = TextQuery::Occur;
using Scores = absl::flat_hash_map<uint64_t, float>;

constexpr float kSaturation = 1.2f, kLengthWeight = 0.75f;  // Lucene's k1 and b
constexpr size_t kMaxFuzzyTerms = 50;                       // Lucene's maxExpansions
constexpr float kPartOfWord = 0.25f;
constexpr size_t kBytesPerHit = 24, kBytesPerTerm = 80;

float inverse_frequency(uint64_t documents, uint64_t matching) {
  double n = static_cast<double>(documents), df = static_cast<double>(matching);
  return static_cast<float>(std::log(1 + (n - df + 0.5) / (df + 0.5)));
}

class TextSearch {
 public:
  TextSearch(QueryContext& context, const graph::IndexDefinition& index, const graph::PostingSource& reader,
             const graph::TextAnalyzer& analyzer)
      : context_(context), memory_(context), reader_(reader), analyzer_(analyzer) {
    for (graph::PropertyKeyId key : index.keys) names_.push_back(context.view().catalog().property_key_name(key));
  }

  Scores run(const TextQuery& query) {
    if (query.kind == Kind::kBoolean) return boolean(query);
    Scores scores;
    for (size_t field = 0; field < names_.size(); ++field)
      if (query.field.empty() || query.field == names_[field]) leaf(query, static_cast<uint8_t>(field), &scores);
    for (auto& [id, score] : scores) score = query.kind == Kind::kAll ? query.boost : score * query.boost;
    return scores;
  }

 private:
  void add(uint64_t id, float score, Scores* scores) {
    context_.tick();
    auto [at, fresh] = scores->try_emplace(id, 0.0f);
    if (fresh) memory_.charge(kBytesPerHit);
    at->second += score;
  }

  // The clauses without those that consist of stop words only. AND makes both of its sides required; its left side is
  // the last remaining clause.
  std::vector<std::pair<Occur, const TextQuery*>> clauses_of(const TextQuery& query) const {
    std::vector<std::pair<Occur, const TextQuery*>> out;
    for (const TextQuery::Clause& clause : query.clauses) {
      Occur occur = clause.occur;
      if (clause.after_and && !out.empty() && out.back().first == Occur::kShould) out.back().first = Occur::kMust;
      if (clause.after_and && occur == Occur::kShould) occur = Occur::kMust;
      if (!is_empty(*clause.query)) out.emplace_back(occur, clause.query.get());
    }
    return out;
  }

  Scores boolean(const TextQuery& query) {
    Scores result;
    bool required = false;
    auto clauses = clauses_of(query);
    for (const auto& [occur, clause] : clauses) {
      if (occur != Occur::kMust) continue;
      Scores next = run(*clause);
      if (required) intersect(next, &result);
      else result = std::move(next);
      required = true;
    }
    for (const auto& [occur, clause] : clauses) {
      if (occur != Occur::kShould) continue;
      for (const auto& [id, score] : run(*clause))
        if (!required || result.contains(id)) add(id, score, &result);
    }
    for (const auto& [occur, clause] : clauses) {
      if (occur != Occur::kMustNot) continue;
      for (const auto& [id, score] : run(*clause)) result.erase(id);
    }
    for (auto& [id, score] : result) score *= query.boost;
    return result;
  }

  static void intersect(const Scores& next, Scores* result) {
    for (auto at = result->begin(); at != result->end();) {
      auto found = next.find(at->first);
      if (found == next.end()) {
        result->erase(at++);
      } else {
        at->second += found->second;
        ++at;
      }
    }
  }

  // Whether the analyzer removes all words of the clause (stop words).
  bool is_empty(const TextQuery& query) const {
    if (query.kind == Kind::kBoolean) {
      return std::all_of(query.clauses.begin(), query.clauses.end(),
                         [&](const TextQuery::Clause& c) { return is_empty(*c.query); });
    }
    if (query.kind != Kind::kWords && query.kind != Kind::kPhrase) return false;
    return tokens_of(query).empty();
  }
  std::vector<TextToken> tokens_of(const TextQuery& query) const {
    std::vector<TextToken> tokens;
    analyzer_.analyze(query.text, 0, &tokens);
    return tokens;
  }

  void leaf(const TextQuery& query, uint8_t field, Scores* scores) {
    switch (query.kind) {
      case Kind::kWords: words(query, field, scores); break;
      case Kind::kPhrase: phrase(query, field, scores); break;
      case Kind::kFuzzy: fuzzy(query, field, scores); break;
      case Kind::kPrefix:
      case Kind::kWildcard:
      case Kind::kRange:
      case Kind::kRegex: constant(query, field, scores); break;
      case Kind::kAll: reader_.documents(field, [&](uint64_t id) { return add(id, 1, scores), true; }); break;
      case Kind::kBoolean: break;
    }
  }

  // The score of a term frequency in a field of this length.
  class Weight {
   public:
    Weight(const graph::FulltextStatistics& s, float idf)
        : idf_(idf),
          average_(s.documents == 0
                       ? 1
                       : static_cast<float>(static_cast<double>(s.words) / static_cast<double>(s.documents))) {}
    float score(float frequency, uint32_t length) const {
      float norm = kSaturation * (1 - kLengthWeight + kLengthWeight * static_cast<float>(length) / average_);
      return idf_ * frequency / (frequency + norm);
    }

   private:
    float idf_, average_;
  };

  struct Match {
    uint64_t id;
    uint32_t frequency, length;
  };
  std::vector<Match> matches(uint8_t field, std::string_view term) {
    std::vector<Match> out;
    reader_.postings(field, term, false, [&](const FulltextPosting& p) {
      context_.tick();
      out.push_back({p.id, p.frequency, p.length});
      return true;
    });
    return out;
  }

  void term(uint8_t field, std::string_view term, float boost, Scores* scores) {
    std::vector<Match> found = matches(field, term);
    graph::FulltextStatistics s = reader_.statistics(field);
    Weight weight(s, inverse_frequency(s.documents, found.size()));
    for (const Match& m : found) add(m.id, boost * weight.score(static_cast<float>(m.frequency), m.length), scores);
  }

  void words(const TextQuery& query, uint8_t field, Scores* scores) {
    const std::vector<TextToken> tokens = tokens_of(query);
    size_t next = 0;
    for (const TextToken& word : graph::dictionary_words(analyzer_, graph::Value::string(query.text), tokens)) {
      if (!graph::is_split_into_characters(analyzer_, word)) continue;
      while (next < tokens.size() && !word.term.starts_with(tokens[next].term))
        term(field, tokens[next++].term, 1, scores);
      std::vector<TextToken> characters;
      for (std::string_view rest = word.term; next < tokens.size() && rest.starts_with(tokens[next].term); ++next) {
        rest.remove_prefix(tokens[next].term.size());
        characters.push_back(tokens[next]);
      }
      if (!characters.empty()) split_word(characters, field, scores);
    }
    for (; next < tokens.size(); ++next) term(field, tokens[next].term, 1, scores);
  }

  // A Chinese or Japanese word scores like one term. As in Lucene, some of its characters match too, but for less.
  void split_word(const std::vector<TextToken>& characters, uint8_t field, Scores* scores) {
    const Occurrences found = occurrences(characters, 0, field);
    const graph::FulltextStatistics s = reader_.statistics(field);
    const Weight weight(s, inverse_frequency(s.documents, found.documents.size()));
    Scores own;
    for (const TextToken& character : characters)
      term(field, character.term, kPartOfWord / static_cast<float>(characters.size()), &own);
    for (const Occurrence& o : found.documents) own[o.id] = weight.score(o.frequency, o.length);
    for (const auto& [id, score] : own) add(id, score, scores);
  }

  void phrase(const TextQuery& query, uint8_t field, Scores* scores) {
    const std::vector<TextToken> tokens = tokens_of(query);
    if (tokens.size() == 1) return term(field, tokens[0].term, 1, scores);
    const Occurrences found = occurrences(tokens, query.slop, field);
    const Weight weight(reader_.statistics(field), found.idf);
    for (const Occurrence& o : found.documents) add(o.id, weight.score(o.frequency, o.length), scores);
  }

  struct Occurrence {
    uint64_t id;
    float frequency;
    uint32_t length;
  };
  struct Occurrences {
    std::vector<Occurrence> documents;
    float idf = 0;  // the sum over the tokens
  };
  Occurrences occurrences(const std::vector<TextToken>& tokens, int slop, uint8_t field) {
    struct Candidate {
      uint32_t length;
      std::vector<std::vector<uint32_t>> positions;  // of each token
    };
    absl::flat_hash_map<uint64_t, Candidate> candidates;
    MemoryAccount held(context_);
    graph::FulltextStatistics s = reader_.statistics(field);
    Occurrences found;
    for (size_t i = 0; i < tokens.size(); ++i) {
      uint64_t documents = 0;
      reader_.postings(field, tokens[i].term, true, [&](const FulltextPosting& p) {
        context_.tick();
        ++documents;
        auto at = candidates.find(p.id);
        if (i == 0) at = candidates.try_emplace(p.id, Candidate{p.length, {}}).first;
        if (at == candidates.end() || at->second.positions.size() != i) return true;
        held.charge(64 + p.positions.size() * 4);
        at->second.positions.push_back(p.positions);
        return true;
      });
      found.idf += inverse_frequency(s.documents, documents);
    }
    for (const auto& [id, candidate] : candidates) {
      if (candidate.positions.size() != tokens.size()) continue;
      float frequency = phrase_frequency(tokens, candidate.positions, slop);
      if (frequency > 0) found.documents.push_back({id, frequency, candidate.length});
    }
    return found;
  }

  // The terms of the field that the query stands for, with their weights.
  std::map<std::string, float> expand(const TextQuery& query, uint8_t field, MemoryAccount* held) {
    std::map<std::string, float> found;
    for (const TermPattern& pattern : term_patterns(context_, query, analyzer_)) {
      reader_.terms(field, pattern.from, [&](std::string_view term) {
        context_.tick();
        if (pattern.passed(term)) return false;
        if (const float weight = pattern.weight(term); weight >= 0) {
          const auto [at, fresh] = found.try_emplace(std::string(term), weight);
          if (fresh) held->charge(kBytesPerTerm + term.size());
          at->second = std::max(at->second, weight);
        }
        return true;
      });
    }
    return found;
  }

  // Every document with one of the terms scores 1, however often it has them.
  void constant(const TextQuery& query, uint8_t field, Scores* scores) {
    MemoryAccount held(context_);
    absl::flat_hash_set<uint64_t> seen;
    for (const auto& [term, weight] : expand(query, field, &held)) {
      reader_.postings(field, term, false, [&](const FulltextPosting& p) {
        context_.tick();
        if (seen.insert(p.id).second) add(p.id, 1, scores);
        return true;
      });
    }
  }

  // The most similar terms, weighted by similarity.
  void fuzzy(const TextQuery& query, uint8_t field, Scores* scores) {
    MemoryAccount held(context_);
    const std::map<std::string, float> found = expand(query, field, &held);
    std::vector<std::pair<std::string_view, float>> near(found.begin(), found.end());
    std::stable_sort(near.begin(), near.end(), [](const auto& a, const auto& b) { return a.second > b.second; });
    if (near.size() > kMaxFuzzyTerms) near.resize(kMaxFuzzyTerms);
    for (const auto& [word, boost] : near) term(field, word, boost, scores);
  }

  QueryContext& context_;
  MemoryAccount memory_;
  const graph::PostingSource& reader_;
  const graph::TextAnalyzer& analyzer_;
  std::vector<std::string> names_;
};

template <class F>
void for_each_leaf(TextQuery& query, const F& visit) {
  if (query.kind != Kind::kBoolean) return visit(query);
  for (TextQuery::Clause& clause : query.clauses) for_each_leaf(*clause.query, visit);
}

std::unique_ptr<graph::PostingSource> postings_for(QueryContext& context, const graph::IndexDefinition& index,
                                                   TextQuery& query, const graph::TextAnalyzer& analyzer) {
  if (index.state == graph::IndexState::kOnline) return std::make_unique<graph::FulltextReader>(context.view(), index);
  std::vector<TextToken> tokens;
  std::vector<TermPattern> patterns;
  for_each_leaf(query, [&](const TextQuery& leaf) {
    if (leaf.kind == Kind::kWords || leaf.kind == Kind::kPhrase) analyzer.analyze(leaf.text, 0, &tokens);
    for (TermPattern& pattern : term_patterns(context, leaf, analyzer)) patterns.push_back(std::move(pattern));
  });
  absl::flat_hash_set<std::string> words;
  for (TextToken& token : tokens) words.insert(std::move(token.term));
  return std::make_unique<ScannedPostings>(context, index, [&](std::string_view term) {
    WorkMeter::steps(patterns.size());
    return words.contains(std::string(term)) ||
           std::ranges::any_of(patterns, [&](const TermPattern& pattern) { return pattern.weight(term) >= 0; });
  });
}

bool only_spaces(std::string_view text) { return text.find_first_not_of(" \t\n\r") == std::string_view::npos; }

}  // namespace

std::vector<TextHit> search_text(QueryContext& context, const graph::IndexDefinition& index, std::string_view text,
                                 const graph::TextAnalyzer* analyzer) {
  if (only_spaces(text))
    throw_error(ErrorCode::kProcedureCallFailed,
                "Cannot parse the full text query '" + std::string(text) + "': it is empty");
  const graph::TextAnalyzer& used =
      analyzer != nullptr ? *graph::TextAnalyzer::find(analyzer->name(), graph::analysis_of(index).revision)
                          : graph::analyzer_of(index);
  std::unique_ptr<TextQuery> query = parse_text_query(text, used.takes_whole_texts());
  for_each_leaf(*query, [&](TextQuery& leaf) {
    // No term begins with several ideographs: 上海* asks for these two in a row.
    if (leaf.kind == Kind::kPrefix && decode_utf8(leaf.text).size() > 1 && used.splits_every_character(leaf.text))
      leaf.kind = Kind::kPhrase;
  });
  const std::unique_ptr<graph::PostingSource> postings = postings_for(context, index, *query, used);
  TextSearch search(context, index, *postings, used);
  std::vector<TextHit> hits;
  for (const auto& [id, score] : search.run(*query)) hits.push_back({id, score});
  std::sort(hits.begin(), hits.end(), [&](const TextHit& a, const TextHit& b) {
    context.tick();
    return a.score != b.score ? a.score > b.score : a.id < b.id;
  });
  return hits;
}

}  // namespace graft::cypher
