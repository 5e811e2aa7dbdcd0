#include "cypher/search/hnsw.h"

#include <hnswlib/hnswlib.h>

#include <algorithm>
#include <cmath>
#include <cstdlib>
#include <new>
#include <span>

#include "base/check.h"
#include "base/checksum.h"
#include "env/memory/huge_pages.h"

namespace graft::cypher {

namespace {

using Hnswlib = hnswlib::HierarchicalNSW<double>;
// The farthest is on top.
using HnswQueue = std::priority_queue<HnswGraph::Neighbour, std::vector<HnswGraph::Neighbour>, Hnswlib::CompareByFirst>;

constexpr size_t kMinHnswLinks = 2;  // the library divides by their logarithm
constexpr size_t kMinBuildEffort = 100;
constexpr int kMaxHnswLevel = 32;
constexpr double kWellBeyond = 1.3;  // times a squared distance
// Of the codes that will be compared next. With more, the requests wait for one another.
constexpr size_t kPrefetchedCodeBytes = 4096;

struct HnswCandidate {
  double distance;
  HnswGraph::Point point;
  bool expanded;
};

// Inlined by force: GCC drops the call of a function that only prefetches.
[[gnu::always_inline]] inline void prefetch_bytes(std::string_view bytes) {
  constexpr size_t kCacheLine = 64;
  for (size_t at = 0; at < bytes.size(); at += kCacheLine) __builtin_prefetch(&bytes[at]);
  __builtin_prefetch(&bytes.back());
}

std::vector<HnswGraph::Neighbour> nearest_first(HnswQueue queue) {
  std::vector<HnswGraph::Neighbour> out(queue.size());
  for (size_t i = out.size(); i-- > 0; queue.pop()) out[i] = queue.top();
  return out;
}

std::span<const HnswGraph::Point> links_in_layer(const Hnswlib& graph, HnswGraph::Point point, int layer) {
  hnswlib::linklistsizeint* const list = graph.get_linklist_at_level(point, layer);
  return {list + 1, graph.getListCount(list)};
}

// The heuristic drops a candidate that is nearer to a chosen one than to the point. A vector in the middle of all, such
// as the zeros for a missing embedding, would so be the only link of each point, and cannot link back to them all. So
// after a round that has chosen few, the dropped candidates get another.
std::vector<HnswGraph::Neighbour> select_neighbours(Hnswlib& graph, std::vector<HnswGraph::Neighbour> candidates,
                                                    size_t most) {
  constexpr size_t kFewLinks = 3;
  // In very few dimensions every round chooses few links, so filling a long list would take hundreds of rounds.
  constexpr size_t kEnoughLinks = 32;
  std::vector<HnswGraph::Neighbour> chosen;
  while (!candidates.empty() && chosen.size() < std::min(most, kEnoughLinks)) {
    HnswQueue queue(HnswQueue::value_compare(), candidates);
    graph.getNeighborsByHeuristic2(queue, most - chosen.size());
    const std::vector<HnswGraph::Neighbour> round = nearest_first(std::move(queue));
    chosen.insert(chosen.end(), round.begin(), round.end());
    if (round.size() > kFewLinks) break;
    for (const HnswGraph::Neighbour& taken : round)
      std::erase_if(candidates, [&](const auto& candidate) { return candidate.second == taken.second; });
  }
  return chosen;
}

void set_links(Hnswlib& graph, HnswGraph::Point point, int layer, std::span<const HnswGraph::Neighbour> links) {
  GRAFT_CHECK(links.size() <= (layer == 0 ? graph.maxM0_ : graph.maxM_));
  hnswlib::linklistsizeint* const list = graph.get_linklist_at_level(point, layer);
  std::ranges::transform(links, list + 1, &HnswGraph::Neighbour::second);
  graph.setListCount(list, static_cast<uint16_t>(links.size()));
}

void add_link(Hnswlib& graph, const VectorQuantizer& quantizer, HnswGraph::Point from, int layer,
              HnswGraph::Neighbour to) {
  const size_t most = layer == 0 ? graph.maxM0_ : graph.maxM_;
  const std::span<const HnswGraph::Point> links = links_in_layer(graph, from, layer);
  if (links.size() < most) {
    hnswlib::linklistsizeint* const list = graph.get_linklist_at_level(from, layer);
    list[1 + links.size()] = to.second;
    return graph.setListCount(list, static_cast<uint16_t>(links.size() + 1));
  }
  std::vector<HnswGraph::Neighbour> candidates{to};
  for (const HnswGraph::Point other : links)
    candidates.emplace_back(quantizer.distance(graph.getDataByInternalId(from), graph.getDataByInternalId(other)),
                            other);
  set_links(graph, from, layer, select_neighbours(graph, std::move(candidates), most));
}

// 2.6 MB, for calls that are not used. Their name depends on the library's version.
void free_update_locks(auto& graph) {
  if constexpr (requires { graph.label_op_locks_; }) {
    std::vector<std::mutex>().swap(graph.label_op_locks_);
  } else {
    std::vector<std::mutex>().swap(graph.link_list_update_locks_);
  }
}

}  // namespace

struct HnswGraph::Library final : hnswlib::SpaceInterface<double> {
  Library(const VectorQuantizer& codes, const graph::VectorOptions& options)
      : quantizer(codes),
        graph(this, 1, std::max<size_t>(options.links, kMinHnswLinks),
              std::max<size_t>(options.build_effort, kMinBuildEffort)) {
    free_update_locks(graph);
  }

  size_t get_data_size() override { return quantizer.code_bytes(); }
  hnswlib::DISTFUNC<double> get_dist_func() override {
    return [](const void* a, const void* b, const void* codes) {
      return static_cast<const VectorQuantizer*>(codes)->distance(static_cast<const char*>(a),
                                                                  static_cast<const char*>(b));
    };
  }
  void* get_dist_func_param() override { return const_cast<VectorQuantizer*>(&quantizer); }

  const VectorQuantizer& quantizer;
  Hnswlib graph;
};

HnswGraph::HnswGraph(const VectorQuantizer& quantizer, const graph::VectorOptions& options)
    : quantizer_(quantizer), library_(std::make_unique<Library>(quantizer, options)) {}
HnswGraph::~HnswGraph() = default;

size_t HnswGraph::placed() const { return library_->graph.cur_element_count; }
size_t HnswGraph::capacity() const { return library_->graph.max_elements_; }

size_t HnswGraph::bytes_per_point() const {
  constexpr size_t kUpperLayersAndVisits = 32;
  return library_->graph.size_data_per_element_ + sizeof(std::mutex) + kUpperLayersAndVisits;
}

std::string_view HnswGraph::code(Point point) const {
  return {library_->graph.getDataByInternalId(point), quantizer_.code_bytes()};
}

void HnswGraph::reserve(size_t points) {
  if (points <= capacity()) return;
  // Before version 0.8 the library holds it by a plain pointer, and would free it twice if memory runs out.
  std::unique_ptr<hnswlib::VisitedListPool>(std::exchange(library_->graph.visited_list_pool_, nullptr)).reset();
  library_->graph.resizeIndex(points);
  env::prefer_huge_pages({library_->graph.data_level0_memory_, points * library_->graph.size_data_per_element_});
}

HnswGraph::Point HnswGraph::place(std::string_view code) {
  const double uniform = std::ldexp(static_cast<double>((checksum64(code, placed()) >> 11) + 1), -53);
  return place_at(code, std::min(static_cast<int>(-std::log(uniform) * library_->graph.mult_), kMaxHnswLevel));
}

HnswGraph::Point HnswGraph::place_at(std::string_view code, int level) {
  Hnswlib& graph = library_->graph;
  const auto point = static_cast<Point>(placed());
  if (level > 0) {
    void* const lists = std::calloc(static_cast<size_t>(level), graph.size_links_per_element_);  // the library frees it
    if (lists == nullptr) throw std::bad_alloc();
    graph.linkLists_[point] = static_cast<char*>(lists);
  }
  graph.element_levels_[point] = level;
  std::memset(graph.get_linklist0(point), 0, graph.size_links_level0_);
  std::memcpy(graph.getDataByInternalId(point), code.data(), code.size());
  ++graph.cur_element_count;
  return point;
}

// The nearest point that a greedy walk finds in all layers above `to_layer`.
HnswGraph::Point HnswGraph::descend(const char* code, int to_layer) const {
  const Hnswlib& graph = library_->graph;
  Neighbour best{quantizer_.distance(code, graph.getDataByInternalId(graph.enterpoint_node_)), graph.enterpoint_node_};
  for (int layer = graph.maxlevel_; layer > to_layer;) {
    const Point from = best.second;
    for (const Point next : links_in_layer(graph, from, layer))
      best = std::min(best, {quantizer_.distance(code, graph.getDataByInternalId(next)), next});
    if (best.second == from) --layer;
  }
  return best.second;
}

// The library's search of a layer waits for memory once for each code, and cannot end early. This one asks for the
// whole codes of the next few neighbours while it compares one.
std::vector<HnswGraph::Neighbour> HnswGraph::search_layer(const char* code, Point entry, int layer,
                                                          const Effort& effort) const {
  const Hnswlib& graph = library_->graph;
  const auto give_back = [&](hnswlib::VisitedList* list) { graph.visited_list_pool_->releaseVisitedList(list); };
  const std::unique_ptr<hnswlib::VisitedList, decltype(give_back)> visited(
      graph.visited_list_pool_->getFreeVisitedList(), give_back);
  visited->mass[entry] = visited->curV;
  std::vector<HnswCandidate> found{{quantizer_.distance(code, graph.getDataByInternalId(entry)), entry, false}};
  found.reserve(effort.most + 1);
  std::vector<Point> fresh(graph.maxM0_);
  const size_t ahead = 1 + kPrefetchedCodeBytes / quantizer_.code_bytes();
  for (size_t next = 0; next < found.size();) {
    if (next >= effort.least && found[next].distance > kWellBeyond * found[effort.wanted - 1].distance) {
      found.resize(next);
      break;
    }
    const Point from = found[next].point;
    if (std::exchange(found[next++].expanded, true)) continue;
    size_t fresh_count = 0;
    for (const Point to : links_in_layer(graph, from, layer)) {
      fresh[fresh_count] = to;
      fresh_count += std::exchange(visited->mass[to], visited->curV) != visited->curV ? 1 : 0;
    }
    for (const Point to : std::span(fresh).first(std::min(ahead, fresh_count))) prefetch_bytes(this->code(to));
    for (size_t i = 0; i < fresh_count; ++i) {
      if (i + ahead < fresh_count) prefetch_bytes(this->code(fresh[i + ahead]));
      const Point to = fresh[i];
      const double distance = quantizer_.distance(code, graph.getDataByInternalId(to));
      if (found.size() == effort.most && distance >= found.back().distance) continue;
      prefetch_bytes({reinterpret_cast<const char*>(graph.get_linklist0(to)), graph.size_links_level0_});
      const auto at =
          found.insert(std::ranges::upper_bound(found, distance, {}, &HnswCandidate::distance), {distance, to, false});
      next = std::min(next, static_cast<size_t>(at - found.begin()));
      if (found.size() > effort.most) found.pop_back();
    }
  }
  std::vector<Neighbour> nearest;
  nearest.reserve(found.size());
  for (const HnswCandidate& candidate : found) nearest.emplace_back(candidate.distance, candidate.point);
  return nearest;
}

HnswGraph::Links HnswGraph::choose_links(Point point) const {
  Hnswlib& graph = library_->graph;
  const char* const own = graph.getDataByInternalId(point);
  const int level = graph.element_levels_[point];
  Links links(static_cast<size_t>(level) + 1);
  Point entry = linked_ == 0 ? 0 : descend(own, level);
  for (int layer = level; layer >= 0; --layer) {
    std::vector<Neighbour> linked;
    if (layer <= graph.maxlevel_) {
      linked = search_layer(own, entry, layer, {1, graph.ef_construction_, graph.ef_construction_});
      entry = linked.front().second;
    }
    HnswQueue found({}, std::move(linked));
    for (auto earlier = static_cast<Point>(linked_); earlier < point; ++earlier) {
      if (graph.element_levels_[earlier] < layer) continue;
      found.emplace(quantizer_.distance(own, graph.getDataByInternalId(earlier)), earlier);
      if (found.size() > graph.ef_construction_) found.pop();
    }
    links[static_cast<size_t>(layer)] = select_neighbours(graph, nearest_first(std::move(found)), graph.maxM_);
  }
  return links;
}

void HnswGraph::link(const Links& links) {
  const auto point = static_cast<Point>(linked_);
  for (size_t layer = 0; layer < links.size(); ++layer) {
    set_links(library_->graph, point, static_cast<int>(layer), links[layer]);
    for (const auto& [distance, neighbour] : links[layer])
      add_link(library_->graph, quantizer_, neighbour, static_cast<int>(layer), {distance, point});
  }
  count_as_linked();
}

void HnswGraph::count_as_linked() {
  Hnswlib& graph = library_->graph;
  const auto point = static_cast<Point>(linked_++);
  if (graph.element_levels_[point] <= graph.maxlevel_) return;
  graph.maxlevel_ = graph.element_levels_[point];
  graph.enterpoint_node_ = point;
}

std::vector<HnswGraph::Neighbour> HnswGraph::nearest(std::string_view code, const Effort& effort) const {
  if (linked_ == 0) return {};
  return search_layer(code.data(), descend(code.data(), 0), 0, effort);
}

void HnswGraph::save(RecordWriter* out) const {
  const Hnswlib& graph = library_->graph;
  for (Point point = 0; point < linked_; ++point) {
    ByteWriter record = out->next();
    record.u8(static_cast<uint8_t>(graph.element_levels_[point]));
    record.raw(code(point));
    for (int layer = 0; layer <= graph.element_levels_[point]; ++layer) {
      const std::span<const Point> links = links_in_layer(graph, point, layer);
      record.bytes({reinterpret_cast<const char*>(links.data()), links.size_bytes()});
    }
  }
}

bool HnswGraph::load(RecordReader* in, size_t points) {
  while (linked_ < points) {
    if (!load_point(in->next(), points)) return false;
    count_as_linked();
  }
  return links_stay_in_layers();
}

bool HnswGraph::load_point(ByteReader& in, size_t points) {
  const Hnswlib& graph = library_->graph;
  const int level = in.u8();
  const std::string_view code = in.raw(quantizer_.code_bytes());
  if (!in.ok() || level > kMaxHnswLevel || !VectorQuantizer::is_valid(code)) return false;
  const Point point = place_at(code, level);
  for (int layer = 0; layer <= level; ++layer) {
    const std::string_view links = in.bytes();
    const size_t count = links.size() / sizeof(Point);
    if (!in.ok() || count > (layer == 0 ? graph.maxM0_ : graph.maxM_)) return false;
    hnswlib::linklistsizeint* const list = graph.get_linklist_at_level(point, layer);
    std::memcpy(list + 1, links.data(), count * sizeof(Point));
    graph.setListCount(list, static_cast<uint16_t>(count));
    if (std::ranges::any_of(links_in_layer(graph, point, layer), [&](Point to) { return to >= points; })) return false;
  }
  return true;
}

bool HnswGraph::links_stay_in_layers() const {
  const Hnswlib& graph = library_->graph;
  for (Point point = 0; point < linked_; ++point) {
    for (int layer = 1; layer <= graph.element_levels_[point]; ++layer) {
      for (const Point to : links_in_layer(graph, point, layer))
        if (graph.element_levels_[to] < layer) return false;
    }
  }
  return true;
}

}  // namespace graft::cypher
