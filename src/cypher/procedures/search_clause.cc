#include "cypher/procedures/search_clause.h"

#include <algorithm>

#include "base/error_detail.h"
#include "cypher/procedures/text_rows.h"
#include "cypher/runtime/query_context.h"
#include "cypher/search/text_search.h"
#include "cypher/search/vector_search.h"
#include "graph/read/unrecorded_counts.h"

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

class OpenVectorSearch final : public OpenSearch {
 public:
  OpenVectorSearch(const ProcedureCall& call, VectorIndexes* indexes)
      : OpenSearch(call, graph::IndexKind::kVector), indexes_(indexes) {
    if (!call.arguments[2].is_null() && limit_ > 0) query_ = query_vector(call.arguments[2], index_);
  }
  bool is_empty() const { return query_.empty(); }

  // Beyond these depths a listing is the faster way. Its cost depends on all entities with the index's labels or types,
  // of which only a few may have a vector.
  size_t depth_for(size_t n) const override {
    constexpr size_t kDeepestWalk = 4096, kEntitiesPerHit = 32;
    if (index_.state != graph::IndexState::kOnline) return 0;
    if (2 * reliable_hits(n) < 3 * reliable_hits(n / 4)) n *= 4;  // this depth would add few hits to the last round's
    const graph::UnrecordedCounts counts(context_.view());
    uint64_t entities = 0;
    for (const uint32_t token : index_.labels_or_types) entities += counts.entities(index_.entity, token);
    return n <= kDeepestWalk && n <= entities / kEntitiesPerHit ? n : 0;
  }
  uint64_t entities_scanned() const override { return vectors_without_graph(context_.view(), indexes_, index_); }
  // A walk for n hits examines at least 2n candidates, and its recall falls towards their end. Beyond the first hits,
  // this keeps the margin of eight candidates for each rank that search/derived_index_search.cc asks for.
  size_t reliable_hits(size_t n) const override {
    constexpr size_t kAlwaysReliable = 32;
    return std::max(n / 4, std::min(n, std::max(kAlwaysReliable, 3 * wanted())));
  }
  std::vector<VectorHit> best(size_t n) override {
    return nearest_vectors(context_, indexes_, index_, query_, reliable_hits(n), n);
  }
  std::vector<VectorHit> best_among(std::span<const uint64_t> ids) override {
    return nearest_vectors_among(context_, indexes_, index_, query_, wanted(), ids);
  }

 private:
  std::unique_ptr<ProcedureRows> unfiltered_rows() override {
    return rows_of(nearest_vectors(context_, indexes_, index_, query_, wanted()));
  }

  VectorIndexes* const indexes_;
  std::vector<float> query_;
};

class OpenTextSearch final : public OpenSearch {
 public:
  explicit OpenTextSearch(const ProcedureCall& call) : OpenSearch(call, graph::IndexKind::kFulltext) {
    const graph::Value &query = call.arguments[2], &name = call.arguments[3];
    const graph::TextAnalyzer* analyzer =
        name.type() == graph::ValueType::kString ? graph::TextAnalyzer::find(name.as_string()) : nullptr;
    if (analyzer == nullptr && !name.is_null())
      throw_error(ErrorCode::kArgument, "No such full text analyzer: " + graph::to_text(name));
    if (query.is_null() || limit_ == 0) return;
    if (query.type() != graph::ValueType::kString) throw_type("String", query);
    ranking_ = search_text(context_, index_, query.as_string(), analyzer);
  }
  bool is_empty() const { return ranking_ == nullptr; }

  void allow_other_reads() override {
    if (!context_.reads_one_version()) ranking_->copy_blocks();
  }
  size_t depth_for(size_t n) const override { return std::min<uint64_t>(n, ranking_->postings() + 1); }
  std::vector<VectorHit> best(size_t n) override { return hits_of(ranking_->best(n)); }
  std::vector<VectorHit> best_among(std::span<const uint64_t> ids) override {
    return hits_of(ranking_->best_among(ids, wanted()));
  }

 private:
  static std::vector<VectorHit> hits_of(const std::vector<Scored>& matches) {
    std::vector<VectorHit> hits;
    hits.reserve(matches.size());
    for (const Scored& match : matches) hits.push_back({match.id, match.score});
    return hits;
  }

  std::unique_ptr<ProcedureRows> unfiltered_rows() override {
    return text_rows(context_, std::move(ranking_), index_.entity, skip_, limit_);
  }

  std::unique_ptr<TextRanking> ranking_;
};

template <class Search, class... Arguments>
std::unique_ptr<ProcedureRows> open_search(const ProcedureCall& call, Arguments... arguments) {
  auto search = std::make_unique<Search>(call, arguments...);
  if (search->is_empty()) return nullptr;
  return search;
}

}  // namespace

OpenSearch::OpenSearch(const ProcedureCall& call, graph::IndexKind kind)
    : context_(call.query),
      index_(searched_index(call, kind)),
      skip_(search_count(call.arguments[4])),
      limit_(search_count(call.arguments[5])) {}

bool OpenSearch::next(std::vector<graph::Value>* row) {
  if (rows_ == nullptr) rows_ = unfiltered_rows();
  return rows_->next(row);
}

// No index has more entities than there are ids, and the bound keeps multiples of the result from overflowing.
size_t OpenSearch::wanted() const { return std::min<uint64_t>(skip_ + limit_, graph::kMaxEntityId); }

std::unique_ptr<ProcedureRows> OpenSearch::rows_of(const std::vector<VectorHit>& hits) const {
  std::vector<std::vector<graph::Value>> rows;
  for (size_t i = skip_; i < std::min(hits.size(), wanted()); ++i) {
    QueryContext::tick();
    rows.push_back({index_.entity == graph::EntityKind::kNode ? graph::Value::node(hits[i].id)
                                                              : graph::Value::relationship(hits[i].id),
                    graph::Value::floating(hits[i].score)});
  }
  return make_rows(std::move(rows));
}

void add_search_clause_procedures(ProcedureRegistry& registry, const std::shared_ptr<VectorIndexes>& indexes) {
  const auto add = [&](const char* name, Effects effects, ProcedureFunction call) {
    registry.add({.name = name,
                  .inputs = {{"index", "STRING", {}},
                             {"nodes", "BOOLEAN", {}},
                             {"query", "ANY", {}},
                             {"analyzer", "ANY", {}},
                             {"skip", "ANY", {}},
                             {"limit", "ANY", {}}},
                  .outputs = {{"entity", "ANY"}, {"score", "FLOAT"}},
                  .effects = effects,
                  .internal = true,
                  .call = std::move(call)});
  };
  add(kVectorSearchProcedure, {Effect::kReadsGraph},
      [indexes](const ProcedureCall& call) { return open_search<OpenVectorSearch>(call, indexes.get()); });
  add(kFulltextSearchProcedure, {Effect::kReadsGraph, Effect::kSearchesText}, open_search<OpenTextSearch>);
}

}  // namespace graft::cypher
