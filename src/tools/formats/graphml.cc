// GraphML has no labels or types. APOC writes them as the attributes `labels` and `label` and again as data, for Gephi
// also as TYPE; TinkerPop as the data labelV and labelE.

#include <absl/strings/ascii.h>
#include <absl/strings/str_split.h>

#include <algorithm>
#include <map>

#include "tables/bad_input.h"
#include "tables/column_type.h"
#include "tools/formats/xml_graph_source.h"

namespace graft::tools {

using graph::EntityKind;
using graph::Value;

namespace {

struct GraphmlKey {
  std::string name;
  ColumnType type;  // not declared: APOC's way without useTypes
  std::optional<std::string> fallback;
};

struct GraphmlEntity {
  GraphRecord record;
  std::optional<std::string> names;  // the attribute
  std::vector<std::pair<const GraphmlKey*, std::string>> data;
  size_t bytes = 0;
  std::string caption;  // yEd's

  bool node() const { return record.entity == EntityKind::kNode; }
  // Removes the first datum of that name, if `is_meant` says so.
  template <class Test>
  std::optional<std::string> take(std::string_view name, Test is_meant) {
    const auto found = std::ranges::find_if(data, [&](const auto& datum) { return datum.first->name == name; });
    if (found == data.end() || !is_meant(found->second)) return std::nullopt;
    std::string text = std::move(found->second);
    data.erase(found);
    return text;
  }
};

// n0, n1 ... and e0, e1 ...: APOC, igraph and yEd make them up.
bool is_made_up_id(std::string_view id, bool node = true) {
  return id.starts_with(node ? 'n' : 'e') && canonical_integer(id.substr(1));
}

class GraphmlHandler final : public XmlHandler {
 public:
  static constexpr bool kOmitsData = false;

  GraphmlHandler(const std::string& path, const GraphSource::Visit& visit, std::set<std::string>* warnings)
      : path_(path), visit_(visit), warnings_(warnings) {}

  Status begin(const XmlElement& element) override {
    const std::string_view name = element.name;
    line_ = element.line;
    if (inner_depth_ > 0) {
      ++inner_depth_;
      has_markup_ = true;
      // A group of yEd has a second caption for its closed state.
      in_caption_ = (name == "NodeLabel" || name == "EdgeLabel") && absl::StripAsciiWhitespace(caption_).empty();
    } else if (name == "key") {
      return declare_key(element);
    } else if (name == "data" || name == "default") {
      inner_depth_ = 1;
      has_markup_ = in_caption_ = false;
      text_.clear();
      caption_.clear();
      data_key_ = element.attribute("key").value_or("");
    } else if (name == "node" || name == "edge") {
      begin_entity(element);
    } else if (name == "graph" || name == "port") {
      owners_.push_back(false);
    } else if (name == "hyperedge" || name == "locator") {
      return bad_input("{}:{}: <{}> cannot be imported: replace it with nodes and edges", path_, line_, name);
    }
    return {};
  }

  Status text(std::string_view part) override {
    if (inner_depth_ == 1) text_ += part;
    if (in_caption_) caption_ += part;
    return check_size(text_.size() + caption_.size());
  }

  Status end(std::string_view name) override {
    in_caption_ = false;
    if (inner_depth_ > 0) return --inner_depth_ > 0 ? Status() : name == "data" ? end_data() : end_default();
    if (name == "key") declared_.clear();
    if (name == "graph" || name == "port" || name == "node" || name == "edge") owners_.pop_back();
    if (name != "node" && name != "edge") return {};
    GraphmlEntity entity = std::move(open_.back());
    open_.pop_back();
    add_caption(&entity);
    add_defaults(&entity);
    take_names(&entity);
    add_properties(&entity);
    const auto is_parent = [](const auto& datum) { return datum.first->name == "pid"; };
    if (entity.node() && !open_.empty() && !open_.back().record.id.is_null() &&
        std::ranges::none_of(entity.data, is_parent))
      entity.record.texts.push_back({"pid", std::string(open_.back().record.id.as_string()), true});
    return visit_(entity.record);
  }

 private:
  Status check_size(size_t bytes) const {
    if (bytes <= kLongestXmlPartBytes) return {};
    return bad_input("{}:{}: a node, an edge or the keys take more than {} MiB", path_, line_,
                     kLongestXmlPartBytes >> 20);
  }

  // APOC gives a key of nodes and one of edges the same id.
  Result<GraphmlKey*> key_of(EntityKind entity, const std::string& id) {
    const auto [key, is_new] = keys_.try_emplace({entity, id}, GraphmlKey{id});
    if (is_new) key_bytes_ += sizeof(GraphmlKey) + id.size();
    GRAFT_TRY(check_size(key_bytes_));
    return &key->second;
  }

  Status declare_key(const XmlElement& element) {
    const std::string id = element.attribute("id").value_or(""), of = element.attribute("for").value_or("all");
    const auto list = element.attribute("attr.list"), type = list ? list : element.attribute("attr.type");
    for (const EntityKind entity : {EntityKind::kNode, EntityKind::kRelationship}) {
      if (of != "all" && of != (entity == EntityKind::kNode ? "node" : "edge")) continue;
      GRAFT_TRY_ASSIGN(GraphmlKey* const key, key_of(entity, id));
      key->name = element.attribute("attr.name").value_or(id);
      if (type) key->type = parse_column_type(*type).value_or(ColumnType{graph::ValueType::kString});
      if (list) key->type.form = ColumnType::Form::kBracketed;
      key_bytes_ += key->name.size();
      has_labels_ = has_labels_ || (entity == EntityKind::kNode && (key->name == "labels" || key->name == "labelV"));
      declared_.emplace_back(entity, key);
    }
    return {};
  }

  void begin_entity(const XmlElement& element) {
    const bool node = element.name == "node";
    const auto value_of = [&](const char* key) {
      const std::optional<std::string> text = element.attribute(key);
      return text ? Value::string(*text) : Value();
    };
    open_.push_back({{node ? EntityKind::kNode : EntityKind::kRelationship, element.line, value_of("id"),
                      value_of("source"), value_of("target")},
                     element.attribute(node ? "labels" : "label")});
    owners_.push_back(true);
  }

  Status end_default() {
    for (const auto& [entity, key] : declared_) {
      if (!key->fallback) with_default_.emplace_back(entity, key);
      key->fallback = text_;
    }
    return check_size(key_bytes_ += text_.size());
  }

  Status end_data() {
    if (owners_.empty() || !owners_.back()) return {};  // the data of a graph or a port is ignored
    GraphmlEntity& entity = open_.back();
    if (has_markup_) {
      warnings_->insert(
          "data in XML, such as yEd's shapes, is left out; the first caption becomes the property 'label'");
      if (entity.caption.empty()) entity.caption = std::string(absl::StripAsciiWhitespace(caption_));
    } else {
      GRAFT_TRY_ASSIGN(const GraphmlKey* key, key_of(entity.record.entity, data_key_));
      entity.data.emplace_back(key, text_);
    }
    return check_size(entity.bytes += sizeof(std::string) + text_.size() + caption_.size());
  }

  // The caption yields to a declared key of the same name.
  void add_caption(GraphmlEntity* entity) const {
    if (entity->caption.empty()) return;
    entity->take("label", [&](const std::string& text) { return text.empty() || text == entity->caption; });
    const bool is_taken =
        std::ranges::any_of(entity->data, [](const auto& datum) { return datum.first->name == "label"; });
    entity->data.emplace_back(is_taken ? &second_caption_key_ : &caption_key_, entity->caption);
  }

  // NetworkX declares a key for each type that a name has.
  void add_defaults(GraphmlEntity* entity) const {
    if (with_default_.empty()) return;
    std::set<std::string_view> present;
    for (const auto& datum : entity->data) present.insert(datum.first->name);
    for (const auto& [kind, key] : with_default_)
      if (kind == entity->record.entity && present.insert(key->name).second)
        entity->data.emplace_back(key, *key->fallback);
  }

  void take_names(GraphmlEntity* entity) const {
    const auto any = [](const std::string&) { return true; };
    const auto repeats = [&](const std::string& text) { return text == entity->names; };
    std::optional<std::string>& names = entity->names;
    GraphRecord& record = entity->record;
    if (names) {
      entity->take(entity->node() ? "labels" : "label", repeats);
      entity->take("TYPE", repeats);
    } else if (entity->node()) {
      names = entity->take("labels", [](const std::string& text) { return text.starts_with(':'); });
    }
    if (!entity->node()) {
      if (!names) names = entity->take("labelE", any);
      if (!names && has_labels_) names = entity->take("label", any);
      if (names && !names->empty()) record.names = {*names};
      return;
    }
    // Neptune joins labels with two colons, since a label may have one.
    const bool of_apoc = names || (!record.id.is_null() && is_made_up_id(record.id.as_string()));
    if (!names) names = entity->take("labelV", any);
    if (names) record.names = absl::StrSplit(*names, of_apoc ? ":" : "::", absl::SkipEmpty());
  }

  void add_properties(GraphmlEntity* entity) const {
    GraphRecord& record = entity->record;
    std::string id_name = "id";
    for (auto& [key, text] : entity->data) {
      if (key->name == "id") id_name = !record.id.is_null() && text == record.id.as_string() ? "" : "_id";
      if (!key->type.declared()) {
        record.texts.push_back({key->name, std::move(text)});
        continue;
      }
      const bool string = key->type == ColumnType{graph::ValueType::kString};
      Result<Value> value =
          parse_field(string ? text : std::string(absl::StripAsciiWhitespace(text)), key->type, kArrayDelimiter);
      if (value.ok()) record.properties.emplace_back(key->name, *std::move(value));
      else record.problem = fmt::format("'{}': {}", key->name, value.error().message);
    }
    // In NetworkX and Gephi the id is often all that names a node. An edge's id is its key in a multigraph.
    if (record.id.is_null() || id_name.empty()) return;
    if (!((has_labels_ || entity->names || id_name != "id") && is_made_up_id(record.id.as_string(), entity->node())))
      record.texts.push_back({id_name, std::string(record.id.as_string()), true});
  }

  const std::string& path_;
  const GraphSource::Visit& visit_;
  std::set<std::string>* const warnings_;
  uint64_t line_ = 0;

  std::map<std::pair<EntityKind, std::string>, GraphmlKey> keys_;
  std::vector<std::pair<EntityKind, GraphmlKey*>> declared_, with_default_;  // declared_: by the open <key>
  const GraphmlKey caption_key_{"label", {graph::ValueType::kString}};
  const GraphmlKey second_caption_key_{"_label", {graph::ValueType::kString}};
  size_t key_bytes_ = 0;
  bool has_labels_ = false;

  std::vector<GraphmlEntity> open_;  // a node may contain a graph
  std::vector<bool> owners_;         // the open elements that can have data: whether each is a node or edge

  // The state of the open <data> or <default> element.
  size_t inner_depth_ = 0;
  std::string data_key_, text_, caption_;
  bool has_markup_ = false, in_caption_ = false;
};

}  // namespace

std::unique_ptr<GraphSource> graphml_source(env::FileSystem& files, const std::string& path,
                                            const std::string& encoding) {
  return std::make_unique<XmlGraphSource<GraphmlHandler>>(files, path, encoding);
}

}  // namespace graft::tools
