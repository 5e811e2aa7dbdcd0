#include "cypher/search/vector_search.h"

#include <algorithm>
#include <optional>
#include <string>

#include "base/error_detail.h"
#include "cypher/functions/vector_score.h"
#include "cypher/search/derived_index.h"
#include "cypher/search/unindexed.h"
#include "cypher/search/vector_index.h"
#include "graph/read/number_reader.h"
#include "graph/read/restricted_reads.h"
#include "graph/search/vector_pages.h"
#include "graph/value/id_set.h"

namespace graft::cypher {

namespace {

class NeighbourSearch {
 public:
  NeighbourSearch(QueryContext& context, const graph::IndexDefinition& index, std::span<const float> query, size_t k)
      : context_(context),
        view_(context.view()),
        index_(index),
        options_(graph::vector_options_of(index)),
        query_(query),
        nearest_(k) {
    prepared_.assign(graph::NumberArray::of(query.data(), query.size()));
  }

  // The index's pages are not complete yet.
  std::vector<VectorHit> without_index() {
    graph::IndexDefinition vectors_only = index_;
    vectors_only.keys.resize(1);
    scan_indexed_properties(context_, vectors_only, [&](uint64_t id, size_t, const graph::Value& value) {
      if (const std::optional<float> score = score_of(value)) nearest_.add({id, *score});
    });
    return nearest_.take();
  }

  std::vector<VectorHit> with_index(VectorIndexes* indexes, size_t depth) {
    view_.record_index_read(index_.id);
    const IndexedVectors version = indexed_vectors(view_, index_);
    std::vector<uint64_t> rest;
    if (const auto derived = indexes == nullptr ? nullptr : indexes->find(view_, index_.id)) {
      const VectorProbe probe{query_, [this](uint64_t id) { return accepts(id); },
                              [this](uint64_t id) { return stored_score(id); }, depth};
      rest = derived->search(version, probe, &nearest_);
    } else {
      for (const auto& [number, content] : version.blocks()) rest.push_back(number);
    }
    if (indexes != nullptr && !rest.empty() && version.total.count >= VectorIndexes::kMinVectors) indexes->wake();
    for (const uint64_t block : rest) compare_block(block);
    return nearest_.take();
  }

  // A code is a fraction of a vector's size, but finding the codes takes a pass over the whole derived index.
  std::vector<VectorHit> among(VectorIndexes* indexes, std::span<const uint64_t> ids) {
    constexpr uint64_t kPassedPerScored = 16;
    const bool has_codes =
        index_.state == graph::IndexState::kOnline && indexes != nullptr && indexes->find(view_, index_.id) != nullptr;
    if (has_codes && ids.size() > graph::all_vectors(view_, index_).count / kPassedPerScored) {
      among_.emplace();
      for (const uint64_t id : ids) among_->insert(id);
      return with_index(indexes, 0);
    }
    view_.record_index_read(index_.id);
    constexpr size_t kScoredAtOnce = 64;
    for (size_t at = 0; at < ids.size(); at += kScoredAtOnce)
      compare_stored(ids.subspan(at, std::min(kScoredAtOnce, ids.size() - at)));
    return nearest_.take();
  }

 private:
  bool is_candidate(uint64_t id) const {
    return among_ ? among_->contains(id) : graph::is_in_vector_index(view_, index_, id);
  }

  bool accepts(uint64_t id) const {
    const graph::RestrictedReads* restriction = view_.restriction();
    return is_candidate(id) &&
           (restriction == nullptr || restriction->sees_property(index_.entity, id, index_.keys[0]));
  }

  // Scores exactly the vectors that graph::vector_of() accepts, given that it accepts the query.
  std::optional<float> score_of(const graph::NumberArray& vector) const {
    if (vector.size != query_.size()) return std::nullopt;
    const VectorSums products = prepared_.sums(VectorTerm::kProduct, vector);
    if (!graph::has_indexable_length(products.squares, options_)) return std::nullopt;
    const VectorTerm term = term_of(options_.similarity);
    return vector_score(options_.similarity, prepared_,
                        term == VectorTerm::kProduct ? products : prepared_.sums(term, vector));
  }

  std::optional<float> score_of(const graph::Value& value) const {
    graph::Value converted;
    return score_of(numbers_in(value, &converted));
  }

  std::optional<float> stored_score(uint64_t id) const {
    WorkMeter::steps(query_.size());
    const graph::StoredValue value = graph::stored_vector(view_, index_, id);
    const graph::NumberArray in_place = value.numbers();
    return in_place.empty() ? score_of(value.decode()) : score_of(in_place);
  }

  void compare_stored(std::span<const uint64_t> ids) {
    WorkMeter::steps(ids.size() * query_.size());
    const bool in_place = graph::read_numbers(view_, index_.entity, index_.keys[0], ids, &vectors_);
    for (size_t i = 0; i < ids.size(); ++i) {
      if (const std::optional<float> score = in_place ? score_of(vectors_[i]) : stored_score(ids[i]))
        nearest_.add({ids[i], *score});
    }
  }

  void compare_block(uint64_t block) {
    context_.check();
    for (uint64_t id = block << graph::kVectorBlockBits; graph::vector_block_of(id) == block; ++id) {
      if (!is_candidate(id)) continue;
      if (const std::optional<float> score = stored_score(id)) nearest_.add({id, *score});
    }
  }

  QueryContext& context_;
  const graph::GraphView& view_;
  const graph::IndexDefinition& index_;
  const graph::VectorOptions options_;
  const std::span<const float> query_;
  std::optional<graph::IdSet> among_;  // none: all entities of the index
  std::vector<graph::NumberArray> vectors_;
  PreparedVector prepared_{VectorPrecision::kFloat32};
  NearestVectors nearest_;
};

}  // namespace

std::vector<float> query_vector(const graph::Value& value, const graph::IndexDefinition& index) {
  const graph::VectorOptions options = graph::vector_options_of(index);
  const graph::Value list = graph::vector_as_list(value);
  if (list.type() != graph::ValueType::kList) throw_type("List<Float>", value);
  if (options.dimensions != 0 && list.list_size() != options.dimensions) {
    throw_error({ErrorCode::kArgument,
                 "Index query vector has " + std::to_string(list.list_size()) +
                     " dimensions, but indexed vectors have " + std::to_string(options.dimensions) + ".",
                 ErrorDetail::kVectorDimension});
  }
  std::optional<std::vector<float>> vector = graph::vector_of(list, options);
  if (!vector) {
    const bool cosine = options.similarity == graph::VectorSimilarity::kCosine;
    throw_error(ErrorCode::kArgument, std::string("Index query vector must contain finite numbers only") +
                                          (cosine ? ", and have a length above 0." : "."));
  }
  return std::move(*vector);
}

std::vector<VectorHit> nearest_vectors(QueryContext& context, VectorIndexes* indexes,
                                       const graph::IndexDefinition& index, std::span<const float> query, size_t k,
                                       size_t depth) {
  context.note_index_read(index.id);
  NeighbourSearch search(context, index, query, k);
  return index.state == graph::IndexState::kOnline ? search.with_index(indexes, std::max(k, depth))
                                                   : search.without_index();
}

std::vector<VectorHit> nearest_vectors_among(QueryContext& context, VectorIndexes* indexes,
                                             const graph::IndexDefinition& index, std::span<const float> query,
                                             size_t k, std::span<const uint64_t> ids) {
  context.note_index_read(index.id);
  return NeighbourSearch(context, index, query, k).among(indexes, ids);
}

uint64_t vectors_without_graph(const graph::GraphView& view, const VectorIndexes* indexes,
                               const graph::IndexDefinition& index) {
  const IndexedVectors version = indexed_vectors(view, index);
  const auto derived = indexes == nullptr ? nullptr : indexes->find(view, index.id);
  if (derived == nullptr) return version.total.count;
  uint64_t count = 0;
  for (const auto& [number, content] : derived->differences(version)) count += content.count;
  return count;
}

}  // namespace graft::cypher
