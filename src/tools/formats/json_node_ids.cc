#include "tools/formats/json_node_ids.h"

#include <absl/strings/match.h>

#include <algorithm>

#include "tables/bad_input.h"
#include "tables/column_type.h"

namespace graft::tools {
namespace {

constexpr size_t kSampledEnds = 1000;

// 7, 7.0 and "7" are the same id.
std::string spelling_of_id(const graph::Value& id) {
  if (id.type() == graph::ValueType::kString) return std::string(id.as_string());
  const std::string text = to_text(id);
  return integer_with_point(text) ? text.substr(0, text.find('.')) : text;
}

enum class IdKeyRank : uint8_t { kId, kKey, kLikeId, kPosition, kName, kOther };

IdKeyRank rank_of_id_key(const std::string& key) {
  using enum IdKeyRank;
  if (key == "id") return kId;
  if (key == "key") return kKey;
  if (key == kPositionKey) return kPosition;
  for (const char* suffix : {"id", "key", "node", "index"})
    if (absl::EndsWithIgnoreCase(key, suffix)) return kLikeId;
  return key == "name" ? kName : kOther;
}

}  // namespace

void JsonNodeIds::see_end(const graph::Value& end) {
  if (end.is_null()) return;
  if (end.is_number()) highest_end_ = std::max(highest_end_, end.as_number());
  else numeric_ends_ = false;
  if (ends_.size() < kSampledEnds) ends_.insert(spelling_of_id(end));
}

void JsonNodeIds::see_node(const graph::Map& properties) {
  const auto see = [&](const std::string& key, const std::string& id) {
    if (ends_.contains(id) && !matches_[key].emplace(id, nodes_).second) repeating_keys_.insert(key);
    if (key == "id" && (!numeric_ends_ || ends_.empty() || canonical_integer(id))) has_ids_ = true;
  };
  for (const auto& [key, value] : properties)
    if (!value.is_null()) see(key, spelling_of_id(value));
  if (numeric_ends_) see(kPositionKey, std::to_string(nodes_));
  ++nodes_;
}

JsonNodeIds::Choice JsonNodeIds::choose() const {
  using enum IdKeyRank;
  // A link to a missing node must become a bad row, and must not make another key win.
  std::set<std::pair<IdKeyRank, std::string>> candidates;
  if (has_ids_) candidates.emplace(kId, "id");
  for (const auto& [key, matches] : matches_) {
    const IdKeyRank rank = rank_of_id_key(key);
    const bool fits = !repeating_keys_.contains(key) && 2 * matches.size() > ends_.size();
    if (rank == kPosition ? highest_end_ < static_cast<double>(nodes_) : fits || rank == kKey)
      candidates.emplace(rank, key);
  }
  if (candidates.empty()) return {numeric_ends_ ? kPositionKey : "name"};
  const auto& [rank, key] = *candidates.begin();
  for (const auto& [other_rank, other] : candidates) {
    if (other == key || (rank <= kKey && other_rank > kPosition)) continue;
    if (matches_.contains(key) && matches_.at(key) == matches_.at(other)) continue;
    return {key, fmt::format("its links are read as referring to the nodes' '{0}', but '{1}' fits too and joins other "
                             "nodes. Choose with --id-key '{0}' or --id-key '{1}'",
                             excerpt(key), excerpt(other))};
  }
  if (rank != kOther) return {key};
  return {key, fmt::format("its links are read as referring to the nodes' '{}'. If that is wrong, give --id-key",
                           excerpt(key))};
}

}  // namespace graft::tools
