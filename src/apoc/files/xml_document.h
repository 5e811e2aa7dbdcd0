#pragma once

// An XML document, read by libxml2. A DOCTYPE is refused, so no entity is expanded and no other file is opened.

#include <libxml/tree.h>

#include "apoc/functions/helpers.h"

namespace graft::cypher::apoc {

// Throws kArgument, and keeps to the statement's limits. libxml2 refuses elements that are nested more than 256 deep.
class XmlDocument {
 public:
  XmlDocument(QueryContext& context, std::string_view text);
  const xmlDoc& tree() const { return *tree_; }
  std::vector<const xmlNode*> select(const std::string& xpath) const;  // in the order of the document

 private:
  QueryContext& context_;
  std::shared_ptr<xmlDoc> tree_;
};

inline std::string xml_string(const xmlChar* text) {
  return text == nullptr ? "" : reinterpret_cast<const char*>(text);
}
inline bool is_xml_text(const xmlNode* node) {
  return node->type == XML_TEXT_NODE || node->type == XML_CDATA_SECTION_NODE;
}
// Concatenates the text of `first` and its following siblings, skipping elements.
std::string xml_text(const xmlNode* first);
// qualified: the names have their prefixes, and declarations of namespaces count as attributes.
Map xml_attributes(const xmlNode* element, bool qualified);

}  // namespace graft::cypher::apoc
