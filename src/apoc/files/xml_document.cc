#include "apoc/files/xml_document.h"

#include <absl/cleanup/cleanup.h>
#include <fmt/format.h>
#include <libxml/parser.h>
#include <libxml/xpath.h>

#include <atomic>
#include <climits>

#include "base/utf8.h"
#include "cypher/functions/unicode.h"

namespace graft::cypher::apoc {
namespace {

void ignore_xml_message(void*, const char*, ...) {}

// libxml2 would print some errors. The setting belongs to the thread.
void prepare_libxml() {
  [[maybe_unused]] static const bool initialised = (xmlInitParser(), true);
  xmlSetGenericErrorFunc(nullptr, ignore_xml_message);
}

// libxml2 compares each attribute of an element with all others, and cannot be interrupted meanwhile.
void refuse_crowded_elements(std::string_view text) {
  constexpr size_t kMaxAttributes = 10'000;
  size_t signs = 0, quotes = 0;
  for (const char c : text) {
    if (c == '<') signs = quotes = 0;
    if (c == '"' || c == '\'') ++quotes;
    if (c == '=' && std::min(++signs, quotes / 2) > kMaxAttributes)
      throw_error(ErrorCode::kArgument, "An XML element may have at most 10000 attributes");
  }
}

}  // namespace

XmlDocument::XmlDocument(QueryContext& context, std::string_view text) : context_(context) {
  context.refuse_briefly();
  prepare_libxml();
  refuse_crowded_elements(text);
  xmlParserCtxt* parser = xmlCreatePushParserCtxt(nullptr, nullptr, nullptr, 0, nullptr);
  if (parser == nullptr) throw std::bad_alloc();
  const absl::Cleanup free = [parser] {
    xmlFreeDoc(parser->myDoc);
    xmlFreeParserCtxt(parser);
  };
  xmlCtxtUseOptions(parser, XML_PARSE_NONET | XML_PARSE_NOERROR | XML_PARSE_NOWARNING);
  parser->sax->internalSubset = [](void* self, auto...) { xmlStopParser(static_cast<xmlParserCtxt*>(self)); };
  do {
    context.check();
    const std::string_view piece = text.substr(0, size_t{64} << 10);
    text.remove_prefix(piece.size());
    if (xmlParseChunk(parser, piece.data(), static_cast<int>(piece.size()), text.empty() ? 1 : 0) == 0) continue;
    const xmlError* error = xmlCtxtGetLastError(parser);
    if (error == nullptr || error->message == nullptr)
      throw_error(ErrorCode::kArgument, "XML documents with a DOCTYPE are not allowed.");
    throw_error(ErrorCode::kArgument, fmt::format("The XML is not well-formed in line {}: {}", error->line,
                                                  trim(error->message, TrimSide::kBoth)));
  } while (!text.empty());
  tree_.reset(std::exchange(parser->myDoc, nullptr), xmlFreeDoc);
  if (xmlDocGetRootElement(tree_.get()) == nullptr) throw_error(ErrorCode::kArgument, "The XML has no element");
  xmlXPathOrderDocElems(tree_.get());  // lets XPath compare positions in constant time
}

std::vector<const xmlNode*> XmlDocument::select(const std::string& xpath) const {
  const std::shared_ptr<xmlXPathContext> search(xmlXPathNewContext(tree_.get()), xmlXPathFreeContext);
  if (search == nullptr) throw std::bad_alloc();
  search->node = reinterpret_cast<xmlNode*>(tree_.get());
  search->opLimit = ULONG_MAX;  // lowering this limit ends the search
  std::shared_ptr<xmlXPathObject> found;
  context_.run_stoppable(
      [&] {
        found.reset(xmlXPathEval(reinterpret_cast<const xmlChar*>(xpath.c_str()), search.get()), xmlXPathFreeObject);
      },
      [&] { std::atomic_ref(search->opLimit).store(1); });
  if (found == nullptr || found->type != XPATH_NODESET)
    throw_error(ErrorCode::kArgument, "'" + abbreviated(xpath, 200) + "' is not an XPath that selects nodes");
  std::vector<const xmlNode*> nodes;
  for (int i = 0; i < xmlXPathNodeSetGetLength(found->nodesetval); ++i) {
    const xmlNode* node = found->nodesetval->nodeTab[i];
    if (node->type == XML_DOCUMENT_NODE) node = xmlDocGetRootElement(tree_.get());
    if (node->type == XML_ELEMENT_NODE || node->type == XML_ATTRIBUTE_NODE) nodes.push_back(node);
  }
  return nodes;
}

std::string xml_text(const xmlNode* first) {
  std::string text;
  for (const xmlNode* node = first; node != nullptr; node = node->next)
    if (is_xml_text(node)) text += xml_string(node->content);
  return text;
}

Map xml_attributes(const xmlNode* element, bool qualified) {
  Map attributes;
  if (element->type != XML_ELEMENT_NODE) return attributes;
  for (const xmlNs* space = element->nsDef; qualified && space != nullptr; space = space->next)
    attributes.emplace_back((space->prefix == nullptr ? "xmlns" : "xmlns:") + xml_string(space->prefix),
                            Value::string(xml_string(space->href)));
  for (const xmlAttr* a = element->properties; a != nullptr; a = a->next) {
    const std::string prefix = qualified && a->ns != nullptr ? xml_string(a->ns->prefix) + ":" : "";
    attributes.emplace_back(prefix + xml_string(a->name), Value::string(xml_text(a->children)));
  }
  return attributes;
}

}  // namespace graft::cypher::apoc
