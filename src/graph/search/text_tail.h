#pragma once

// The tail holds the newest texts of a packed index as lists of words. Each text has its own page, so adding a text
// copies no other text. A page has this layout:
//
//   id:u64 length:u32 words:u32 | for each word: hash of its term, position, end of its term (three columns of u32) |
//   the terms | 8 bytes of padding

#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "graph/search/text_analyzer.h"
#include "graph/search/text_segment.h"
#include "graph/value/value.h"

namespace graft::graph {

class TailText {
 public:
  static std::string encode(uint64_t id, const IndexDefinition& index, const Value& text);
  static uint32_t hash_of(std::string_view term);

  explicit TailText(std::string_view encoded);

  uint64_t id() const { return head_.id; }
  uint32_t length() const { return head_.length; }  // for scores
  uint32_t words() const { return head_.words; }
  uint32_t hash(uint32_t word) const { return columns_[word]; }
  uint32_t position(uint32_t word) const { return columns_[size_t{words()} + word]; }
  std::string_view term(uint32_t word) const {
    const uint32_t* ends = columns_ + 2 * size_t{words()};
    const uint32_t begin = word == 0 ? 0 : ends[word - 1];
    return {reinterpret_cast<const char*>(ends + words()) + begin, ends[word] - begin};
  }
  std::string_view joined_terms() const { return {term(0).begin(), term(words() - 1).end()}; }  // needs words() > 0
  // Returns the term's frequency in this text. Unless `positions` is null, appends the term's positions in the encoding
  // of PackedPosting.
  uint32_t find(std::string_view term, uint32_t hash, std::string* positions) const;

 private:
  struct Head {
    uint64_t id;
    uint32_t length, words;
  };
  Head head_;
  const uint32_t* columns_;
};

std::vector<TailText> read_tail(const FieldPages& pages, const TextManifest::Head& head);

// Writes the postings of the texts.
void invert_texts(std::vector<TailText> texts, SegmentBuilder* out);

}  // namespace graft::graph
