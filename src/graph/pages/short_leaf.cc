#include "graph/pages/short_leaf.h"

#include <algorithm>
#include <bit>
#include <cstring>

#include "base/check.h"

namespace graft::graph {
namespace {

// Compares one piece of an entry with the start of *rest. If they agree, that start is removed.
inline int compare_piece(std::string_view piece, std::string_view* rest) {
  const size_t common = std::min(piece.size(), rest->size());
  size_t at = 0;
  for (; at + sizeof(uint64_t) <= common; at += sizeof(uint64_t)) {
    const uint64_t x = big_endian_word(&piece[at]), y = big_endian_word(&(*rest)[at]);
    if (x != y) return x < y ? -1 : 1;
  }
  for (; at < common; ++at)
    if (piece[at] != (*rest)[at]) return static_cast<uint8_t>(piece[at]) - static_cast<uint8_t>((*rest)[at]);
  rest->remove_prefix(common);
  return 0;
}

inline std::string_view shared_start(std::string_view a, std::string_view b) {
  return {a.begin(), std::ranges::mismatch(a, b).in1};
}

inline std::string_view shared_end(std::string_view a, std::string_view b) {
  return {std::mismatch(a.rbegin(), a.rend(), b.rbegin(), b.rend()).first.base(), a.end()};
}

uint16_t bytes_for_distance(uint64_t distance) { return static_cast<uint16_t>((std::bit_width(distance | 1) + 7) / 8); }

}  // namespace

void ShortLeaf::copy_key(uint32_t i, char* out) const {
  for (const std::string_view piece : {prefix(), middle(i), suffix()}) out = std::ranges::copy(piece, out).out;
  const uint64_t big_endian = __builtin_bswap64(id(i));
  std::memcpy(out, &big_endian, sizeof(big_endian));
}

int ShortLeaf::compare_start(uint32_t i, std::string_view key) const {
  const int order = compare_piece(prefix(), &key);
  return order != 0 ? order : compare_after_prefix(i, key);
}

int ShortLeaf::compare_after_prefix(uint32_t i, std::string_view rest) const {
  if (const int order = compare_piece(middle(i), &rest); order != 0) return order;
  if (const int order = compare_piece(suffix(), &rest); order != 0 || rest.empty()) return order;
  const uint64_t big_endian = __builtin_bswap64(id(i));
  const int order = compare_piece({reinterpret_cast<const char*>(&big_endian), sizeof(big_endian)}, &rest);
  return order != 0 || rest.empty() ? order : -1;
}

template <class MiddleOf>
uint32_t ShortLeaf::search(std::string_view rest, MiddleOf middle_of) const {
  const uint64_t head = key_head(rest);
  const size_t head_bytes = std::min(rest.size(), sizeof(head));
  uint32_t low = 0;
  for (uint32_t left = count(); left > 0; left /= 2) {
    const uint32_t half = left / 2, at = low + half;
    __builtin_prefetch(middle_of(low + half / 2).data());
    __builtin_prefetch(middle_of(at + (left - half) / 2).data());
    // One comparison of words decides nearly every step.
    const std::string_view own = middle_of(at);
    const size_t bytes = std::min(own.size(), head_bytes), shift = (64 - 8 * bytes) % 64;
    const uint64_t mask = (UINT64_MAX >> shift) * static_cast<uint64_t>(bytes != 0);
    const uint64_t x = big_endian_word(own.data() + bytes - sizeof(head)) & mask, y = (head >> shift) & mask;
    const bool is_below = x != y ? x < y : compare_after_prefix(at, rest) < 0;
    low += -static_cast<uint32_t>(is_below) & (left - half);  // a branch here could not be predicted
  }
  return low;
}

uint32_t ShortLeaf::lower_bound(std::string_view key) const {
  if (const int order = compare_piece(prefix(), &key); order != 0) return order < 0 ? count() : 0;
  const size_t cell_bytes = header().cell_bytes, id_bytes = header().id_bytes;
  if (cell_bytes != 0)
    return search(key, [=, cells = cells_](uint32_t i) {
      return std::string_view(cells + i * cell_bytes, cell_bytes - id_bytes);
    });
  return search(key, [=, cells = cells_, at = offsets()](uint32_t i) {
    return std::string_view(cells + at[i], at[i + 1] - at[i] - id_bytes);
  });
}

bool ShortLeaf::can_encode(std::string_view key) const {
  const ShortLeafHeader& h = header();
  const std::string_view value = value_of_entry(key);
  return value.size() >= h.shared_bytes() && value.starts_with(prefix()) && value.ends_with(suffix()) &&
         (h.cell_bytes == 0 || value.size() - h.shared_bytes() + h.id_bytes == h.cell_bytes) &&
         id_of_entry(key) >= h.base_id && id_of_entry(key) - h.base_id <= h.max_distance();
}

bool ShortLeaf::is_likely_to_fit_with(const ShortLeaf& other) const {
  const ShortLeafHeader &a = header(), &b = other.header();
  const uint64_t between_bases = std::max(a.base_id, b.base_id) - std::min(a.base_id, b.base_id);
  const ShortLeafHeader joined{
      .prefix_bytes = static_cast<uint16_t>(shared_start(prefix(), other.prefix()).size()),
      .suffix_bytes = static_cast<uint16_t>(shared_end(suffix(), other.suffix()).size()),
      .cell_bytes = key_size(0) == other.key_size(0) ? std::min(a.cell_bytes, b.cell_bytes) : uint16_t{0},
      .id_bytes = std::max({a.id_bytes, b.id_bytes, bytes_for_distance(between_bases)})};
  return joined.has_room(size_t{a.count} + b.count, bytes_of_values() + other.bytes_of_values());
}

ShortLeafShape::ShortLeafShape(std::string_view first_key)
    : prefix_(value_of_entry(first_key)),
      suffix_(prefix_),
      shortest_(prefix_.size()),
      bytes_of_values_(shortest_),
      min_id_(id_of_entry(first_key)),
      max_id_(min_id_) {}

void ShortLeafShape::add(std::string_view key) {
  const std::string_view value = value_of_entry(key);
  if (!value.starts_with(prefix_)) prefix_ = shared_start(prefix_, value);
  if (!value.ends_with(suffix_)) suffix_ = shared_end(suffix_, value);
  shortest_ = std::min(shortest_, value.size());
  bytes_of_values_ += value.size();
  min_id_ = std::min(min_id_, id_of_entry(key));
  max_id_ = std::max(max_id_, id_of_entry(key));
  ++count_;
}

ShortLeafHeader ShortLeafShape::header() const {
  ShortLeafHeader header{.prefix_bytes = static_cast<uint16_t>(prefix_.size()),
                         .suffix_bytes = static_cast<uint16_t>(std::min(suffix_.size(), shortest_ - prefix_.size())),
                         .base_id = min_id_,
                         .id_bytes = bytes_for_distance(max_id_ - min_id_)};
  if (bytes_of_values_ == shortest_ * count_)
    header.cell_bytes = static_cast<uint16_t>(shortest_ - header.shared_bytes() + header.id_bytes);
  return header;
}

void ShortLeafWriter::reset(const ShortLeafShape& shape) {
  const ShortLeafHeader header = shape.header();
  reset(header, shape.prefix_, shape.suffix_.substr(shape.suffix_.size() - header.suffix_bytes));
}

void ShortLeafWriter::reset(const ShortLeafHeader& header, std::string_view prefix, std::string_view suffix) {
  header_ = header;
  header_.count = 0;
  shared_.assign(prefix).append(suffix).resize(header.offsets_begin() - sizeof(header));
  cells_.clear();
  cells_.reserve(ShortLeafHeader::kMaxPageBytes);
  offsets_.assign(header.cell_bytes == 0 ? 1 : 0, 0);
}

void ShortLeafWriter::add(std::string_view key) {
  cells_.append(key.substr(header_.prefix_bytes, key.size() - kEntryIdBytes - header_.shared_bytes()));
  const uint64_t distance = id_of_entry(key) - header_.base_id;
  for (uint32_t byte = header_.id_bytes; byte-- > 0;) cells_.push_back(static_cast<char>(distance >> (8 * byte)));
  if (header_.cell_bytes == 0) offsets_.push_back(static_cast<uint16_t>(cells_.size()));
  ++header_.count;
}

void ShortLeafWriter::add(const ShortLeaf& like, uint32_t from, uint32_t to) {
  if (from == to) return;
  const size_t shift = cells_.size() - like.offset(from);  // wraps, as does the addition
  cells_.append(like.cells_ + like.offset(from), like.offset(to) - like.offset(from));
  header_.count = static_cast<uint16_t>(header_.count + to - from);
  if (header_.cell_bytes != 0) return;
  const auto added = offsets_.insert(offsets_.end(), like.offsets() + from + 1, like.offsets() + to + 1);
  if (shift == 0) return;
  std::transform(added, offsets_.end(), added,
                 [shift](uint16_t offset) { return static_cast<uint16_t>(offset + shift); });
}

void ShortLeafWriter::write(storage::Fork& fork, storage::TableId table, storage::PageNo page) const {
  GRAFT_CHECK(count() != 0 && cells_.size() <= UINT16_MAX);
  char* out = fork.put(table, page, header_.cells_begin(count()) + cells_.size());
  std::memcpy(out, &header_, sizeof(header_));
  shared_.copy(out + sizeof(header_), shared_.size());
  std::copy(offsets_.begin(), offsets_.end(), reinterpret_cast<uint16_t*>(out + header_.offsets_begin()));
  cells_.copy(out + header_.cells_begin(count()), cells_.size());
}

}  // namespace graft::graph
