#include "cypher/search/score_list.h"

#include <algorithm>
#include <cmath>
#include <span>

namespace graft::cypher {

namespace {

// Merges two runs that are sorted by id. Blocks of different segments seldom overlap.
void join_runs(Scores* scores, size_t first, size_t second) {
  if (first == second || second == scores->size() || (*scores)[second - 1].id < (*scores)[second].id) return;
  const auto middle = scores->begin() + static_cast<ptrdiff_t>(second);
  const auto from =
      std::ranges::lower_bound(scores->begin() + static_cast<ptrdiff_t>(first), middle, middle->id, {}, &Scored::id);
  std::ranges::inplace_merge(from, middle, scores->end(), {}, &Scored::id);
}

}  // namespace

Bm25::Bm25(const graph::FulltextStatistics& s, float idf, float boost)
    : idf_(idf),
      average_(s.documents == 0 ? 1
                                : static_cast<float>(static_cast<double>(s.words) / static_cast<double>(s.documents))),
      boost_(boost) {}

float Bm25::inverse_frequency(uint64_t documents, uint64_t matching) {
  const auto n = static_cast<double>(documents), df = static_cast<double>(matching);
  return static_cast<float>(std::log(1 + (n - df + 0.5) / (df + 0.5)));
}

float Bm25::bound(const graph::PostingBlock& block) const {
  // Beyond this frequency, rounding errors may exceed the score that one more occurrence adds.
  constexpr uint32_t kExactFrequency = 256;
  constexpr float kRounding = 1.00001f;
  const float best = score(static_cast<float>(block.max_frequency()), block.min_length());
  return block.max_frequency() <= kExactFrequency ? best : best * kRounding;
}

ScoreList::ScoreList(graph::TermPostings postings, const Bm25& weight)
    : weight_(weight), blocks_(std::move(postings.blocks)) {
  loose_.reserve(postings.loose.size());
  for (const auto& p : postings.loose)
    loose_.push_back({p.id, weight.score(static_cast<float>(p.frequency), p.length)});
}

size_t ScoreList::block_bytes() const {
  size_t bytes = graph::kBlockPadding;
  for (const graph::VisibleBlock& block : blocks_) bytes += block.postings.column_bytes();
  return bytes;
}

void ScoreList::copy_blocks() {
  copied_.resize(block_bytes());
  char* to = copied_.data();
  for (graph::VisibleBlock& block : blocks_) to = block.postings.move_columns(to);
}

void ScoreList::describe(std::vector<Stretch>* out) const {
  for (const graph::VisibleBlock& block : blocks_) out->push_back({block.postings.first_id(), block.postings.count()});
  for (size_t i = 0; i < loose_.size(); i += graph::kBlockPostings)
    out->push_back({loose_[i].id, static_cast<uint32_t>(std::min<size_t>(graph::kBlockPostings, loose_.size() - i))});
}

void ScoreList::rewind() {
  active_.clear();
  next_block_ = loose_end_ = 0;
}

void ScoreList::move_to(graph::IdRange window) {
  window_ = window;
  std::erase_if(active_, [&](const Active& a) { return a.block->postings.last_id() < window.begin; });
  for (; next_block_ < blocks_.size() && blocks_[next_block_].postings.first_id() < window.end; ++next_block_)
    active_.push_back({&blocks_[next_block_], weight_.bound(blocks_[next_block_].postings)});
  bound_ = 0;
  for (const Active& a : active_) bound_ = std::max(bound_, a.bound);
  for (loose_begin_ = loose_end_; loose_end_ < loose_.size() && loose_[loose_end_].id < window.end; ++loose_end_)
    bound_ = std::max(bound_, loose_[loose_end_].score);
}

void ScoreList::read(Scores* out, double wanted) const {
  const size_t first = out->size();
  for (const Active& active : active_) {
    if (active.bound < wanted) continue;
    const graph::PostingBlock block = active.block->postings;
    const uint32_t from = block.lower_bound(window_.begin, 0);
    const uint32_t to = block.last_id() < window_.end ? block.count() : block.lower_bound(window_.end, from);
    const size_t second = out->size();
    out->resize(second + to - from);
    Scored* next = out->data() + second;
    for (uint32_t i = from; i < to; ++i) {
      *next = {block.id(i), score(block, i)};
      next += active.block->hidden[i] ? 0 : 1;
    }
    out->resize(static_cast<size_t>(next - out->data()));
    join_runs(out, first, second);
  }
  const size_t second = out->size();
  out->insert(out->end(), loose_.data() + loose_begin_, loose_.data() + loose_end_);
  join_runs(out, first, second);
}

void ScoreList::probe(const Scores& among, Scores* out) const {
  const size_t first = out->size();
  for (const Active& active : active_) {
    const graph::PostingBlock& block = active.block->postings;
    const size_t second = out->size();
    uint32_t i = 0;
    for (auto at = std::ranges::lower_bound(among, block.first_id(), {}, &Scored::id);
         at != among.end() && at->id <= block.last_id(); ++at) {
      i = block.lower_bound(at->id, i);
      if (block.id(i) != at->id) continue;
      if (!active.block->hidden[i]) out->push_back({at->id, score(block, i)});
      ++i;
    }
    join_runs(out, first, second);
  }
  const size_t second = out->size();
  auto at = among.begin();
  for (const Scored& loose : std::span(loose_).subspan(loose_begin_, loose_end_ - loose_begin_)) {
    while (at != among.end() && at->id < loose.id) ++at;
    if (at == among.end()) break;
    if (at->id == loose.id) out->push_back(loose);
  }
  join_runs(out, first, second);
}

}  // namespace graft::cypher
