#include "cypher/search/text_search.h"

#include <absl/container/flat_hash_map.h>
#include <absl/container/flat_hash_set.h>
#include <algorithm>
#include <map>
#include <memory>
#include <optional>

#include "cypher/functions/unicode.h"
#include "cypher/search/phrase_frequency.h"
#include "cypher/search/term_pattern.h"
#include "cypher/search/text_query.h"
#include "cypher/search/unindexed.h"
#include "graph/search/analysis_version.h"
#include "graph/search/dictionary_words.h"
#include "graph/search/fulltext.h"
#include "graph/search/identifier_parts.h"
#include "graph/search/search_options.h"

namespace graft::cypher {

namespace {

using graph::FulltextPosting;
using graph::TextToken;
using Kind = TextQuery::Kind;
using Occur = TextQuery::Occur;

constexpr size_t kMaxFuzzyTerms = 50;  // Lucene's maxExpansions
constexpr float kPartOfWord = 0.25f;
constexpr size_t kBytesPerTerm = 80;

// Ascending.
std::vector<uint64_t> ids_of(const graph::TermPostings& postings) {
  std::vector<uint64_t> ids;
  for (const auto& [block, hidden] : postings.blocks) {
    WorkMeter::steps(block.count());
    for (uint32_t i = 0; i < block.count(); ++i)
      if (!hidden[i]) ids.push_back(block.id(i));
  }
  for (const graph::TermPostings::Loose& posting : postings.loose) ids.push_back(posting.id);
  if (!std::ranges::is_sorted(ids)) std::ranges::stable_sort(ids);
  return ids;
}

// Entities that each score 1, however often they are added.
class ConstantScores {
 public:
  explicit ConstantScores(QueryContext& context) : memory_(context) {}

  void add(uint64_t id) {
    WorkMeter::steps(1);
    ids_.push_back(id);
    if (ids_.size() >= 2 * distinct_ + kSortedAtOnce) drop_repeats();
  }
  Scores take() {
    drop_repeats();
    Scores scores;
    scores.reserve(ids_.size());
    for (const uint64_t id : ids_) scores.push_back({id, 1});
    return scores;
  }

 private:
  static constexpr size_t kSortedAtOnce = 4096;

  void drop_repeats() {
    const auto middle = ids_.begin() + static_cast<ptrdiff_t>(distinct_);
    std::stable_sort(middle, ids_.end());
    std::ranges::inplace_merge(ids_, middle);
    ids_.erase(std::ranges::unique(ids_).begin(), ids_.end());
    memory_.charge((ids_.size() - distinct_) * sizeof(Scored));
    distinct_ = ids_.size();
  }

  MemoryAccount memory_;
  std::vector<uint64_t> ids_;
  size_t distinct_ = 0;  // the first ones, which are sorted
};

// Turns a query into lists of scores.
class TextSearch {
 public:
  TextSearch(QueryContext& context, const graph::IndexDefinition& index, const graph::PostingSource& reader,
             const graph::TextAnalyzer& analyzer)
      : context_(context),
        memory_(context),
        index_(index),
        reader_(reader),
        analyzer_(analyzer),
        statistics_(index.keys.size()) {
    for (graph::PropertyKeyId key : index.keys) names_.push_back(context.view().catalog().property_key_name(key));
  }

  TextClause run(const TextQuery& query) {
    TextClause out{.boost = query.boost};
    if (query.kind == Kind::kBoolean) {
      for (const auto& [occur, clause] : clauses_of(query))
        (occur == Occur::kMust     ? out.must
         : occur == Occur::kShould ? out.should
                                   : out.must_not)
            .push_back(run(*clause));
      return out;
    }
    ConstantScores all(context_);
    for (size_t i = 0; i < names_.size(); ++i) {
      const auto field = static_cast<uint8_t>(i);
      if (!query.field.empty() && query.field != names_[field]) continue;
      if (query.kind == Kind::kAll) reader_.documents(field, [&](uint64_t id) { return all.add(id), true; });
      else leaf(query, field, &out);
    }
    if (query.kind == Kind::kAll) add(ScoreList(all.take()), &out);
    return out;
  }

 private:
  void add(ScoreList list, TextClause* sum) {
    memory_.charge(sizeof(TextClause) + list.bytes());
    sum->should.push_back({std::move(list)});
  }

  // For a restricted user they are counted.
  const graph::FulltextStatistics& statistics(uint8_t field) {
    std::optional<graph::FulltextStatistics>& known = statistics_[field];
    return known ? *known : known.emplace(reader_.statistics(field));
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
    if (query.kind == Kind::kPhrase) graph::keep_only_parts(&tokens);
    return tokens;
  }

  void leaf(const TextQuery& query, uint8_t field, TextClause* sum) {
    switch (query.kind) {
      case Kind::kWords: words(query, field, sum); break;
      case Kind::kPhrase: phrase(query, field, sum); break;
      case Kind::kFuzzy: fuzzy(query, field, sum); break;
      case Kind::kPrefix:
      case Kind::kWildcard:
      case Kind::kRange:
      case Kind::kRegex: constant(query, field, sum); break;
      case Kind::kAll:
      case Kind::kBoolean: break;
    }
  }

  void term(uint8_t field, std::string_view term, float boost, TextClause* sum) {
    graph::TermPostings found = reader_.term_postings(field, term);
    const uint64_t count = found.count();
    if (count == 0) return;
    const graph::FulltextStatistics& s = statistics(field);
    add(ScoreList(std::move(found), Bm25(s, Bm25::inverse_frequency(s.documents, count), boost)), sum);
  }

  void words(const TextQuery& query, uint8_t field, TextClause* sum) {
    const std::vector<TextToken> tokens = tokens_of(query);
    const auto is_split = [&](const TextToken& token) {
      return graph::is_split_into_characters(analyzer_, token.term);
    };
    std::vector<TextToken> dictionary;
    if (std::ranges::any_of(tokens, is_split))
      dictionary = graph::dictionary_words(analyzer_, graph::Value::string(query.text));
    size_t next = 0;
    for (const TextToken& word : dictionary) {
      if (!is_split(word)) continue;
      while (next < tokens.size() && !word.term.starts_with(tokens[next].term))
        term(field, tokens[next++].term, 1, sum);
      std::vector<TextToken> characters;
      for (std::string_view rest = word.term; next < tokens.size() && rest.starts_with(tokens[next].term); ++next) {
        rest.remove_prefix(tokens[next].term.size());
        characters.push_back(tokens[next]);
      }
      if (!characters.empty()) split_word(characters, field, sum);
    }
    for (; next < tokens.size(); ++next) term(field, tokens[next].term, 1, sum);
  }

  // A Chinese or Japanese word scores like one term. As in Lucene, some of its characters match too, but for less.
  void split_word(const std::vector<TextToken>& characters, uint8_t field, TextClause* sum) {
    const Occurrences found = occurrences(characters, 0, field);
    const graph::FulltextStatistics& s = statistics(field);
    const Bm25 weight(s, Bm25::inverse_frequency(s.documents, found.documents.size()));
    TextClause parts;
    for (const TextToken& character : characters)
      term(field, character.term, kPartOfWord / static_cast<float>(characters.size()), &parts);
    parts.must_not.push_back({ScoreList(found.scores(weight))});
    // An entity has only one of these two, so it adds one score to the sum.
    sum->should.push_back(std::move(parts));
    add(ScoreList(found.scores(weight)), sum);
  }

  void phrase(const TextQuery& query, uint8_t field, TextClause* sum) {
    const std::vector<TextToken> tokens = tokens_of(query);
    if (tokens.size() == 1) return term(field, tokens[0].term, 1, sum);
    const Occurrences found = occurrences(tokens, query.slop, field);
    add(ScoreList(found.scores(Bm25(statistics(field), found.idf))), sum);
  }

  struct Occurrence {
    uint64_t id;
    float frequency;
    uint32_t length;
  };
  struct Occurrences {
    Scores scores(const Bm25& weight) const {
      Scores out;
      for (const Occurrence& o : documents) out.push_back({o.id, weight.score(o.frequency, o.length)});
      return out;
    }
    std::vector<Occurrence> documents;  // in order of ids
    float idf = 0;                      // the sum over the tokens
  };

  // The entities with all the tokens, ascending. Adds up their inverse frequencies. Only the rarest term's entities are
  // listed; the other terms are looked up for those entities.
  std::vector<uint64_t> having_all(const std::vector<TextToken>& tokens, uint8_t field, float* idf) {
    std::vector<std::pair<uint64_t, std::string_view>> by_rarity;
    for (const TextToken& token : tokens) {
      by_rarity.emplace_back(reader_.document_frequency(field, token.term), token.term);
      *idf += Bm25::inverse_frequency(statistics(field).documents, by_rarity.back().first);
    }
    if (tokens.empty()) return {};
    std::ranges::sort(by_rarity);
    std::vector<uint64_t> common = ids_of(reader_.term_postings(field, by_rarity[0].second));
    for (const auto& [documents, term] : std::span(by_rarity).subspan(1)) {
      std::vector<uint64_t> kept(common.size(), graph::kNoId);
      reader_.postings_among(field, term, common, [&](size_t place, const FulltextPosting& p) { kept[place] = p.id; });
      std::erase(kept, graph::kNoId);
      common = std::move(kept);
    }
    return common;
  }

  Occurrences occurrences(const std::vector<TextToken>& tokens, int slop, uint8_t field) {
    struct Candidate {
      uint32_t length = 0;
      std::vector<std::vector<uint32_t>> positions;  // of each token
      bool is_cut = false;                           // the index has only the first positions of a token
    };
    Occurrences found;
    const std::vector<uint64_t> ids = having_all(tokens, field, &found.idf);
    if (ids.empty()) return found;
    MemoryAccount held(context_);
    std::vector<Candidate> candidates(ids.size());
    for (const TextToken& token : tokens) {
      reader_.postings_among(field, token.term, ids, [&](size_t place, const FulltextPosting& p) {
        held.charge(64 + p.positions.size() * 4);
        candidates[place].length = p.length;
        candidates[place].positions.push_back(p.positions);
        candidates[place].is_cut |= p.positions.size() < p.frequency;
      });
    }
    for (size_t i = 0; i < ids.size(); ++i) {
      if (candidates[i].positions.size() != tokens.size()) continue;  // a page is damaged
      if (candidates[i].is_cut) candidates[i].positions = positions_in_text(tokens, field, ids[i]);
      const float frequency = phrase_frequency(tokens, candidates[i].positions, slop);
      if (frequency > 0) found.documents.push_back({ids[i], frequency, candidates[i].length});
    }
    return found;
  }

  void for_each_stored_token(uint8_t field, uint64_t id, graph::TokenVisitor visit) const {
    const graph::GraphView& view = context_.view();
    const graph::PropertyKeyId key = index_.keys[field];
    const graph::Value text =
        index_.entity == graph::EntityKind::kNode ? view.node_property(id, key) : view.relationship_property(id, key);
    context_.reads(text.heap_bytes());
    if (graph::is_text(text)) graph::for_each_token(graph::analyzer_of(index_), text, visit);
  }

  std::vector<std::vector<uint32_t>> positions_in_text(const std::vector<TextToken>& tokens, uint8_t field,
                                                       uint64_t id) const {
    absl::flat_hash_map<std::string, std::vector<uint32_t>> by_term;
    for (const TextToken& token : tokens) by_term.try_emplace(token.term);
    for_each_stored_token(field, id, [&](std::string_view term, uint32_t position) {
      if (const auto found = by_term.find(absl::string_view(term.data(), term.size())); found != by_term.end())
        found->second.push_back(position);
    });
    std::vector<std::vector<uint32_t>> positions;
    for (const TextToken& token : tokens) {
      positions.push_back(by_term[token.term]);
      WorkMeter::steps(positions.back().size());
    }
    return positions;
  }

  // The terms of the field that the query stands for, with their weights.
  std::map<std::string, float> expand(const TextQuery& query, uint8_t field, MemoryAccount* held) {
    std::map<std::string, float> found;
    for (const TermPattern& pattern : term_patterns(context_, query, analyzer_)) {
      reader_.terms(field, pattern.from, [&](std::string_view term) {
        context_.tick();
        if (term == graph::kLongTermMark || pattern.passed(term)) return false;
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
  void constant(const TextQuery& query, uint8_t field, TextClause* sum) {
    using enum graph::PostingSource::Choice;
    ConstantScores scores(context_);
    const std::vector<uint64_t> with_long_terms = ids_of(reader_.term_postings(field, graph::kLongTermMark));
    for (const TermPattern& pattern : term_patterns(context_, query, analyzer_)) {
      const auto choose = [&](std::string_view term) {
        context_.tick();
        if (term == graph::kLongTermMark || pattern.passed(term)) return kStop;
        return pattern.weight(term) >= 0 ? kTake : kSkip;
      };
      for (const uint64_t id : with_long_terms) {
        for_each_stored_token(field, id, [&](std::string_view term, uint32_t) {
          if (term >= pattern.from && choose(term) == kTake) scores.add(id);
        });
      }
      reader_.documents_with(field, pattern.from, choose, [&](uint64_t id) { scores.add(id); });
    }
    add(ScoreList(scores.take()), sum);
  }

  // The most similar terms, weighted by similarity.
  void fuzzy(const TextQuery& query, uint8_t field, TextClause* sum) {
    MemoryAccount held(context_);
    const std::map<std::string, float> found = expand(query, field, &held);
    std::vector<std::pair<std::string_view, float>> near(found.begin(), found.end());
    std::stable_sort(near.begin(), near.end(), [](const auto& a, const auto& b) { return a.second > b.second; });
    if (near.size() > kMaxFuzzyTerms) near.resize(kMaxFuzzyTerms);
    for (const auto& [word, boost] : near) term(field, word, boost, sum);
  }

  QueryContext& context_;
  MemoryAccount memory_;
  const graph::IndexDefinition& index_;
  const graph::PostingSource& reader_;
  const graph::TextAnalyzer& analyzer_;
  std::vector<std::string> names_;
  std::vector<std::optional<graph::FulltextStatistics>> statistics_;  // by field
};

template <class F>
void for_each_leaf(TextQuery& query, const F& visit) {
  if (query.kind != Kind::kBoolean) return visit(query);
  for (TextQuery::Clause& clause : query.clauses) for_each_leaf(*clause.query, visit);
}

// The margin covers the edits of a fuzzy search, and the rest of a posting's key in the older B+tree layout.
bool asks_for_long_term(TextQuery& query, const graph::TextAnalyzer& analyzer) {
  constexpr size_t kMarginBytes = 64;
  bool found = false;
  for_each_leaf(query, [&](const TextQuery& leaf) { found |= leaf.text.size() + kMarginBytes > graph::kMaxTermBytes; });
  return found && analyzer.takes_whole_texts();
}

std::unique_ptr<graph::PostingSource> postings_for(QueryContext& context, const graph::IndexDefinition& index,
                                                   TextQuery& query, const graph::TextAnalyzer& analyzer) {
  if (index.state == graph::IndexState::kOnline && !asks_for_long_term(query, analyzer))
    return graph::FulltextReader::open(context.view(), index);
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

std::unique_ptr<TextRanking> search_text(QueryContext& context, const graph::IndexDefinition& index,
                                         std::string_view text, const graph::TextAnalyzer* analyzer) {
  context.note_index_read(index.id);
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
  TextClause lists = TextSearch(context, index, *postings, used).run(*query);
  return std::make_unique<TextRanking>(context, std::move(lists));
}

}  // namespace graft::cypher
