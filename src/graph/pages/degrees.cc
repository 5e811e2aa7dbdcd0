#include "graph/pages/degrees.h"

#include <algorithm>
#include <array>
#include <utility>

namespace graft::graph {

// The widths 3, 7, 11 ... are those that fill the file's extents.
uint32_t DegreesWriter::width_for(uint32_t degree) const {
  if (degree == 0) return 0;
  const uint32_t width = PackedWords::width_for(degree) | 3;
  return may_pack_ && width < kPlainDegreeWidth - 1 ? width : kPlainDegreeWidth;
}

void DegreesWriter::add(NodeId node, int32_t change) {
  if (degrees_page(node) != no_) {
    finish();
    no_ = degrees_page(node);
    page_ = fork_.reader().page(table_, no_);
    if (page_.data() != nullptr) page_ = {fork_.edit(table_, no_), page_.size()};
    may_narrow_ = may_pack_ && degree_width(page_) == kPlainDegreeWidth;
  }
  const uint32_t slot = degrees_slot(node), old = degree_in(page_, slot), degree = old + static_cast<uint32_t>(change);
  if (width_for(degree) > degree_width(page_)) rewrite(width_for(degree));
  const uint32_t width = degree_width(page_);
  may_narrow_ |= change < 0 && width_for(old) == width && width_for(degree) < width;
  if (width == kPlainDegreeWidth) reinterpret_cast<uint32_t*>(const_cast<char*>(page_.data()))[slot] = degree;
  else if (width != 0) PackedWords(page_.data() + kPackedDegreesOffset, width).set(slot, degree);
}

void DegreesWriter::finish() {
  if (!std::exchange(may_narrow_, false)) return;
  uint32_t needed = 0;
  for (uint32_t slot = 0; slot < kDegreesPerPage; ++slot) {
    needed = std::max(needed, width_for(degree_in(page_, slot)));
    if (needed >= degree_width(page_)) return;
  }
  if (needed != 0) return rewrite(needed);
  fork_.erase(table_, no_);
  page_ = {};
}

void DegreesWriter::rewrite(uint32_t width) {
  std::array<uint64_t, kDegreesPerPage> degrees{};
  for (uint32_t slot = 0; slot < kDegreesPerPage; ++slot) degrees[slot] = degree_in(page_, slot);
  const size_t offset = width == kPlainDegreeWidth ? 0 : kPackedDegreesOffset;
  const size_t bytes = offset + PackedWords::bytes(kDegreesPerPage, width);
  char* const page = fork_.put(table_, no_, bytes);
  std::memset(page, 0, offset);
  PackedWords(page + offset, width).assign(degrees);
  page_ = {page, bytes};
}

}  // namespace graft::graph
