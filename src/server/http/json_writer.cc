#include <absl/strings/escaping.h>
#include <fmt/format.h>

#include <cmath>
#include <cstdlib>
#include <utility>
#include <vector>

#include "cypher/typed_json.h"
#include "graph/value/json_text.h"
#include "graph/value/vector.h"
#include "server/bolt/value_codec.h"
#include "server/http/json_values.h"

namespace graft::server {
namespace {

using cypher::json_float_text;
using graph::Value;
using graph::ValueType;

std::string geo_json(const graph::Point& p) {
  const bool three = p.srid == 9157 || p.srid == 4979, geographic = p.srid == 4326 || p.srid == 4979;
  return fmt::format(
      R"({{"type":"Point","coordinates":[{0},{1}{2}],"crs":{{"srid":{3},"name":"{4}{5}","type":"link",)"
      R"("properties":{{"href":"https://spatialreference.org/ref/{6}/{3}/ogcwkt/","type":"ogcwkt"}}}}}})",
      json_float_text(p.x), json_float_text(p.y), three ? "," + json_float_text(p.z) : "", p.srid,
      geographic ? "wgs-84" : "cartesian", three ? "-3d" : "", geographic ? "epsg" : "sr-org");
}

// Java writes the fraction of a second with 3, 6 or 9 digits.
void pad_fraction(std::string* time) {
  const size_t point = time->find('.');
  if (point == std::string::npos) return;
  const size_t end = std::min(time->find_first_not_of("0123456789", point + 1), time->size());
  time->insert(end, (9 - (end - point - 1)) % 3, '0');
}

class JsonWriter {
 public:
  JsonWriter(JsonForm form, size_t max_bytes, std::string* out)
      : transactional_(form == JsonForm::kTransactional),
        typed_(form != JsonForm::kPlain && !transactional_),
        has_vectors_(form == JsonForm::kTypedWithVectors),
        max_bytes_(max_bytes),
        out_(*out) {}

  const Status& status() const { return status_; }

  void value(PackReader* in) {
    PackReader whole = *in;
    const PackItem item = in->next();
    switch (item.type) {
      case PackType::kNull: return typed("Null", "null");
      case PackType::kBoolean: return typed("Boolean", item.boolean ? "true" : "false");
      case PackType::kInteger: return number("Integer", std::to_string(item.integer), true);
      case PackType::kFloat: return number("Float", json_float_text(item.floating), std::isfinite(item.floating));
      case PackType::kString: return text("String", item.text);
      case PackType::kBytes: return bytes(item.text);
      case PackType::kList: return list(item.size, in);
      case PackType::kMap:
        open("Map");
        members(item.size, in);
        return close();
      case PackType::kStructure: return structure(item, in, &whole);
      case PackType::kUuid:  // not in the version of Bolt that the API speaks
      case PackType::kInvalid: status_ = Error{ErrorCode::kRequestInvalid, "A value is of an unknown type."};
    }
  }

 private:
  struct Names {
    const char *id, *labels, *type, *start, *end, *properties;
  };
  static constexpr Names kPlainNames = {"elementId",          "labels",           "type",
                                        "startNodeElementId", "endNodeElementId", "properties"};
  static constexpr Names kTypedNames = {"_element_id",          "_labels",    "_type", "_start_node_element_id",
                                        "_end_node_element_id", "_properties"};
  const Names& names() const { return typed_ ? kTypedNames : kPlainNames; }

  bool stopped() const { return out_.size() > max_bytes_ || !status_.ok(); }

  void quoted(std::string_view text) {
    out_ += '"';
    graph::append_json_escaped(text, max_bytes_, &out_);
    out_ += '"';
  }
  void open(const char* type) {
    if (typed_) out_ += fmt::format(R"({{"$type":"{}","_value":)", type);
  }
  void close() {
    if (typed_) out_ += '}';
  }
  void typed(const char* type, std::string_view json) {
    open(type);
    out_ += json;
    close();
  }
  void text(const char* type, std::string_view text) {
    open(type);
    quoted(text);
    close();
  }
  // Typed numbers are text, so that no reader rounds them. fits: it is a JSON number.
  void number(const char* type, const std::string& digits, bool fits) {
    typed_ || !fits ? text(type, digits) : typed(type, digits);
  }
  void key(std::string_view name) {
    quoted(name);
    out_ += ':';
  }

  void bytes(std::string_view all) {
    if (!transactional_) return text("Base64", absl::Base64Escape(std::string(all)));
    out_ += '[';
    for (size_t i = 0; i < all.size() && !stopped(); ++i)
      out_ += fmt::format("{}{:d}", i > 0 ? "," : "", int8_t{all[i]});
    out_ += ']';
  }
  void list(uint32_t size, PackReader* in) {
    open("List");
    out_ += '[';
    for (uint32_t i = 0; i < size && !stopped(); ++i) {
      if (i > 0) out_ += ',';
      value(in);
    }
    out_ += ']';
    close();
  }
  void members(uint32_t size, PackReader* in) {
    out_ += '{';
    for (uint32_t i = 0; i < size && !stopped(); ++i) {
      if (i > 0) out_ += ',';
      key(in->next().text);
      value(in);
    }
    out_ += '}';
  }

  void structure(const PackItem& item, PackReader* in, PackReader* whole) {
    if (item.tag == 'N') return node(in);
    if (item.tag == 'R') return relationship(in);
    if (item.tag == 'P') return path(in);
    DecodeLimits limits;
    const Result<Value> decoded = decode_value(whole, &limits);
    if (!decoded.ok()) {
      status_ = decoded.error();
      return;
    }
    *in = *whole;
    if (decoded->type() == ValueType::kVector) return vector(decoded->as_vector());
    if (transactional_ && decoded->type() == ValueType::kPoint) return typed("Point", geo_json(decoded->as_point()));
    cypher::TypedText named =
        cypher::typed_text(*decoded, transactional_ ? graph::ZeroSeconds::kOmit : graph::ZeroSeconds::kWrite);
    if (transactional_ && decoded->type() != ValueType::kDuration) pad_fraction(&named.text);
    text(named.type, named.text);
  }

  void vector(const graph::Vector& v) {
    open(has_vectors_ ? "Vector" : "List");
    if (has_vectors_)
      out_ += fmt::format(R"({{"coordinatesType":"{}","coordinates":)",
                          cypher::kJsonCoordinateTypes[static_cast<size_t>(v.type)]);
    char separator = '[';
    for (const Value& coordinate : v.coordinates()) {
      out_ += std::exchange(separator, ',');
      const bool whole = coordinate.type() == ValueType::kInteger;
      const bool single = has_vectors_ && v.type == graph::CoordinateType::kFloat32;
      const std::string digits = whole    ? std::to_string(coordinate.as_integer())
                                 : single ? json_float_text(static_cast<float>(coordinate.as_float()))
                                          : json_float_text(coordinate.as_float());
      has_vectors_ ? quoted(digits) : number(whole ? "Integer" : "Float", digits, true);
    }
    out_ += has_vectors_ ? "]}" : "]";
    close();
  }

  // Fields: id, labels, properties, element id.
  void node(PackReader* in) {
    skip_value(in);
    PackReader labels = *in;
    skip_value(in);
    PackReader properties = *in;
    skip_value(in);
    open("Node");
    out_ += '{';
    key(names().id);
    quoted(in->next().text);
    out_ += ',';
    key(names().labels);
    out_ += '[';
    const uint32_t count = labels.next().size;
    for (uint32_t i = 0; i < count; ++i) {
      if (i > 0) out_ += ',';
      quoted(labels.next().text);
    }
    out_ += "],";
    key(names().properties);
    members(properties.next().size, &properties);
    out_ += '}';
    close();
  }

  // Fields: id, start, end, type, properties, and the element ids of the first three.
  void relationship(PackReader* in) {
    for (int i = 0; i < 3; ++i) skip_value(in);
    PackReader type = *in;
    for (int i = 0; i < 2; ++i) skip_value(in);
    const std::string_view id = in->next().text, start = in->next().text, end = in->next().text;
    write_relationship(id, start, end, &type);
  }

  // type: a reader positioned at the type and the properties.
  void write_relationship(std::string_view id, std::string_view start, std::string_view end, PackReader* type) {
    open("Relationship");
    out_ += '{';
    for (const auto& [name, text] :
         {std::pair{names().id, id}, std::pair{names().start, start}, std::pair{names().end, end}}) {
      key(name);
      quoted(text);
      out_ += ',';
    }
    key(names().type);
    quoted(type->next().text);
    out_ += ',';
    key(names().properties);
    members(type->next().size, type);
    out_ += '}';
    close();
  }

  struct Part {             // of a path
    PackReader fields;      // positioned at a node's fields or a relationship's type
    std::string_view id{};  // element id
  };

  // See value_codec.cc for the walk.
  void path(PackReader* in) {
    std::vector<Part> nodes, relationships;
    for (uint32_t left = in->next().size; left > 0; --left) {
      in->next();
      nodes.push_back({*in});
      for (int i = 0; i < 3; ++i) skip_value(in);
      nodes.back().id = in->next().text;
    }
    for (uint32_t left = in->next().size; left > 0; --left) {
      in->next();
      skip_value(in);
      relationships.push_back({*in});
      for (int i = 0; i < 2; ++i) skip_value(in);
      relationships.back().id = in->next().text;
    }
    if (nodes.empty()) return refuse_path();
    open("Path");
    out_ += '[';
    size_t at = 0;
    write_node(nodes, at);
    for (uint32_t left = in->next().size; left > 0 && !stopped(); left -= 2) {
      const int64_t step = in->next().integer;
      const size_t to = static_cast<size_t>(in->next().integer);
      const int64_t known = std::ssize(relationships);
      if (left < 2 || step == 0 || step < -known || step > known || to >= nodes.size()) return refuse_path();
      Part part = relationships[static_cast<size_t>(std::abs(step) - 1)];
      out_ += ',';
      write_relationship(part.id, nodes[step > 0 ? at : to].id, nodes[step > 0 ? to : at].id, &part.fields);
      out_ += ',';
      write_node(nodes, to);
      at = to;
    }
    out_ += ']';
    close();
  }
  void refuse_path() { status_ = Error{ErrorCode::kRequestInvalid, "A path names a part that it does not have."}; }
  void write_node(const std::vector<Part>& nodes, size_t at) {
    PackReader fields = nodes[at].fields;
    node(&fields);
  }

  const bool transactional_, typed_;
  const bool has_vectors_;
  const size_t max_bytes_;
  std::string& out_;
  Status status_;
};

}  // namespace

void skip_value(PackReader* in) {
  const PackItem item = in->next();
  const uint64_t parts = item.type == PackType::kMap ? uint64_t{2} * item.size : item.size;
  const bool nested = item.type == PackType::kList || item.type == PackType::kMap || item.type == PackType::kStructure;
  for (uint64_t i = 0; nested && i < parts; ++i) skip_value(in);
}

Status append_json(PackReader* in, JsonForm form, size_t max_bytes, std::string* out) {
  JsonWriter writer(form, max_bytes, out);
  writer.value(in);
  return writer.status();
}

}  // namespace graft::server
