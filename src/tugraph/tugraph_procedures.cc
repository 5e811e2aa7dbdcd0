#include "tugraph/tugraph_procedures.h"

#include <absl/container/flat_hash_set.h>
#include <absl/strings/escaping.h>
#include <nlohmann/json.hpp>

#include "cypher/functions/entities.h"
#include "cypher/procedures/builtin.h"
#include "graph/access/access_rights.h"
#include "graph/value/calendar.h"
#include "tugraph/functions.h"
#include "tugraph/geometry_functions.h"

namespace graft::cypher {
namespace {

using graph::Value;
using graph::ValueType;

// As TuGraph writes values: an empty map is null, and a duration its seconds.
nlohmann::json tugraph_json(const Value& value) {
  WorkMeter::steps(1);
  if (value.type() == ValueType::kString || value.type() == ValueType::kBytes) WorkMeter::room_for(value.heap_bytes());
  nlohmann::json json;
  switch (value.type()) {
    case ValueType::kNull: return json;
    case ValueType::kBoolean: return value.as_boolean();
    case ValueType::kInteger: return value.as_integer();
    case ValueType::kFloat: return value.as_float();
    case ValueType::kString: return std::string(value.as_string());
    case ValueType::kBytes: return absl::Base64Escape({value.as_bytes().data(), value.as_bytes().size()});
    case ValueType::kLocalDateTime: {
      std::string text = graph::iso_text(value.as_local_date_time(), graph::ZeroSeconds::kWrite);
      std::ranges::replace(text, 'T', ' ');
      return text;
    }
    case ValueType::kDuration: {
      const graph::Duration duration = value.as_duration();
      if (duration.months != 0 || duration.days != 0) return graph::to_text(value);
      return static_cast<double>(duration.seconds) + duration.nanos / 1e9;
    }
    case ValueType::kList:
      json = nlohmann::json::array();
      for (const Value& item : value.items()) json.push_back(tugraph_json(item));
      return json;
    case ValueType::kMap:
      for (const auto& [key, item] : value.as_map()) json[key] = tugraph_json(item);
      return json;
    default: return graph::to_text(value);
  }
}

class RowsWithJsonText final : public ProcedureRows {
 public:
  explicit RowsWithJsonText(std::unique_ptr<ProcedureRows> rows) : rows_(std::move(rows)) {}
  bool next(Row* row) override {
    if (!rows_->next(row)) return false;
    for (Value& value : *row)
      if (value.type() == ValueType::kMap) value = tugraph_json_text(value);
    return true;
  }

 private:
  std::unique_ptr<ProcedureRows> rows_;
};

Value id_number(uint64_t id) { return Value::integer(static_cast<int64_t>(id)); }

uint64_t id_argument(const Value& id) {
  if (id.type() != ValueType::kInteger) throw_type("Integer", id);
  return static_cast<uint64_t>(id.as_integer());
}

Value described_entity(QueryContext& query, const Value& entity, graph::Map fields) {
  fields.emplace_back("label", tugraph_functions().find("label")->call(query, {&entity, 1}));
  if (Value properties = properties_of(query, entity); !properties.as_map().empty())
    fields.emplace_back("properties", std::move(properties));
  return Value::map(std::move(fields));
}

// Ids of no node are left out.
std::unique_ptr<ProcedureRows> induced_subgraph(const ProcedureCall& call) {
  const graph::GraphView& view = *call.caller.view;
  absl::flat_hash_set<graph::NodeId> members;
  std::vector<graph::NodeId> ids;
  for (const Value& item : call.arguments[0].items()) {
    call.query.tick();
    if (const uint64_t id = id_argument(item); view.node_exists(id) && members.insert(id).second) ids.push_back(id);
  }
  graph::List nodes, relationships;
  graph::NeighbourCursor cursor;
  graph::NeighbourRun run;
  for (const graph::NodeId id : ids) {
    call.query.tick();
    nodes.push_back(described_entity(call.query, Value::node(id), {{"identity", id_number(id)}}));
    for (view.expand(id, graph::Direction::kOutgoing, {}, &cursor); cursor.next(&run);) {
      for (uint32_t i = 0; i < run.count; ++i) {
        call.query.tick();
        if (!members.contains(run.neighbour(i))) continue;
        relationships.push_back(described_entity(call.query, Value::relationship(run.relationship(i)),
                                                 {{"identity", id_number(run.relationship(i))},
                                                  {"src", id_number(id)},
                                                  {"dst", id_number(run.neighbour(i))},
                                                  {"label_id", id_number(run.type)},
                                                  {"temporal_id", id_number(0)},
                                                  {"forward", Value::boolean(true)}}));
      }
    }
  }
  return make_rows({{tugraph_json_text(Value::map(
      {{"nodes", Value::list(std::move(nodes))}, {"relationships", Value::list(std::move(relationships))}}))}});
}

// Null for an entity that does not exist.
Value extracted_property(QueryContext& query, const Value& id, bool node, std::string_view key) {
  query.tick();
  const bool uid = !node && id.type() == ValueType::kString;
  const std::optional<uint64_t> number = uid ? parse_relationship_uid(id.as_string()) : id_argument(id);
  if (!number) throw_error(ErrorCode::kArgument, graph::to_text(id) + " names no relationship: use id() or euid()");
  if (node ? !query.view().node_exists(*number) : !query.view().relationship_exists(*number)) return {};
  return property_of(query, node ? Value::node(*number) : Value::relationship(*number), key);
}

std::unique_ptr<ProcedureRows> extract_property(const ProcedureCall& call) {
  const Value &ids = call.arguments[0], *node = call.arguments[1].find("isNode");
  const Value* field = call.arguments[1].find("field");
  if (node == nullptr || node->type() != ValueType::kBoolean || field == nullptr || field->type() != ValueType::kString)
    throw_error(ErrorCode::kArgument, "The configuration must be a map such as {isNode: true, field: 'name'}");
  const auto of = [&](const Value& id) {
    return id.is_null() ? id : extracted_property(call.query, id, node->as_boolean(), field->as_string());
  };
  if (ids.type() != ValueType::kList) return make_rows({{of(ids)}});
  graph::List values;
  for (const Value& id : ids.items()) values.push_back(of(id));
  return make_rows({{Value::list(std::move(values))}});
}

std::unique_ptr<ProcedureRows> distance_of_shapes(const ProcedureCall& call) {
  if (any_null(call.arguments)) return make_rows({{Value()}});
  const auto a = graph::geometry_of(call.arguments[0]), b = graph::geometry_of(call.arguments[1]);
  if (!a || !b || a->srid != b->srid) {
    throw_error(
        ErrorCode::kArgument,
        "spatial.distance takes two points, line strings or polygons, both with the SRID 4326 or both with 7203");
  }
  return make_rows({{Value::floating(geometry_distance(call.query, *a, *b))}});
}

}  // namespace

void add_tugraph_procedures(ProcedureRegistry& r) {
  r.add_reading("db.subgraph", {{"vids", "LIST<INTEGER>", {}}}, {{"subgraph", "STRING"}},
                "The nodes with these ids and the relationships among them, as JSON.", induced_subgraph);
  r.add_reading("algo.native.extract", {{"id", "ANY", {}}, {"config", "MAP", {}}}, {{"value", "ANY"}},
                "A property of the node or relationship with this id, or of each in a list: {isNode, field}.",
                extract_property);
  r.add_reading("spatial.distance", {{"first", "ANY", {}}, {"second", "ANY", {}}}, {{"distance", "FLOAT"}},
                "The least distance between two points, line strings or polygons.", distance_of_shapes);
  const auto nothing_to_do = [](const ProcedureCall&) { return make_rows({}); };
  r.add_reading("db.flushDB", {}, {}, "Returns at once: every commit is on disk.", nothing_to_do);
  r.add_reading("dbms.meta.refreshCount", {}, {}, "Returns at once: counts are always exact.", nothing_to_do);
  r.add_reading("db.warmup", {}, {{"time_used", "STRING"}},
                "Returns at once: a server reads its pages into memory when it starts.",
                [](const ProcedureCall&) { return make_rows({{Value::string("0")}}); });
}

Value tugraph_json_text(const Value& value) {
  return Value::string(tugraph_json(value).dump(-1, ' ', false, nlohmann::json::error_handler_t::replace));
}

Dialect dialect_of(const ProcedureCall& call) { return call.query.options().procedures->dialect(); }

void adapt_to_tugraph_dialect(ProcedureRegistry& registry) {
  for (const char* name : {"db.dropDB", "db.dropAllVertex"})
    registry.amend(name, [](ProcedureInfo& p) { p.admin = true; });
  for (const char* name : {"db.getVertexSchema", "db.getEdgeSchema", "db.showVertexVectorIndex",
                           "dbms.graph.listGraphs", "dbms.graph.listUserGraphs", "dbms.graph.getGraphInfo",
                           "dbms.security.getRoleInfo", "dbms.security.getUserInfo", "dbms.security.getUserPermissions",
                           "dbms.security.listRoles", "dbms.security.listUsers", "dbms.task.listTasks"}) {
    registry.amend(name, [](ProcedureInfo& p) {
      for (ProcedureOutput& output : p.outputs)
        if (output.type == "MAP") output.type = "STRING";
      p.call = [maps = p.call](const ProcedureCall& call) { return std::make_unique<RowsWithJsonText>(maps(call)); };
    });
  }
}

}  // namespace graft::cypher
