#pragma once

// An XML document, read by Expat. A DOCTYPE is refused, so no entity is expanded and no other file is opened.

#include <deque>

#include "apoc/functions/helpers.h"

namespace graft::cypher::apoc {

struct XmlNode {
  enum class Kind : uint8_t { kDocument, kElement, kNamespace, kAttribute, kText, kCdata, kComment, kInstruction };

  bool is_text() const { return kind == Kind::kText || kind == Kind::kCdata; }
  // Attributes and declarations of namespaces have a parent, but are not its children.
  bool is_attached() const { return kind == Kind::kAttribute || kind == Kind::kNamespace; }
  std::string qualified_name() const {
    return space == nullptr || space->name.empty() ? name : space->name + ":" + name;
  }

  Kind kind = Kind::kDocument;
  size_t begin = 0, end = 0;       // positions in XmlDocument::nodes(): this node, and the first node after its subtree
  std::string name{};              // the local name, the prefix of a namespace, or the target of an instruction
  std::string text{};              // empty for an element; the URI of a namespace
  const XmlNode* space = nullptr;  // the declaration of this node's namespace
  XmlNode *parent = nullptr, *first_child = nullptr, *previous = nullptr, *next = nullptr;
};

// Throws kArgument, and keeps to the statement's limits.
class XmlDocument {
 public:
  XmlDocument(QueryContext& context, std::string_view text);
  XmlDocument(const XmlDocument&) = delete;

  // All nodes in document order, beginning with the document itself. Attached nodes directly follow their element.
  const std::deque<XmlNode>& nodes() const { return nodes_; }
  // With `qualified`, the names have their prefixes, and declarations of namespaces count as attributes.
  Map attributes(const XmlNode& element, bool qualified) const;

  // These two are empty unless the XML declaration states them.
  const std::string& version() const { return version_; }
  const std::string& encoding() const { return encoding_; }

 private:
  class Parser;

  std::deque<XmlNode> nodes_;
  std::string version_, encoding_;
};

// Concatenates the text directly inside an element.
std::string xml_text(const XmlNode& element);

}  // namespace graft::cypher::apoc
