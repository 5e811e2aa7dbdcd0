#include "apoc/files/xml_document.h"

#include <absl/cleanup/cleanup.h>
#include <expat.h>
#include <fmt/format.h>

#include <cstdlib>
#include <exception>

namespace graft::cypher::apoc {

// Builds the nodes from Expat's events. Namespaces are resolved here, because Expat would copy the URI into each name.
class XmlDocument::Parser {
 public:
  Parser(QueryContext& context, XmlDocument& document) : context_(context), document_(document) {
    document.nodes_.assign(1, {});
    open_ = &document.nodes_.front();
    declare("xml", "http://www.w3.org/XML/1998/namespace");
  }

  // Returns false if Expat does not know the declared encoding. An `encoding` overrides the declared one.
  bool parse(std::string_view text, const char* encoding) {
    running_ = this;
    const XML_Memory_Handling_Suite memory{[](size_t bytes) { return reallocate(nullptr, bytes); }, reallocate,
                                           std::free};
    expat_ = XML_ParserCreate_MM(encoding, &memory, nullptr);
    const absl::Cleanup end = [this] {
      XML_ParserFree(expat_);
      running_ = nullptr;
    };
    if (expat_ == nullptr) std::rethrow_exception(failure_ ? failure_ : std::make_exception_ptr(std::bad_alloc()));
    XML_SetXmlDeclHandler(expat_, handle<&Parser::on_declaration>);
    XML_SetStartDoctypeDeclHandler(expat_, handle<&Parser::on_doctype>);
    XML_SetElementHandler(expat_, handle<&Parser::on_start>, handle<&Parser::on_end>);
    XML_SetCharacterDataHandler(expat_, handle<&Parser::on_text>);
    XML_SetCdataSectionHandler(expat_, handle<&Parser::on_cdata_boundary>, handle<&Parser::on_cdata_boundary>);
    XML_SetCommentHandler(expat_, handle<&Parser::on_comment>);
    XML_SetProcessingInstructionHandler(expat_, handle<&Parser::on_instruction>);
    do {
      context_.check();
      const std::string_view piece = text.substr(0, kChunkBytes);
      text.remove_prefix(piece.size());
      const XML_Status status = XML_Parse(expat_, piece.data(), static_cast<int>(piece.size()), text.empty() ? 1 : 0);
      if (failure_) std::rethrow_exception(failure_);
      if (XML_GetErrorCode(expat_) == XML_ERROR_UNKNOWN_ENCODING && encoding == nullptr) return false;
      if (status != XML_STATUS_OK) refuse(XML_ErrorString(XML_GetErrorCode(expat_)));
    } while (!text.empty());
    open_->end = document_.nodes_.size();
    return true;
  }

 private:
  using Kind = XmlNode::Kind;
  static constexpr size_t kChunkBytes = size_t{1} << 20, kMaxDepth = 256, kMaxAttributes = 10'000;

  // An exception must not pass through Expat's C code, so parse() throws it afterwards.
  template <class Work>
  bool attempt(const Work& work) noexcept {
    try {
      if (!failure_) work();
    } catch (...) {
      failure_ = std::current_exception();
    }
    return !failure_;
  }

  template <auto kMethod, class... Event>
  static void handle(void*, Event... event) {
    if (!running_->attempt([&] { (running_->*kMethod)(event...); })) XML_StopParser(running_->expat_, XML_FALSE);
  }

  // Expat reports a tag only when it has read all of it, so its allocations are the place to check the limits.
  static void* reallocate(void* memory, size_t bytes) {
    const bool allowed = running_->attempt([&] {
      running_->context_.tick();
      running_->context_.room_for(bytes);
    });
    return allowed ? std::realloc(memory, bytes) : nullptr;
  }

  [[noreturn]] void refuse(std::string_view problem) const {
    throw_error(ErrorCode::kArgument,
                fmt::format("The XML is not well-formed in line {}: {}", XML_GetCurrentLineNumber(expat_), problem));
  }

  XmlNode& add(Kind kind, std::string_view name, std::string_view text) {
    context_.tick();
    context_.room_for(name.size() + text.size());
    const size_t at = document_.nodes_.size();
    XmlNode& node = document_.nodes_.emplace_back(XmlNode{kind, at, at + 1, std::string(name), std::string(text)});
    node.parent = open_;
    if (node.is_attached()) return node;
    node.previous = std::exchange(last_child_, &node);
    (node.previous == nullptr ? open_->first_child : node.previous->next) = &node;
    return node;
  }

  void declare(std::string_view prefix, std::string_view uri) {
    const XmlNode& declaration = add(Kind::kNamespace, prefix, uri);
    scopes_[declaration.name].push_back(&declaration);
  }

  // A prefix that is not declared remains a part of the name.
  void resolve(XmlNode& node) const {
    const size_t colon = node.name.find(':');
    const bool prefixed = colon != std::string::npos && colon != 0;
    if (!prefixed && node.kind == Kind::kAttribute) return;
    const auto scope = scopes_.find(node.name.substr(0, prefixed ? colon : 0));
    if (scope == scopes_.end() || scope->second.empty() || scope->second.back()->text.empty()) return;
    node.space = scope->second.back();
    if (prefixed) node.name.erase(0, colon + 1);
  }

  void on_start(const char* name, const char** attributes) {
    if (depth_++ > kMaxDepth) refuse("elements are nested more than 256 deep");
    const auto count = static_cast<size_t>(XML_GetSpecifiedAttributeCount(expat_));
    if (count / 2 > kMaxAttributes)
      throw_error(ErrorCode::kArgument, "An XML element may have at most 10000 attributes");
    open_ = &add(Kind::kElement, name, "");
    last_child_ = nullptr;
    const auto declares = [](std::string_view key) { return key == "xmlns" || key.starts_with("xmlns:"); };
    for (size_t i = 0; i < count; i += 2) {
      const std::string_view key = attributes[i];
      if (declares(key)) declare(key == "xmlns" ? "" : key.substr(key.find(':') + 1), attributes[i + 1]);
    }
    resolve(*open_);
    for (size_t i = 0; i < count; i += 2)
      if (!declares(attributes[i])) resolve(add(Kind::kAttribute, attributes[i], attributes[i + 1]));
  }

  void on_end(const char*) {
    const std::deque<XmlNode>& nodes = document_.nodes_;
    open_->end = nodes.size();
    for (size_t at = open_->begin + 1; at < open_->end && nodes[at].kind == Kind::kNamespace; ++at)
      scopes_[nodes[at].name].pop_back();
    last_child_ = std::exchange(open_, open_->parent);
    --depth_;
  }

  void on_text(const char* text, int size) {
    const Kind kind = in_cdata_ ? Kind::kCdata : Kind::kText;
    if (last_child_ == nullptr || last_child_->kind != kind) add(kind, "", "");
    append(context_, {text, static_cast<size_t>(size)}, &last_child_->text);
  }

  void on_declaration(const char* version, const char* encoding, int) {
    if (version != nullptr) document_.version_ = version;
    if (encoding != nullptr) document_.encoding_ = encoding;
  }
  void on_doctype(const char*, const char*, const char*, int) {
    throw_error(ErrorCode::kArgument, "XML documents with a DOCTYPE are not allowed.");
  }
  void on_cdata_boundary() { in_cdata_ = !in_cdata_; }
  void on_comment(const char* text) { add(Kind::kComment, "", text); }
  void on_instruction(const char* target, const char* text) { add(Kind::kInstruction, target, text); }

  static inline thread_local Parser* running_ = nullptr;  // Expat passes no user data to its allocator

  QueryContext& context_;
  XmlDocument& document_;
  XML_Parser expat_ = nullptr;
  std::exception_ptr failure_;
  XmlNode *open_ = nullptr, *last_child_ = nullptr;
  absl::flat_hash_map<std::string, std::vector<const XmlNode*>> scopes_;  // declarations by prefix, innermost last
  size_t depth_ = 0;
  bool in_cdata_ = false;
};

XmlDocument::XmlDocument(QueryContext& context, std::string_view text) {
  context.refuse_briefly();
  if (Parser(context, *this).parse(text, nullptr)) return;
  const Value converted = from_charset(context, text, encoding_);
  Parser(context, *this).parse(converted.as_string(), "UTF-8");
}

Map XmlDocument::attributes(const XmlNode& element, bool qualified) const {
  Map all;
  for (size_t at = element.begin + 1; at < element.end && nodes_[at].is_attached(); ++at) {
    const XmlNode& a = nodes_[at];
    WorkMeter::room_for(a.name.size() + a.text.size());
    if (a.kind == XmlNode::Kind::kAttribute)
      all.emplace_back(qualified ? a.qualified_name() : a.name, Value::string(a.text));
    else if (qualified) all.emplace_back(a.name.empty() ? "xmlns" : "xmlns:" + a.name, Value::string(a.text));
  }
  return all;
}

std::string xml_text(const XmlNode& element) {
  std::string text;
  for (const XmlNode* child = element.first_child; child != nullptr; child = child->next)
    if (child->is_text()) text += child->text;
  return text;
}

}  // namespace graft::cypher::apoc
