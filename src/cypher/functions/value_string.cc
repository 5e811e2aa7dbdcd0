#include "cypher/functions/value_string.h"

#include <algorithm>
#include <cctype>

#include "cypher/functions/entities.h"
#include "graph/value/cypher_text.h"
#include "graph/value/vector.h"

namespace graft::cypher {
namespace {

class ValueStringWriter {
 public:
  explicit ValueStringWriter(QueryContext& context) : context_(context) {}
  std::string take() { return std::move(out_); }

  void write(const graph::Value& value) {
    context_.tick();
    switch (value.type()) {
      case graph::ValueType::kString: return append(value.as_string());
      case graph::ValueType::kList: return write_list(value.as_list());
      case graph::ValueType::kMap: return write_map(value.as_map());
      case graph::ValueType::kNode: return write_node(graph::entity_id(value));
      case graph::ValueType::kRelationship: return write_relationship(graph::entity_id(value));
      case graph::ValueType::kPath: return write_path(value.as_path());
      case graph::ValueType::kVector: return write_vector(value.as_vector());
      default: return append(graph::to_text(value));
    }
  }

 private:
  void append(std::string_view text) {
    if (out_.size() + text.size() > out_.capacity()) context_.room_for(2 * (out_.size() + text.size()));
    out_ += text;
  }

  void write_name(std::string_view name) { append(graph::cypher_name(name)); }

  void write_list(const graph::List& list) {
    append("[");
    for (size_t i = 0; i < list.size(); ++i) {
      if (i > 0) append(", ");
      write(list[i]);
    }
    append("]");
  }

  void write_map(const graph::Map& map) {
    std::vector<const graph::Map::value_type*> entries;
    entries.reserve(map.size());
    for (const auto& entry : map) entries.push_back(&entry);
    std::sort(entries.begin(), entries.end(), [](const auto* a, const auto* b) { return a->first < b->first; });
    append("{");
    for (size_t i = 0; i < entries.size(); ++i) {
      if (i > 0) append(", ");
      write_name(entries[i]->first);
      append(": ");
      write(entries[i]->second);
    }
    append("}");
  }

  void write_node(graph::NodeId id) {
    const graph::Value labels = label_names(context_, id);
    append("(");
    for (const graph::Value& label : labels.as_list()) {
      append(":");
      write_name(label.as_string());
    }
    append(")");
  }

  void write_relationship(graph::RelationshipId id) {
    const graph::Value type = relationship_type_name(context_, id);
    if (type.is_null())
      throw_error(ErrorCode::kEntityNotFound, "Relationship with id " + std::to_string(id) + " has been deleted");
    append("[:");
    write_name(type.as_string());
    append("]");
  }

  void write_path(const graph::Path& path) {
    write_node(path.nodes[0]);
    for (size_t i = 0; i < path.relationships.size(); ++i) {
      context_.tick();
      const bool forward = relationship_record(context_, path.relationships[i]).start == path.nodes[i];
      append(forward ? "-" : "<-");
      write_relationship(path.relationships[i]);
      append(forward ? "->" : "-");
      write_node(path.nodes[i + 1]);
    }
  }

  void write_vector(const graph::Vector& vector) {
    append("vector(");
    write_list(vector.coordinates());
    append(", " + std::to_string(vector.dimension()) + ", ");
    append(graph::coordinate_type_name(vector.type));
    append(")");
  }

  QueryContext& context_;
  std::string out_;
};

}  // namespace

std::string value_string(QueryContext& context, const graph::Value& value) {
  ValueStringWriter writer(context);
  writer.write(value);
  return writer.take();
}

}  // namespace graft::cypher
