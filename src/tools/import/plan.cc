#include "tools/import/plan.h"

#include <absl/strings/ascii.h>
#include <absl/strings/str_split.h>

#include <algorithm>

#include "server/bolt/packstream.h"
#include "tools/formats/bad_input.h"
#include "tools/formats/cypher_text.h"
#include "tools/formats/export_manifest.h"
#include "tools/formats/json_object.h"

namespace graft::tools {

using graph::EntityKind;

namespace {

TableFormat table_format_of(const std::string& path) {
  std::string name = absl::AsciiStrToLower(path);
  if (name.ends_with(".gz") || name.ends_with(".zst")) name.erase(name.rfind('.'));
  if (name.ends_with(".jsonl") || name.ends_with(".ndjson") || name.ends_with(".json")) return TableFormat::kJsonLines;
  return name.ends_with(".parquet") ? TableFormat::kParquet : TableFormat::kCsv;
}

// A directory expands to its files, except hidden ones and Spark's _SUCCESS.
Status add_source_path(env::FileSystem& files, const std::string& path, ImportSource* source) {
  GRAFT_TRY_ASSIGN(const bool exists, files.exists(path));
  if (!exists) return bad_input("there is no file '{}'", path);
  const Result<std::vector<std::string>> names = files.list(path);
  if (!names.ok()) {
    source->paths.push_back(path);
    return {};
  }
  const size_t before = source->paths.size();
  for (const std::string& name : *names)
    if (!name.starts_with('.') && !name.starts_with('_')) source->paths.push_back(path + "/" + name);
  if (source->paths.size() == before) return bad_input("the directory {} has no files", path);
  return {};
}

Status add_argument_source(env::FileSystem& files, const std::string& argument, ImportSource source, ImportPlan* plan) {
  const size_t equals = argument.find('=');
  if (equals != std::string::npos && equals > 0) source.names = absl::StrSplit(argument.substr(0, equals), ':');
  if (!source.nodes() && source.names.size() == 3) {
    source.start = source.names[1];
    source.end = source.names[2];
    source.names.resize(1);
  }
  const auto valid = [](const std::string& name) { return !name.empty() && server::is_valid_utf8(name); };
  if (!std::ranges::all_of(source.names, valid) || (!source.nodes() && source.names.size() > 1))
    return bad_input("'{}' must be {}", argument, source.nodes() ? "LABEL=FILE" : "TYPE=FILE or TYPE:LABEL:LABEL=FILE");
  const std::vector<std::string> paths = absl::StrSplit(argument.substr(equals + 1), ',');
  for (const std::string& path : paths) GRAFT_TRY(add_source_path(files, path, &source));
  // Only CSV files share a header.
  for (const std::string& path : std::exchange(source.paths, {})) {
    if (table_format_of(path) == TableFormat::kCsv) {
      source.paths.push_back(path);
    } else {
      plan->sources.push_back(source);
      plan->sources.back().paths = {path};
      plan->sources.back().format = table_format_of(path);
    }
  }
  if (!source.paths.empty()) plan->sources.push_back(std::move(source));
  return {};
}

std::string configured_label_statement(const JsonObject& label) {
  const std::string type = absl::AsciiStrToUpper(label.text("type"));
  if (type != "VERTEX" && type != "EDGE") label.refuse("type", "VERTEX or EDGE");
  return create_label_statement(type == "EDGE" ? EntityKind::kRelationship : EntityKind::kNode, label.value());
}

ImportSource configured_source(const JsonObject& file, ImportSource source) {
  source.names = {file.text("label")};
  source.header_kind = ImportSource::Header::kConfigured;
  source.header = file.texts("columns");
  if (std::ranges::count(source.header, "SRC_ID") != 0 || file.has("SRC_ID")) {
    source.entity = EntityKind::kRelationship;
    source.start = file.text("SRC_ID");
    source.end = file.text("DST_ID");
  }
  const std::string format = absl::AsciiStrToUpper(file.text("format"));
  if (format != "CSV" && format != "JSON") file.refuse("format", "CSV or JSON");
  source.format = format == "CSV" ? TableFormat::kCsv : TableFormat::kJsonLines;
  const int64_t header_lines = file.has("header") ? file.integer("header") : 0;
  if (header_lines < 0) file.refuse("header", "a number of lines");
  source.text.skip_lines = static_cast<uint64_t>(header_lines);
  source.text.trim = true;
  if (source.text.delimiter.empty()) source.text.delimiter.push_back(',');
  source.array_delimiter = ',';  // FLOAT_VECTOR
  return source;
}

}  // namespace

Result<ImportPlan> plan_arguments(env::FileSystem& files, const std::vector<std::string>& nodes,
                                  const std::vector<std::string>& relationships, const ImportSource& defaults) {
  ImportPlan plan;
  ImportSource source = defaults;
  for (const std::string& argument : nodes) GRAFT_TRY(add_argument_source(files, argument, source, &plan));
  source.entity = EntityKind::kRelationship;
  for (const std::string& argument : relationships) GRAFT_TRY(add_argument_source(files, argument, source, &plan));
  return plan;
}

Result<ImportPlan> plan_configuration(env::FileSystem& files, const std::string& path, const ImportSource& defaults) {
  GRAFT_TRY_ASSIGN(const JsonObject json, JsonObject::read(files, path));
  ImportPlan plan;
  if (json.has("schema"))
    for (const JsonObject& label : json.objects("schema")) plan.schema.push_back(configured_label_statement(label));
  if (json.has("files") || !json.has("schema")) {
    for (const JsonObject& file : json.objects("files")) {
      ImportSource& source = plan.sources.emplace_back(configured_source(file, defaults));
      const std::string name = file.text("path"), beside = path.substr(0, path.rfind('/') + 1) + name;
      GRAFT_TRY(json.status());
      GRAFT_TRY_ASSIGN(const bool here, files.exists(name));
      GRAFT_TRY(add_source_path(files, here || name.starts_with('/') ? name : beside, &source));
    }
  }
  GRAFT_TRY(json.status());
  return plan;
}

Result<ImportPlan> plan_export(env::FileSystem& files, const std::string& directory) {
  GRAFT_TRY_ASSIGN(const ExportManifest manifest, ExportManifest::read(files, directory));
  ImportPlan plan{manifest.schema, {}, manifest.catalog, manifest.state_sums};
  for (EntityKind entity : {EntityKind::kNode, EntityKind::kRelationship}) {
    for (const auto& [file, names] : entity == EntityKind::kNode ? manifest.nodes : manifest.relationships) {
      plan.sources.push_back({.entity = entity,
                              .names = names,
                              .format = table_format_of(file),
                              .text = {.delimiter = ","},
                              .integer_ids = true,
                              .header_kind = ImportSource::Header::kExported});
      GRAFT_TRY(add_source_path(files, directory + "/" + file, &plan.sources.back()));
    }
  }
  return plan;
}

}  // namespace graft::tools
