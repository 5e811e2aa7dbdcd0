#include <algorithm>
#include <utility>

#include "graph/read/read_set.h"

namespace graft::graph {

// Unions and differences of read and write sets. A transaction reserves its data one statement at a time.

void TermSet::for_each_word(WordVisitor visit) const {
  for (const Word& word : words_)
    if (word.bits != 0) visit(word.key, word.bits);
}

void TermSet::add(const TermSet& other) {
  if (everything_ || other.empty()) return;
  if (other.everything_) return add_everything();
  if (used_ == 0 && !keeps_news_) {
    words_ = other.words_;
    used_ = other.used_;
    filter_ = other.filter_;
    size_ = other.size_;
    return;
  }
  // The words come in the order of their places, and would pile up in a smaller table.
  while (words_.size() < other.words_.size()) grow();
  for (const Word& word : other.words_)
    if (word.bits != 0) add_word(word.key, word.bits);
}

TermSet TermSet::without(const TermSet& other) const {
  if (everything_ || other.used_ == 0) return *this;
  TermSet rest;
  while (rest.words_.size() < words_.size()) rest.grow();
  for_each_word(
      [&](uint64_t key, uint64_t bits) { rest.add_word(key, bits & ~other.words_[other.place_of(key)].bits); });
  return rest;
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

void ReadSet::add(const ReadSet& other) {
  terms_.add(other.terms_);
  exclusive_locks_.add(other.exclusive_locks_);
  ranges_.insert(ranges_.end(), other.ranges_.begin(), other.ranges_.end());
  outline_.add(other.outline_);
  has_locks_ |= other.has_locks_;
  system_records_read_ |= other.system_records_read_;
  whole_graph_ |= other.whole_graph_;
}

void ReadSet::add(const LoggedRead& read) {
  terms_.add(read.term);
  if (read.range != nullptr) ranges_.push_back(*read.range);
}

ReadSet ReadSet::take() {
  take_log();
  ReadSet taken = std::exchange(*this, {});
  std::swap(increments_, taken.increments_);
  std::swap(is_interactive_, taken.is_interactive_);
  std::swap(earlier_words_, taken.earlier_words_);
  std::swap(earlier_ranges_, taken.earlier_ranges_);
  return taken;
}

void ReadSet::follow(const ReadSet& earlier) {
  earlier_words_ = earlier.terms_.words();
  earlier_ranges_ = earlier.ranges_.size();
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

}  // namespace graft::graph
