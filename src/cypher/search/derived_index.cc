// Changing, saving and loading. Searching is in derived_index_search.cc.

#include "cypher/search/derived_index.h"

#include <algorithm>
#include <cmath>
#include <cstring>

#include "base/checksum.h"

namespace graft::cypher {

namespace {

// The number of points that are linked in one step. Searches wait during a step, for about a millisecond.
constexpr size_t kPointsLinkedAtOnce = 64;
constexpr std::string_view kVectorFileMagic = "GRAFTVX1";

std::string_view bytes_of_floats(std::span<const float> vector) {
  return {reinterpret_cast<const char*>(vector.data()), vector.size_bytes()};
}

// The settings that shape the codes and the graph.
std::string encode_vector_settings(const graph::VectorOptions& options) {
  std::string bytes;
  ByteWriter out(&bytes);
  out.u8(static_cast<uint8_t>(options.similarity));
  out.u8(options.quantized ? 1 : 0);
  for (const uint32_t number : {options.dimensions, options.links, options.build_effort}) out.u32(number);
  return bytes;
}

Error unusable_vector_file(const char* why) { return {ErrorCode::kInvalidArgument, why}; }

}  // namespace

DerivedIndex::DerivedIndex(const graph::VectorOptions& options, std::vector<float> centre)
    : options_(options), quantizer_(options, std::move(centre)), graph_(quantizer_, options) {}

std::shared_lock<std::shared_mutex> DerivedIndex::lock_shared() const {
  const std::lock_guard turn(turn_);
  return std::shared_lock(mutex_);
}

std::unique_lock<std::shared_mutex> DerivedIndex::lock_exclusive() {
  const std::lock_guard turn(turn_);
  return std::unique_lock(mutex_);
}

uint64_t DerivedIndex::bytes_per_vector() const {
  constexpr uint64_t kSlackOfContainers = 32;
  return graph_.bytes_per_point() + 2 * sizeof(Entry) + kSlackOfContainers;
}

uint64_t DerivedIndex::vectors_in(uint64_t block) const {
  const auto known = blocks_.find(block);
  return known == blocks_.end() ? 0 : known->second.content.count;
}

VectorBlocks DerivedIndex::differences(const IndexedVectors& version) const {
  const auto lock = lock_shared();
  return differences_locked(version);
}

VectorBlocks DerivedIndex::differences_locked(const IndexedVectors& version) const {
  if (broken_) return version.blocks();
  VectorBlocks out;
  if (total_ == version.total) return out;
  auto own = blocks_.begin();
  for (const auto& [number, content] : version.blocks()) {
    for (; own != blocks_.end() && own->first < number; ++own) out.emplace_back(own->first, graph::VectorBlock{});
    const bool known = own != blocks_.end() && own->first == number;
    if (!known || own->second.content != content) out.emplace_back(number, content);
    if (known) ++own;
  }
  for (; own != blocks_.end(); ++own) out.emplace_back(own->first, graph::VectorBlock{});
  return out;
}

void DerivedIndex::reserve(size_t points) {
  if (points <= graph_.capacity()) return;
  const auto lock = lock_exclusive();
  broken_ = true;
  graph_.reserve(std::min(points, HnswGraph::kMaxPoints));
  broken_ = false;
}

size_t DerivedIndex::update(const BlockOfVectors& block, env::Processors* processors) {
  std::span<const Entry> old;
  if (const auto known = blocks_.find(block.number); known != blocks_.end()) old = known->second.entries;
  Block next{block.content, {}};
  next.entries.reserve(block.ids.size());
  size_t added = 0;
  for (size_t i = 0; i < block.ids.size(); ++i) {
    const uint64_t id = block.ids[i], hash = checksum64(bytes_of_floats(block.vectors[i]));
    const auto before = std::ranges::lower_bound(old, id, {}, &Entry::id);
    const bool same = before != old.end() && before->id == id && before->hash == hash;
    next.entries.push_back({same ? before->point : point_of(block.vectors[i]), hash, id});
    added += same ? 0 : 1;
    if (graph_.placed() - graph_.linked() == kPointsLinkedAtOnce) link_placed(processors);
  }
  link_placed(processors);
  const auto lock = lock_exclusive();
  broken_ = true;
  replace_block(block.number, std::move(next));
  broken_ = false;
  return added;
}

DerivedIndex::Point DerivedIndex::point_of(std::span<const float> vector) {
  if (vector.size() != quantizer_.centre().size()) return kNoPoint;
  const std::string code = quantizer_.encode(vector);
  const auto [known, is_new] = by_code_.try_emplace(checksum64(code), kNoPoint);
  if (!is_new && graph_.code(known->second) == code) return known->second;
  if (graph_.placed() == HnswGraph::kMaxPoints) throw std::bad_alloc();
  if (graph_.placed() == graph_.capacity()) reserve(2 * graph_.capacity());
  return known->second = graph_.place(code);
}

void DerivedIndex::link_placed(env::Processors* processors) {
  const size_t first = graph_.linked();
  if (first == graph_.placed()) return;
  std::vector<HnswGraph::Links> chosen(graph_.placed() - first);
  const auto choose = [&](size_t, size_t i) { chosen[i] = graph_.choose_links(static_cast<Point>(first + i)); };
  env::Processors::run(processors, {.items = chosen.size(), .produce = choose});
  const auto lock = lock_exclusive();
  broken_ = true;
  for (const HnswGraph::Links& links : chosen) graph_.link(links);
  broken_ = false;
}

bool DerivedIndex::has_entries(Point point) const {
  const auto first = entries_.lower_bound({point, 0, 0});
  return first != entries_.end() && first->point == point;
}

void DerivedIndex::replace_block(uint64_t number, Block block) {
  Block& old = blocks_[number];
  for (const Entry& entry : old.entries) {
    if (entries_.erase(entry) != 0 && !has_entries(entry.point)) --live_points_;
  }
  for (const Entry& entry : block.entries) {
    if (entry.point == kNoPoint) continue;
    if (!has_entries(entry.point)) ++live_points_;
    entries_.insert(entry);
  }
  total_.sum -= old.content.sum;
  total_.sum += block.content.sum;
  total_.count += block.content.count - old.content.count;
  if (block.content.count == 0) blocks_.erase(number);
  else old = std::move(block);
}

void DerivedIndex::save(RecordWriter* out) const {
  ByteWriter header = out->next();
  header.raw(kVectorFileMagic);
  header.bytes(encode_vector_settings(options_));
  header.bytes(bytes_of_floats(quantizer_.centre()));
  header.varint(points());
  header.varint(blocks_.size());
  graph_.save(out);
  for (const auto& [number, block] : blocks_) {
    ByteWriter record = out->next();
    record.varint(number);
    record.u64(block.content.sum.low);
    record.u64(block.content.sum.high);
    record.varint(block.content.count);
    record.varint(block.entries.size());
    for (const Entry& entry : block.entries) {
      record.u8(static_cast<uint8_t>(entry.id));
      record.u64(entry.hash);
      record.u32(entry.point);
    }
  }
}

Result<std::unique_ptr<DerivedIndex>> DerivedIndex::load(RecordReader* in, const graph::VectorOptions& options,
                                                         uint64_t most_bytes) {
  const Error damaged = unusable_vector_file("it is damaged");
  ByteReader& header = in->next();
  if (!header.ok()) return damaged;
  if (header.raw(kVectorFileMagic.size()) != kVectorFileMagic) return unusable_vector_file("its format is unknown");
  if (header.bytes() != encode_vector_settings(options)) return unusable_vector_file("it is of another index");
  const std::string_view centre_bytes = header.bytes();
  const uint64_t points = header.varint(), blocks = header.varint();
  std::vector<float> centre(centre_bytes.size() / sizeof(float));
  if (!header.ok() || centre.empty() || centre.size() > size_t{graph::kMaxVectorDimensions}) return damaged;
  std::memcpy(centre.data(), centre_bytes.data(), centre.size() * sizeof(float));
  if (!std::ranges::all_of(centre, [](float x) { return std::isfinite(x); })) return damaged;

  auto index = std::make_unique<DerivedIndex>(options, std::move(centre));
  if (points > std::min<uint64_t>(in->size() / index->quantizer_.code_bytes(), HnswGraph::kMaxPoints)) return damaged;
  if (points * index->bytes_per_vector() > most_bytes) return unusable_vector_file("it does not fit into memory");
  index->reserve(points);
  if (!index->graph_.load(in, points)) return damaged;
  index->by_code_.reserve(points);
  for (Point point = 0; point < points; ++point) index->by_code_[checksum64(index->graph_.code(point))] = point;
  for (uint64_t i = 0; i < blocks; ++i)
    if (!index->load_block(in->next())) return damaged;
  if (!in->at_end()) return damaged;
  return index;
}

bool DerivedIndex::load_block(ByteReader& in) {
  const uint64_t number = in.varint();
  Block block{{{in.u64(), in.u64()}, in.varint()}, {}};
  for (uint64_t left = in.varint(); left > 0 && in.ok(); --left) {
    const uint64_t id = number << graph::kVectorBlockBits | in.u8(), hash = in.u64();
    const Point point = in.u32();
    if (point != kNoPoint && point >= points()) return false;
    if (!block.entries.empty() && block.entries.back().id >= id) return false;
    block.entries.push_back({point, hash, id});
  }
  if (!in.ok() || block.content.count == 0 || number > graph::vector_block_of(graph::kMaxEntityId)) return false;
  replace_block(number, std::move(block));
  return true;
}

}  // namespace graft::cypher
