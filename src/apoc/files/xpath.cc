#include "apoc/files/xpath.h"

#include <absl/functional/function_ref.h>
#include <absl/strings/numbers.h>
#include <fmt/format.h>

#include <array>
#include <charconv>
#include <cmath>
#include <optional>
#include <set>
#include <variant>

#include "apoc/files/xpath_parser.h"
#include "base/utf8.h"
#include "cypher/functions/unicode.h"

namespace graft::cypher::apoc {
namespace {

// Visits the nodes of an axis, nearest first, until `visit` returns false.
void walk_xpath_axis(const std::deque<XmlNode>& all, const XmlNode& from, XPathAxis axis,
                     absl::FunctionRef<bool(const XmlNode&)> visit) {
  const auto offer = [&](const XmlNode& node, bool is_on_axis) {
    QueryContext::tick();
    return !is_on_axis || visit(node);
  };
  const auto follow = [&](const XmlNode* node, XmlNode* XmlNode::* link) {
    while (node != nullptr && offer(*node, true)) node = link == nullptr ? nullptr : node->*link;
  };
  const auto scan = [&](size_t at, size_t end) {
    while (at < end && offer(all[at], at == from.begin || !all[at].is_attached())) ++at;
  };
  switch (axis) {
    case XPathAxis::kChild: return follow(from.first_child, &XmlNode::next);
    case XPathAxis::kDescendant: return scan(from.begin + 1, from.end);
    case XPathAxis::kDescendantOrSelf: return scan(from.begin, from.end);
    case XPathAxis::kSelf: return follow(&from, nullptr);
    case XPathAxis::kParent: return follow(from.parent, nullptr);
    case XPathAxis::kAncestor: return follow(from.parent, &XmlNode::parent);
    case XPathAxis::kAncestorOrSelf: return follow(&from, &XmlNode::parent);
    case XPathAxis::kFollowingSibling: return follow(from.next, &XmlNode::next);
    case XPathAxis::kPrecedingSibling: return follow(from.previous, &XmlNode::previous);
    case XPathAxis::kFollowing: return scan(from.end, all.size());
    case XPathAxis::kPreceding:
      for (size_t at = from.begin; at-- > 0;)
        if (!offer(all[at], !all[at].is_attached() && all[at].end <= from.begin)) return;
      return;
    case XPathAxis::kAttribute:
      for (size_t at = from.begin + 1; at < from.end && all[at].is_attached(); ++at)
        if (!offer(all[at], all[at].kind == XmlNode::Kind::kAttribute)) return;
      return;
    case XPathAxis::kNamespace:  // the declarations in scope stand for an element's namespace nodes
      std::set<std::string_view> prefixes;
      for (const XmlNode* e = &from; from.kind == XmlNode::Kind::kElement && e != nullptr; e = e->parent) {
        for (size_t at = e->begin + 1; at < e->end && all[at].kind == XmlNode::Kind::kNamespace; ++at)
          if (!offer(all[at], prefixes.insert(all[at].name).second)) return;
      }
  }
}

// XPath sees adjacent text and CDATA as one node, for which the first piece stands.
bool continues_text(const XmlNode* node) {
  return node != nullptr && node->is_text() && node->previous != nullptr && node->previous->is_text();
}

bool passes_node_test(const XmlNode& node, const XPathExpression& step) {
  using enum XmlNode::Kind;
  if (continues_text(&node)) return false;
  if (step.node_type == "node") return true;
  if (step.node_type == "text") return node.is_text();
  if (step.node_type == "comment") return node.kind == kComment;
  const bool wants_attached = step.axis == XPathAxis::kAttribute || step.axis == XPathAxis::kNamespace;
  if (step.node_type.empty() ? !wants_attached && node.kind != kElement : node.kind != kInstruction) return false;
  if (step.text.empty()) return true;
  WorkMeter::steps(node.name.size());
  if (node.space == nullptr) return node.name == step.text;
  return node.space->name == "xml" && (step.text == "xml:*" || step.text == node.qualified_name());
}

class XPathEvaluator {
 public:
  using NodeSet = std::vector<const XmlNode*>;  // distinct, and in document order

  XPathEvaluator(QueryContext& context, const XmlDocument& document, std::string_view xpath)
      : context_(context), all_(document.nodes()), xpath_(xpath) {}

  NodeSet run() { return nodes(evaluate(parse_xpath(xpath_), {&all_.front(), 1, 1})); }

 private:
  using Kind = XPathExpression::Kind;
  using Object = std::variant<NodeSet, bool, double, std::string>;
  using Expressions = std::span<const XPathExpression>;
  struct Focus {
    const XmlNode* node;
    size_t position, size;
  };

  Object evaluate(const XPathExpression& e, const Focus& focus) {
    context_.tick();
    if (e.kind == Kind::kString) return copy(e.text);
    if (e.kind == Kind::kNumber) return e.number;
    if (e.kind == Kind::kRoot) return NodeSet{&all_.front()};
    if (e.kind == Kind::kContextNode) return NodeSet{focus.node};
    if (e.kind == Kind::kCall) return call(e, focus);
    Object value = evaluate(e.operands.at(0), focus);
    const Expressions rest = Expressions(e.operands).subspan(1);
    if (e.kind == Kind::kFilter) return filtered(nodes(std::move(value)), rest);
    for (size_t i = 0; i < rest.size(); ++i) {
      if (e.kind == Kind::kPath) value = take_step(nodes(std::move(value)), rest[i]);
      else value = apply(e.operators[i], std::move(value), rest[i], focus);
    }
    return value;
  }

  // ---- conversions

  NodeSet nodes(Object value) const {
    if (!std::holds_alternative<NodeSet>(value)) refuse_xpath(xpath_, "a value stands where nodes are needed");
    return std::get<NodeSet>(std::move(value));
  }

  std::string copy(std::string_view part) const {
    context_.room_for(part.size());
    return std::string(part);
  }

  std::string text(const XmlNode* node) const {
    context_.tick();
    std::string out = copy(node->text);
    for (const XmlNode* piece = node->next; continues_text(piece); piece = piece->next) {
      context_.tick();
      append(context_, piece->text, &out);
    }
    walk_xpath_axis(all_, *node, XPathAxis::kDescendant, [&](const XmlNode& inner) {
      if (inner.is_text()) append(context_, inner.text, &out);
      return true;
    });
    return out;
  }

  std::string text(const Object& value) const {
    if (const auto* set = std::get_if<NodeSet>(&value)) return set->empty() ? "" : text(set->front());
    if (const auto* string = std::get_if<std::string>(&value)) return copy(*string);
    if (const auto* flag = std::get_if<bool>(&value)) return *flag ? "true" : "false";
    const double n = std::get<double>(value);
    if (!std::isfinite(n)) return std::isnan(n) ? "NaN" : n > 0 ? "Infinity" : "-Infinity";
    std::array<char, 400> digits{};  // enough for any double without an exponent
    return {digits.data(), std::to_chars(digits.begin(), digits.end(), n == 0 ? 0 : n, std::chars_format::fixed).ptr};
  }

  double number(const Object& value) const {
    if (const auto* n = std::get_if<double>(&value)) return *n;
    if (const auto* flag = std::get_if<bool>(&value)) return *flag ? 1 : 0;
    const std::string digits = text(value);
    double n = 0;
    const bool is_decimal = digits.find_first_not_of("0123456789.-+eE \t\r\n") == std::string::npos;
    return is_decimal && !digits.starts_with('+') && absl::SimpleAtod(digits, &n) ? n : NAN;
  }

  static bool truth(const Object& value) {
    if (const auto* set = std::get_if<NodeSet>(&value)) return !set->empty();
    if (const auto* string = std::get_if<std::string>(&value)) return !string->empty();
    if (const auto* n = std::get_if<double>(&value)) return *n != 0 && !std::isnan(*n);
    return std::get<bool>(value);
  }

  // ---- paths

  void sort_distinct(NodeSet* set) const {
    const auto precedes = [](const XmlNode* a, const XmlNode* b) { return a->begin < b->begin; };
    WorkMeter::steps(set->size());
    if (!std::ranges::is_sorted(*set, precedes)) sort_stably(context_, set, precedes);
    set->erase(std::unique(set->begin(), set->end()), set->end());
  }

  NodeSet filtered(NodeSet set, Expressions predicates) {
    WorkMeter::steps(predicates.size());
    for (const XPathExpression& predicate : predicates) {
      size_t kept = 0;
      for (size_t i = 0; i < set.size(); ++i) {
        const Object value = evaluate(predicate, {set[i], i + 1, set.size()});
        const auto* position = std::get_if<double>(&value);
        if (position != nullptr ? *position == static_cast<double>(i + 1) : truth(value)) set[kept++] = set[i];
      }
      set.resize(kept);
    }
    return set;
  }

  NodeSet take_step(const NodeSet& origins, const XPathExpression& step) {
    context_.tick();
    // A step such as following-sibling::a[1] need not walk its whole axis.
    const bool has_position = !step.operands.empty() && step.operands[0].kind == Kind::kNumber;
    NodeSet out;
    for (const XmlNode* origin : origins) {
      NodeSet found;
      walk_xpath_axis(all_, *origin, step.axis, [&](const XmlNode& node) {
        if (passes_node_test(node, step)) found.push_back(&node);
        return !has_position || static_cast<double>(found.size()) < step.operands[0].number;
      });
      std::ranges::copy(filtered(std::move(found), step.operands), std::back_inserter(out));
      if (out.size() > 2 * all_.size()) sort_distinct(&out);
    }
    sort_distinct(&out);
    return out;
  }

  // ---- operators

  Object apply(std::string_view sign, Object a, const XPathExpression& right, const Focus& focus) {
    context_.tick();
    if (sign == "or") return truth(a) || truth(evaluate(right, focus));
    if (sign == "and") return truth(a) && truth(evaluate(right, focus));
    Object b = evaluate(right, focus);
    if (sign == "+") return number(a) + number(b);
    if (sign == "-") return number(a) - number(b);
    if (sign == "*") return number(a) * number(b);
    if (sign == "div") return number(a) / number(b);
    if (sign == "mod") return std::fmod(number(a), number(b));
    if (sign != "|") return holds(sign, a, b);
    NodeSet both = nodes(std::move(a));
    std::ranges::copy(nodes(std::move(b)), std::back_inserter(both));
    sort_distinct(&both);
    return both;
  }

  // A comparison holds for a node set if it holds for one of the nodes.
  bool holds(std::string_view sign, const Object& a, const Object& b) const {
    const bool has_boolean = std::holds_alternative<bool>(a) || std::holds_alternative<bool>(b);
    const auto *left = std::get_if<NodeSet>(&a), *right = std::get_if<NodeSet>(&b);
    if (has_boolean && (left != nullptr || right != nullptr)) return holds(sign, truth(a), truth(b));
    if (left != nullptr) return std::ranges::any_of(*left, [&](const XmlNode* n) { return holds(sign, text(n), b); });
    if (right != nullptr) return std::ranges::any_of(*right, [&](const XmlNode* n) { return holds(sign, a, text(n)); });
    if (sign == "=" || sign == "!=") {
      const bool equal = has_boolean ? truth(a) == truth(b) : a.index() == b.index() ? a == b : number(a) == number(b);
      return equal == (sign == "=");
    }
    const double x = number(a), y = number(b);
    return (sign.starts_with('<') ? x < y : x > y) || (sign.ends_with('=') && x == y);
  }

  // ---- functions

  Object call(const XPathExpression& e, const Focus& focus) {
    const std::string_view name = e.text;
    const size_t count = e.operands.size();
    const auto argument = [&](size_t i) { return evaluate(e.operands[i], focus); };
    if (count == 0 && (name == "true" || name == "false")) return name == "true";
    if (count == 0 && name == "last") return static_cast<double>(focus.size);
    if (count == 0 && name == "position") return static_cast<double>(focus.position);
    if (count == 1 && name == "lang") return has_language(focus.node, to_lower(text(argument(0))));
    if (count == 3 && name == "translate") return translate(text(argument(0)), text(argument(1)), text(argument(2)));
    if ((count == 2 || count == 3) && name == "substring") {
      const double first = rounded(number(argument(1)));
      return substring(text(argument(0)), first, count == 2 ? INFINITY : first + rounded(number(argument(2))));
    }
    if (count >= 2 && name == "concat") {
      std::string out;
      for (size_t i = 0; i < count; ++i) append(context_, text(argument(i)), &out);
      return out;
    }
    std::optional<Object> result;
    if (count == 0) result = call_accessor(name, NodeSet{focus.node});
    if (count == 1) result = call_unary(name, argument(0));
    if (count == 2) result = call_search(name, text(argument(0)), text(argument(1)));
    if (result) return *std::move(result);
    refuse_xpath(xpath_, fmt::format("XPath 1.0 has no function {} with {} arguments", abbreviated(name, 50), count));
  }

  // These functions take the context node by default.
  std::optional<Object> call_accessor(std::string_view name, const Object& value) const {
    if (name == "string") return text(value);
    if (name == "number") return number(value);
    if (name == "string-length") return static_cast<double>(code_points(text(value)));
    if (name == "normalize-space") return normalize_space(text(value));
    if (name != "name" && name != "local-name" && name != "namespace-uri") return std::nullopt;
    const NodeSet set = nodes(value);
    const XmlNode& node = set.empty() ? all_.front() : *set.front();
    if (name == "namespace-uri") return node.space == nullptr ? std::string() : copy(node.space->text);
    return copy(name == "name" ? node.qualified_name() : node.name);
  }

  std::optional<Object> call_unary(std::string_view name, const Object& value) const {
    if (name == "boolean") return truth(value);
    if (name == "not") return !truth(value);
    if (name == "floor") return std::floor(number(value));
    if (name == "ceiling") return std::ceil(number(value));
    if (name == "round") return rounded(number(value));
    if (name == "count") return static_cast<double>(nodes(value).size());
    if (name == "id") return elements_with_ids(value);
    if (name != "sum") return call_accessor(name, value);
    double sum = 0;
    for (const XmlNode* node : nodes(value)) sum += number(text(node));
    return sum;
  }

  static std::optional<Object> call_search(std::string_view name, const std::string& whole, const std::string& part) {
    if (name == "starts-with") return whole.starts_with(part);
    const size_t at = find_text(whole, part);
    const bool found = at != std::string::npos;
    if (name == "contains") return found;
    if (name == "substring-before") return whole.substr(0, found ? at : 0);
    if (name == "substring-after") return whole.substr(found ? at + part.size() : whole.size());
    return std::nullopt;
  }

  static double rounded(double n) { return std::copysign(std::floor(n + 0.5), n); }

  static std::string substring(std::string_view whole, double first, double end) {
    std::string out;
    for (double position = 0; const char c : whole) {
      if (!is_utf8_continuation(c)) ++position;
      if (position >= first && position < end) out += c;
    }
    return out;
  }

  static std::string normalize_space(std::string_view whole) {
    std::string out;
    for (const char c : whole) {
      if (kXmlBlanks.find(c) == std::string_view::npos) out += c;
      else if (!out.empty() && out.back() != ' ') out += ' ';
    }
    if (out.ends_with(' ')) out.pop_back();
    return out;
  }

  std::string translate(std::string_view whole, std::string_view from, std::string_view to) const {
    const std::vector<uint32_t> replacements = characters_of(context_, to);
    absl::flat_hash_map<uint32_t, size_t> places;
    for (size_t place = 0; const uint32_t c : characters_of(context_, from)) {
      context_.tick();
      places.try_emplace(c, place++);
    }
    std::string out;
    for (const uint32_t c : characters_of(context_, whole)) {
      context_.tick();
      const auto place = places.find(c);
      if (place == places.end()) append_utf8(c, &out);
      else if (place->second < replacements.size()) append_utf8(replacements[place->second], &out);
    }
    return out;
  }

  bool has_language(const XmlNode* node, const std::string& wanted) {
    for (; node != nullptr; node = node->parent) {
      const NodeSet given = take_step({node}, {.kind = Kind::kStep, .text = "xml:lang", .axis = XPathAxis::kAttribute});
      if (!given.empty()) return (to_lower(text(given.front())) + "-").starts_with(wanted + "-");
    }
    return false;
  }

  // Without a DOCTYPE, only the attribute xml:id declares an id.
  NodeSet elements_with_ids(const Object& value) const {
    std::string ids = text(value);
    if (const auto* set = std::get_if<NodeSet>(&value))
      for (const XmlNode* node : *set) append(context_, " " + text(node), &ids);
    ids = " " + normalize_space(ids) + " ";
    NodeSet out;
    for (const XmlNode& node : all_) {
      context_.tick();
      if (node.kind == XmlNode::Kind::kAttribute && copy(node.qualified_name()) == "xml:id" &&
          find_text(ids, " " + text(&node) + " ") != std::string::npos)
        out.push_back(node.parent);
    }
    return out;
  }

  QueryContext& context_;
  const std::deque<XmlNode>& all_;
  const std::string_view xpath_;
};

}  // namespace

std::vector<const XmlNode*> select_xpath(QueryContext& context, const XmlDocument& document, std::string_view xpath) {
  return XPathEvaluator(context, document, xpath).run();
}

}  // namespace graft::cypher::apoc
