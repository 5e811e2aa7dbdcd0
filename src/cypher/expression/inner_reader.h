#pragma once

// Reads n.key.inner.inner from the stored bytes of a map, without decoding the map's other entries, and looks for an
// item in a stored list in the same way.

#include <optional>
#include <span>
#include <string>
#include <vector>

#include "cypher/expression/column.h"
#include "cypher/runtime/query_context.h"
#include "graph/pages/column.h"

namespace graft::cypher {

// The entities must be neither deleted by the statement nor virtual. Valid until the statement's next write.
class InnerReader {
 public:
  InnerReader(QueryContext& context, graph::EntityKind entity, graph::PropertyKeyId key,
              std::span<const std::string> path);

  graph::Value read(uint64_t id);
  // Returns false if the first property that it meets is no map. Dates, for example, have a faster way to their parts.
  bool read(std::span<const uint64_t> ids, const void* batch, Column* out);
  // See Evaluator::eval_contains. Returns false unless all values are short lists or absent.
  bool contains(std::span<const uint64_t> ids, const graph::Value* constant, const Column& items, Column* out);

 private:
  graph::StoredValue stored(uint64_t id);
  graph::StoredValue descend(graph::StoredValue value, size_t* steps) const;
  graph::Value finish(const graph::StoredValue& value, size_t steps) const;
  bool read_texts(std::span<const uint64_t> ids, Column* out);

  QueryContext& context_;
  const graph::EntityKind entity_;
  const graph::PropertyKeyId key_;
  const std::span<const std::string> path_;
  graph::ColumnReader column_;
};

}  // namespace graft::cypher
