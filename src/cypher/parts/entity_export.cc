#include "cypher/parts/entity_export.h"

#include <fmt/format.h>

#include "cypher/functions/foreign_entities.h"
#include "cypher/functions/made_entities.h"

namespace graft::cypher {

uint64_t EntityExport::exported_id(uint64_t id, const graph::MadeEntities* made) {
  if (const graph::MadeEntity* original = made == nullptr ? nullptr : made->find(id)) {
    if (const auto known = virtual_ids_.find(id); known != virtual_ids_.end()) return known->second;
    graph::MadeEntity copy = *original;
    copy.properties = exported(copy.properties, made);
    copy.start = exported_id(copy.start, made);
    copy.end = exported_id(copy.end, made);
    return virtual_ids_[id] = made_entities_of(statement_).add(std::move(copy));
  }
  if (!source_ || (id >> graph::kGraphTagShift) != 0) return id;
  if (!tag_) {
    const std::string name = fmt::format("{}@{}", source_->view->database(), source_->moment);
    tag_ = made_entities_of(statement_).add_graph(name, *source_);
  }
  if (!tag_) {
    throw_error(ErrorCode::kSemantic,
                fmt::format("A statement can take nodes and relationships from at most {} graphs. Let the subquery "
                            "return their properties.",
                            graph::kMaxForeignGraphs));
  }
  return id | *tag_;
}

graph::Value EntityExport::exported(const graph::Value& value, const graph::MadeEntities* made) {
  if ((!source_ && made == nullptr) || !holds_entity(value)) return value;
  switch (value.type()) {
    case graph::ValueType::kNode: return graph::Value::node(exported_id(graph::entity_id(value), made));
    case graph::ValueType::kRelationship: return graph::Value::relationship(exported_id(graph::entity_id(value), made));
    case graph::ValueType::kPath: {
      graph::Path path = value.as_path();
      for (uint64_t& id : path.nodes) id = exported_id(id, made);
      for (uint64_t& id : path.relationships) id = exported_id(id, made);
      return graph::Value::path(std::move(path));
    }
    case graph::ValueType::kList: {
      graph::List items;
      for (const graph::Value& item : value.items()) items.push_back(exported(item, made));
      return graph::Value::list(std::move(items));
    }
    default: {
      graph::Map entries = value.as_map();
      for (auto& entry : entries) entry.second = exported(entry.second, made);
      return graph::Value::map(std::move(entries));
    }
  }
}

}  // namespace graft::cypher
