#pragma once

// A ScoreList holds the scores that one term, phrase or pattern contributes to the entities that match it in one field.

#include <cstdint>
#include <vector>

#include "graph/search/fulltext.h"

namespace graft::cypher {

struct Scored {
  uint64_t id;
  float score;
};
using Scores = std::vector<Scored>;  // in order of ids

// Computes a BM25 score from a term's frequency and the field's length, as Lucene does.
class Bm25 {
 public:
  Bm25() = default;
  Bm25(const graph::FulltextStatistics& statistics, float idf, float boost = 1);
  static float inverse_frequency(uint64_t documents, uint64_t matching);

  float score(float frequency, uint32_t length) const {
    const float norm = kSaturation * (1 - kLengthWeight + kLengthWeight * static_cast<float>(length) / average_);
    return boost_ * (idf_ * frequency / (frequency + norm));
  }
  float bound(const graph::PostingBlock& block) const;  // an upper bound of the scores in the block

 private:
  static constexpr float kSaturation = 1.2f, kLengthWeight = 0.75f;  // k1 and b

  float idf_ = 0, average_ = 1, boost_ = 1;
};

// The list is read through a window of ids that moves towards higher ids. The list points into the index's pages until
// copy_blocks() is called.
class ScoreList {
 public:
  explicit ScoreList(Scores scores) : loose_(std::move(scores)) {}
  ScoreList(graph::TermPostings postings, const Bm25& weight);

  size_t bytes() const { return blocks_.size() * sizeof(graph::VisibleBlock) + loose_.size() * sizeof(Scored); }
  size_t block_bytes() const;  // the memory that copy_blocks() needs
  void copy_blocks();

  struct Stretch {
    uint64_t first_id;
    uint32_t postings;
  };
  // Appends the location and the number of postings of each block.
  void describe(std::vector<Stretch>* out) const;

  void rewind();
  void move_to(graph::IdRange window);
  float bound() const { return bound_; }  // an upper bound of the scores in the window
  // These two append scores of the window. A block whose scores are all below `wanted` may be left out.
  void read(Scores* out, double wanted = 0) const;
  void probe(const Scores& among, Scores* out) const;

 private:
  struct Active {
    const graph::VisibleBlock* block;
    float bound;
  };
  float score(const graph::PostingBlock& block, uint32_t i) const {
    return weight_.score(static_cast<float>(block.frequency(i)), block.length(i));
  }

  Bm25 weight_;
  std::vector<graph::VisibleBlock> blocks_;
  Scores loose_;
  std::vector<char> copied_;

  graph::IdRange window_;
  std::vector<Active> active_;  // the blocks that reach into the window
  size_t next_block_ = 0, loose_begin_ = 0, loose_end_ = 0;
  float bound_ = 0;
};

}  // namespace graft::cypher
