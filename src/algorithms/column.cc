#include "algorithms/column.h"

namespace graft::algorithms {

Column Column::gathered(std::span<const Node> from) const {
  Column out{.of_floats = of_floats};
  if (of_lists()) {
    uint64_t total = 0;
    out.offsets = tabulate<uint64_t>(from.size() + 1, [&](size_t i) {
      return total += i == 0 || from[i - 1] == kNoNode ? 0 : end(from[i - 1]) - begin(from[i - 1]);
    });
  }
  const auto gather = [&]<class T>(const std::vector<T>& values, T missing) {
    std::vector<T> picked = filled<T>(of_lists() ? out.offsets.back() : from.size(), missing);
    for (Node i = 0; i < from.size(); ++i) {
      if (from[i] == kNoNode) continue;
      WorkMeter::steps(end(from[i]) - begin(from[i]) + 1);
      std::copy(values.data() + begin(from[i]), values.data() + end(from[i]), picked.data() + out.begin(i));
    }
    return picked;
  };
  if (of_floats) out.floats = gather(floats, std::numeric_limits<double>::quiet_NaN());
  else out.integers = gather(integers, kNoInteger);
  return out;
}

}  // namespace graft::algorithms
