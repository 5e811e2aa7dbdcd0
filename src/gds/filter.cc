#include "gds/filter.h"

#include <fmt/format.h>

#include <functional>
#include <limits>

#include "cypher/parser/parser.h"

namespace graft::cypher::gds {
namespace {

class FilterCompiler {
 public:
  // type: null for a filter of nodes.
  FilterCompiler(const Projection& projection, const ProjectedType* type, const Value& parameters)
      : projection_(projection), type_(type), parameters_(parameters) {}

  std::vector<bool> run(std::string_view text, size_t count) const {
    constexpr uint32_t kMaxHeight = 100;
    if (parameters_.type() != ValueType::kMap) refuse("`parameters` must be a map.");
    if (text == kEverything) return algorithms::filled<bool>(count, true);
    Arena arena;
    const std::string source = fmt::format("UNWIND {}\nAS accepted", text);  // the parser takes only statements
    const Query* query = nullptr;
    try {
      query = parse(source, &arena).query;
    } catch (const QueryError& error) {
      if (error.code != ErrorCode::kSyntax) throw;
      refuse(fmt::format("The filter `{}` is not an expression.", text));
    }
    require(query != nullptr && query->parts.size() == 1 && query->parts[0]->clauses.size() == 1);
    const auto* clause = dynamic_cast<const UnwindClause*>(query->parts[0]->clauses[0]);
    require(clause != nullptr);
    if (clause->list->height > kMaxHeight) refuse(fmt::format("A filter may be nested {} levels deep.", kMaxHeight));
    const Term accepts = term(*clause->list);
    return algorithms::tabulate<bool>(count, [&](size_t at) {
      WorkMeter::steps(text.size() / 8);
      return accepts(at) == 1;
    });
  }

 private:
  using Number = long double;  // holds every integer and float exactly; true is 1
  using Term = std::function<Number(size_t at)>;
  static constexpr Number kMissing = std::numeric_limits<Number>::quiet_NaN();

  std::string_view variable() const { return type_ == nullptr ? "n" : "r"; }
  [[noreturn]] void refuse_form() const {
    refuse(
        fmt::format("A {0} filter must be '*', or consist of {1}:Name, {1}.property, numbers, parameters, comparisons, "
                    "AND, OR, XOR and NOT.",
                    type_ == nullptr ? "node" : "relationship", variable()));
  }
  void require(bool holds) const {
    if (!holds) refuse_form();
  }

  static Term constant(Number number) {
    return [number](size_t) { return number; };
  }
  static Term negation(Term inner) {
    return [inner = std::move(inner)](size_t at) { return inner(at) != 1; };
  }

  template <class Part>
  Term junction(const std::vector<Part*>& parts, bool all) const {
    std::vector<Term> terms;
    for (const Part* part : parts) terms.push_back(term(*part));
    return [terms = std::move(terms), all](size_t at) {
      const auto holds = [at](const Term& one) { return one(at) == 1; };
      return all ? std::ranges::all_of(terms, holds) : std::ranges::any_of(terms, holds);
    };
  }

  Term binary(const Expr& e, auto combine) const {
    require(e.children.size() == 2);
    return [a = term(*e.children[0]), b = term(*e.children[1]), combine](size_t at) { return combine(a(at), b(at)); };
  }

  Term term(const Value& value) const {
    if (value.type() == ValueType::kBoolean) return constant(value.as_boolean() ? 1 : 0);
    require(value.is_number());
    return constant(value.type() == ValueType::kInteger ? static_cast<Number>(value.as_integer()) : value.as_float());
  }

  Term term(const LabelExpr& e) const {
    if (e.kind == LabelExprKind::kAnd || e.kind == LabelExprKind::kOr)
      return junction(e.children, e.kind == LabelExprKind::kAnd);
    if (e.kind == LabelExprKind::kNot) return negation(term(*e.children[0]));
    require(e.kind == LabelExprKind::kName && e.name != kEverything);
    if (type_ != nullptr) return constant(&projection_.type_named(e.name) == type_ ? 1 : 0);
    return [has = projection_.labels_named({e.name})[0]->has](size_t at) { return (*has)[at]; };
  }

  Term property(const std::string& name) const {
    if (type_ == nullptr) {
      const Column* column = projection_.property_named(name).column.get();
      if (column->of_lists()) refuse(fmt::format("A filter cannot compare `{}`, which holds lists.", name));
      return [column](size_t at) -> Number {
        if (column->of_floats) return column->floats[at];
        return column->integers[at] == Column::kNoInteger ? kMissing : static_cast<Number>(column->integers[at]);
      };
    }
    const auto has = [&](const ProjectedType& type) { return type.column(name) != Adjacency::kNoColumn; };
    if (has(*type_))
      return [values = type_->lists->columns[type_->column(name)].data()](size_t at) { return values[at]; };
    if (std::ranges::none_of(projection_.types, has))
      refuse(fmt::format("None of the relationship types has the property `{}`.", name));
    return constant(kMissing);
  }

  // degree() or degree('TYPE', ...)
  Term degree(const Expr& call) const {
    require(type_ == nullptr && call.name == "degree");
    Names names;
    for (const Expr* argument : call.children) {
      require(argument->kind == ExprKind::kLiteral && argument->literal.type() == ValueType::kString);
      names.emplace_back(argument->literal.as_string());
    }
    if (names.empty()) names.emplace_back(kEverything);
    return [types = projection_.types_named(names)](size_t at) {
      uint64_t sum = 0;
      for (const ProjectedType* type : types) sum += type->lists->graph().degree(static_cast<Node>(at));
      return static_cast<Number>(sum);
    };
  }

  Term term(const Expr& e) const {
    WorkMeter::steps(1);
    switch (e.kind) {
      case ExprKind::kLiteral: return term(e.literal);
      case ExprKind::kParameter:
        if (const Value* value = parameters_.find(e.name)) return term(*value);
        refuse(fmt::format("The filter's parameter `{}` is missing from `parameters`.", e.name));
      case ExprKind::kProperty:
      case ExprKind::kHasLabels:
        require(e.children[0]->kind == ExprKind::kVariable && e.children[0]->name == variable());
        return e.kind == ExprKind::kProperty ? property(e.name) : term(*e.labels);
      case ExprKind::kFunction: return degree(e);
      case ExprKind::kNegate: return [inner = term(*e.children[0])](size_t at) { return -inner(at); };
      case ExprKind::kNot: return negation(term(*e.children[0]));
      case ExprKind::kAnd:
      case ExprKind::kOr: return junction(e.children, e.kind == ExprKind::kAnd);
      case ExprKind::kXor: return binary(e, [](Number a, Number b) { return (a == 1) != (b == 1); });
      case ExprKind::kEqual: return binary(e, std::equal_to<>());
      case ExprKind::kNotEqual: return binary(e, std::not_equal_to<>());
      case ExprKind::kLess: return binary(e, std::less<>());
      case ExprKind::kLessEqual: return binary(e, std::less_equal<>());
      case ExprKind::kGreater: return binary(e, std::greater<>());
      case ExprKind::kGreaterEqual: return binary(e, std::greater_equal<>());
      default: refuse_form();
    }
  }

  const Projection& projection_;
  const ProjectedType* const type_;
  const Value& parameters_;
};

}  // namespace

std::vector<bool> filter_nodes(const Projection& projection, std::string_view text, const Value& parameters) {
  return FilterCompiler(projection, nullptr, parameters).run(text, projection.nodes());
}

std::vector<bool> filter_relationships(const Projection& projection, const ProjectedType& type, std::string_view text,
                                       const Value& parameters) {
  return FilterCompiler(projection, &type, parameters).run(text, type.lists->targets.size());
}

}  // namespace graft::cypher::gds
