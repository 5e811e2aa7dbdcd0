// apoc.xml.parse and apoc.load.xml give XML as nested maps. apoc.import.xml stores it as a graph.
#include "apoc/files/contents.h"
#include "apoc/files/xpath.h"
#include "cypher/functions/unicode.h"
#include "cypher/regex/regex_search.h"

namespace graft::cypher::apoc {
namespace {

std::string in_one_line(std::string_view text) {
  std::string line;
  for (const std::string_view part : split_text(text, "\n")) line.append(trim(part, TrimSide::kBoth)).append(" ");
  return std::string(trim(line, TrimSide::kBoth));
}

// Several pieces of text between elements follow these elements in the list of children, as in APOC.
Value xml_map(QueryContext& context, const XmlDocument& document, const XmlNode& node, bool simple) {
  MapBuilder map(context);
  context.room_for(node.name.size());
  map.set("_type", Value::string(node.name));
  for (const auto& [name, value] : document.attributes(node, true)) map.set(name, value);
  List children, texts;
  const auto add_text = [&](const XmlNode& holder) {
    context.room_for(holder.text.size());
    if (const std::string text = in_one_line(holder.text); !text.empty()) push(context, Value::string(text), &texts);
  };
  add_text(node);
  for (const XmlNode* child = node.first_child; child != nullptr; child = child->next) {
    context.tick();
    if (child->kind == XmlNode::Kind::kElement) push(context, xml_map(context, document, *child, simple), &children);
    if (child->is_text()) add_text(*child);
  }
  if (texts.size() > 1 && !children.empty()) children.insert(children.end(), texts.begin(), texts.end());
  else if (!texts.empty()) map.set("_text", texts.size() == 1 ? texts[0] : Value::list(texts));
  if (!children.empty()) map.set(simple ? "_" + node.name : "_children", make_list(children));
  return map.build();
}

List selected_xml(QueryContext& context, Arguments args, bool loads) {
  const ApocConfig config(value_at(args, 2));
  try {
    const XmlDocument document(
        context, loads ? read_source(context, "apoc.load.xml", args[0], config) : std::string(args[0].as_string()));
    const std::string path(string_at(args, 1, ""));
    List maps;
    for (const XmlNode* node : select_xpath(context, document, path.empty() ? "/" : path)) {
      if (node->kind == XmlNode::Kind::kDocument) node = select_xpath(context, document, "*").at(0);
      if (node->kind == XmlNode::Kind::kElement || node->kind == XmlNode::Kind::kAttribute)
        push(context, xml_map(context, document, *node, boolean_at(args, 3, false)), &maps);
    }
    return maps;
  } catch (const QueryError& error) {
    if (!is_ignored(error, config)) throw;
    return {Value::map({})};
  }
}

Value xml_parse(QueryContext& context, Arguments args) {
  allow_only_options(value_at(args, 2), {"failOnError"});
  return args[0].is_null() ? Value() : value_at(selected_xml(context, args, false), 0);
}

Rows load_xml(const ProcedureCall& call) {
  return row_for_each(call.query, make_list(selected_xml(call.query, call.arguments, true)));
}

// Stores a node for each element, word and delimiter, linked as a tree and in the order of the text.
class XmlImport {
 public:
  explicit XmlImport(const ProcedureCall& call) : call_(call), config_(call.arguments[1]) {}

  Value run() {
    const Value& source = call_.arguments[0];
    std::string text = read_source(call_.query, "apoc.import.xml", source, config_);
    if (config_.flag("filterLeadingWhitespace", false))
      text = replace_matches(call_.query, from_charset(call_.query, text, "UTF-8").as_string(), R"(\n[ \t]*)", "");
    const XmlDocument document(call_.query, text);
    Parent root{node("XmlDocument",
                     {{"_xmlVersion", document.version().empty() ? Value() : Value::string(document.version())},
                      {"_xmlEncoding", Value::string(document.encoding().empty() ? "UTF-8" : document.encoding())},
                      {"url", source.type() == ValueType::kString ? source : Value()}})};
    last_ = last_word_ = root.node;
    add_children(document, document.nodes().front(), &root);
    return Value::node(root.node);
  }

 private:
  struct Parent {
    graph::NodeId node, last_child = graph::kNoId;
  };

  graph::NodeId node(std::string_view label, const Map& properties) const {
    MapBuilder unique(call_.query);  // attributes of different namespaces can have the same name
    for (const auto& [key, value] : properties) unique.set(key, value);
    return create_node(call_, Value::list({Value::string(label)}), unique.build());
  }

  graph::NodeId attach(graph::NodeId child, Parent* parent) {
    create_relationship(call_, last_, "NEXT", child);
    create_relationship(call_, child, "IS_CHILD_OF", parent->node);
    if (parent->last_child == graph::kNoId) create_relationship(call_, child, "FIRST_CHILD_OF", parent->node);
    else create_relationship(call_, parent->last_child, "NEXT_SIBLING", child);
    return last_ = parent->last_child = child;
  }

  void add_children(const XmlDocument& document, const XmlNode& element, Parent* parent) {
    for (const XmlNode* child = element.first_child; child != nullptr; child = child->next) {
      const Value name = Value::string(child->name);
      if (child->is_text()) add_text(child->text, parent);
      if (child->kind == XmlNode::Kind::kInstruction)
        attach(node("XmlProcessingInstruction", {{"_piTarget", name}, {"_piData", Value::string(child->text)}}),
               parent);
      if (child->kind != XmlNode::Kind::kElement) continue;
      Map properties = document.attributes(*child, false);
      properties.emplace_back("_name", name);
      Parent tag{attach(node("XmlTag", properties), parent)};
      add_children(document, *child, &tag);
      add_word(ApocConfig(config_.value("charactersForTag")).text(name.as_string()), &tag);
      if (tag.last_child != graph::kNoId) create_relationship(call_, tag.last_child, "LAST_CHILD_OF", tag.node);
    }
  }

  void add_text(std::string_view text, Parent* parent) {
    const RegexMatches delimiters = find_matches(call_.query, text, config_.text("delimiter", R"(\s)"));
    size_t at = 0;
    for (size_t i = 0; i < delimiters.size(); ++i) {
      for (const size_t end : {delimiters.begin(i), delimiters.end(i)}) {
        add_word(text.substr(at, end - at), parent);
        at = end;
      }
    }
    add_word(text.substr(at), parent);
  }

  void add_word(std::string_view word, Parent* parent) {
    if (word.empty()) return;
    const size_t start = std::exchange(characters_, characters_ + characters_of(call_.query, word).size());
    attach(node(config_.text("label", "XmlCharacters"), {{"text", Value::string(word)},
                                                         {"startIndex", count_value(start)},
                                                         {"endIndex", count_value(characters_ - 1)}}),
           parent);
    const bool configured = !(config_.text("delimiter") + config_.text("label") + config_.text("relType")).empty();
    if (configured || config_.flag("connectCharacters", false))
      create_relationship(call_, std::exchange(last_word_, last_), config_.text("relType", "NE"), last_);
  }

  const ProcedureCall& call_;
  const ApocConfig config_;
  graph::NodeId last_ = graph::kNoId, last_word_ = graph::kNoId;
  size_t characters_ = 0;
};

}  // namespace

void add_xml_function(FunctionTable& table) {
  add_functions(table, "String",
                {{"xml.parse(data :: STRING, path = / :: STRING, config = {} :: MAP, simple = false :: BOOLEAN) :: MAP",
                  xml_parse, "The first element that an XPath selects in a text, as nested maps.", kSeesNull}});
}

void add_xml_procedures(ProcedureRegistry& registry) {
  add_procedures(registry, {{"load.xml(urlOrBinary :: ANY, path = '/' :: STRING, config = {} :: MAP, simple = false :: "
                             "BOOLEAN) :: (value :: MAP)",
                             load_xml, "The elements that an XPath selects in a file, as nested maps.", kTakesLong},
                            {"import.xml(urlOrBinary :: ANY, config = {} :: MAP) :: (node :: NODE)",
                             [](const ProcedureCall& call) { return make_rows({{XmlImport(call).run()}}); },
                             "Stores the elements and words of an XML file as nodes.", kWrites | kTakesLong}});
}

}  // namespace graft::cypher::apoc
