#include "graph/pages/column_packing.h"

#include <algorithm>
#include <array>

#include <absl/container/flat_hash_map.h>

#include "graph/pages/column_format.h"

namespace graft::graph {
namespace {

constexpr uint32_t kMaxRankedValues = kColumnSlots / 4;  // a rank costs more than a slot's number
constexpr uint32_t kMaxPackedColumnWidth = 48;

std::string column_image(const ColumnHeader& header, size_t more_bytes) {
  std::string image(sizeof(header) + more_bytes, '\0');
  std::memcpy(image.data(), &header, sizeof(header));
  return image;
}

std::string packed_fixed_column(const ColumnHeader* old) {
  if (old->exceptions != 0) return {};
  int64_t least = INT64_MAX, most = INT64_MIN;
  for_each_valid(old, [&](uint32_t slot) {
    least = std::min(least, static_cast<int64_t>(fixed_word(old, slot)));
    most = std::max(most, static_cast<int64_t>(fixed_word(old, slot)));
  });
  const uint64_t range = static_cast<uint64_t>(most) - static_cast<uint64_t>(least);
  const uint32_t width = PackedWords::width_for(range) <= kMaxPackedColumnWidth ? PackedWords::width_for(range) : 64;
  const bool ranked = old->valid_count <= kMaxRankedValues &&
                      sizeof(ColumnHeader) + PackedWords::bytes(kColumnSlots, width) > kSmallPageBytes;
  if (width == 64 && !ranked) return {};

  ColumnHeader header = *old;
  header.width = static_cast<uint8_t>(width);
  header.ranked = ranked ? 1 : 0;
  header.slots = ranked ? old->valid_count : uint16_t{kColumnSlots};
  header.ranged = 0;
  // With room on both sides, so that a value that keeps falling does not unpack the page each time.
  header.minimum = static_cast<uint64_t>(least) - ((~uint64_t{0} >> (64 - width)) - range) / 2;
  header.maximum = 0;
  std::array<uint64_t, kColumnSlots> words{};
  words.fill(header.minimum);
  uint32_t rank = 0;
  for_each_valid(old, [&](uint32_t slot) { words[ranked ? rank++ : slot] = fixed_word(old, slot); });
  std::string image = column_image(header, PackedWords::bytes(header.slots, width));
  packed_words(header_of(image)).assign(std::span(words).first(header.slots));
  return image;
}

std::string packed_variable_column(storage::PageView page) {
  const ColumnHeader* old = header_of(page);
  ColumnHeader header = *old;
  header.ranked = old->valid_count <= kMaxRankedValues ? 1 : 0;
  header.shared = 0;
  header.garbage = 0;
  std::string image = column_image(header, sizeof(uint16_t) * (header.ranked != 0 ? old->valid_count : kColumnSlots));
  image.reserve(page.size());
  absl::flat_hash_map<std::string_view, uint16_t> offsets;
  offsets.reserve(old->valid_count);
  size_t rank = 0;
  for_each_valid(old, [&](uint32_t slot) {
    uint16_t offset = kLongCell;
    if (const std::string_view encoded = column_cell(page, slot).encoded; !encoded.empty()) {
      const auto [known, is_new] = offsets.try_emplace(encoded, static_cast<uint16_t>(image.size()));
      if (is_new) image.append(encoded.data() - sizeof(uint16_t), sizeof(uint16_t) + encoded.size());
      else header.shared = 1;
      offset = known->second;
    }
    const size_t position = header.ranked != 0 ? rank++ : slot;
    std::memcpy(image.data() + sizeof(header) + sizeof(offset) * position, &offset, sizeof(offset));
  });
  std::memcpy(image.data(), &header, sizeof(header));
  return image;
}

}  // namespace

std::string packed_column(storage::PageView page) {
  if (page.size() <= kSmallPageBytes) return {};
  const ColumnHeader* header = header_of(page);
  std::string image = header->variable != 0 ? packed_variable_column(page) : packed_fixed_column(header);
  if (image.size() > page.size() - page.size() / 16) image.clear();
  return image;
}

std::string unpacked_column(storage::PageView page) {
  const ColumnHeader* old = header_of(page);
  ColumnHeader header = *old;
  header.width = header.ranked = 0;
  std::array<uint64_t, kColumnSlots> words{};
  for_each_valid(old, [&](uint32_t slot) {
    words[slot] = fixed_word(old, slot);
    widen_range(&header, words[slot]);
    header.slots = static_cast<uint16_t>(slot + 1);
  });
  std::string image = column_image(header, sizeof(uint64_t) * header.slots);
  std::memcpy(image.data() + sizeof(header), words.data(), sizeof(uint64_t) * header.slots);
  return image;
}

}  // namespace graft::graph
