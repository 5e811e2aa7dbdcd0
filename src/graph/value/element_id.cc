#include "graph/value/element_id.h"

#include <charconv>

namespace graft::graph {
namespace {

std::string element_id_prefix(DatabaseNo database, bool relationship) {
  std::string prefix = relationship ? "5:graft" : "4:graft";
  if (database != 0) prefix.append("-").append(std::to_string(database));
  prefix += ':';
  return prefix;
}

}  // namespace

std::string node_element_id(DatabaseNo database, NodeId id) {
  return element_id_prefix(database, false) + std::to_string(id);
}
std::string relationship_element_id(DatabaseNo database, RelationshipId id) {
  return element_id_prefix(database, true) + std::to_string(id);
}

std::optional<uint64_t> parse_element_id(DatabaseNo database, std::string_view text, bool relationship) {
  const std::string prefix = element_id_prefix(database, relationship);
  if (!text.starts_with(prefix)) return std::nullopt;
  text.remove_prefix(prefix.size());
  uint64_t id = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), id);
  if (error != std::errc() || end != text.data() + text.size()) return std::nullopt;
  return id;
}

std::optional<DatabaseNo> database_in_element_id(std::string_view text) {
  DatabaseNo database = 0;
  if (const size_t dash = text.find('-'); dash != std::string_view::npos)
    std::from_chars(text.data() + dash + 1, text.data() + text.size(), database);
  const bool is_valid = parse_element_id(database, text, false) || parse_element_id(database, text, true);
  return is_valid ? std::optional(database) : std::nullopt;
}

}  // namespace graft::graph
