#include "cypher/functions/vector_kernel.h"

#include "base/work_meter.h"

namespace graft::cypher {

bool dimension_kernel(const VectorRows& rows) {
  for (size_t i = 0; i < rows.a.size(); ++i) rows.results[i] = rows.a[i].size;
  return true;
}

std::optional<double> apply_vector_kernel(bool (*kernel)(const VectorRows&), const graph::Value& a,
                                          const graph::Value& b, std::string_view metric) {
  graph::Value converted_a, converted_b;
  const graph::NumberArray left = numbers_in(a, &converted_a);
  if (left.empty()) return std::nullopt;
  const graph::NumberArray right = numbers_in(b, &converted_b);
  if (left.size != right.size) return std::nullopt;
  WorkMeter::room_for(right.size * sizeof(double));
  WorkMeter::steps(right.size / 8);
  uint64_t result = 0;
  if (!kernel({{&left, 1}, {&right, 1}, metric, {&result, 1}})) return std::nullopt;
  return std::bit_cast<double>(result);
}

}  // namespace graft::cypher
