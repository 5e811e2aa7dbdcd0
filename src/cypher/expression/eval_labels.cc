#include <algorithm>
#include <optional>

#include "cypher/expression/evaluators.h"
#include "cypher/functions/entities.h"
#include "graph/catalog/catalog_data.h"
#include "graph/value/made_entities.h"

namespace graft::cypher {

using graph::Value;
using graph::ValueType;

struct LabelTest::Node {
  // A name that may be tested as a label or as a type.
  struct Name {
    explicit Name(const std::string& name) : label(LateToken::kLabel, name), type(LateToken::kType, name) {}
    LateToken label, type;
  };

  LabelExprKind kind;
  std::vector<Name> names;  // the one name of kName, or the names in last_value
  EvaluatorPtr dynamic;
  std::vector<std::unique_ptr<Node>> children;
  std::optional<Value> last_value;
  uint64_t last_revision = 0;

  bool tests_names() const { return kind == LabelExprKind::kName || dynamic != nullptr; }

  // Requires tests_names(). `has` tells whether the entity has a name.
  template <class F>
  int holds(const Frame& frame, const F& has) {
    if (dynamic != nullptr) read_names(dynamic->eval(frame), frame.context.view().catalog_data().revision());
    return kind == LabelExprKind::kDynamicAny ? std::ranges::any_of(names, has) : std::ranges::all_of(names, has);
  }

  // A dynamic label is a string or a list of strings. Most rows repeat the last one.
  void read_names(const Value& value, uint64_t revision) {
    if (last_value && revision == last_revision && graph::identical(value, *last_value)) return;
    last_value.reset();
    names.clear();
    const auto add = [&](const Value& item) {
      if (item.type() != ValueType::kString) throw_type("String or List<String>", item);
      names.emplace_back(std::string(item.as_string()));
    };
    if (value.type() == ValueType::kList) std::ranges::for_each(value.as_list(), add);
    else add(value);
    last_value = value;
    last_revision = revision;
  }
};

LabelTest::LabelTest(Compiler& compiler, const LabelExpr& labels) : root_(build(compiler, labels)) {}
LabelTest::~LabelTest() = default;

std::unique_ptr<LabelTest::Node> LabelTest::build(Compiler& compiler, const LabelExpr& labels) {
  auto node = std::make_unique<Node>(Node{labels.kind});
  if (labels.kind == LabelExprKind::kName) node->names.emplace_back(labels.name);
  node->dynamic = compiler.compile_or_null(labels.dynamic);
  for (const LabelExpr* child : labels.children) node->children.push_back(build(compiler, *child));
  return node;
}

bool LabelTest::is_dynamic(const Node& test) {
  return test.dynamic != nullptr ||
         std::ranges::any_of(test.children, [](const auto& child) { return is_dynamic(*child); });
}

namespace {

// Combines the children's answers by and, or, not.
template <class F>
int combine(LabelExprKind kind, size_t n, F&& child) {
  if (kind == LabelExprKind::kNot) return child(0) != 0 ? 0 : 1;
  bool any = kind == LabelExprKind::kOr;
  for (size_t i = 0; i < n; ++i) {
    if ((child(i) != 0) == any) return any ? 1 : 0;
  }
  return any ? 0 : 1;
}

}  // namespace

int LabelTest::node_holds(const Frame& frame, Node& test, graph::NodeId id) {
  const graph::GraphView& view = frame.context.view();
  if (test.kind == LabelExprKind::kWildcard) return view.labels(id).empty() ? 0 : 1;
  if (!test.tests_names())
    return combine(test.kind, test.children.size(), [&](size_t i) { return node_holds(frame, *test.children[i], id); });
  return test.holds(frame, [&](Node::Name& name) {
    const graph::LabelId label = name.label.find(frame.context);
    return label != graph::kNoToken && view.has_label(id, label);
  });
}

int LabelTest::type_holds(const Frame& frame, Node& test, graph::TypeId type) {
  if (test.kind == LabelExprKind::kWildcard) return 1;
  if (!test.tests_names()) {
    return combine(test.kind, test.children.size(),
                   [&](size_t i) { return type_holds(frame, *test.children[i], type); });
  }
  return test.holds(frame,
                    [&](Node::Name& name) { return type != graph::kNoToken && name.type.find(frame.context) == type; });
}

// Entities that are not in the view are tested by name.
int LabelTest::names_hold(const Frame& frame, Node& test, const graph::List& names) {
  if (test.kind == LabelExprKind::kWildcard) return names.empty() ? 0 : 1;
  if (!test.tests_names()) {
    return combine(test.kind, test.children.size(),
                   [&](size_t i) { return names_hold(frame, *test.children[i], names); });
  }
  return test.holds(
      frame, [&](Node::Name& name) { return std::ranges::contains(names, name.label.name(), &Value::as_string); });
}

int LabelTest::holds(const Frame& frame, const Value& entity) const {
  const bool is_node = entity.type() == ValueType::kNode;
  const auto kind = is_node ? graph::EntityKind::kNode : graph::EntityKind::kRelationship;
  const bool is_entity = is_node || entity.type() == ValueType::kRelationship;
  if (is_entity && (graph::is_foreign(entity.word()) || frame.context.last_state_of(kind, entity.word()) != nullptr)) {
    return is_node ? names_hold(frame, *root_, label_names(frame.context, entity.word()).as_list())
                   : names_hold(frame, *root_, {relationship_type_name(frame.context, entity.word())});
  }
  switch (entity.type()) {
    case ValueType::kNull: return -1;
    case ValueType::kNode: return node_holds(frame, *root_, entity.as_node());
    case ValueType::kRelationship:
      return type_holds(frame, *root_, frame.context.view().relationship(entity.as_relationship()).type);
    default: throw_type("Node or Relationship", entity);
  }
}

}  // namespace graft::cypher
