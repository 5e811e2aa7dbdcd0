// A search takes candidates from the graph, and computes exact scores for the candidates whose codes are promising. The
// search is "settled" when it has k hits that all came early among the candidates. A filter, hidden or replaced
// vectors, or coarse codes can prevent that. The search then takes more candidates, or compares all codes once that is
// cheaper.

#include <algorithm>

#include "base/work_meter.h"
#include "cypher/search/derived_index.h"

namespace graft::cypher {

namespace {

// Numbers of candidates. A walk of the graph is not interrupted, and keeps the builder waiting.
constexpr size_t kMinSearchEffort = 64, kFirstSearchEffort = 256, kMaxSearchEffort = 8192;
constexpr size_t kCodesPerCandidate = 16;  // about how many codes a walk compares for each candidate
constexpr size_t kCandidatesPerRank = 8;   // the wanted ratio of the candidates to the rank of the last hit

}  // namespace

class DerivedIndex::Search {
 public:
  Search(const DerivedIndex& index, const VectorProbe& probe, NearestVectors* nearest)
      : index_(index), probe_(probe), nearest_(*nearest), query_(index.quantizer_.encode(probe.query)) {}

  // The caller holds the lock. Returns false, and leaves no hits, if the search has not settled.
  bool walk_graph(const VectorBlocks& stale) {
    const size_t k = nearest_.wanted(), depth = probe_.depth;
    const size_t most = std::min(kMaxSearchEffort, index_.points() / kCodesPerCandidate);
    if (depth > most || index_.broken_) return false;
    const auto expanded = static_cast<size_t>(static_cast<double>(depth) * index_.options_.search_expansion);
    HnswGraph::Effort effort{depth, std::max({kMinSearchEffort, 2 * depth, expanded}), 0};
    effort.most = std::max(effort.least, kFirstSearchEffort);
    if (index_.options_.similarity == graph::VectorSimilarity::kInnerProduct) effort.least = effort.most;
    while (effort.most <= most) {
      const std::vector<HnswGraph::Neighbour> candidates = index_.graph_.nearest(query_, effort);
      if (candidates.size() < effort.least) return false;
      WorkMeter::steps(candidates.size() * kCodesPerCandidate);
      for (const auto& [distance, point] : candidates)
        if (best_score(point, distance) >= nearest_.threshold()) add_entries(point, stale);
      // Recall falls towards the end of the candidates, so a late hit calls for more candidates.
      const size_t early = std::min(std::max(3 * k, candidates.size() / kCandidatesPerRank), candidates.size() * 2 / 3);
      if (best_score(candidates[early].second, candidates[early].first) <= nearest_.threshold()) return true;
      const size_t growth = nearest_.size() == k ? 4 : kCandidatesPerRank * k / (nearest_.size() + 1);
      effort.least = effort.most = candidates.size() * growth;
      nearest_.take();
    }
    return false;
  }

  // With the lock held.
  void compare_codes(const Block& block) {
    WorkMeter::steps(block.entries.size() * kCodesPerCandidate);
    for (const Entry& entry : block.entries) {
      if (entry.point == kNoPoint || !probe_.accepts(entry.id)) continue;
      // NOLINTNEXTLINE(bugprone-suspicious-stringview-data-usage): codes have one size
      const double distance = index_.quantizer_.distance(query_.data(), index_.graph_.code(entry.point).data());
      if (best_score(entry.point, distance) >= nearest_.threshold()) add(entry);
    }
  }

 private:
  float best_score(Point point, double distance) const {
    // NOLINTNEXTLINE(bugprone-suspicious-stringview-data-usage): codes have one size
    return index_.quantizer_.best_score(query_.data(), index_.graph_.code(point).data(), distance);
  }

  void add_entries(Point point, const VectorBlocks& stale) {
    const absl::btree_set<Entry>& entries = index_.entries_;
    for (auto at = entries.lower_bound({point, 0, 0}); at != entries.end() && at->point == point;) {
      WorkMeter::steps(1);
      const bool usable =
          !std::ranges::binary_search(stale, graph::vector_block_of(at->id), {}, &VectorBlocks::value_type::first);
      // Equal vectors are sorted by id. Once one of them misses the best hits, the remaining ones miss too.
      if (usable && probe_.accepts(at->id) && !add(*at)) at = entries.upper_bound({point, at->hash, UINT64_MAX});
      else ++at;
    }
  }

  bool add(const Entry& entry) {
    const auto [known, is_new] = scores_.try_emplace(entry.hash);
    std::optional<float>& score = known->second;
    if (is_new) score = probe_.score(entry.id);
    return score && nearest_.add({entry.id, *score});
  }

  const DerivedIndex& index_;
  const VectorProbe& probe_;
  NearestVectors& nearest_;
  const std::string query_;
  absl::flat_hash_map<uint64_t, std::optional<float>> scores_;  // by the vector's hash
};

std::vector<uint64_t> DerivedIndex::search(const IndexedVectors& version, const VectorProbe& probe,
                                           NearestVectors* nearest) const {
  std::vector<uint64_t> rest;
  if (probe.query.size() != quantizer_.centre().size()) {
    for (const auto& [number, content] : version.blocks()) rest.push_back(number);
    return rest;
  }
  Search search(*this, probe, nearest);
  if (probe.depth != 0) {
    const auto lock = lock_shared();
    const VectorBlocks stale = differences_locked(version);
    if (search.walk_graph(stale)) {
      for (const auto& [number, content] : stale)
        if (content.count != 0) rest.push_back(number);
      return rest;
    }
  }
  for (const auto& [number, content] : version.blocks()) {
    // Locks for one block only, because a waiting builder blocks all new searches.
    const auto lock = lock_shared();
    const auto own = broken_ ? blocks_.end() : blocks_.find(number);
    if (own != blocks_.end() && own->second.content == content) search.compare_codes(own->second);
    else rest.push_back(number);
  }
  return rest;
}

}  // namespace graft::cypher
