// GEXF has no labels or types: its `label` is a caption, and becomes a property like the other XML attributes.

#include <absl/strings/ascii.h>

#include <algorithm>
#include <map>

#include "tables/bad_input.h"
#include "tables/column_type.h"
#include "tools/formats/xml_graph_source.h"

namespace graft::tools {

using graph::EntityKind;
using graph::Value;
using graph::ValueType;

namespace {

struct GexfValue {
  ColumnType type;  // if it is not declared, all values of the property decide
  std::string text;
};

struct GexfAttribute {
  std::string title;
  ColumnType type;
  std::optional<std::string> fallback;
};

struct GexfEntity {
  GraphRecord record;
  std::map<std::string, GexfValue> declared, built_in;
  size_t bytes = 0;
};

// Types that Graft lacks, such as bigdecimal and anyURI, are kept as strings.
ColumnType gexf_type(const std::string& name) {
  const bool list = name.starts_with("list");
  ColumnType type = parse_column_type(name.substr(list ? 4 : 0)).value_or(ColumnType{ValueType::kString});
  if (list) type.form = ColumnType::Form::kList;
  return type;
}

void add_gexf_property(const std::string& key, GexfValue value, bool is_id, GraphRecord* record) {
  if (!value.type.declared()) return record->texts.push_back({key, std::move(value.text), is_id});
  // Version 1.3 writes a list as [a, b], and earlier versions write a|b.
  if (value.type.form == ColumnType::Form::kList && value.text.starts_with('['))
    value.type.form = ColumnType::Form::kBracketed;
  Result<Value> parsed = parse_field(value.text, value.type, '|');
  // NetworkX declares the type of the first value, so fractions may follow under "long".
  if (!parsed.ok() && value.type == ColumnType{ValueType::kInteger} && value.text.find('.') != std::string::npos)
    parsed = parse_field(value.text, {ValueType::kFloat}, '|');
  if (parsed.ok()) record->properties.emplace_back(key, *std::move(parsed));
  else record->problem = fmt::format("'{}': {}", key, parsed.error().message);
}

class GexfHandler final : public XmlHandler {
 public:
  static constexpr bool kOmitsData = true;

  GexfHandler(const std::string& path, const GraphSource::Visit& visit, std::set<std::string>* warnings)
      : path_(path), visit_(visit), warnings_(warnings) {}

  Status begin(const XmlElement& element) override {
    const std::string_view name = element.name;
    line_ = element.line;
    if (name == "attributes") {
      declaring_ = element.attribute("class").value_or("node");
    } else if (name == "attribute") {
      const std::string id = element.attribute("id").value_or("");
      attribute_ = &attributes_[declaring_][id];
      *attribute_ = {element.attribute("title").value_or(id), gexf_type(element.attribute("type").value_or(""))};
      return charge(&attribute_bytes_, id.size() + attribute_->title.size());
    } else if (name == "default") {
      default_.emplace();
    } else if (name == "node" || name == "edge") {
      begin_entity(element);
    } else if (name == "attvalue" && !open_.empty()) {
      return add_value(element);
    } else if (name == "spell" || name == "slice" || name == "parent") {
      warnings_->insert(fmt::format("its <{}> elements are left out", name));
    } else if (!open_.empty()) {
      add_appearance(element);
    }
    return {};
  }

  Status text(std::string_view part) override {
    if (!default_) return {};
    *default_ += part;
    return charge(&attribute_bytes_, part.size());
  }

  Status end(std::string_view name) override {
    if (default_ && attribute_ != nullptr) attribute_->fallback = std::string(absl::StripAsciiWhitespace(*default_));
    default_.reset();
    if (name != "node" && name != "edge") return {};
    GexfEntity entity = std::move(open_.back());
    open_.pop_back();
    for (const auto& [id, attribute] : attributes_[std::string(name)])
      if (attribute.fallback)
        entity.declared.try_emplace(attribute.title, GexfValue{attribute.type, *attribute.fallback});
    for (const auto& [key, value] : entity.declared) add_gexf_property(key, value, false, &entity.record);
    for (const auto& [key, value] : entity.built_in) {
      const auto rival = entity.declared.find(key);
      if (rival == entity.declared.end() || rival->second.text != value.text)
        add_gexf_property(rival == entity.declared.end() ? key : '_' + key, value, key == "id" || key == "pid",
                          &entity.record);
    }
    return visit_(entity.record);
  }

 private:
  Status charge(size_t* total, size_t bytes) const {
    *total += sizeof(GexfAttribute) + bytes;
    if (*total <= kLongestXmlPartBytes) return {};
    return bad_input("{}:{}: a node, an edge or the attributes take more than {} MiB", path_, line_,
                     kLongestXmlPartBytes >> 20);
  }

  void keep(const XmlElement& element, const char* attribute, std::string_view key, ValueType type) {
    if (auto text = element.attribute(attribute)) open_.back().built_in[std::string(key)] = {{type}, std::move(*text)};
  }

  void begin_entity(const XmlElement& element) {
    const bool node = element.name == "node";
    const auto value_of = [&](const char* key) {
      const std::optional<std::string> text = element.attribute(key);
      return text ? Value::string(*text) : Value();
    };
    const Value parent = node && !open_.empty() ? open_.back().record.id : Value();
    open_.push_back({{node ? EntityKind::kNode : EntityKind::kRelationship, element.line, value_of("id"),
                      value_of("source"), value_of("target")}});
    if (!parent.is_null()) open_.back().built_in["pid"].text = parent.as_string();
    for (const char* key : {"id", "pid", "start", "end", "startopen", "endopen", "timestamp"})
      keep(element, key, key, ValueType::kNull);
    for (const char* key : {"label", "kind", "type", "timestamps", "intervals"})
      keep(element, key, key, ValueType::kString);
    keep(element, "weight", "weight", ValueType::kFloat);
  }

  Status add_value(const XmlElement& element) {
    GexfEntity& entity = open_.back();
    const std::string id = element.attribute("for").value_or(element.attribute("id").value_or(""));
    const std::string text = element.attribute("value").value_or("");
    const auto& known = attributes_[entity.record.entity == EntityKind::kNode ? "node" : "edge"];
    const GexfAttribute attribute = known.contains(id) ? known.at(id) : GexfAttribute{id};
    const bool is_new = entity.declared.insert_or_assign(attribute.title, GexfValue{attribute.type, text}).second;
    if (!is_new || element.attribute("start") || element.attribute("end") || element.attribute("timestamp"))
      warnings_->insert("an attribute that changes over time keeps only its last value, without its time");
    return charge(&entity.bytes, attribute.title.size() + text.size());
  }

  // The elements of the viz module.
  void add_appearance(const XmlElement& element) {
    const std::string_view name = element.name;
    if (name == "position")
      for (const char* axis : {"x", "y", "z"}) keep(element, axis, axis, ValueType::kFloat);
    if (name == "size" || name == "thickness") keep(element, "value", name, ValueType::kFloat);
    if (name == "shape") keep(element, "value", name, ValueType::kString);
    if (name != "color") return;
    std::string hex = "#";
    for (const char* channel : {"r", "g", "b"})
      hex += fmt::format("{:02x}", canonical_integer(element.attribute(channel).value_or("")).value_or(0));
    open_.back().built_in["color"] = {{ValueType::kString}, element.attribute("hex").value_or(hex)};
  }

  const std::string& path_;
  const GraphSource::Visit& visit_;
  std::set<std::string>* const warnings_;
  uint64_t line_ = 0;

  std::map<std::string, std::map<std::string, GexfAttribute>> attributes_;  // by class and id
  size_t attribute_bytes_ = 0;
  std::string declaring_;               // the class of the last <attributes>
  GexfAttribute* attribute_ = nullptr;  // the last that was declared
  std::optional<std::string> default_;  // the text of the open <default>
  std::vector<GexfEntity> open_;        // a node may contain nodes
};

// Gephi leaves out a weight of 1, which is GEXF's default. The importer's first reading finds out whether the graph has
// weights.
class GexfSource final : public XmlGraphSource<GexfHandler> {
 public:
  using XmlGraphSource::XmlGraphSource;

  Status read(const Visit& visit) override {
    return XmlGraphSource::read([&](GraphRecord& record) {
      if (record.entity == EntityKind::kNode) return visit(record);
      const auto weight = std::ranges::find(record.properties, "weight", &graph::Map::value_type::first);
      if (weight != record.properties.end()) weighted_ = weighted_ || weight->second.is_number();
      else if (weighted_ && std::ranges::count(record.texts, "weight", &GraphRecord::Text::key) == 0)
        record.properties.emplace_back("weight", Value::floating(1));
      return visit(record);
    });
  }

 private:
  bool weighted_ = false;
};

}  // namespace

std::unique_ptr<GraphSource> gexf_source(env::FileSystem& files, const std::string& path, const std::string& encoding) {
  return std::make_unique<GexfSource>(files, path, encoding);
}

}  // namespace graft::tools
