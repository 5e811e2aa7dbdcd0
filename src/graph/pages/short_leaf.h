#pragma once

// The short form of a leaf of a property index, from format 7 on. A key of such an index is a value and a big-endian
// id.
//
//   ShortLeafHeader | prefix | suffix | padding to 2 bytes | offsets: u16 x (count + 1), unless cell_bytes is set |
//   cells
//
// All values of the leaf begin with the prefix and end with the suffix. A cell holds the middle of its value, and then
// the id's distance from base_id, big-endian. Searches compare these pieces in place.

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "graph/pages/btree.h"
#include "graph/pages/key_order.h"
#include "storage/page_file_format.h"

namespace graft::graph {

inline constexpr size_t kEntryIdBytes = sizeof(uint64_t);
inline std::string_view value_of_entry(std::string_view key) { return key.substr(0, key.size() - kEntryIdBytes); }
inline uint64_t id_of_entry(std::string_view key) { return big_endian_word(&key[key.size() - kEntryIdBytes]); }

struct ShortLeafHeader {  // the first four bytes agree with those of a TreeNode
  static constexpr uint8_t kForm = 2;
  // A full leaf fills the allocator's size class of one block exactly.
  static constexpr size_t kMaxPageBytes = storage::kBlockBytes - sizeof(storage::ExtentHeader);
  // Bounds the work of decoding a leaf whose many entries share a long prefix.
  static constexpr size_t kMaxOmittedBytes = 64 << 10;

  uint16_t count = 0;
  uint8_t form = kForm, value_bytes = 0;
  uint16_t prefix_bytes = 0, suffix_bytes = 0;
  uint64_t base_id = 0;
  uint16_t cell_bytes = 0;  // 0: the cells differ in length
  uint16_t id_bytes = 1;
  uint32_t unused = 0;

  size_t shared_bytes() const { return size_t{prefix_bytes} + suffix_bytes; }
  size_t offsets_begin() const { return sizeof(*this) + (shared_bytes() + 1) / 2 * 2; }
  size_t cells_begin(size_t entries) const { return offsets_begin() + (cell_bytes != 0 ? 0 : 2 * (entries + 1)); }
  uint64_t max_distance() const { return UINT64_MAX >> (64 - 8 * id_bytes); }
  // Whether one leaf has room for these entries, whose whole values have these bytes in all.
  bool has_room(size_t entries, size_t bytes_of_values) const {
    return cells_begin(entries) + bytes_of_values + entries * id_bytes - entries * shared_bytes() <= kMaxPageBytes &&
           entries * shared_bytes() <= kMaxOmittedBytes;
  }
};
static_assert(sizeof(ShortLeafHeader) == 24);

inline bool is_short_leaf(const TreeNode& node) {
  return node.page()[offsetof(ShortLeafHeader, form)] == ShortLeafHeader::kForm;
}

class ShortLeaf {
 public:
  explicit ShortLeaf(const TreeNode& node) : page_(node.page().data()), cells_(page_ + header().cells_begin(count())) {}

  const ShortLeafHeader& header() const { return *reinterpret_cast<const ShortLeafHeader*>(page_); }
  uint32_t count() const { return header().count; }
  std::string_view prefix() const { return {page_ + sizeof(ShortLeafHeader), header().prefix_bytes}; }
  std::string_view suffix() const {
    return {page_ + sizeof(ShortLeafHeader) + header().prefix_bytes, header().suffix_bytes};
  }
  size_t bytes_of_values() const {
    return offset(count()) + count() * header().shared_bytes() - size_t{count()} * header().id_bytes;
  }

  // The word that ends with a cell lies within the page, because the header precedes the cells.
  uint64_t id(uint32_t i) const {
    return header().base_id + (big_endian_word(cells_ + offset(i + 1) - sizeof(uint64_t)) & header().max_distance());
  }
  size_t key_size(uint32_t i) const { return header().shared_bytes() + middle(i).size() + kEntryIdBytes; }
  void copy_key(uint32_t i, char* out) const;  // key_size(i) bytes
  // Negative if the entry is below `key`, zero if the entry starts with `key`, and otherwise positive.
  int compare_start(uint32_t i, std::string_view key) const;
  uint32_t lower_bound(std::string_view key) const;

  bool can_encode(std::string_view key) const;               // without a change of the header, the prefix or the suffix
  bool is_likely_to_fit_with(const ShortLeaf& other) const;  // in one leaf; reads no cells

 private:
  friend class ShortLeafWriter;
  const uint16_t* offsets() const { return reinterpret_cast<const uint16_t*>(page_ + header().offsets_begin()); }
  size_t offset(uint32_t i) const { return header().cell_bytes != 0 ? size_t{i} * header().cell_bytes : offsets()[i]; }
  std::string_view middle(uint32_t i) const {
    return {cells_ + offset(i), offset(i + 1) - offset(i) - header().id_bytes};
  }
  int compare_after_prefix(uint32_t i, std::string_view rest) const;
  template <class MiddleOf>
  uint32_t search(std::string_view rest, MiddleOf middle_of) const;

  const char* page_;
  const char* cells_;
};

// Finds the shortest encoding for a growing set of keys. The first key must outlive the shape.
class ShortLeafShape {
 public:
  explicit ShortLeafShape(std::string_view first_key);
  void add(std::string_view key);
  uint32_t count() const { return count_; }
  bool fits() const { return header().has_room(count_, bytes_of_values_); }

 private:
  friend class ShortLeafWriter;
  ShortLeafHeader header() const;

  std::string_view prefix_, suffix_;  // may overlap within a value
  size_t shortest_, bytes_of_values_;
  uint64_t min_id_, max_id_;
  uint32_t count_ = 1;
};

// Collects the ascending keys of one leaf. The writer copies all its input, so it may replace the leaf that it has
// read.
class ShortLeafWriter {
 public:
  void reset(const ShortLeafShape& shape);
  void reset(const ShortLeaf& like) { reset(like.header(), like.prefix(), like.suffix()); }
  uint32_t count() const { return header_.count; }
  void add(std::string_view key);  // a key of the shape, or one that the leaf can_encode()
  void add(const ShortLeaf& like, uint32_t from, uint32_t to);
  void write(storage::Fork& fork, storage::TableId table, storage::PageNo page) const;

 private:
  void reset(const ShortLeafHeader& header, std::string_view prefix, std::string_view suffix);

  ShortLeafHeader header_;
  std::string shared_, cells_;
  std::vector<uint16_t> offsets_;  // empty if the cells have one length
};

}  // namespace graft::graph
