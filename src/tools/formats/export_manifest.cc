#include "tools/formats/export_manifest.h"

#include <absl/strings/escaping.h>

#include "tables/bad_input.h"
#include "tools/formats/json_object.h"
#include "tools/formats/table_files.h"

namespace graft::tools {

using graph::Value;

namespace {

constexpr int64_t kExportFormat = 1;

std::string export_manifest_path(const std::string& directory) { return directory + "/export.json"; }

graph::List manifest_strings(const std::vector<std::string>& texts) {
  graph::List list;
  for (const std::string& text : texts) list.push_back(Value::string(text));
  return list;
}

// One item per line.
void append_manifest_list(std::string_view key, const graph::List& items, std::string* out) {
  *out += fmt::format(",\n  \"{}\": [", key);
  for (const Value& item : items) {
    *out += &item == items.data() ? "\n    " : ",\n    ";
    append_json_value(item, out);
  }
  *out += "\n  ]";
}

}  // namespace

Result<ExportManifest> ExportManifest::read(env::FileSystem& files, const std::string& directory) {
  GRAFT_TRY_ASSIGN(const bool exists, files.exists(export_manifest_path(directory)));
  if (!exists)
    return bad_input("{} has no export.json: it is not a finished export in CSV, JSON lines or Parquet", directory);
  GRAFT_TRY_ASSIGN(const JsonObject json, JsonObject::read(files, export_manifest_path(directory)));
  if (json.integer("format") > kExportFormat)
    return bad_input("{} was exported by a newer Graft: use the lgraph_import of that version", directory);
  ExportManifest manifest;
  for (const JsonObject& table : json.objects("nodes"))
    manifest.nodes.push_back({table.text("file"), table.texts("labels")});
  for (const JsonObject& table : json.objects("relationships"))
    manifest.relationships.push_back({table.text("file"), {table.text("type")}});
  manifest.schema = json.texts("schema");
  if (json.has("denials") && !manifest.description.set_denials_from_text(json.text("denials")))
    json.refuse("denials", "as lgraph_export wrote it");
  if (json.has("catalog")) {
    manifest.state_sums = json.text("stateSums");
    std::string bytes;
    absl::Base64Unescape(json.text("catalog"), &bytes);
    const auto catalog = graph::CatalogData::decode(bytes);
    const Sum128 hash = catalog.ok() ? (*catalog)->hash() : Sum128{};
    const std::string sum = fmt::format("catalog={:016x}{:016x}", hash.high, hash.low);
    if (catalog.ok() && manifest.state_sums.find(sum) != std::string::npos) manifest.description.catalog = *catalog;
    else json.refuse("catalog", "as lgraph_export wrote it");
  }
  GRAFT_TRY(json.status());
  return manifest;
}

Status ExportManifest::write(env::FileSystem& files, const std::string& directory) const {
  graph::List node_files, relationship_files;
  for (const auto& [file, labels] : nodes)
    node_files.push_back(
        Value::map({{"file", Value::string(file)}, {"labels", Value::list(manifest_strings(labels))}}));
  for (const auto& [file, type] : relationships)
    relationship_files.push_back(Value::map({{"file", Value::string(file)}, {"type", Value::string(type.front())}}));
  std::string text = fmt::format("{{\n  \"format\": {}", kExportFormat);
  append_manifest_list("nodes", node_files, &text);
  append_manifest_list("relationships", relationship_files, &text);
  append_manifest_list("schema", manifest_strings(schema), &text);
  if (description.catalog != nullptr)
    text += fmt::format(",\n  \"stateSums\": \"{}\",\n  \"catalog\": \"{}\"", state_sums,
                        absl::Base64Escape(description.catalog->encode()));
  if (!description.denials.empty()) text += fmt::format(",\n  \"denials\": \"{}\"", description.denials_text());
  return env::replace_file(files, export_manifest_path(directory), text + "\n}\n");
}

}  // namespace graft::tools
