#include "apoc/files/xpath_parser.h"

#include <absl/strings/ascii.h>
#include <absl/strings/charconv.h>
#include <fmt/format.h>

#include <array>

#include "base/utf8.h"
#include "cypher/runtime/query_context.h"

namespace graft::cypher::apoc {
namespace {

class XPathParser {
 public:
  explicit XPathParser(std::string_view xpath) : xpath_(xpath), rest_(xpath) { advance(0); }

  XPathExpression parse() {
    XPathExpression whole = nested();
    if (!rest_.empty()) fail("an operator");
    return whole;
  }

 private:
  using Kind = XPathExpression::Kind;
  static constexpr size_t kMaxDepth = 64, kUnionLevel = 6;
  // By rising precedence.
  static constexpr std::array<std::string_view, 4> kOperators[] = {
      {"or"}, {"and"}, {"=", "!="}, {"<=", "<", ">=", ">"}, {"+", "-"}, {"*", "div", "mod"}, {"|"}};
  // In the order of XPathAxis.
  static constexpr std::string_view kAxes[] = {"child",
                                               "descendant",
                                               "descendant-or-self",
                                               "self",
                                               "parent",
                                               "ancestor",
                                               "ancestor-or-self",
                                               "following-sibling",
                                               "preceding-sibling",
                                               "following",
                                               "preceding",
                                               "attribute",
                                               "namespace"};

  [[noreturn]] void fail(std::string_view expected) const {
    refuse_xpath(xpath_, fmt::format("expected {} at byte {}", expected, xpath_.size() - rest_.size()));
  }

  std::string_view advance(size_t bytes) {
    QueryContext::tick();
    const std::string_view token = rest_.substr(0, bytes);
    rest_.remove_prefix(std::min(rest_.find_first_not_of(kXmlBlanks, bytes), rest_.size()));
    return token;
  }
  bool take(std::string_view token) { return rest_.starts_with(token) && !advance(token.size()).empty(); }
  void expect(std::string_view token) {
    if (!take(token)) fail(token);
  }
  unsigned char peek(size_t ahead = 0) const { return ahead < rest_.size() ? rest_[ahead] : 0; }

  size_t name_end(size_t begin = 0) const {
    for (size_t at = begin;; ++at) {
      const unsigned char c = peek(at);
      const bool continues = at > begin && (absl::ascii_isdigit(c) || c == '-' || c == '.');
      if (!continues && !absl::ascii_isalpha(c) && c != '_' && c < 0x80) return at;
    }
  }
  // Returns the next name if `token` follows that name, without consuming either.
  std::string_view name_before(std::string_view token) const {
    const size_t end = name_end(), next = std::min(rest_.find_first_not_of(kXmlBlanks, end), rest_.size());
    return rest_.substr(0, rest_.substr(next).starts_with(token) ? end : 0);
  }
  static bool is_node_type(std::string_view name) {
    return name == "node" || name == "text" || name == "comment" || name == "processing-instruction";
  }

  std::string_view literal() {
    const size_t end = peek() == '"' || peek() == '\'' ? rest_.find(rest_[0], 1) : std::string_view::npos;
    if (end == std::string_view::npos) fail("a string between quotation marks");
    return advance(end + 1).substr(1, end - 1);
  }

  static XPathExpression starting_with(Kind kind, XPathExpression first) {
    XPathExpression out{kind};
    out.operands.push_back(std::move(first));
    return out;
  }
  static XPathExpression simplified(XPathExpression e) { return std::move(e.operands.size() == 1 ? e.operands[0] : e); }
  static XPathExpression any_node(XPathAxis axis) { return {.kind = Kind::kStep, .axis = axis, .node_type = "node"}; }

  XPathExpression nested() {
    if (++depth_ > kMaxDepth) refuse_xpath(xpath_, "it is nested more than 64 levels deep");
    XPathExpression inner = operators(0);
    --depth_;
    return inner;
  }

  XPathExpression operators(size_t level) {
    XPathExpression out{Kind::kOperators};
    while (true) {
      out.operands.push_back(level == kUnionLevel ? path() : level + 1 == kUnionLevel ? unary() : operators(level + 1));
      const auto found = std::ranges::find_if(kOperators[level], [&](std::string_view sign) { return take(sign); });
      if (found == kOperators[level].end()) return simplified(std::move(out));
      out.operators.push_back(*found);
    }
  }

  XPathExpression unary() {
    XPathExpression product{Kind::kOperators};
    while (take("-")) {
      product.operands.push_back({.kind = Kind::kNumber, .number = -1});
      product.operators.emplace_back("*");
    }
    product.operands.push_back(operators(kUnionLevel));
    return simplified(std::move(product));
  }

  XPathExpression path() {
    XPathExpression out = starting_with(Kind::kPath, peek() == '/' ? XPathExpression{Kind::kRoot} : filter());
    if (out.operands[0].kind == Kind::kContextNode) out.operands.push_back(step());
    while (peek() == '/') {
      if (take("//")) out.operands.push_back(any_node(XPathAxis::kDescendantOrSelf));
      else advance(1);
      const bool has_step = name_end() > 0 || peek() == '.' || peek() == '@' || peek() == '*';
      if (!has_step && out.operands.back().kind == Kind::kRoot) break;
      out.operands.push_back(step());
    }
    return simplified(std::move(out));
  }

  // Returns kContextNode, and consumes nothing, where a relative path begins.
  XPathExpression filter() {
    XPathExpression first;
    if (take("(")) {
      first = nested();
      expect(")");
    } else if (peek() == '"' || peek() == '\'') {
      first = {Kind::kString, literal()};
    } else if (absl::ascii_isdigit(peek(peek() == '.' ? 1 : 0))) {
      first.kind = Kind::kNumber;
      advance(absl::from_chars(rest_.data(), rest_.data() + rest_.size(), first.number).ptr - rest_.data());
    } else if (const std::string_view name = name_before("("); !name.empty() && !is_node_type(name)) {
      first = {Kind::kCall, advance(name.size())};
      for (expect("("); !take(")"); first.operands.push_back(nested()))
        if (!first.operands.empty()) expect(",");
    } else {
      return first;
    }
    return simplified(with_predicates(starting_with(Kind::kFilter, std::move(first))));
  }

  XPathExpression step() {
    if (take("..")) return any_node(XPathAxis::kParent);
    if (take(".")) return any_node(XPathAxis::kSelf);
    XPathExpression out{.kind = Kind::kStep, .axis = axis()};
    if (const std::string_view type = name_before("("); is_node_type(type)) {
      out.node_type = advance(type.size());
      expect("(");
      if (type == "processing-instruction" && peek() != ')') out.text = literal();
      expect(")");
    } else if (!take("*")) {
      out.text = advance(rest_.starts_with("xml:*") ? 5 : name_end(rest_.starts_with("xml:") ? 4 : 0));
      if (out.text.empty()) fail("a name");
      if (peek() == ':') refuse_xpath(xpath_, "namespace prefixes are not known, so use *[local-name() = 'name']");
    }
    return with_predicates(std::move(out));
  }

  XPathAxis axis() {
    const std::string_view name = name_before("::");
    if (name.empty()) return take("@") ? XPathAxis::kAttribute : XPathAxis::kChild;
    const auto* known = std::ranges::find(kAxes, name);
    if (known == std::end(kAxes)) fail("an axis");
    advance(name.size());
    expect("::");
    return static_cast<XPathAxis>(known - std::begin(kAxes));
  }

  XPathExpression with_predicates(XPathExpression e) {
    for (; take("["); expect("]")) e.operands.push_back(nested());
    return e;
  }

  const std::string_view xpath_;
  std::string_view rest_;
  size_t depth_ = 0;
};

}  // namespace

XPathExpression parse_xpath(std::string_view xpath) { return XPathParser(xpath).parse(); }

void refuse_xpath(std::string_view xpath, std::string_view problem) {
  throw_error(ErrorCode::kArgument,
              fmt::format("'{}' is not an XPath that selects nodes: {}", abbreviated(xpath, 200), problem));
}

}  // namespace graft::cypher::apoc
