#include "cypher/functions/foreign_entities.h"

#include <algorithm>

#include <fmt/format.h>

#include "graph/read/lost_pin.h"

namespace graft::cypher {

void refuse_foreign_entity() {
  throw_error(ErrorCode::kSemantic,
              "A node or relationship from another graph, or from the past, can only be read: it cannot stand in a "
              "pattern or be changed. Match the pattern inside the subquery with the USE, or find the entity of this "
              "graph by a key.");
}

void refuse_foreign_arguments(QueryContext& context, std::span<const graph::Value> arguments,
                              std::string_view routine) {
  if (context.made_entities() == nullptr || !context.made_entities()->has_foreign_ids) return;
  const auto is_foreign = [](uint64_t id) { return graph::is_foreign(id); };
  if (std::ranges::none_of(arguments, [&](const graph::Value& value) { return holds_entity(value, is_foreign); }))
    return;
  throw_error(ErrorCode::kSemantic,
              fmt::format("{} cannot take a node or relationship from another graph, or from the past. Pass "
                          "properties(x), or make the call inside the subquery with the USE.",
                          routine));
}

Status check_foreign_pins(QueryContext& context) {
  if (context.made_entities() == nullptr) return {};
  for (const graph::ForeignGraph& graph : context.made_entities()->graphs()) {
    if (graph.view->pin_cancelled()) return graph::lost_pin(*graph.view);
  }
  return {};
}

bool holds_entity(const graph::Value& value, bool (*test)(uint64_t id)) {
  QueryContext::tick();
  const auto is_inside = [test](const graph::Value& item) { return holds_entity(item, test); };
  switch (value.type()) {
    case graph::ValueType::kNode:
    case graph::ValueType::kRelationship: return test == nullptr || test(value.word());
    case graph::ValueType::kPath:
      return test == nullptr || std::ranges::any_of(value.as_path().nodes, test) ||
             std::ranges::any_of(value.as_path().relationships, test);
    case graph::ValueType::kList:
      return value.as_range() == nullptr && !value.is_packed() && std::ranges::any_of(value.items(), is_inside);
    case graph::ValueType::kMap: return std::ranges::any_of(value.as_map(), is_inside, &graph::Map::value_type::second);
    default: return false;
  }
}

}  // namespace graft::cypher
