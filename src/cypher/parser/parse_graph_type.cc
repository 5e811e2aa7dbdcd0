// ALTER CURRENT GRAPH TYPE. Errors carry the details from which Neo4j's GQL statuses follow.

#include <fmt/format.h>

#include "base/error_detail.h"
#include "cypher/parser/parser_impl.h"

namespace graft::cypher {

using graph::ConstraintKind;
using graph::EntityKind;
using Verb = GraphTypeCommand::Verb;

// The aliases of a graph type may be used before they are declared.
struct Parser::GraphTypeDraft {
  struct Use {
    EntityKind entity;
    ElementReference reference;
    std::string* name;  // gets the label or type
  };
  GraphTypeCommand* command;
  std::map<std::string, ElementName> aliases{};
  std::vector<Use> uses{};
};

GraphTypeCommand* Parser::graph_type_command() {
  if (!is_word("ALTER") || !is_word("CURRENT", 1) || !is_word("GRAPH", 2)) return nullptr;
  needs_cypher25("ALTER CURRENT GRAPH TYPE");
  next_ += 3;
  expect_word("TYPE");
  GraphTypeDraft draft{arena_->make<GraphTypeCommand>()};
  GraphTypeCommand* const out = draft.command;
  if (word("ADD")) out->verb = Verb::kAdd;
  else if (word("ALTER")) out->verb = Verb::kAlter;
  else if (word("DROP")) out->verb = Verb::kDrop;
  else expect_word("SET");
  expect_symbol("{");
  if (!is_symbol("}")) {
    do {
      if (word("CONSTRAINT")) graph_type_constraint(&draft);
      else element_type(&draft);
    } while (symbol(","));
  }
  expect_symbol("}");
  if (!out->constraints.empty() && (out->verb == Verb::kAlter || out->verb == Verb::kDrop)) {
    fail(
        "ALTER and DROP of a graph type take no definitions of constraints. DROP a constraint by its name, and ADD "
        "the new one.",
        out->constraints[0]->position, ErrorDetail::kConstraintNotAllowed);
  }
  resolve_aliases(draft);
  return out;
}

void Parser::resolve_aliases(const GraphTypeDraft& draft) const {
  for (const auto& [entity, reference, name] : draft.uses) {
    *name = reference.name;
    if (reference.is_identifying && !name->empty()) draft.command->references.emplace(entity, *name);
    if (!name->empty() || reference.variable.empty()) continue;
    const auto found = draft.aliases.find(reference.variable);
    if (found == draft.aliases.end() || found->second.first != entity)
      fail(fmt::format("The element type referenced by `{}` does not exist.", reference.variable), reference.position,
           ErrorDetail::kUnknownElementType);
    *name = found->second.second;
  }
}

void Parser::graph_type_constraint(GraphTypeDraft* draft) {
  const Position position = here();
  const bool has_name = !is_word("FOR") || is_word("FOR", 1);
  std::string name = has_name ? expect_name("a name") : "";
  if (draft->command->verb == Verb::kDrop && !is_word("FOR"))
    return draft->command->dropped_constraints.push_back(std::move(name));
  CreateConstraintCommand* const out = new_constraint(draft, position);
  out->name = std::move(name);
  expect_word("FOR");
  ElementReference subject;
  constraint_requirement(out, &subject);
  if (!subject.variable.empty()) draft->uses.push_back({out->entity, std::move(subject), &out->label_or_type});
  out->options = options();
}

CreateConstraintCommand* Parser::new_constraint(GraphTypeDraft* draft, Position position) {
  CreateConstraintCommand* const out =
      draft->command->constraints.emplace_back(arena_->make<CreateConstraintCommand>());
  out->position = position;
  return out;
}

bool Parser::implies() {
  if (!is_symbol("=") || !is_symbol(">", 1)) return word("IMPLIES") || expected("=>");
  next_ += 2;
  return true;
}

// alias:Name =>, of which each part is optional.
Parser::ElementReference Parser::element_reference() {
  ElementReference out{.position = here()};
  const bool is_has_label = is_word("IS") && is_name(1) && !is_word("IS", 1);
  if (is_name() && !is_has_label) out.variable = expect_name("an alias");
  if (symbol(":") || word("IS")) out.name = expect_name("a label or relationship type");
  out.is_identifying = implies();
  return out;
}

void Parser::element_type(GraphTypeDraft* draft) {
  const int closing = token().match;
  expect_symbol("(");
  const size_t behind = closing < 0 ? 0 : static_cast<size_t>(closing) + 1 - next_;
  const bool is_node = closing < 0 || !is_arrow_part("-", behind);
  const EntityKind entity = is_node ? EntityKind::kNode : EntityKind::kRelationship;
  ElementReference source;
  if (!is_node) {
    source = element_reference();
    expect_symbol(")");
    expect_dash();
    expect_symbol("[");
  }
  const ElementReference own = element_reference();
  if (own.name.empty()) fail("An element type needs its label or type, as in (:Person => {...})", own.position);
  const ElementName name(entity, own.name);
  ElementType* const element = declare_element(draft, name, own);
  element_body(draft, name, element);
  if (!is_node) {
    expect_symbol("]");
    expect_dash();
    if (!arrow_part(">")) unexpected();
    expect_symbol("(");
    draft->uses.push_back({EntityKind::kNode, std::move(source), &element->source_label});
    draft->uses.push_back({EntityKind::kNode, element_reference(), &element->target_label});
  }
  expect_symbol(")");
  while (is_word("REQUIRE")) inline_requirement(draft, name, own.variable);
}

ElementType* Parser::declare_element(GraphTypeDraft* draft, const ElementName& name,
                                     const ElementReference& own) const {
  const auto [element, is_new] = draft->command->elements.try_emplace(name);
  if (is_new && (own.variable.empty() || draft->aliases.emplace(own.variable, name).second)) return &element->second;
  fail(fmt::format("The graph type has the label, relationship type or alias `{}` more than once.",
                   is_new ? own.variable : own.name),
       own.position, ErrorDetail::kRepeatedElementType);
}

void Parser::element_body(GraphTypeDraft* draft, const ElementName& name, ElementType* out) {
  if (name.first == EntityKind::kNode && (symbol(":") || word("IS"))) {
    do {
      out->implied_labels.insert(expect_name("a label"));
    } while (symbol("&") || symbol(":"));
  }
  const Position position = here();
  if (symbol("{")) {
    if (!is_symbol("}")) {
      do {
        declared_property(draft, name, out);
      } while (symbol(","));
    }
    expect_symbol("}");
  }
  out->is_closed = word("CLOSED");
  for (const auto& [key, property] : out->properties) {
    if (property == ElementType::Property() && !out->is_closed)
      fail(fmt::format("`{}` :: ANY requires nothing. Write ANY NOT NULL, or make the element type CLOSED.", key),
           position);
  }
}

// name :: TYPE [NOT NULL] [IS KEY]
void Parser::declared_property(GraphTypeDraft* draft, const ElementName& name, ElementType* out) {
  const Position position = here();
  const std::string key = expect_name("a property key");
  word("IS");
  if (!symbol("::")) word("TYPED");
  TypeExpr* const type = property_type(name.first, true);
  ElementType::Property property{.is_required = std::exchange(type->not_null, false)};
  if (type->kind == TypeKind::kUnion)
    for (TypeExpr* member : type->members) property.is_required |= std::exchange(member->not_null, false);
  if (type->kind != TypeKind::kAny) property.type = to_text(*type);
  if (!out->properties.emplace(key, std::move(property)).second)
    fail(fmt::format("The element type has the property key `{}` more than once.", key), position,
         ErrorDetail::kRepeatedElementProperty);
  if (!word("IS")) return;
  CreateConstraintCommand* const constraint = new_constraint(draft, position);
  std::tie(constraint->entity, constraint->label_or_type) = name;
  constraint->keys = {key};
  constraint->constraint_kind = key_or_unique();
}

void Parser::inline_requirement(GraphTypeDraft* draft, const ElementName& name, const std::string& alias) {
  CreateConstraintCommand* const out = new_constraint(draft, here());
  expect_word("REQUIRE");
  if (alias.empty()) fail("REQUIRE needs an alias for the element type, as in (p:Person => ...)", out->position);
  std::tie(out->entity, out->label_or_type) = name;
  requirement(alias, out);
  out->options = options();
  if (out->constraint_kind == ConstraintKind::kExists || out->constraint_kind == ConstraintKind::kPropertyType)
    fail("An element type declares the existence and the type of a property in its braces: {name :: STRING NOT NULL}",
         out->position, ErrorDetail::kInlineConstraint);
}

}  // namespace graft::cypher
