#pragma once

#include <algorithm>
#include <cstdint>
#include <limits>
#include <utility>
#include <vector>

namespace graft::cypher {

struct VectorHit {
  uint64_t id;
  float score;
};

// Keeps the k best hits, where k > 0. Hits with equal scores are ordered by id.
class NearestVectors {
 public:
  explicit NearestVectors(size_t k) : k_(k) {}

  size_t wanted() const { return k_; }
  size_t size() const { return heap_.size(); }
  // No hit with a lower score is kept.
  float threshold() const { return size() < k_ ? -std::numeric_limits<float>::infinity() : heap_.front().score; }

  // Returns false if the hit is not among the best so far.
  bool add(VectorHit hit) {
    if (size() == k_) {
      if (!is_better(hit, heap_.front())) return false;
      std::ranges::pop_heap(heap_, is_better);
      heap_.pop_back();
    }
    heap_.push_back(hit);
    std::ranges::push_heap(heap_, is_better);
    return true;
  }

  // Returns the hits, best first, and leaves this object empty.
  std::vector<VectorHit> take() {
    std::ranges::sort(heap_, is_better);
    return std::exchange(heap_, {});
  }

 private:
  static bool is_better(const VectorHit& a, const VectorHit& b) {
    return a.score != b.score ? a.score > b.score : a.id < b.id;
  }

  size_t k_;
  std::vector<VectorHit> heap_;  // the worst hit is at the front
};

}  // namespace graft::cypher
