#include "cypher/procedures/search_clause.h"

#include <algorithm>

#include "base/error_detail.h"
#include "cypher/procedures/text_rows.h"
#include "cypher/runtime/query_context.h"
#include "cypher/search/text_search.h"
#include "cypher/search/vector_search.h"

namespace graft::cypher {
namespace {

size_t search_count(const graph::Value& value) {
  if (value.type() == graph::ValueType::kInteger && value.as_integer() >= 0)
    return static_cast<size_t>(value.as_integer());
  throw_error({ErrorCode::kArgument,
               "Invalid input. '" + graph::to_text(value) + "' is not a valid value. Must be a non-negative integer.",
               ErrorDetail::kNegativeCount});
}

const graph::IndexDefinition& searched_index(const ProcedureCall& call, graph::IndexKind kind) {
  const std::string name(call.arguments[0].as_string());
  const graph::IndexDefinition* index = call.caller.view->catalog().index(name);
  if (index == nullptr)
    throw_error(ErrorCode::kIndexNotFound, "The index '" + name + "' does not exist: SHOW INDEXES lists them");
  if (index->kind != kind) {
    throw_error(ErrorCode::kArgument, "The index '" + name + "' is not a " +
                                          (kind == graph::IndexKind::kVector ? "vector" : "fulltext") + " index");
  }
  if (const bool nodes = index->entity == graph::EntityKind::kNode; nodes != call.arguments[1].as_boolean()) {
    throw_error(ErrorCode::kType, "The index '" + name + "' is for " + (nodes ? "nodes" : "relationships") +
                                      ", but the variable of SEARCH is a " + (nodes ? "relationship" : "node"));
  }
  if (index->state == graph::IndexState::kFailed)
    throw_error(ErrorCode::kProcedureCallFailed, "Index '" + name + "' has failed: " + index->failure);
  return *index;
}

struct SearchCall {
  SearchCall(const ProcedureCall& call, graph::IndexKind kind)
      : index(searched_index(call, kind)),
        query(call.arguments[2]),
        refinement(call.arguments[3]),
        skip(search_count(call.arguments[4])),
        limit(search_count(call.arguments[5])) {}

  std::unique_ptr<ProcedureRows> rows_of(const std::vector<VectorHit>& hits) const {
    std::vector<std::vector<graph::Value>> rows;
    for (size_t i = skip; i < std::min(hits.size(), skip + limit); ++i) {
      QueryContext::tick();
      rows.push_back({index.entity == graph::EntityKind::kNode ? graph::Value::node(hits[i].id)
                                                               : graph::Value::relationship(hits[i].id),
                      graph::Value::floating(hits[i].score)});
    }
    return make_rows(std::move(rows));
  }

  const graph::IndexDefinition& index;
  const graph::Value &query, &refinement;
  const size_t skip, limit;
};

std::unique_ptr<ProcedureRows> search_vector_index(const ProcedureCall& call, VectorIndexes* indexes) {
  const SearchCall search(call, graph::IndexKind::kVector);
  const SearchFilter filter(call.query.view(), search.index, search.refinement);
  if (search.query.is_null() || search.limit == 0) return nullptr;
  return search.rows_of(nearest_vectors(call.query, indexes, search.index, query_vector(search.query, search.index),
                                        search.skip + search.limit, &filter));
}

std::unique_ptr<ProcedureRows> search_fulltext_index(const ProcedureCall& call) {
  const SearchCall search(call, graph::IndexKind::kFulltext);
  const graph::TextAnalyzer* analyzer = nullptr;
  if (search.refinement.type() == graph::ValueType::kString)
    analyzer = graph::TextAnalyzer::find(search.refinement.as_string());
  if (analyzer == nullptr && !search.refinement.is_null())
    throw_error(ErrorCode::kArgument, "No such full text analyzer: " + graph::to_text(search.refinement));
  if (search.query.is_null() || search.limit == 0) return nullptr;
  if (search.query.type() != graph::ValueType::kString) throw_type("String", search.query);
  return text_rows(call.query, search_text(call.query, search.index, search.query.as_string(), analyzer),
                   search.index.entity, search.skip, search.limit);
}

}  // namespace

void add_search_clause_procedures(ProcedureRegistry& registry, const std::shared_ptr<VectorIndexes>& indexes) {
  const auto add = [&](const char* name, Effects effects, ProcedureFunction call) {
    registry.add({.name = name,
                  .inputs = {{"index", "STRING", {}},
                             {"nodes", "BOOLEAN", {}},
                             {"query", "ANY", {}},
                             {"refinement", "ANY", {}},
                             {"skip", "ANY", {}},
                             {"limit", "ANY", {}}},
                  .outputs = {{"entity", "ANY"}, {"score", "FLOAT"}},
                  .effects = effects,
                  .internal = true,
                  .call = std::move(call)});
  };
  add(kVectorSearchProcedure, {Effect::kReadsGraph},
      [indexes](const ProcedureCall& call) { return search_vector_index(call, indexes.get()); });
  add(kFulltextSearchProcedure, {Effect::kReadsGraph, Effect::kSearchesText}, search_fulltext_index);
}

}  // namespace graft::cypher
