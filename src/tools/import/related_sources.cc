#include "tools/import/related_sources.h"

#include <absl/strings/match.h>

#include "tables/columns.h"
#include "tables/key_words.h"

namespace graft::tools {

void note_related_sources(env::FileSystem& files, const std::vector<ImportSource>& all, ImportSource* relationships) {
  const auto real = [&](const std::string& path) {
    const Result<std::string> resolved = files.real_path(path);
    return resolved.ok() ? *resolved : path;
  };
  const std::string& path = relationships->paths.front();
  const auto is_same_file = [&](const std::string& other) {
    return other.ends_with(path.substr(path.rfind('/') + 1)) && real(other) == real(path);
  };
  for (const ImportSource& other : all) {
    if (other.nodes()) relationships->all_labels.insert(other.names.begin(), other.names.end());
    if (&other == relationships || std::ranges::none_of(other.paths, is_same_file)) continue;
    if (!other.nodes()) {
      relationships->has_several_keys = true;
      continue;
    }
    relationships->optional_ends = relationships->supplies_nodes = true;
    const SourceColumn* id = other.column(SourceColumn::Role::kId);
    for (const size_t side : {0U, 1U}) {
      const EndNodes& end = side == 0 ? relationships->start_nodes : relationships->end_nodes;
      if (id != nullptr && (other.names.empty() ? end.label.empty() : std::ranges::count(other.names, end.label) != 0))
        relationships->own_keys[side] = end.key.empty() ? id->name : end.key;
    }
  }
}

Status prefer_referenced_id(SourceReader& reader, const std::vector<ImportSource>& all, ImportSource* nodes) {
  if (!nodes->plain || nodes->names.empty() || !nodes->wanted_id.empty()) return {};
  const std::string& label = nodes->names.front();
  const auto id = std::ranges::find_if(nodes->columns, [&](const SourceColumn& column) {
    return absl::EndsWithIgnoreCase(column.name, "id") && is_named_after(column.name, {label, ""});
  });
  if (id == nodes->columns.end() || id->role != SourceColumn::Role::kProperty) return {};
  for (const ImportSource& other : all) {
    if (other.nodes() || other.paths == nodes->paths ||
        (!other.start.empty() && other.start != label && other.end != label))
      continue;
    ImportSource unread = other;
    const auto table = reader.open(unread, other.paths.front());  // errors are reported when that file has its turn
    const auto refers = [&](const std::string& name) { return absl::EndsWithIgnoreCase(name, id->name); };
    if (!table.ok() || std::ranges::none_of((*table)->header(), refers)) continue;
    nodes->wanted_id = id->name;
    return columns_from_header(nodes, true);
  }
  return {};
}

}  // namespace graft::tools
