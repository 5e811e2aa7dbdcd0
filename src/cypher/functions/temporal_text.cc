#include "cypher/functions/temporal_text.h"

#include "cypher/functions/temporal.h"
#include "cypher/parser/position.h"

namespace graft::cypher {

Result<graph::Value> temporal_from_text(graph::ValueType type, std::string_view text) {
  try {
    const graph::Value value = graph::Value::string(text);
    return type == graph::ValueType::kDuration ? make_duration(value) : make_temporal(type, value, {});
  } catch (const QueryError& error) {
    return error.error();
  }
}

}  // namespace graft::cypher
