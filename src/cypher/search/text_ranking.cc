#include "cypher/search/text_ranking.h"

#include <algorithm>
#include <cmath>
#include <span>

namespace graft::cypher {

namespace {

// The first windows are short: nothing is skipped until there are k matches, and little until they are good ones.
constexpr uint64_t kFirstWindowPostings = 512, kWindowPostings = 8192, kWindowPostingsPerList = 32;
// With boosts outside this range, floats may overflow or lose precision, so the upper bounds are unreliable.
constexpr double kLeastWeight = 1e-12, kGreatestWeight = 1e12;

bool ranks_before(const Scored& a, const Scored& b) {
  const auto key = [](float score) { return std::isnan(score) ? -1.0f : score; };
  return key(a.score) != key(b.score) ? key(a.score) > key(b.score) : a.id < b.id;
}

void keep_best_in_order(std::vector<Scored>* matches, size_t k) {
  std::ranges::sort(*matches, [](const Scored& a, const Scored& b) {
    WorkMeter::steps(1);
    return ranks_before(a, b);
  });
  matches->resize(std::min(matches->size(), k));
}

// `scores` has runs in order of ids, which end at `ends`. Leaves one run, with each id's scores added up from left to
// right.
void add_up_runs(Scores* scores, std::vector<size_t> ends) {
  if (ends.size() < 2) return;
  Scores merged(scores->size());
  for (; ends.size() > 1; scores->swap(merged)) {
    const Scored* from = scores->data();
    size_t kept = 0;
    for (size_t i = 0, begin = 0; i < ends.size(); i += 2) {
      const size_t middle = ends[i], end = ends[std::min(i + 1, ends.size() - 1)];
      std::merge(from + begin, from + middle, from + middle, from + end, merged.data() + begin,
                 [](const Scored& a, const Scored& b) { return a.id < b.id; });
      begin = ends[kept++] = end;
    }
    ends.resize(kept);
  }
  size_t last = 0;
  for (const Scored& next : std::span(*scores).subspan(1)) {
    if (next.id == (*scores)[last].id) (*scores)[last].score += next.score;
    else (*scores)[++last] = next;
  }
  scores->resize(last + 1);
}

void end_run(const Scores& scores, std::vector<size_t>* ends) {
  if (scores.size() > (ends->empty() ? 0 : ends->back())) ends->push_back(scores.size());
}

// Keeps the entries for which keep(entry, found) holds. found: the entry of `subset` with that id, or null.
template <class F>
void keep_matches(Scores* scores, const Scores& subset, const F& keep) {
  auto next = subset.begin();
  size_t kept = 0;
  for (Scored entry : *scores) {
    const Scored* found = next != subset.end() && next->id == entry.id ? &*next++ : nullptr;
    const bool stays = keep(entry, found);
    (*scores)[kept] = entry;
    kept += stays ? 1 : 0;
  }
  scores->resize(kept);
}

void score_clause(const TextClause& clause, const Scores* among, Scores* out);

template <class F>
void probe_clauses(std::span<const TextClause> clauses, Scores* scores, const F& keep) {
  Scores found;
  for (const TextClause& clause : clauses) {
    if (scores->empty()) return;
    found.clear();
    score_clause(clause, scores, &found);
    keep_matches(scores, found, keep);
  }
}

// Appends the matches in the window. among: only those with these ids; null: all.
void score_clause(const TextClause& clause, const Scores* among, Scores* out) {
  WorkMeter::steps(1);
  if (clause.list) return among == nullptr ? clause.list->read(out) : clause.list->probe(*among, out);
  if (clause.must.empty() && clause.should.size() == 1 && clause.must_not.empty() && clause.boost == 1)
    return score_clause(clause.should.front(), among, out);
  Scores sum;
  if (clause.must.empty()) {
    std::vector<size_t> ends;
    for (const TextClause& inner : clause.should) {
      score_clause(inner, among, &sum);
      end_run(sum, &ends);
    }
    add_up_runs(&sum, std::move(ends));
  } else {
    const auto add = [](Scored& entry, const Scored* found) {
      if (found != nullptr) entry.score += found->score;
      return found != nullptr;
    };
    score_clause(clause.must.front(), among, &sum);
    probe_clauses(std::span(clause.must).subspan(1), &sum, add);
    probe_clauses(clause.should, &sum, [&](Scored& entry, const Scored* found) { return add(entry, found), true; });
  }
  probe_clauses(clause.must_not, &sum, [](const Scored&, const Scored* found) { return found == nullptr; });
  WorkMeter::steps(sum.size());
  for (Scored& entry : sum) entry.score *= clause.boost;
  out->insert(out->end(), sum.begin(), sum.end());
}

// Returns an upper bound of the clause's scores in the window. The bound is summed in the same order as a score, and
// rounding is monotone, so no score exceeds the bound.
float clause_bound(const TextClause& clause) {
  if (clause.list) return clause.list->bound();
  float sum = 0;
  for (const TextClause& inner : clause.must) sum += clause_bound(inner);
  for (const TextClause& inner : clause.should) sum += clause_bound(inner);
  return sum * clause.boost;
}

}  // namespace

TextRanking::TextRanking(QueryContext& context, TextClause query)
    : context_(context), memory_(context), query_(std::move(query)) {
  for_each_list(query_, [&](ScoreList& list) {
    memory_.charge(list.bytes());
    lists_.push_back(&list);
  });
  weigh(query_, 1);
  cut_windows();
}

void TextRanking::weigh(const TextClause& clause, double weight) {
  weight *= clause.boost;
  may_skip_ = may_skip_ && weight >= kLeastWeight && weight <= kGreatestWeight;
  if (clause.list) scoring_.push_back({&*clause.list, weight});
  for (const TextClause& inner : clause.must) weigh(inner, weight);
  for (const TextClause& inner : clause.should) weigh(inner, weight);
}

void TextRanking::cut_windows() {
  std::vector<ScoreList::Stretch> stretches;
  for (const ScoreList* list : lists_) list->describe(&stretches);
  WorkMeter::steps(stretches.size());
  std::ranges::stable_sort(stretches, {}, &ScoreList::Stretch::first_id);
  uint64_t size = kFirstWindowPostings, before = 0;
  for (const ScoreList::Stretch& stretch : stretches) {
    if (postings_ - before >= size + kWindowPostingsPerList * lists_.size()) {
      window_ends_.push_back(stretch.first_id);
      before = postings_;
      size = std::min(2 * size, kWindowPostings);
    }
    postings_ += stretch.postings;
  }
  window_ends_.push_back(graph::kNoId);
}

void TextRanking::copy_blocks() {
  for (ScoreList* list : lists_) {
    memory_.charge(list->block_bytes());
    list->copy_blocks();
  }
}

// The entities of the window that may score more than the threshold.
Scores TextRanking::candidates(float threshold) {
  // These sums are rounded differently from scores. The error for each list is below this constant.
  constexpr double kRounding = 1e-6;
  constexpr size_t kNestedBoosts = 256;
  const double needed = threshold * (1 - kRounding * static_cast<double>(scoring_.size() + kNestedBoosts));
  std::ranges::sort(scoring_, {}, &Weighted::bound);
  std::vector<double> below{0};  // the sum of the bounds of the first i lists
  for (const Weighted& w : scoring_) below.push_back(below.back() + w.bound());
  size_t probed = 0;
  while (probed < scoring_.size() && below[probed + 1] < needed) ++probed;

  Scores partial, found;
  std::vector<size_t> ends;
  for (const Weighted& w : std::span(scoring_).subspan(probed)) {
    const size_t first = partial.size();
    w.list->read(&partial, (needed - (below.back() - w.bound())) / w.weight);
    for (Scored& entry : std::span(partial).subspan(first)) entry.score *= static_cast<float>(w.weight);
    end_run(partial, &ends);
  }
  WorkMeter::steps(partial.size());
  add_up_runs(&partial, std::move(ends));
  keep_matches(&partial, found,
               [&](const Scored& entry, const Scored*) { return entry.score + below[probed] >= needed; });
  while (probed > 0 && !partial.empty()) {
    const Weighted& w = scoring_[--probed];
    WorkMeter::steps(partial.size());
    found.clear();
    w.list->probe(partial, &found);
    keep_matches(&partial, found, [&](Scored& entry, const Scored* more) {
      if (more != nullptr) entry.score += static_cast<float>(w.weight) * more->score;
      return entry.score + below[probed] >= needed;
    });
  }
  return partial;
}

std::vector<Scored> TextRanking::best(size_t k) {
  std::vector<Scored> best;
  if (k == 0) return best;
  MemoryAccount held(context_);
  std::optional<float> threshold;  // the k-th best score of the earlier windows, which wins a tie
  Scores matches;
  for (ScoreList* list : lists_) list->rewind();
  graph::IdRange window{0, 0};
  for (const uint64_t end : window_ends_) {
    window = {window.end, end};
    WorkMeter::steps(lists_.size());
    for (ScoreList* list : lists_) list->move_to(window);
    matches.clear();
    if (!threshold || !may_skip_) {
      score_clause(query_, nullptr, &matches);
    } else if (clause_bound(query_) > *threshold) {
      if (const Scores among = candidates(*threshold); !among.empty()) score_clause(query_, &among, &matches);
    }
    scored_ += matches.size();
    WorkMeter::steps(matches.size());
    for (const Scored& match : matches)
      if (!threshold || !(match.score <= *threshold)) best.push_back(match);
    held.reset();
    held.charge(best.size() * sizeof(Scored));
    if (best.size() < k || (threshold && best.size() - k <= k / 8)) continue;
    std::ranges::nth_element(best, best.begin() + static_cast<ptrdiff_t>(k - 1), ranks_before);
    best.resize(k);
    threshold = best.back().score;
  }
  keep_best_in_order(&best, k);
  return best;
}

std::vector<Scored> TextRanking::best_among(std::span<const uint64_t> ids, size_t k) {
  MemoryAccount held(context_);
  held.charge(ids.size() * 2 * sizeof(Scored));
  Scores among, best;
  for (ScoreList* list : lists_) list->rewind();
  graph::IdRange window{0, 0};
  for (const uint64_t end : window_ends_) {
    window = {window.end, end};
    WorkMeter::steps(lists_.size());
    for (ScoreList* list : lists_) list->move_to(window);
    among.clear();
    for (; !ids.empty() && ids.front() < end; ids = ids.subspan(1)) among.push_back({ids.front(), 0});
    if (!among.empty()) score_clause(query_, &among, &best);
  }
  keep_best_in_order(&best, k);
  return best;
}

}  // namespace graft::cypher
