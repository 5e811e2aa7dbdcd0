#include "tools/formats/json_node_ids.h"

#include <absl/strings/match.h>

#include <algorithm>
#include <array>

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

bool is_named_like_id(const std::string& key) {
  return std::ranges::any_of(std::array{"id", "key", "node", "index"},
                             [&](const char* end) { return absl::EndsWithIgnoreCase(key, end); });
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
    if (key == "key") has_keys_ = true;
  };
  for (const auto& [key, value] : properties)
    if (!value.is_null()) see(key, spelling_of_id(value));
  if (numeric_ends_) see(kPositionKey, std::to_string(nodes_));
  ++nodes_;
}

Result<std::string> JsonNodeIds::key() const {
  if (nodes_ == 0) return std::string("id");  // as in APOC's files, whose nodes have ids beside their properties
  const std::string usual = has_ids_ ? "id" : has_keys_ ? "key" : kPositionKey;
  // A link to a missing node is a dangling reference, and must not make another key win.
  bool is_refused = usual == kPositionKey && !numeric_ends_;
  std::string options;
  for (const auto& [key, matches] : matches_) {
    const bool fits = key == kPositionKey ? highest_end_ < static_cast<double>(nodes_)
                                          : !repeating_keys_.contains(key) && 2 * matches.size() > ends_.size();
    if (!fits && key != usual) continue;
    options += fmt::format("\n  --id-key '{}'  (finds {} of {} values)", escape_controls(excerpt(key)), matches.size(),
                           ends_.size());
    const bool is_rival =
        !matches_.contains(usual) || usual == kPositionKey || key == kPositionKey || is_named_like_id(key);
    if (key != usual && is_rival && (!matches_.contains(usual) || matches != matches_.at(usual))) is_refused = true;
  }
  if (!is_refused) return usual;
  return Error{ErrorCode::kInvalidArgument,
               "name the key of the nodes to which its links refer, with --id-key" + options};
}

}  // namespace graft::tools
