#include "cypher/search/hnsw.h"

// The library's prefetches read one number past a full list. That is harmless, since malloc rounds sizes up, but ASan
// reports it.
#ifdef __SANITIZE_ADDRESS__
#define NO_MANUAL_VECTORIZATION
#endif
#include <hnswlib/hnswlib.h>

#include <absl/container/btree_set.h>
#include <absl/container/flat_hash_map.h>

#include <algorithm>
#include <cmath>
#include <optional>
#include <string_view>
#include <utility>

#include "base/checksum.h"

namespace graft::cypher {

namespace {

constexpr size_t kMinBuildEffort = 200, kFirstCapacity = 1024, kSeed = 100;
constexpr size_t kMinLinks = 2;  // the library divides by their logarithm

std::unique_ptr<hnswlib::SpaceInterface<float>> space_of(const graph::VectorOptions& options) {
  if (options.similarity == graph::VectorSimilarity::kInnerProduct)
    return std::make_unique<hnswlib::InnerProductSpace>(options.dimensions);
  return std::make_unique<hnswlib::L2Space>(options.dimensions);
}

}  // namespace

struct HnswGraph::Library {
  explicit Library(const graph::VectorOptions& options)
      : space(space_of(options)),
        graph(space.get(), kFirstCapacity, std::max<size_t>(options.links, kMinLinks),
              std::max<size_t>(options.build_effort, kMinBuildEffort), kSeed) {}

  // Points are labelled in the order in which they are added, so a label is also the library's own number.
  std::string_view bytes_of(Key key) const { return {graph.getDataByInternalId(key), graph.data_size_}; }
  std::optional<Key> find(std::string_view bytes) const {
    const auto at = by_hash.find(checksum64(bytes));
    return at != by_hash.end() && bytes_of(at->second) == bytes ? std::optional(at->second) : std::nullopt;
  }
  Key add(std::string_view bytes) {
    if (points == graph.max_elements_) {
      // Before version 0.8 the library holds it by a plain pointer, and would free it twice if memory runs out.
      std::unique_ptr<hnswlib::VisitedListPool>(std::exchange(graph.visited_list_pool_, nullptr)).reset();
      graph.resizeIndex(graph.max_elements_ * 2);
    }
    graph.addPoint(bytes.data(), points);
    by_hash[checksum64(bytes)] = points;
    return points++;
  }
  bool has_ids(Key key) const {
    const auto at = ids.lower_bound({key, 0});
    return at != ids.end() && at->first == key;
  }

  std::unique_ptr<hnswlib::SpaceInterface<float>> space;
  hnswlib::HierarchicalNSW<float> graph;
  Key points = 0;
  absl::flat_hash_map<uint64_t, Key> by_hash;  // the live points
  // An id is there twice while its vector is being replaced by one of the same direction.
  absl::btree_multiset<std::pair<Key, uint64_t>> ids;
};

HnswGraph::HnswGraph(const graph::VectorOptions& options) : options_(options) {}
HnswGraph::~HnswGraph() = default;

// Among vectors of length 1, distances are in the order of the cosines. Unlike a product of floats, they still tell
// apart vectors that are almost equal.
std::vector<float> HnswGraph::point_of(std::span<const float> vector) const {
  std::vector<float> point(vector.begin(), vector.end());
  if (options_.similarity != graph::VectorSimilarity::kCosine) return point;
  double square = 0;
  for (float f : vector) square += double{f} * double{f};
  const double length = std::sqrt(square);
  for (float& f : point) f = length == 0 ? 0 : static_cast<float>(f / length);
  return point;
}

bool HnswGraph::put(uint64_t id, std::span<const float> vector, Key* key) {
  if (broken_) return false;
  try {
    if (library_ == nullptr) library_ = std::make_unique<Library>(options_);
    const std::vector<float> point = point_of(vector);
    const std::string_view bytes(reinterpret_cast<const char*>(point.data()), point.size() * sizeof(float));
    const std::optional<Key> equal = library_->find(bytes);
    *key = equal ? *equal : library_->add(bytes);
    library_->ids.insert({*key, id});
    live_points_ += equal ? 0 : 1;
    ++vectors_;
  } catch (const std::exception&) {  // the library throws when memory runs out, with a point half added
    broken_ = true;
    library_ = nullptr;
    vectors_ = live_points_ = erased_points_ = 0;
  }
  return !broken_;
}

void HnswGraph::erase(uint64_t id, Key key) {
  if (broken_) return;
  library_->ids.erase(library_->ids.find({key, id}));
  --vectors_;
  if (library_->has_ids(key)) return;
  library_->by_hash.erase(checksum64(library_->bytes_of(key)));
  library_->graph.markDelete(key);
  --live_points_;
  ++erased_points_;
}

std::vector<uint64_t> HnswGraph::nearest(std::span<const float> vector, size_t count,
                                         const std::function<bool(uint64_t)>& accept) const {
  std::vector<uint64_t> out;
  if (library_ == nullptr) return out;
  const std::vector<float> point = point_of(vector);
  for (const auto& [distance, label] :
       library_->graph.searchKnnCloserFirst(point.data(), std::min(count, live_points_))) {
    const auto key = static_cast<Key>(label);
    size_t taken = 0;
    for (auto at = library_->ids.lower_bound({key, 0}); at != library_->ids.end() && at->first == key && taken < count;
         ++at) {
      if (!accept(at->second)) continue;
      out.push_back(at->second);
      ++taken;
    }
    if (out.size() >= 2 * count) break;  // with a margin for points at the same distance
  }
  return out;
}

uint64_t HnswGraph::bytes() const {
  if (broken_) return 0;
  const uint64_t each = options_.dimensions * sizeof(float) + (2 * options_.links + 2) * sizeof(uint32_t) + 144;
  const uint64_t capacity = library_ == nullptr ? kFirstCapacity : library_->graph.max_elements_;
  return capacity * each + vectors_ * sizeof(std::pair<Key, uint64_t>);
}

}  // namespace graft::cypher
