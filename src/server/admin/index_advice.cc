#include "server/admin/index_advice.h"

#include <algorithm>
#include <map>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "base/work_meter.h"
#include "graph/search/computed_keys.h"
#include "graph/value/cypher_text.h"

namespace graft::server {
namespace {

using cypher::IndexCandidate;
using graph::IndexKind;

constexpr size_t kAdviceSample = 256;
constexpr uint64_t kFewestAdvisedEntities = 50;
// An index fetches entities in random order, so one fetch costs about as much as scanning this many rows.
constexpr uint64_t kScannedForEachKept = 4;
constexpr size_t kFewestDistinctValues = 8;

class EntitySample {
 public:
  EntitySample(const graph::GraphView& view, graph::EntityKind entity, uint32_t label_or_type)
      : view_(view), entity_(entity), ids_(view.sample(entity, label_or_type, kAdviceSample)) {}

  size_t size() const { return ids_.size(); }

  bool has_value(const std::string& name) const {
    const std::optional<graph::PropertyKeyId> key = view_.catalog().property_key(name);
    return key && std::ranges::any_of(ids_, [&](uint64_t id) { return !property(id, *key).is_null(); });
  }

  size_t distinct(const std::vector<std::string>& keys) const {
    std::set<uint64_t> hashes;
    std::string bytes;
    for (const uint64_t id : ids_) {
      bytes.clear();
      for (const std::string& name : keys) {
        const std::optional<graph::PropertyKeyId> key = view_.catalog().property_key(name);
        if (key) graph::encode_value(property(id, *key), &bytes);
      }
      WorkMeter::steps(bytes.size());
      hashes.insert(checksum64(bytes));
    }
    return hashes.size();
  }

  // The keys that the sample would have in an index with computed keys, without the one that does not narrow a seek.
  size_t distinct_computed_keys(const IndexCandidate& candidate) const {
    const std::optional<graph::PropertyKeyId> key = view_.catalog().property_key(candidate.equal_keys[0]);
    if (!key) return 0;
    graph::IndexDefinition index{.kind = candidate.kind};
    graph::set_inner_path(std::span(candidate.equal_keys).subspan(1), &index);
    std::set<uint64_t> hashes;
    for (const uint64_t id : ids_) {
      for (const std::string& bytes : graph::computed_keys(index, property(id, *key))) {
        WorkMeter::steps(bytes.size());
        hashes.insert(checksum64(bytes));
      }
    }
    std::string irregular;
    graph::encode_index_key(graph::irregular_key(), &irregular);
    return hashes.size() - hashes.count(checksum64(irregular));
  }

 private:
  graph::Value property(uint64_t id, graph::PropertyKeyId key) const {
    return entity_ == graph::EntityKind::kNode ? view_.node_property(id, key) : view_.relationship_property(id, key);
  }

  const graph::GraphView& view_;
  const graph::EntityKind entity_;
  const std::vector<uint64_t> ids_;
};

// Empty: no index is likely to help.
std::vector<std::string> advised_keys(const IndexCandidate& candidate, const EntitySample& sample) {
  if (graph::has_computed_keys(candidate.kind)) {
    const bool helps =
        sample.distinct_computed_keys(candidate) >= (candidate.other_conditions ? kFewestDistinctValues : 1);
    return helps ? candidate.equal_keys : std::vector<std::string>();
  }
  // An index on a single, nearly unique key serves more statements than a composite index.
  std::pair<size_t, std::string> best;
  for (const std::string& key : candidate.equal_keys) best = std::max(best, {sample.distinct({key}), key});
  if (best.first > sample.size() * 9 / 10) return {best.second};
  std::vector<std::string> keys = candidate.equal_keys;
  if (!candidate.last_key.empty()) keys.push_back(candidate.last_key);
  // With few distinct values, the other conditions probably did most of the filtering.
  if (candidate.other_conditions && sample.distinct(keys) < kFewestDistinctValues) return {};
  return keys;
}

std::span<const std::string> inner_path_of(const IndexCandidate& candidate) {
  if (!graph::has_computed_keys(candidate.kind)) return {};
  return std::span(candidate.equal_keys).subspan(1);
}

// Whether an index exists that the planner could use for the candidate, now or once the index is built.
bool is_indexed(const graph::Catalog& catalog, const IndexCandidate& candidate) {
  return std::ranges::any_of(
      graph::indexes_on(catalog, candidate.entity, {candidate.label_or_type}),
      [&](const graph::IndexDefinition* index) {
        if (!std::ranges::equal(graph::inner_path_of(*index), inner_path_of(candidate))) return false;
        return index->kind == candidate.kind && std::ranges::all_of(index->keys, [&](graph::PropertyKeyId key) {
                 const std::string& name = catalog.property_key_name(key);
                 return name == candidate.last_key || std::ranges::count(candidate.equal_keys, name) > 0;
               });
      });
}

std::string create_statement(const IndexCandidate& candidate, std::vector<std::string> keys) {
  const bool nodes = candidate.entity == graph::EntityKind::kNode;
  const std::string name = graph::cypher_name(candidate.label_or_type);
  const char* variable = nodes ? "n." : "r.";
  for (std::string& key : keys) key = graph::cypher_name(key);
  const std::string separator = graph::has_computed_keys(candidate.kind) ? "." : std::string(", ") + variable;
  const std::string properties = fmt::format("{}{}", variable, fmt::join(keys, separator));
  const char* kind = candidate.kind == IndexKind::kText ? "TEXT " : candidate.kind == IndexKind::kPoint ? "POINT " : "";
  return fmt::format("CREATE {}INDEX IF NOT EXISTS FOR {} ON {}", kind,
                     nodes ? "(n:" + name + ")" : "()-[r:" + name + "]-()",
                     candidate.kind == IndexKind::kItems ? "EACH " + properties : "(" + properties + ")");
}

// Empty: there is no advice.
std::string advice_for(const graph::GraphView& view, const IndexCandidate& candidate, uint64_t rows_kept) {
  const graph::Catalog& catalog = view.catalog();
  const bool nodes = candidate.entity == graph::EntityKind::kNode;
  const auto token = nodes ? catalog.label(candidate.label_or_type) : catalog.type(candidate.label_or_type);
  if (!token || is_indexed(catalog, candidate)) return {};
  if ((nodes ? view.node_count(*token) : view.relationship_count(*token)) < kFewestAdvisedEntities) return {};
  const EntitySample sample(view, candidate.entity, *token);
  std::vector<std::string> keys = advised_keys(candidate, sample);
  // Neither the scans nor the sample have met a value of a misspelt key. The scans do meet the values of a rare key.
  if (rows_kept == 0 && !graph::has_computed_keys(candidate.kind) &&
      !std::ranges::all_of(keys, [&](const std::string& key) { return sample.has_value(key); }))
    return {};
  return keys.empty() ? std::string() : create_statement(candidate, std::move(keys));
}

}  // namespace

std::vector<AdvisedIndex> advise_indexes(const graph::GraphView& view,
                                         const std::vector<cypher::ScanTallies::Tally>& tallies) {
  std::map<IndexCandidate, AdvisedIndex> by_candidate;
  for (const cypher::ScanTallies::Tally& tally : tallies) {
    AdvisedIndex& sum = by_candidate[tally.candidate];
    sum.scanned += tally.scanned;
    sum.kept += tally.kept;
    for (const auto& [user, shape] : tally.statements) sum.queries.insert(shape);
  }
  std::map<std::string, AdvisedIndex> by_statement;
  for (auto& [candidate, sum] : by_candidate) {
    if (sum.scanned / kScannedForEachKept <= sum.kept) continue;
    const std::string statement = advice_for(view, candidate, sum.kept);
    if (statement.empty()) continue;
    AdvisedIndex& index = by_statement[statement];
    index.create_statement = statement;
    index.scanned += sum.scanned;
    index.kept += sum.kept;
    index.queries.merge(sum.queries);
  }
  std::vector<AdvisedIndex> advice;
  advice.reserve(by_statement.size());
  for (auto& [statement, index] : by_statement) advice.push_back(std::move(index));
  std::ranges::stable_sort(advice, std::greater(), [](const AdvisedIndex& i) { return i.scanned - i.kept; });
  return advice;
}

}  // namespace graft::server
