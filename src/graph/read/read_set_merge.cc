#include <algorithm>
#include <utility>

#include "graph/read/read_set.h"

namespace graft::graph {

// Unions and increments of read and write sets, with which a long transaction extends its reservation.

void TermSet::add(const TermSet& other) {
  if (other.everything_) return add_everything();
  for (const Word& word : other.words_)
    if (word.bits != 0) add_word(word.key, word.bits);
}

bool TermSet::includes(const TermSet& other) const {
  if (everything_ || other.empty()) return true;
  if (other.everything_ || used_ < other.used_) return false;
  return std::ranges::all_of(other.words_,
                             [&](const Word& word) { return (word.bits & ~words_[place_of(word.key)].bits) == 0; });
}

void TermSet::add_intersection(const TermSet& a, const TermSet& b) {
  if (!a.meets(b)) return;
  if (a.everything_ || b.everything_) return add(a.everything_ ? b : a);
  if (a.used_ > b.used_) return add_intersection(b, a);
  for (const Word& word : a.words_)
    if (word.bits != 0) add_word(word.key, word.bits & b.words_[b.place_of(word.key)].bits);
}

TermSet TermSet::take_news() {
  TermSet news;
  if (!std::exchange(keeps_news_, true) || everything_) news.add(*this);
  for (const Word& word : std::exchange(news_, {})) news.add_word(word.key, word.bits);
  return news;
}

bool TermSet::is_consistent() const {
  size_t used = 0;
  for (size_t place = 0; place < words_.size(); ++place) {
    if (words_[place].bits == 0) continue;
    if (place_of(words_[place].key) != place) return false;
    ++used;
  }
  return everything_ || (used == used_ && size_ >= used);
}

void ReadSet::add_all_but_terms(const ReadSet& other, size_t first_range) {
  for (size_t i = first_range; i < other.ranges_.size(); ++i) ranges_.push_back(other.ranges_[i]);
  outline_.add(other.outline_);
  system_records_read_ |= other.system_records_read_;
  whole_graph_ |= other.whole_graph_;
}

void ReadSet::add(const ReadSet& other) {
  terms_.add(other.terms_);
  add_all_but_terms(other, 0);
}

ReadSet ReadSet::take_news() {
  ReadSet news;
  news.terms_ = terms_.take_news();
  news.add_all_but_terms(*this, std::exchange(taken_ranges_, ranges_.size()));
  return news;
}

void WriteSet::add_all_but_terms(const WriteSet& other, size_t first_index_key) {
  constexpr size_t kMaxUnitedKeyBytes = 16 << 20;
  index_keys_lost_ |= other.index_keys_lost_ || index_key_bytes_.size() > kMaxUnitedKeyBytes;
  for (size_t i = first_index_key; i < other.index_keys_.size() && !index_keys_lost_; ++i) {
    const uint32_t begin = i == 0 ? 0 : other.index_keys_[i - 1].end;
    index_key_bytes_.append(other.index_key_bytes_, begin, other.index_keys_[i].end - begin);
    index_keys_.push_back({other.index_keys_[i].index, static_cast<uint32_t>(index_key_bytes_.size())});
  }
  outline_.add(other.outline_);
  system_records_written_ |= other.system_records_written_;
}

void WriteSet::add(const WriteSet& other) {
  terms_.add(other.terms_);
  add_all_but_terms(other, 0);
}

WriteSet WriteSet::take_news() {
  WriteSet news;
  news.terms_ = terms_.take_news();
  news.add_all_but_terms(*this, std::exchange(taken_index_keys_, index_keys_.size()));
  return news;
}

}  // namespace graft::graph
