#include "cypher/executor/set_target.h"

#include <algorithm>

#include <absl/container/flat_hash_set.h>
#include <fmt/format.h>

#include "cypher/functions/entities.h"
#include "cypher/functions/operators.h"

namespace graft::cypher {
namespace {

bool is_entity_value(const graph::Value& value) {
  return value.type() == graph::ValueType::kNode || value.type() == graph::ValueType::kRelationship;
}

}  // namespace

SetTarget::SetTarget(SubqueryFactory& subqueries, QueryContext& context, const Expr& target) {
  const Expr* e = &target;
  for (; e->kind == ExprKind::kProperty || e->kind == ExprKind::kIndex; e = e->children[0]) {
    if (e->kind == ExprKind::kProperty) steps_.push_back({graph::Value::string(e->name), nullptr});
    else steps_.push_back({graph::Value(), compile(&subqueries, context, *e->children[1])});
  }
  std::ranges::reverse(steps_);
  base_ = compile(&subqueries, context, *e);
}

// A property holds no entity, so the path is not followed beyond the first one.
SetTarget::Place SetTarget::follow_steps(const Frame& frame) const {
  Place place{base_->eval(frame)};
  for (const Step& step : steps_) {
    graph::Value key = step.index != nullptr ? step.index->eval(frame) : step.key;
    if (is_entity_value(place.subject)) place.keys.push_back(std::move(key));
    else if (step.index != nullptr) place.subject = element_of(frame.context, place.subject, key);
    else place.subject = property_of(frame.context, place.subject, key.as_string());
  }
  return place;
}

graph::Value with_entries(const graph::Value& stored, std::span<const graph::Value> keys, const graph::Map& entries,
                          bool creates, const std::string& property) {
  const auto is_removal = [](const graph::Map::value_type& entry) { return entry.second.is_null(); };
  if (stored.is_null() && creates && std::ranges::all_of(entries, is_removal)) return {};
  if (stored.type() != graph::ValueType::kMap && !(stored.is_null() && creates)) {
    throw_error(ErrorCode::kType,
                fmt::format("Only a map has entries to change, but `{}` is {}{}. Set that value as a whole.", property,
                            stored.is_null() ? "missing" : "a ", stored.is_null() ? "" : type_name(stored.type())));
  }
  const graph::Value map = stored.is_null() ? graph::Value::map({}) : stored;
  if (keys.empty()) {
    absl::flat_hash_set<std::string_view> removed;
    for (const auto& entry : entries) {
      if (is_removal(entry)) removed.insert(entry.first);
    }
    graph::Map changed = add(map, graph::Value::map(entries)).as_map();
    std::erase_if(changed, [&](const auto& entry) { return removed.contains(entry.first); });
    return make_map(std::move(changed));
  }
  if (keys[0].type() != graph::ValueType::kString) throw_type("String", keys[0]);
  std::string key(keys[0].as_string());
  const graph::Value* inner = map.find(key);
  graph::Value changed =
      with_entries(inner != nullptr ? *inner : graph::Value(), keys.subspan(1), entries, creates, property + "." + key);
  return changed.is_null() ? map : add(map, make_map({{std::move(key), std::move(changed)}}));
}

}  // namespace graft::cypher
