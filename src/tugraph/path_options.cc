#include "tugraph/path_options.h"

#include <set>

#include "cypher/runtime/query_context.h"

namespace graft::cypher {
namespace {

using graph::Value;
using graph::ValueType;

graph::Direction configured_direction(const Value& name) {
  const std::string_view text = name.type() == ValueType::kString ? name.as_string() : "";
  if (text == "PointingRight") return graph::Direction::kOutgoing;
  if (text == "PointingLeft") return graph::Direction::kIncoming;
  if (text == "AnyDirection") return graph::Direction::kBoth;
  throw_error(ErrorCode::kArgument,
              "direction must be 'PointingRight', 'PointingLeft' or 'AnyDirection', not " + graph::to_text(name));
}

// [{label: 'T', property_filter: {key: {greater_than: x, smaller_than: y}}}, ...]: one of the entries has to match.
class RelationshipQuery {
 public:
  RelationshipQuery(Slot relationship, Arena* arena) : slot_(relationship), arena_(arena) {}

  void restrict(const Value& query, PathStep* step) {
    if (query.type() == ValueType::kString) {
      if (!query.as_string().empty()) step->types = {Token{std::string(query.as_string())}};
      return;
    }
    if (query.type() != ValueType::kList) refuse(query);
    std::set<std::string> types;
    std::vector<Expr*> alternatives;
    for (const Value& entry : query.items()) alternatives.push_back(alternative(entry, &types));
    for (const std::string& type : types) step->types.push_back(Token{type});
    if (!has_bounds_) return;
    step->relationship = {slot_};
    step->conditions = {joined(ExprKind::kOr, std::move(alternatives))};
  }

 private:
  [[noreturn]] static void refuse(const Value& part) {
    throw_error(ErrorCode::kArgument,
                "relationshipQuery must be the name of a relationship type, or a list such as [{label: 'T', "
                "property_filter: {weight: {greater_than: 1, smaller_than: 9}}}], not " +
                    graph::to_text(part));
  }
  static const graph::Map& entries_of(const Value& map) {
    if (map.type() != ValueType::kMap) refuse(map);
    return map.as_map();
  }

  Expr* make(ExprKind kind, std::vector<Expr*> children = {}) const {
    Expr* e = arena_->make<Expr>();
    e->kind = kind;
    e->children = std::move(children);
    return e;
  }
  Expr* joined(ExprKind kind, std::vector<Expr*> operands) const {
    return operands.size() == 1 ? operands[0] : make(kind, std::move(operands));
  }
  Expr* relationship() const {
    Expr* variable = make(ExprKind::kVariable);
    variable->slot = slot_;
    return variable;
  }

  Expr* alternative(const Value& entry, std::set<std::string>* types) {
    const Value* type = entry.type() == ValueType::kMap ? entry.find("label") : nullptr;
    if (type == nullptr || type->type() != ValueType::kString) refuse(entry);
    std::vector<Expr*> tests = {make(ExprKind::kHasType, {relationship()})};
    tests[0]->labels = arena_->make<LabelExpr>();
    tests[0]->labels->name = *types->emplace(type->as_string()).first;
    if (const Value* filter = entry.find("property_filter"); filter != nullptr && !filter->is_null()) {
      for (const auto& [key, bounds] : entries_of(*filter))
        for (const auto& [name, bound] : entries_of(bounds)) {
          if (name != "greater_than" && name != "smaller_than") refuse(bounds);
          tests.push_back(comparison(name == "greater_than" ? ExprKind::kGreater : ExprKind::kLess, key, bound));
          has_bounds_ = true;
        }
    }
    return joined(ExprKind::kAnd, std::move(tests));
  }

  Expr* comparison(ExprKind kind, const std::string& key, const Value& bound) const {
    Expr* e = make(kind, {make(ExprKind::kProperty, {relationship()}), make(ExprKind::kLiteral)});
    e->children[0]->name = key;
    e->children[1]->literal = bound;
    return e;
  }

  Slot slot_;
  Arena* arena_;
  bool has_bounds_ = false;
};

}  // namespace

PathSegment configured_segment(const Value& config, Dialect dialect, Slot relationship, Arena* arena) {
  PathSegment segment{.steps = {PathStep{}}};
  segment.rounds.max = std::nullopt;
  for (const auto& [key, value] : config.as_map()) {
    if (value.is_null()) continue;
    if (key == "maxHops") {
      if (value.type() != ValueType::kInteger || value.as_integer() < 1)
        throw_error(ErrorCode::kArgument, "maxHops must be an integer of 1 or more, not " + graph::to_text(value));
      segment.rounds.max = static_cast<uint64_t>(value.as_integer());
    } else if (key == "direction") {
      segment.steps[0].direction = configured_direction(value);
    } else if (key == "relationshipQuery") {
      RelationshipQuery(relationship, arena).restrict(value, segment.steps.data());
    } else if (dialect != Dialect::kTuGraph) {
      throw_error(ErrorCode::kArgument,
                  "The configuration has no '" + key + "': it may have maxHops and relationshipQuery, and direction");
    }
  }
  return segment;
}

}  // namespace graft::cypher
