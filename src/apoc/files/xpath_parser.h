#pragma once

// The syntax of XPath 1.0, without variables and without namespace prefixes other than xml.

#include <cstdint>
#include <string_view>
#include <vector>

namespace graft::cypher::apoc {

enum class XPathAxis : uint8_t {
  kChild,
  kDescendant,
  kDescendantOrSelf,
  kSelf,
  kParent,
  kAncestor,
  kAncestorOrSelf,
  kFollowingSibling,
  kPrecedingSibling,
  kFollowing,
  kPreceding,
  kAttribute,
  kNamespace,
};

struct XPathExpression {
  enum class Kind : uint8_t {
    kString,
    kNumber,
    kRoot,
    kContextNode,
    kCall,       // `operands` are the arguments
    kOperators,  // `operators` stand between the `operands`, and apply from left to right
    kFilter,     // a node set, followed by predicates
    kPath,       // a node set, followed by steps
    kStep,       // `operands` are the predicates
  };

  Kind kind = Kind::kContextNode;
  std::string_view text{};  // a string, a function's name, or the name that a step asks for (empty: any name)
  double number = 0;
  XPathAxis axis = XPathAxis::kChild;
  std::string_view node_type{};  // for a step such as text(); empty if the step tests a name
  std::vector<XPathExpression> operands{};
  std::vector<std::string_view> operators{};
};

inline constexpr std::string_view kXmlBlanks = " \t\r\n";

// The result points into `xpath`. Both functions throw kArgument.
XPathExpression parse_xpath(std::string_view xpath);
[[noreturn]] void refuse_xpath(std::string_view xpath, std::string_view problem);

}  // namespace graft::cypher::apoc
