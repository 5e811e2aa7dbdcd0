#pragma once

// Nodes and relationships that have come out of a part with another graph (graph/value/made_entities.h). Expressions
// can read them, but patterns, updates and libraries cannot use them. Everything here throws QueryError.

#include <optional>
#include <span>
#include <string_view>

#include "cypher/runtime/query_context.h"
#include "graph/read/lost_pin.h"
#include "graph/value/made_entities.h"

namespace graft::cypher {

struct ForeignEntity {
  const graph::ForeignGraph& graph;
  uint64_t id;  // in that graph

  // Returns reader(view, id). Any thread of the statement may call this.
  template <class Reader>
  auto read(const Reader& reader) const {
    const graph::GraphView& shared = *graph.view;
    // A restricted view belongs to one thread.
    auto result =
        shared.access() == nullptr ? reader(shared, id) : reader(shared.everything().restricted(shared.access()), id);
    if (shared.pin_cancelled()) throw_error(graph::lost_pin(shared));
    return result;
  }
};

inline std::optional<ForeignEntity> find_foreign(QueryContext& context, uint64_t id) {
  const graph::ForeignGraph* graph =
      graph::is_foreign(id) && context.made_entities() != nullptr ? context.made_entities()->graph_of(id) : nullptr;
  return graph == nullptr ? std::nullopt : std::optional(ForeignEntity{*graph, graph::untagged(id)});
}
inline std::optional<ForeignEntity> find_foreign(QueryContext& context, const graph::Value& value) {
  return graph::is_foreign(value) ? find_foreign(context, value.word()) : std::nullopt;
}

[[noreturn]] void refuse_foreign_entity();
inline void require_own(uint64_t id) {
  if (graph::is_foreign(id)) refuse_foreign_entity();
}
void refuse_foreign_arguments(QueryContext& context, std::span<const graph::Value> arguments, std::string_view routine);

// Fails if the pages of a foreign graph may have read as absent.
Status check_foreign_pins(QueryContext& context);

// Whether the value holds a node or relationship, at any depth. With `test`, only the ids that pass it count.
bool holds_entity(const graph::Value& value, bool (*test)(uint64_t id) = nullptr);

}  // namespace graft::cypher
