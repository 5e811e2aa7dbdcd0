#pragma once

// Evaluates XPath 1.0 within the statement's limits. libxml2 cannot do so: its string functions, unions, comparisons
// and steps take quadratic time, and cannot be interrupted.

#include "apoc/files/xml_document.h"

namespace graft::cypher::apoc {

// Returns the selected nodes in document order. Throws kArgument for a wrong XPath, or one that gives no node set.
std::vector<const XmlNode*> select_xpath(QueryContext& context, const XmlDocument& document, std::string_view xpath);

}  // namespace graft::cypher::apoc
