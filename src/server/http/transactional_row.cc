#include "server/http/transactional_row.h"

#include <fmt/format.h>

#include <map>
#include <set>
#include <vector>

#include "graph/value/json_text.h"
#include "server/http/packed_entity.h"

namespace graft::server {
namespace {

// Each format is one pass over the record.
class TransactionalRow {
 public:
  TransactionalRow(std::string_view url, size_t max_bytes, std::string* out) : max_bytes_(max_bytes), out_(*out) {
    graph::append_json_escaped(url, SIZE_MAX, &url_);
  }

  Status write(const PackReader& record, const ResultContents& contents) {
    item("{{");
    if (PackReader in = record, again = record; contents.row) {
      item(R"("row":)");
      value(&in, false);
      item(R"("meta":[)");
      leaves(&again, [&](const PackItem& head, const std::vector<PackedEntity>& entities) { meta(head, entities); });
      out_ += ']';
    }
    if (contents.graph) graph(record);
    if (PackReader in = record; contents.rest) {
      item(R"("rest":)");
      value(&in, true);
    }
    out_ += '}';
    return status_;
  }

 private:
  bool stopped() const { return out_.size() > max_bytes_ || !status_.ok(); }

  // Writes a comma first, unless the item is the first of its list or object, or the value of a key.
  template <class... Parts>
  void item(fmt::format_string<Parts...> form, Parts&&... parts) {
    if (out_.size() > begin_ && out_.back() != '[' && out_.back() != '{' && out_.back() != ':') out_ += ',';
    out_ += fmt::format(form, std::forward<Parts>(parts)...);
  }
  void member(const char* key, PackReader in) {
    item(R"("{}":)", key);
    value(&in, false);
  }

  // Reads an entity or path. For any other value, consumes no input and returns an empty vector.
  std::vector<PackedEntity> entities_at(PackReader* in) {
    const PackItem head = PackReader(*in).next();
    if (head.type != PackType::kStructure || (head.tag != 'N' && head.tag != 'R' && head.tag != 'P')) return {};
    in->next();
    std::vector<PackedEntity> entities = head.tag == 'P' ? read_walk(in) : std::vector{read_entity(head, in)};
    if (entities.empty()) status_ = Error{ErrorCode::kRequestInvalid, "A path names a part that it does not have."};
    return entities;
  }

  void value(PackReader* in, bool rest) {
    const PackItem head = PackReader(*in).next();
    const bool is_map = head.type == PackType::kMap;
    if (!is_map && head.type != PackType::kList) return leaf(head, in, rest);
    item("{}", is_map ? '{' : '[');
    for (uint32_t left = in->next().size; left > 0 && !stopped(); --left) {
      if (is_map) value(in, rest), out_ += ':';
      value(in, rest);
    }
    out_ += is_map ? '}' : ']';
  }

  void leaf(const PackItem& head, PackReader* in, bool rest) {
    std::vector<PackedEntity> entities = entities_at(in);
    if (stopped()) return;
    if (entities.empty()) {
      item("");
      status_ = append_json(in, JsonForm::kTransactional, max_bytes_, &out_);
      return;
    }
    if (rest) return head.tag == 'P' ? rest_path(entities) : rest_entity(entities[0]);
    if (head.tag == 'P') item("[");
    for (PackedEntity& e : entities) value(&e.properties, false);
    if (head.tag == 'P') out_ += ']';
  }

  void rest_entity(const PackedEntity& e) {
    item(R"({{"self":{},"metadata":{{"id":{},"elementId":"{}")", link(e.is_node, e.id), e.id, e.element_id);
    member(e.is_node ? "labels" : "type", e.names);
    out_ += e.deleted ? R"(,"deleted":true})" : "}";
    if (!e.is_node) item(R"("start":{},"end":{})", link(true, e.start), link(true, e.end)), member("type", e.names);
    member("data", e.properties);
    out_ += '}';
  }

  void rest_path(const std::vector<PackedEntity>& walk) {
    item(R"({{"start":{},"end":{},"length":{})", link(true, walk[0].id), link(true, walk.back().id), walk.size() / 2);
    for (const std::string_view key : {"nodes", "relationships", "directions"}) {
      item(R"("{}":[)", key);
      for (size_t i = key == "nodes" ? 0 : 1; i < walk.size() && !stopped(); i += 2) {
        if (key == "directions") item(R"("{}")", walk[i].start == walk[i - 1].id ? "->" : "<-");
        else item("{}", link(walk[i].is_node, walk[i].id));
      }
      out_ += ']';
    }
    out_ += '}';
  }

  std::string link(bool node, int64_t id) const {
    return fmt::format(R"("{}/{}/{}")", url_, node ? "node" : "relationship", id);
  }

  // Visits the values that are neither lists nor maps, at any depth.
  template <class Visit>
  void leaves(PackReader* in, const Visit& visit) {
    const PackItem head = PackReader(*in).next();
    if (head.type != PackType::kMap && head.type != PackType::kList) {
      const std::vector<PackedEntity> entities = entities_at(in);
      if (entities.empty()) skip_value(in);
      return visit(head, entities);
    }
    for (uint32_t left = in->next().size; left > 0 && !stopped(); --left) {
      if (head.type == PackType::kMap) in->next();
      leaves(in, visit);
    }
  }

  void meta(const PackItem& head, const std::vector<PackedEntity>& entities) {
    static const std::map<int, std::string_view> kTypes = {
        {'X', "point"},    {'Y', "point"},    {'D', "date"},          {'T', "time"},    {'t', "localtime"},
        {'I', "datetime"}, {'i', "datetime"}, {'d', "localdatetime"}, {'E', "duration"}};
    if (head.type == PackType::kStructure && kTypes.contains(head.tag))
      return item(R"({{"type":"{}"}})", kTypes.at(head.tag));
    if (entities.empty()) return item("null");
    if (head.tag == 'P') item("[");
    for (const PackedEntity& e : entities)
      item(R"({{"id":{},"elementId":"{}","type":"{}","deleted":{}}})", e.id, e.element_id,
           e.is_node ? "node" : "relationship", e.deleted);
    if (head.tag == 'P') out_ += ']';
  }

  void graph(const PackReader& record) {
    for (const bool nodes : {true, false}) {
      item("{}", nodes ? R"("graph":{"nodes":[)" : R"("relationships":[)");
      std::set<int64_t> seen;
      const auto add = [&](const PackedEntity& e) {
        if (e.is_node == nodes && !stopped() && seen.insert(e.id).second) graph_entity(e);
      };
      PackReader in = record;
      leaves(&in, [&](const PackItem&, const std::vector<PackedEntity>& entities) {
        for (const PackedEntity& e : entities) {
          add(e);
          for (const PackedEntity& end : e.ends) add(end);
        }
      });
      out_ += nodes ? "]" : "]}";
    }
  }

  void graph_entity(const PackedEntity& e) {
    item(R"({{"id":"{}","elementId":"{}")", e.id, e.element_id);
    if (e.deleted) return item(R"("deleted":true}})");
    member(e.is_node ? "labels" : "type", e.names);
    if (!e.is_node)
      item(R"("startNode":"{}","startNodeElementId":"{}","endNode":"{}","endNodeElementId":"{}")", e.start,
           e.start_element_id, e.end, e.end_element_id);
    member("properties", e.properties);
    out_ += '}';
  }

  const size_t max_bytes_;
  std::string& out_;
  const size_t begin_ = out_.size();
  std::string url_;
  Status status_;
};

}  // namespace

Status append_transactional_row(PackReader record, const ResultContents& contents, std::string_view database_url,
                                size_t max_bytes, std::string* out) {
  return TransactionalRow(database_url, max_bytes, out).write(record, contents);
}

}  // namespace graft::server
