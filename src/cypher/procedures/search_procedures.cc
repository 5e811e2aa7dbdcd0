// db.index.fulltext.*, db.index.vector.* and related procedures.

#include <algorithm>
#include <cmath>

#include "base/error_detail.h"
#include "cypher/procedures/builtin.h"
#include "cypher/procedures/search_clause.h"
#include "cypher/procedures/text_rows.h"
#include "cypher/runtime/query_context.h"
#include "cypher/search/text_search.h"
#include "cypher/search/vector_search.h"
#include "graph/value/number_array.h"
#include "graph/value/vector.h"

namespace graft::cypher {
namespace {

using graph::EntityKind;
using graph::IndexDefinition;
using graph::IndexKind;
using graph::Value;
using graph::ValueType;

Value entity_value(EntityKind entity, uint64_t id) {
  return entity == EntityKind::kNode ? Value::node(id) : Value::relationship(id);
}

// The index of that name. Throws if it has failed.
const IndexDefinition& index_named(const ProcedureCall& call, std::string_view name, IndexKind kind,
                                   EntityKind entity) {
  std::string_view what = kind == IndexKind::kFulltext ? "fulltext" : "vector";
  if (const IndexDefinition* found = call.caller.view->catalog().index(name); found != nullptr && found->kind == kind) {
    const IndexDefinition& index = *found;
    if (index.entity != entity) {
      bool nodes = index.entity == EntityKind::kNode;
      throw_error(ErrorCode::kProcedureCallFailed, "The " + std::string(what) + " index '" + index.name + "' is for " +
                                                       (nodes ? "nodes" : "relationships") + ": use db.index." +
                                                       std::string(what) +
                                                       (nodes ? ".queryNodes" : ".queryRelationships"));
    }
    if (index.state == graph::IndexState::kFailed)
      throw_error(ErrorCode::kProcedureCallFailed, "Index '" + index.name + "' has failed: " + index.failure);
    return index;
  }
  throw_error(ErrorCode::kProcedureCallFailed,
              "There is no such " + std::string(what) + " schema index: " + std::string(name));
}

struct Page {
  size_t skip = 0, limit = SIZE_MAX;
  const graph::TextAnalyzer* analyzer = nullptr;
};

size_t count_option(const std::string& key, const Value& value) {
  if (value.type() != ValueType::kInteger || value.as_integer() < 0)
    throw_error(ErrorCode::kArgument,
                "The option '" + key + "' must be an integer, 0 or more, not " + graph::to_text(value));
  return static_cast<size_t>(value.as_integer());
}

Page page_of(const Value& options) {
  Page page;
  if (options.is_null()) return page;
  for (const auto& [key, value] : options.as_map()) {
    if (value.is_null()) continue;
    if (key == "skip") {
      page.skip = count_option(key, value);
    } else if (key == "limit") {
      page.limit = count_option(key, value);
    } else if (key == "analyzer") {
      page.analyzer = value.type() == ValueType::kString ? graph::TextAnalyzer::find(value.as_string()) : nullptr;
      if (page.analyzer == nullptr)
        throw_error(ErrorCode::kArgument, "No such full text analyzer: " + graph::to_text(value));
    } else {
      throw_error(ErrorCode::kArgument, "Unknown option '" + key + "': skip, limit and analyzer are known");
    }
  }
  return page;
}

template <EntityKind entity>
std::unique_ptr<ProcedureRows> query_fulltext(const ProcedureCall& call) {
  const IndexDefinition& index = index_named(call, call.arguments[0].as_string(), IndexKind::kFulltext, entity);
  Page page = page_of(call.arguments[2]);
  return text_rows(call.query, search_text(call.query, index, call.arguments[1].as_string(), page.analyzer), entity,
                   page.skip, page.limit);
}

std::unique_ptr<ProcedureRows> list_analyzers(const ProcedureCall&) {
  std::vector<Row> rows;
  for (const graph::TextAnalyzer* a : graph::TextAnalyzer::all()) {
    graph::List stop_words;
    for (std::string_view word : a->stop_words()) stop_words.push_back(Value::string(word));
    rows.push_back({Value::string(a->name()), Value::string(a->description()), Value::list(std::move(stop_words))});
  }
  return make_rows(std::move(rows));
}

std::unique_ptr<ProcedureRows> nothing_to_wait_for(const ProcedureCall&) {
  return nullptr;
}  // every commit updates the indexes

template <EntityKind entity>
ProcedureFunction query_vectors(std::shared_ptr<VectorIndexes> indexes) {
  return [indexes](const ProcedureCall& call) {
    const IndexDefinition& index = index_named(call, call.arguments[0].as_string(), IndexKind::kVector, entity);
    int64_t k = call.arguments[1].as_integer();
    if (k <= 0) throw_error(ErrorCode::kArgument, "'numberOfNearestNeighbours' must be positive");
    std::vector<float> query = query_vector(call.arguments[2], index);
    std::vector<Row> rows;
    for (const VectorHit& hit : nearest_vectors(call.query, indexes.get(), index, query, static_cast<size_t>(k)))
      rows.push_back({entity_value(entity, hit.id), Value::floating(hit.score)});
    return make_rows(std::move(rows));
  };
}

// As in Neo4j. The pages then take four bytes for each number.
Value rounded_to_float32(const Value& list) {
  if (list.list_size() == 0) throw_error(ErrorCode::kArgument, "A vector must have at least one dimension");
  Value converted;
  const graph::NumberArray numbers = numbers_in(list, &converted);
  if (numbers.empty()) throw_type("List<Float>", list);
  char* bytes = nullptr;
  Value rounded = Value::packed(numbers.size, graph::CoordinateType::kFloat32, &bytes);
  numbers.for_each([bytes](size_t i, double exact) {
    const auto number = static_cast<float>(exact);
    if (std::isinf(number) && !std::isinf(exact))
      throw_error(ErrorCode::kArgument, "A vector is stored as 32-bit floats, and " +
                                            graph::to_text(Value::floating(exact)) +
                                            " is too large for that. SET stores 64-bit floats.");
    std::memcpy(bytes + i * sizeof(number), &number, sizeof(number));
  });
  return rounded;
}

template <EntityKind entity>
std::unique_ptr<ProcedureRows> set_vector(const ProcedureCall& call) {
  const Value vector = rounded_to_float32(call.arguments[2]);
  graph::GraphMutations& writer = writer_of(call);
  graph::PropertyKeyId key = writer.property_key(call.arguments[1].as_string());
  const auto set = [&](const Value& value) {
    return entity == EntityKind::kNode
               ? writer.set_node_property(call.arguments[0].as_node(), key, value)
               : writer.set_relationship_property(call.arguments[0].as_relationship(), key, value);
  };
  Status stored = set(vector);
  // A constraint may demand the type VECTOR, which holds the same numbers.
  if (!stored.ok() && stored.error().detail == ErrorDetail::kPropertyType) {
    if (const Result<Value> typed = graph::make_vector(vector.as_list(), graph::CoordinateType::kFloat32); typed.ok())
      stored = set(*typed);
  }
  unwrap(stored);
  return nullptr;
}

std::unique_ptr<ProcedureRows> set_vector_and_give(const ProcedureCall& call) {
  set_vector<EntityKind::kNode>(call);
  return make_rows({{call.arguments[0]}});
}

// Neo4j's older way to create a vector index.
std::unique_ptr<ProcedureRows> create_vector_index(const ProcedureCall& call) {
  graph::GraphMutations& writer = writer_of(call);
  IndexDefinition definition;
  definition.name = call.arguments[0].as_string();
  definition.kind = IndexKind::kVector;
  definition.labels_or_types = {writer.label(call.arguments[1].as_string())};
  definition.keys = {writer.property_key(call.arguments[2].as_string())};
  Value config =
      Value::map({{"vector.dimensions", call.arguments[3]}, {"vector.similarity_function", call.arguments[4]}});
  graph::set_options(unwrap(graph::complete_options(definition.kind, Value::map({{"indexConfig", config}}))),
                     &definition);
  unwrap(writer.create_index(std::move(definition)));
  return nullptr;
}

class Adder {
 public:
  explicit Adder(ProcedureRegistry& registry) : registry_(registry) {}
  void add(std::string name, std::vector<ProcedureInput> inputs, std::vector<ProcedureOutput> outputs,
           ProcedureMode mode, std::string description, ProcedureFunction call) {
    ProcedureInfo p;
    p.name = std::move(name);
    p.inputs = std::move(inputs);
    p.outputs = std::move(outputs);
    p.mode = mode;
    p.description = std::move(description);
    p.call = std::move(call);
    registry_.add(std::move(p));
  }

 private:
  ProcedureRegistry& registry_;
};

}  // namespace

void add_search_procedures(ProcedureRegistry& registry, std::shared_ptr<VectorIndexes> indexes) {
  add_search_clause_procedures(registry, indexes);
  Adder procedures(registry);
  std::vector<ProcedureInput> text{
      {"indexName", "STRING", {}}, {"queryString", "STRING", {}}, {"options", "MAP", Value::map({})}};
  std::vector<ProcedureInput> vector{
      {"indexName", "STRING", {}}, {"numberOfNearestNeighbours", "INTEGER", {}}, {"query", "LIST<FLOAT>", {}}};
  std::vector<ProcedureOutput> nodes{{"node", "NODE"}, {"score", "FLOAT"}},
      relationships{{"relationship", "RELATIONSHIP"}, {"score", "FLOAT"}};
  constexpr Effects kSearches = {Effect::kReadsGraph, Effect::kSearchesText};
  registry.add_reading("db.index.fulltext.queryNodes", text, nodes,
                       "The nodes that match a full text query, best first.", query_fulltext<EntityKind::kNode>,
                       kSearches);
  registry.add_reading("db.index.fulltext.queryRelationships", text, relationships,
                       "The relationships that match a full text query, best first.",
                       query_fulltext<EntityKind::kRelationship>, kSearches);
  procedures.add("db.index.fulltext.listAvailableAnalyzers", {},
                 {{"analyzer", "STRING"}, {"description", "STRING"}, {"stopwords", "LIST<STRING>"}},
                 ProcedureMode::kRead, "The analyzers that `fulltext.analyzer` may name.", list_analyzers);
  procedures.add("db.index.fulltext.awaitEventuallyConsistentIndexRefresh", {}, {}, ProcedureMode::kRead,
                 "Returns at once: indexes are never behind.", nothing_to_wait_for);
  procedures.add("db.index.vector.queryNodes", vector, nodes, ProcedureMode::kRead,
                 "The nodes with the nearest vectors, best first.", query_vectors<EntityKind::kNode>(indexes));
  procedures.add("db.index.vector.queryRelationships", vector, relationships, ProcedureMode::kRead,
                 "The relationships with the nearest vectors, best first.",
                 query_vectors<EntityKind::kRelationship>(indexes));
  procedures.add("db.create.setNodeVectorProperty",
                 {{"node", "NODE", {}}, {"key", "STRING", {}}, {"vector", "LIST<FLOAT>", {}}}, {},
                 ProcedureMode::kWrite, "Sets a property to a list of floats, rounded to 32 bits.",
                 set_vector<EntityKind::kNode>);
  procedures.add("db.create.setRelationshipVectorProperty",
                 {{"relationship", "RELATIONSHIP", {}}, {"key", "STRING", {}}, {"vector", "LIST<FLOAT>", {}}}, {},
                 ProcedureMode::kWrite, "Sets a property to a list of floats, rounded to 32 bits.",
                 set_vector<EntityKind::kRelationship>);
  procedures.add(
      "db.create.setVectorProperty", {{"node", "NODE", {}}, {"key", "STRING", {}}, {"vector", "LIST<FLOAT>", {}}},
      {{"node", "NODE"}}, ProcedureMode::kWrite,
      "Sets a property to a list of floats, rounded to 32 bits. The older form of db.create.setNodeVectorProperty.",
      set_vector_and_give);
  procedures.add("db.index.vector.createNodeIndex",
                 {{"indexName", "STRING", {}},
                  {"label", "STRING", {}},
                  {"propertyKey", "STRING", {}},
                  {"vectorDimension", "INTEGER", {}},
                  {"vectorSimilarityFunction", "STRING", {}}},
                 {}, ProcedureMode::kSchema, "The older form of CREATE VECTOR INDEX.", create_vector_index);
}

}  // namespace graft::cypher
