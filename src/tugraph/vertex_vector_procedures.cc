// TuGraph's vector search, on the indexes of CREATE VECTOR INDEX. TuGraph identifies an index by label and field, and
// returns distances instead of scores.

#include <algorithm>
#include <cmath>

#include "cypher/procedures/builtin.h"
#include "cypher/search/vector_search.h"
#include "graph/search/vector_pages.h"
#include "tugraph/tugraph_procedures.h"

namespace graft::cypher {
namespace {

using graph::IndexDefinition;
using graph::Value;
using graph::ValueType;
using graph::VectorSimilarity;

bool is_vertex_vector_index(const IndexDefinition& index) {
  return index.kind == graph::IndexKind::kVector && index.entity == graph::EntityKind::kNode &&
         index.labels_or_types.size() == 1;
}

// Finds the index by the call's first two arguments, the label and the field.
const IndexDefinition& vertex_vector_index(const ProcedureCall& call) {
  const graph::Catalog& catalog = call.caller.view->catalog();
  const std::string label(call.arguments[0].as_string()), field(call.arguments[1].as_string());
  for (const IndexDefinition& index : catalog.indexes()) {
    if (is_vertex_vector_index(index) && catalog.label_name(index.labels_or_types[0]) == label &&
        catalog.property_key_name(index.keys[0]) == field)
      return index;
  }
  throw_error(ErrorCode::kIndexNotFound,
              "There is no vector index on " + label + "." + field + ": make one with db.addVertexVectorIndex");
}

int64_t positive_parameter(const Value& parameters, const char* key, int64_t fallback) {
  const Value* value = parameters.find(key);
  if (value == nullptr || value->is_null()) return fallback;
  if (value->type() != ValueType::kInteger || value->as_integer() < 1)
    throw_error(ErrorCode::kArgument, std::string(key) + " must be an integer above 0, not " + graph::to_text(*value));
  return value->as_integer();
}

// Whether the parameter has the second of its two values; the first is its default.
bool chooses_second(const Value& parameters, const char* key, const std::string& first, const std::string& second) {
  const Value* value = parameters.find(key);
  if (value == nullptr || value->is_null() || graph::identical(*value, Value::string(first))) return false;
  if (graph::identical(*value, Value::string(second))) return true;
  throw_error(ErrorCode::kArgument,
              std::string(key) + " must be '" + first + "' or '" + second + "', not " + graph::to_text(*value));
}

void require_vector_field(const graph::Catalog& catalog, graph::LabelId label, std::string_view field) {
  const graph::LabelSchema* schema = catalog.schema(graph::EntityKind::kNode, label);
  const auto is_vector = [&](const graph::SchemaField& f) { return f.name == field && f.type == "FLOAT_VECTOR"; };
  if (schema == nullptr || std::ranges::any_of(schema->fields, is_vector)) return;
  throw_error(ErrorCode::kArgument,
              "'" + catalog.label_name(label) + "' has no field '" + std::string(field) + "' of the type FLOAT_VECTOR");
}

// Both of TuGraph's types of index become an HNSW graph.
std::unique_ptr<ProcedureRows> add_vertex_vector_index(const ProcedureCall& call) {
  graph::GraphMutations& writer = writer_of(call);
  const graph::Catalog& catalog = writer.view().everything().catalog();
  const graph::LabelId label =
      known_token(catalog, graph::EntityKind::kNode, std::string(call.arguments[0].as_string()));
  require_vector_field(catalog, label, call.arguments[1].as_string());
  const Value& given = call.arguments[2];
  chooses_second(given, "index_type", "hnsw", "ivf_flat");
  const bool product = chooses_second(given, "distance_type", "l2", "ip");
  const Value config = Value::map(
      {{"vector.dimensions", Value::integer(positive_parameter(given, "dimension", 128))},
       {"vector.similarity_function", Value::string(product ? "inner_product" : "euclidean")},
       {"vector.hnsw.m", Value::integer(positive_parameter(given, "hnsw_m", 16))},
       {"vector.hnsw.ef_construction", Value::integer(positive_parameter(given, "hnsw_ef_construction", 100))}});
  IndexDefinition index;
  index.kind = graph::IndexKind::kVector;
  index.labels_or_types = {label};
  index.keys = {writer.property_key(call.arguments[1].as_string())};
  graph::set_options(unwrap(graph::complete_options(index.kind, Value::map({{"indexConfig", config}}))), &index);
  unwrap(writer.create_index(std::move(index)));
  return nullptr;
}

std::unique_ptr<ProcedureRows> delete_vertex_vector_index(const ProcedureCall& call) {
  const std::string name = vertex_vector_index(call).name;
  unwrap(writer_of(call).drop_index(name));
  return nullptr;
}

std::unique_ptr<ProcedureRows> show_vertex_vector_indexes(const ProcedureCall& call) {
  const graph::GraphView& view = *call.caller.view;
  const graph::Catalog& catalog = view.catalog();
  std::vector<Row> rows;
  for (const IndexDefinition& index : catalog.indexes()) {
    if (!is_vertex_vector_index(index)) continue;
    const graph::VectorOptions options = graph::vector_options_of(index);
    const char* distance = options.similarity == VectorSimilarity::kEuclidean ? "l2"
                           : options.similarity == VectorSimilarity::kCosine  ? "cosine"
                                                                              : "ip";
    const auto vectors = static_cast<int64_t>(view.index_entries(index.id));
    const auto unless_hidden = [&](int64_t n) { return view.restriction() == nullptr ? Value::integer(n) : Value(); };
    rows.push_back({Value::string(catalog.label_name(index.labels_or_types[0])),
                    Value::string(catalog.property_key_name(index.keys[0])), Value::string("hnsw"),
                    Value::integer(options.dimensions), Value::string(distance),
                    Value::map({{"hnsw.m", Value::integer(options.links)},
                                {"hnsw.ef_construction", Value::integer(options.build_effort)}}),
                    unless_hidden(vectors), unless_hidden(vectors * options.dimensions * int64_t{sizeof(float)}),
                    Value::integer(0)});
  }
  return make_rows(std::move(rows));
}

// The squared Euclidean distance, or 1 minus the inner product or the cosine.
double tugraph_distance(VectorSimilarity similarity, const std::vector<float>& a, const std::vector<float>& b) {
  double squares = 0, ab = 0, aa = 0, bb = 0;
  for (size_t i = 0; i < a.size(); ++i) {
    const double x = a[i], y = b[i];
    squares += (x - y) * (x - y);
    ab += x * y;
    aa += x * x;
    bb += y * y;
  }
  if (similarity == VectorSimilarity::kEuclidean) return squares;
  return 1 - (similarity == VectorSimilarity::kCosine ? ab / std::sqrt(aa * bb) : ab);
}

class VertexVectorSearch {
 public:
  VertexVectorSearch(const ProcedureCall& call, VectorIndexes* indexes)
      : query_(call.query),
        indexes_(indexes),
        index_(vertex_vector_index(call)),
        options_(graph::vector_options_of(index_)) {
    std::optional<std::vector<float>> vector = graph::vector_of(call.arguments[2], options_);
    if (!vector) {
      throw_error(ErrorCode::kArgument, "The vector does not fit the index, which takes " +
                                            std::to_string(options_.dimensions) + " finite numbers");
    }
    vector_ = std::move(*vector);
  }

  // Rows of node and distance, the nearest first.
  std::vector<Row> nearest(size_t count) const {
    std::vector<Row> rows;
    for (const VectorHit& hit : nearest_vectors(query_, indexes_, index_, vector_, count)) {
      query_.tick();
      if (const auto vector = graph::vector_of(query_.view().node_property(hit.id, index_.keys[0]), options_))
        rows.push_back({Value::node(hit.id), Value::floating(tugraph_distance(options_.similarity, vector_, *vector))});
    }
    std::ranges::stable_sort(rows, {}, distance_of);  // scores are less precise than distances
    return rows;
  }

  // Fetches more and more neighbours, until a neighbour lies outside the radius.
  std::vector<Row> within(double radius, size_t limit) const {
    for (size_t count = std::min<size_t>(limit, 128);; count = std::min(limit, count * 8)) {
      std::vector<Row> rows = nearest(count);
      std::erase_if(rows, [&](const Row& row) { return distance_of(row) > radius; });
      if (rows.size() < count || count == limit) return rows;
    }
  }

 private:
  static double distance_of(const Row& row) { return row[1].as_float(); }

  QueryContext& query_;
  VectorIndexes* indexes_;
  const IndexDefinition& index_;
  graph::VectorOptions options_;
  std::vector<float> vector_;
};

double radius_parameter(const Value& parameters) {
  const Value* radius = parameters.find("radius");
  if (radius != nullptr && radius->is_number() && radius->as_number() > 0) return radius->as_number();
  throw_error(ErrorCode::kArgument, "A range search needs a radius above 0, as in {radius: 0.5}");
}

}  // namespace

void add_vertex_vector_procedures(ProcedureRegistry& r, const std::shared_ptr<VectorIndexes>& indexes) {
  const ProcedureInput label{"label_name", "STRING", {}}, field{"field_name", "STRING", {}},
      parameters{"parameter", "MAP", Value::map({})};
  r.add({.name = "db.addVertexVectorIndex",
         .inputs = {label, field, parameters},
         .mode = ProcedureMode::kSchema,
         .description = "A vector index on nodes: {dimension, distance_type, hnsw_m, hnsw_ef_construction}.",
         .call = add_vertex_vector_index});
  r.add({.name = "db.deleteVertexVectorIndex",
         .inputs = {label, field},
         .mode = ProcedureMode::kSchema,
         .description = "Removes a vector index on nodes.",
         .call = delete_vertex_vector_index});
  r.add_reading("db.showVertexVectorIndex", {},
                {{"label_name", "STRING"},
                 {"field_name", "STRING"},
                 {"index_type", "STRING"},
                 {"dimension", "INTEGER"},
                 {"distance_type", "STRING"},
                 {"parameter", "MAP"},
                 {"elements_num", "INTEGER"},
                 {"memory_usage", "INTEGER"},
                 {"deleted_ids_num", "INTEGER"}},
                "The vector indexes on nodes.", show_vertex_vector_indexes);
  const std::vector<ProcedureInput> search{label, field, {"vector", "LIST<FLOAT>", {}}, parameters};
  const std::vector<ProcedureOutput> found{{"node", "NODE"}, {"distance", "FLOAT"}};
  r.add_reading("db.vertexVectorKnnSearch", search, found, "The nodes with the nearest vectors: {top_k}.",
                [indexes](const ProcedureCall& call) {
                  const auto count = static_cast<size_t>(positive_parameter(call.arguments[3], "top_k", 10));
                  return make_rows(VertexVectorSearch(call, indexes.get()).nearest(count));
                });
  r.add_reading("db.vertexVectorRangeSearch", search, found,
                "The nodes whose vectors are within a distance, the nearest first: {radius, limit}.",
                [indexes](const ProcedureCall& call) {
                  const double radius = radius_parameter(call.arguments[3]);
                  const auto limit = static_cast<size_t>(positive_parameter(call.arguments[3], "limit", INT64_MAX));
                  return make_rows(VertexVectorSearch(call, indexes.get()).within(radius, limit));
                });
}

}  // namespace graft::cypher
