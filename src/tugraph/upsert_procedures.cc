// TuGraph's db.upsertVertex and db.upsertEdge: take rows as maps, and update those whose primary key exists.
#include <algorithm>
#include <optional>

#include "base/error_detail.h"
#include "cypher/procedures/builtin.h"
#include "cypher/runtime/query_context.h"
#include "graph/catalog/schema_check.h"
#include "graph/read/pair_unique.h"
#include "tugraph/label_description.h"

namespace graft::cypher {
namespace {

using graph::EntityKind;
using graph::GraphMutations;
using graph::LabelSchema;
using graph::Value;
using graph::ValueType;

struct Tally {
  int64_t total = 0, data_error = 0, index_conflict = 0, insert = 0, update = 0;
  std::unique_ptr<ProcedureRows> rows() const {
    auto n = [](int64_t v) { return Value::integer(v); };
    return make_rows({{n(total), n(data_error), n(index_conflict), n(insert), n(update)}});
  }
};

const LabelSchema& schema_of(const GraphMutations& t, EntityKind entity, std::string_view name) {
  const graph::Catalog& catalog = t.view().catalog();
  auto token = entity == EntityKind::kNode ? catalog.label(name) : catalog.type(name);
  const LabelSchema* schema = token ? catalog.schema(entity, *token) : nullptr;
  if (schema == nullptr)
    throw_error(ErrorCode::kLabelNotFound,
                "No schema was made for '" + std::string(name) + "': upserts need to know its fields");
  return *schema;
}

const graph::SchemaField* field_named(const LabelSchema& schema, std::string_view name) {
  WorkMeter::steps(schema.fields.size());
  const auto found = std::ranges::find(schema.fields, name, &graph::SchemaField::name);
  return found == schema.fields.end() ? nullptr : &*found;
}

// The value of a row's entry as its field stores it. Null: it is missing or null, or does not fit.
Value key_in_row(const Value& row, std::string_view name, const graph::SchemaField& field) {
  const Value* given = row.find(name);
  Value value = given == nullptr ? Value() : *given;
  return graph::fit_field(field, &value).ok() ? value : Value();
}

// Finds vertices by their primary key.
class PrimaryKey {
 public:
  PrimaryKey(const GraphMutations& t, const LabelSchema& schema) {
    const graph::Catalog& catalog = t.view().catalog();
    const graph::SchemaField* field = field_named(schema, schema.primary);
    const graph::IndexDefinition* index = field_index(catalog, schema, schema.primary);
    if (field == nullptr || index == nullptr || !index->unique || index->state != graph::IndexState::kOnline) {
      throw_error(ErrorCode::kLabelNotFound, "'" + catalog.label_name(schema.label_or_type) +
                                                 "' has no primary key that vertices could be found by");
    }
    index_ = index->id;
    field_ = *field;
  }
  // name: of the row's entry that has the key.
  std::optional<graph::NodeId> find(const GraphMutations& t, const Value& row, std::string_view name) const {
    const Value key = key_in_row(row, name, field_);
    graph::NodeId id = graph::kNoId;
    if (key.is_null() || t.view().index_seek(index_, {&key, 1})->next({&id, 1}) == 0) return std::nullopt;
    return id;
  }

 private:
  graph::IndexId index_ = graph::kNoToken;
  graph::SchemaField field_;
};

// The row's values for the fields of the schema; null stands for no value. Nothing: one of them does not fit.
std::optional<graph::PropertyList> fields_of(GraphMutations& t, const LabelSchema& schema, const Value& row) {
  graph::PropertyList out;
  for (auto [name, value] : row.as_map()) {
    const graph::SchemaField* field = field_named(schema, name);
    if (field == nullptr) continue;
    if (!graph::fit_field(*field, &value).ok()) return std::nullopt;
    out.emplace_back(t.property_key(name), std::move(value));
  }
  return out;
}

const graph::List& rows_in(const Value& v) {
  for (const Value& row : v.as_list())
    if (row.type() != ValueType::kMap) throw_error(ErrorCode::kArgument, "The elements of the list must be maps");
  return v.as_list();
}

// Writes one row. If a rule on its own properties does not allow it, undoes the write and counts the error. Other rules
// depend on later rows, and are left to the commit.
template <class F>
void attempt(GraphMutations& t, int64_t* good, Tally* tally, F&& work) {
  auto savepoint = t.savepoint();
  Status status = work();
  if (status.ok()) status = t.check_properties_since(savepoint);
  if (status.ok()) {
    ++*good;
    return;
  }
  t.rollback_to(savepoint);
  if (status.error().code != ErrorCode::kConstraintViolation) throw_error(status.error());  // no fault of the row
  const bool duplicate = status.error().detail == ErrorDetail::kDuplicateValue;
  ++(duplicate ? tally->index_conflict : tally->data_error);
}

std::unique_ptr<ProcedureRows> upsert_vertex(const ProcedureCall& call) {
  GraphMutations& t = writer_of(call);
  const LabelSchema schema = schema_of(t, EntityKind::kNode, call.arguments[0].as_string());
  const PrimaryKey primary(t, schema);
  Tally tally;
  for (const Value& row : rows_in(call.arguments[1])) {
    call.query.tick();
    ++tally.total;
    auto fields = fields_of(t, schema, row);
    if (!fields) {
      ++tally.data_error;
    } else if (auto found = primary.find(t, row, schema.primary)) {
      attempt(t, &tally.update, &tally, [&]() -> Status {
        for (const auto& [key, value] : *fields) GRAFT_TRY(t.set_node_property(*found, key, value));
        return {};
      });
    } else {
      attempt(t, &tally.insert, &tally, [&]() -> Status {
        const graph::LabelId labels[] = {schema.label_or_type};
        auto made = t.create_node(labels, *fields);
        return made.ok() ? Status() : Status(made.error());
      });
    }
  }
  return tally.rows();
}

std::string_view end_spec_text(const Value& spec, const char* key, const char* what) {
  const Value* value = spec.find(key);
  if (value == nullptr || value->type() != ValueType::kString)
    throw_error(ErrorCode::kArgument, std::string(what) + " must be a map such as {type: 'person', key: 'from'}");
  return value->as_string();
}

// {type: label, key: name in the rows}
struct End {
  End(const GraphMutations& t, const Value& spec, const char* what)
      : key(end_spec_text(spec, "key", what)),
        primary(t, schema_of(t, EntityKind::kNode, end_spec_text(spec, "type", what))) {}
  std::optional<graph::NodeId> find(const GraphMutations& t, const Value& row) const {
    return primary.find(t, row, key);
  }
  std::string key;
  PrimaryKey primary;
};

// Finds edges by their ends, and by the value of a pair-unique field unless that is null.
class EdgeKey {
 public:
  EdgeKey(const GraphMutations& t, const LabelSchema& schema, const Value& field_name) : type_(schema.label_or_type) {
    if (field_name.is_null()) return;
    const graph::Catalog& catalog = t.view().catalog();
    const graph::SchemaField* field = field_named(schema, field_name.as_string());
    const graph::IndexDefinition* index = field_index(catalog, schema, field_name.as_string());
    if (field == nullptr || index == nullptr || !graph::is_pair_unique(*index) ||
        index->state != graph::IndexState::kOnline) {
      throw_error(ErrorCode::kIndexNotFound, "There is no pair-unique index on " + catalog.type_name(type_) + "." +
                                                 std::string(field_name.as_string()) +
                                                 ": make one with db.addEdgeIndex(type, field, false, true)");
    }
    index_ = *index;
    field_ = *field;
  }
  bool is_in(const Value& row) const { return !index_ || !key_in_row(row, field_.name, field_).is_null(); }
  std::optional<graph::RelationshipId> find(const GraphMutations& t, graph::NodeId start, graph::NodeId end,
                                            const Value& row) const {
    if (index_) {
      const auto id = graph::find_in_pair(t.view(), *index_, start, end, key_in_row(row, field_.name, field_));
      return id == graph::kNoId ? std::nullopt : std::optional(id);
    }
    std::vector<graph::RelationshipId> parallel;
    t.view().relationships_between(start, end, graph::Direction::kOutgoing, {&type_, 1}, &parallel);
    WorkMeter::steps(parallel.size());
    return parallel.empty() ? std::nullopt : std::optional(parallel[0]);
  }

 private:
  graph::TypeId type_;
  std::optional<graph::IndexDefinition> index_;
  graph::SchemaField field_;
};

std::unique_ptr<ProcedureRows> upsert_edge(const ProcedureCall& call) {
  GraphMutations& t = writer_of(call);
  const LabelSchema schema = schema_of(t, EntityKind::kRelationship, call.arguments[0].as_string());
  const End start(t, call.arguments[1], "start_spec"), end(t, call.arguments[2], "end_spec");
  const EdgeKey edges(t, schema, call.arguments[4]);
  Tally tally;
  for (const Value& row : rows_in(call.arguments[3])) {
    call.query.tick();
    ++tally.total;
    auto fields = fields_of(t, schema, row);
    auto from = start.find(t, row), to = end.find(t, row);
    if (!fields || !from || !to || !edges.is_in(row)) {
      ++tally.data_error;
    } else if (auto found = edges.find(t, *from, *to, row)) {
      attempt(t, &tally.update, &tally, [&]() -> Status {
        for (const auto& [key, value] : *fields) GRAFT_TRY(t.set_relationship_property(*found, key, value));
        return {};
      });
    } else {
      attempt(t, &tally.insert, &tally, [&]() -> Status {
        auto made = t.create_relationship(schema.label_or_type, *from, *to, *fields);
        return made.ok() ? Status() : Status(made.error());
      });
    }
  }
  return tally.rows();
}

}  // namespace

void add_upsert_procedures(ProcedureRegistry& r) {
  std::vector<ProcedureOutput> tally{{"total", "INTEGER"},
                                     {"data_error", "INTEGER"},
                                     {"index_conflict", "INTEGER"},
                                     {"insert", "INTEGER"},
                                     {"update", "INTEGER"}};
  ProcedureInfo p;
  p.name = "db.upsertVertex";
  p.inputs = {{"label_name", "STRING", {}}, {"list_data", "LIST<MAP>", {}}};
  p.outputs = tally;
  p.mode = ProcedureMode::kWrite;
  p.description = "Inserts vertices given as maps, or updates those whose primary key exists.";
  p.call = upsert_vertex;
  r.add(std::move(p));
  ProcedureInfo e;
  e.name = "db.upsertEdge";
  e.inputs = {{"label_name", "STRING", {}},
              {"start_spec", "MAP", {}},
              {"end_spec", "MAP", {}},
              {"list_data", "LIST<MAP>", {}},
              {"pair_unique_field", "STRING?", Value()}};
  e.outputs = tally;
  e.mode = ProcedureMode::kWrite;
  e.description =
      "Inserts edges given as maps, or updates the one between the two vertices; with a pair-unique field, the one "
      "with its value.";
  e.call = upsert_edge;
  r.add(std::move(e));
}

}  // namespace graft::cypher
