// What follows FOR in a constraint.

#include "cypher/parser/parser_impl.h"

namespace graft::cypher {

using graph::ConstraintKind;
using graph::Direction;

// A graph type may leave out the label, and name an element type by its alias instead.
void Parser::constraint_requirement(CreateConstraintCommand* out, ElementReference* in_graph_type) {
  if (is_name() && is_symbol("=", 1)) return acyclic_requirement(out);
  const bool is_pair = is_symbol("(") && is_name(1) && is_symbol(")", 2) && !is_word("REQUIRE", 3);
  if (is_pair) return pair_requirement(out);
  const auto subject = [&](const char* what) {
    ElementReference reference{.position = here(), .variable = expect_name("a variable")};
    if (in_graph_type == nullptr || is_symbol(":")) {
      expect_symbol(":");
      reference.name = out->label_or_type = expect_name(what);
    }
    if (in_graph_type != nullptr) reference.is_identifying = implies();
    return reference;
  };
  ElementReference reference;
  expect_symbol("(");
  if (symbol(")")) {
    out->entity = graph::EntityKind::kRelationship;
    arrow_part("<");
    expect_dash();
    expect_symbol("[");
    reference = subject("a relationship type");
    expect_symbol("]");
    expect_dash();
    arrow_part(">");
    expect_symbol("(");
  } else {
    reference = subject("a label");
  }
  expect_symbol(")");
  expect_word("REQUIRE");
  requirement(reference.variable, out);
  if (in_graph_type != nullptr) *in_graph_type = std::move(reference);
}

void Parser::requirement(const std::string& variable, CreateConstraintCommand* out) {
  if (is_word("COUNT") && is_symbol("{", 1)) return degree_requirement(variable, out);
  if (property_requirement_follows()) return property_requirement(variable, out);
  const size_t first = next_;
  expression();
  out->constraint_kind = ConstraintKind::kCondition;
  out->shape.variable = variable;
  out->shape.condition = text_since(first);
}

// Whether this is one of Neo4j's forms. Some of those are expressions too, and may be a part of a condition.
bool Parser::property_requirement_follows() const {
  const bool parentheses = is_symbol("(");
  size_t at = parentheses ? 1 : 0;
  for (;; ++at) {
    if (!is_name(at) || !is_symbol(".", at + 1) || !is_name(at + 2)) return false;
    at += 3;
    if (!parentheses || !is_symbol(",", at)) break;
  }
  if (parentheses && !is_symbol(")", at++)) return false;
  if (!is_symbol("::", at) && !is_word("IS", at)) return false;
  if (is_word("IS", at) && (is_word("NULL", at + 1) || (is_word("NOT", at + 1) && !is_word("NULL", at + 2))))
    return false;
  for (; token(at).kind != TokenKind::kEnd; ++at) {
    if (is_word("AND", at) || is_word("OR", at) || is_word("XOR", at) || is_word("NORMALIZED", at)) return false;
    if (is_symbol(",", at) || is_symbol("}", at) || is_word("OPTIONS", at) || is_word("REQUIRE", at)) break;
  }
  return true;
}

void Parser::property_requirement(const std::string& variable, CreateConstraintCommand* out) {
  out->keys = property_list(variable, true);
  const bool has_is = !is_symbol("::");
  if (has_is) expect_word("IS");
  if (words("NOT", "NULL")) {
    out->constraint_kind = ConstraintKind::kExists;
  } else if (symbol("::") || word("TYPED")) {
    out->constraint_kind = ConstraintKind::kPropertyType;
    out->type = property_type(out->entity);
  } else {
    out->constraint_kind = key_or_unique();
    return;
  }
  if (out->keys.size() != 1) fail("This constraint is for one property", here());
}

ConstraintKind Parser::key_or_unique() {
  if (!word("NODE") && !word("RELATIONSHIP")) word("REL");
  if (word("KEY")) return ConstraintKind::kKey;
  expect_word("UNIQUE");
  return ConstraintKind::kUnique;
}

// -[:A|B]->, where a variable has no meaning. If `repeats` is given, it tells whether a * follows the types.
Direction Parser::rule_arrow(std::vector<std::string>* types, bool* repeats) {
  const bool leftwards = arrow_part("<");
  expect_dash();
  expect_symbol("[");
  if (is_name()) expect_name("a variable");
  expect_symbol(":");
  do {
    types->push_back(expect_name("a relationship type"));
  } while (symbol("|"));
  if (repeats != nullptr) *repeats = symbol("*");
  expect_symbol("]");
  expect_dash();
  const bool rightwards = arrow_part(">");
  return leftwards == rightwards ? Direction::kBoth : leftwards ? Direction::kIncoming : Direction::kOutgoing;
}

// (name), or () for an empty name.
void Parser::expect_rule_node(const std::string& variable) {
  expect_symbol("(");
  const Position position = here();
  if ((is_name() ? expect_name("a variable") : "") != variable || !is_symbol(")")) {
    fail("This constraint needs the node (" + variable +
             ") here. To require a label of a relationship's nodes, use ALTER CURRENT GRAPH TYPE.",
         position);
  }
  expect_symbol(")");
}

// COUNT { (n)-[:T]->() } <= 1
void Parser::degree_requirement(const std::string& variable, CreateConstraintCommand* out) {
  if (out->entity != graph::EntityKind::kNode) fail("Only a node has relationships to count", here());
  out->constraint_kind = ConstraintKind::kDegree;
  next_ += 2;
  word("MATCH");
  const bool node_comes_last = is_symbol(")", 1);
  expect_rule_node(node_comes_last ? "" : variable);
  Direction direction = rule_arrow(&out->tokens);
  expect_rule_node(node_comes_last ? variable : "");
  expect_symbol("}");
  if (node_comes_last && direction != Direction::kBoth)
    direction = direction == Direction::kOutgoing ? Direction::kIncoming : Direction::kOutgoing;
  out->shape.direction = direction;
  const Position position = here();
  const std::string_view comparison = token().raw;
  if (!symbol("=") && !symbol("<=") && !symbol(">=") && !symbol("<") && !symbol(">")) unexpected();
  const uint64_t bound = expect_unsigned("a number");
  if (bound == 0 && (comparison == "<" || comparison == ">=")) fail("This count holds always, or never", position);
  if (comparison[0] != '<') out->shape.min = comparison == ">" ? bound + 1 : bound;
  if (comparison[0] != '>') out->shape.max = comparison == "<" ? bound - 1 : bound;
}

// (a)-[:T]->(b) REQUIRE (a, b) IS UNIQUE
void Parser::pair_requirement(CreateConstraintCommand* out) {
  out->constraint_kind = ConstraintKind::kUniquePair;
  out->entity = graph::EntityKind::kRelationship;
  const auto name_between = [&](const char* before, const char* after) {
    if (before != nullptr) expect_symbol(before);
    std::string name = expect_name("a variable");
    expect_symbol(after);
    return name;
  };
  const Position position = here();
  std::set<std::string> nodes = {name_between("(", ")")};
  std::vector<std::string> types;
  if (rule_arrow(&types) == Direction::kBoth) out->shape.direction = Direction::kBoth;
  if (types.size() != 1) fail("This constraint is for one relationship type", position);
  out->label_or_type = types[0];
  nodes.insert(name_between("(", ")"));
  expect_word("REQUIRE");
  std::set<std::string> required = {name_between("(", ",")};
  required.insert(name_between(nullptr, ")"));
  if (nodes.size() != 2 || required != nodes) fail("REQUIRE must name the two nodes of the pattern", position);
  expect_word("IS");
  expect_word("UNIQUE");
}

// p = ()-[:A|B]->+() REQUIRE acyclic(p)
void Parser::acyclic_requirement(CreateConstraintCommand* out) {
  out->constraint_kind = ConstraintKind::kAcyclic;
  out->entity = graph::EntityKind::kRelationship;
  const Position position = here();
  const std::string path = expect_name("a variable");
  expect_symbol("=");
  expect_rule_node("");
  bool repeats = false;
  if (rule_arrow(&out->tokens, &repeats) == Direction::kBoth) fail("This constraint needs a direction", position);
  if (!repeats && !symbol("*")) expect_symbol("+");
  expect_rule_node("");
  out->label_or_type = out->tokens[0];
  expect_word("REQUIRE");
  expect_word("ACYCLIC");
  expect_symbol("(");
  if (expect_name("a variable") != path) fail("acyclic() must name the path '" + path + "'", position);
  expect_symbol(")");
}

}  // namespace graft::cypher
