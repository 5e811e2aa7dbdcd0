#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <numeric>
#include <vector>

#include "base/work_meter.h"

namespace graft {

enum class Transpositions : uint8_t { kTwoEdits, kOneEdit };

// The Levenshtein distance: the number of insertions, deletions and substitutions that turn `a` into `b`. With
// kOneEdit, swapping two adjacent elements counts as one edit (optimal string alignment). If the distance exceeds
// `most`, the result may be any number above `most`. The work is charged to the thread's WorkMeter.
template <class Sequence>
size_t edit_distance(const Sequence& a, const Sequence& b, size_t most = SIZE_MAX,
                     Transpositions transpositions = Transpositions::kTwoEdits) {
  const size_t n = a.size(), m = b.size();
  if (std::max(n, m) - std::min(n, m) > most) return most + 1;
  WorkMeter::room_for(3 * m * sizeof(uint32_t));
  std::vector<uint32_t> before(m + 1), last(m + 1), row(m + 1);
  std::iota(last.begin(), last.end(), 0);
  for (size_t i = 1; i <= n; ++i) {
    uint32_t least = row[0] = static_cast<uint32_t>(i);
    for (size_t j = 1; j <= m; ++j) {
      WorkMeter::steps(1);
      row[j] = std::min({last[j] + 1, row[j - 1] + 1, last[j - 1] + (a[i - 1] == b[j - 1] ? 0 : 1)});
      if (transpositions == Transpositions::kOneEdit && i > 1 && j > 1 && a[i - 1] == b[j - 2] && a[i - 2] == b[j - 1])
        row[j] = std::min(row[j], before[j - 2] + 1);
      least = std::min(least, row[j]);
    }
    if (least > most) return most + 1;
    before.swap(last);
    last.swap(row);
  }
  return last[m];
}

}  // namespace graft
