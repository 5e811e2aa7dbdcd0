#include "tools/import/plan.h"

#include <absl/strings/ascii.h>
#include <absl/strings/str_split.h>

#include <algorithm>
#include <charconv>
#include <set>

#include "env/percent_encoding.h"
#include "server/bolt/packstream.h"
#include "tables/answer_parts.h"
#include "tables/bad_input.h"
#include "tables/column_survey.h"
#include "tools/formats/cypher_text.h"
#include "tools/formats/export_manifest.h"
#include "tools/formats/json_object.h"

namespace graft::tools {

using graph::EntityKind;

namespace {

// A directory expands to its files, except hidden ones and Spark's _SUCCESS, and to those of its folders KEY=VALUE.
// Source: Apache Hive, "Partitioned Tables".
Status add_source_path(env::FileSystem& files, const std::string& path, ImportSource* source,
                       const graph::Map& partition = {}) {
  GRAFT_TRY_ASSIGN(const bool exists, files.exists(path));
  if (!exists) return bad_input("there is no file '{}'", path);
  const Result<std::vector<std::string>> names = files.list(path);
  if (!names.ok()) {
    GRAFT_TRY(check_not_pipe(files, path));
    source->paths.push_back(path);
    if (!partition.empty()) source->partitions[path] = partition;
    return {};
  }
  const size_t before = source->paths.size();
  for (const std::string& name : *names) {
    const std::string inner = fmt::format("{}/{}", path, name);
    const size_t equals = name.find('=');
    if (name.starts_with('.') || (name.starts_with('_') && equals == std::string::npos)) continue;
    graph::Map properties = partition;
    if (files.list(inner).ok()) {
      if (equals == std::string::npos)
        return bad_input("{} is a folder, and no partition KEY=VALUE: name the files or folders to import", inner);
      const std::string key = env::percent_decoded(name.substr(0, equals)),
                        value = env::percent_decoded(name.substr(equals + 1));
      if (!server::is_valid_utf8(key) || !server::is_valid_utf8(value))
        return bad_input("the name of {} is not UTF-8", inner);
      if (value != "__HIVE_DEFAULT_PARTITION__") properties.emplace_back(key, graph::Value::string(value));
    }
    GRAFT_TRY(add_source_path(files, inner, source, properties));
  }
  if (source->paths.size() == before && partition.empty()) return bad_input("the directory {} has no files", path);
  return {};
}

// A partition key gets the type that all of its values have, as a column of CSV does.
Status type_partitions(ImportSource* source) {
  std::map<std::string, ColumnSurvey> surveys;
  for (const auto& [path, properties] : source->partitions)
    for (const auto& [key, value] : properties) surveys[key].see(value.as_string(), 0, 0);
  for (auto& [path, properties] : source->partitions) {
    for (auto& [key, value] : properties) {
      GRAFT_TRY_ASSIGN(value, convert_field(value, surveys[key].type(), kArrayDelimiter));
    }
    std::erase_if(properties, [](const auto& property) { return property.second.is_null(); });
  }
  return {};
}

Status add_argument_source(env::FileSystem& files, const std::string& argument, ImportSource source, ImportPlan* plan) {
  source.argument = argument;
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
  return add_table_files(files, paths, std::move(source), plan);
}

// A single --ends serves all files. Each of several belongs to the --relationships before it.
Status assign_end_columns(const std::vector<EndsOption>& ends, std::vector<ImportSource>* sources) {
  if (ends.size() == 1) {
    for (ImportSource& source : *sources) {
      source.end_columns = ends.front().columns;
      source.shares_ends = sources->size() > 1;
    }
    return {};
  }
  for (const auto& [before, columns] : ends) {
    if (before == 0 || before > sources->size() || !(*sources)[before - 1].end_columns.empty())
      return bad_input("each of several --ends must follow its own --relationships");
    (*sources)[before - 1].end_columns = columns;
  }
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
  source.text.escaped_line_feeds = true;
  if (source.text.delimiter.empty()) source.text.delimiter.push_back(',');
  source.array_delimiter = ',';  // FLOAT_VECTOR
  return source;
}

std::string folder_of_path(const std::string& path) { return path.substr(0, path.rfind('/') + 1); }

// TuGraph's export writes its folder into each path. After a move, that folder is missing or holds another export.
Result<std::string> find_configured_file(env::FileSystem& files, const std::string& configuration,
                                         const std::string& name, bool one_folder, bool exported) {
  const std::string folder = folder_of_path(configuration);
  const std::string relative = name.starts_with('/') ? name : folder + name, last = name.substr(name.rfind('/') + 1);
  std::vector<std::string> places = {name, relative};
  if (one_folder && !last.empty()) places.insert(exported ? places.begin() : places.end(), folder + last);
  for (const std::string& place : places) {
    GRAFT_TRY_ASSIGN(const bool exists, files.exists(place));
    if (exists) return place;
  }
  return relative;
}

// Source: TuGraph 4.5, toolkits/lgraph_export.cpp and FieldData::ToString.
std::vector<std::string> losses_of_tugraph_export(const JsonObject& json) {
  std::vector<std::string> losses;
  for (const JsonObject& label : json.objects("schema")) {
    for (const graph::Value& field : items_of(part_of(label.value(), "properties"))) {
      const std::string_view type = text_of(part_of(field, "type"));
      if (type != "FLOAT" && type != "DOUBLE" && type != "FLOAT_VECTOR") continue;
      losses.push_back(fmt::format("TuGraph's export keeps only {} of {}.{}.",
                                   type == "FLOAT_VECTOR" ? "eight characters of each number" : "six decimals",
                                   label.text("label"), text_of(part_of(field, "name"))));
    }
  }
  losses.emplace_back(
      "TuGraph's export omits vector, composite and full-text indexes and labels without rows, and restricts each edge "
      "label to the pairs of labels that occur. For an exact copy, give --from bolt://HOST.");
  return losses;
}

}  // namespace

Status check_not_pipe(env::FileSystem& files, const std::string& path) {
  const auto file = files.open(path, env::OpenMode::kRead);
  if (file.ok() || !file.error().message.ends_with("not a regular file")) return {};
  return bad_input(
      "{} is not a regular file. A pipe gives its rows only once, but the importer reads them to check them, to store "
      "them, and to continue with --resume: save the rows to a file, which may be compressed",
      path);
}

Status add_table_files(env::FileSystem& files, const std::vector<std::string>& paths, ImportSource source,
                       ImportPlan* plan) {
  for (const std::string& path : paths) GRAFT_TRY(add_source_path(files, path, &source));
  GRAFT_TRY(type_partitions(&source));
  auto partitions = std::exchange(source.partitions, {});
  const std::vector<std::string> found = std::exchange(source.paths, {});
  const ImportSource without_files = source;
  const bool is_table = source.trust_header || source.text.skip_lines != 0 || !source.text.delimiter.empty() ||
                        !source.skipped_columns.empty() || !source.row_lists.empty();
  // Only CSV files share a header.
  for (const std::string& path : found) {
    GRAFT_TRY_ASSIGN(TableFormat format, detect_table_format(files, path, is_table, source.text.encoding));
    if (format == TableFormat::kNetworkxEdges && source.nodes()) format = TableFormat::kCsv;
    ImportSource& own = format == TableFormat::kCsv ? source : plan->sources.emplace_back(without_files);
    own.format = format;
    own.paths.push_back(path);
    own.partitions.insert(partitions.extract(path));
  }
  if (!source.paths.empty()) plan->sources.push_back(std::move(source));
  return {};
}

Result<ImportPlan> plan_arguments(env::FileSystem& files, const std::vector<std::string>& nodes,
                                  const std::vector<std::string>& relationships, const std::vector<EndsOption>& ends,
                                  const ImportSource& defaults) {
  ImportPlan plan;
  ImportSource source = defaults;
  for (const std::string& argument : nodes) GRAFT_TRY(add_argument_source(files, argument, source, &plan));
  source.entity = EntityKind::kRelationship;
  std::vector<ImportSource> sources(relationships.size(), source);
  GRAFT_TRY(assign_end_columns(ends, &sources));
  for (size_t i = 0; i < sources.size(); ++i)
    GRAFT_TRY(add_argument_source(files, relationships[i], sources[i], &plan));
  return plan;
}

Result<ImportPlan> plan_configuration(env::FileSystem& files, const std::string& path, const ImportSource& defaults) {
  if (!defaults.label_column.empty() || !defaults.type_column.empty() || !defaults.skipped_columns.empty())
    return bad_input("{} says itself what its columns are: leave out the options that name one", path);
  GRAFT_TRY_ASSIGN(const JsonObject json, JsonObject::read(files, path));
  ImportPlan plan;
  if (json.has("schema"))
    for (const JsonObject& label : json.objects("schema")) plan.schema.push_back(configured_label_statement(label));
  if (json.has("files") || !json.has("schema")) {
    std::set<std::string> folders;
    for (const JsonObject& file : json.objects("files"))
      folders.insert(folder_of_path(std::string(text_of(part_of(file.value(), "path")))));
    const bool one_folder = folders.size() == 1;
    const bool exported = one_folder && json.has("schema") && path == folder_of_path(path) + "import.config";
    if (exported) plan.warnings = losses_of_tugraph_export(json);
    for (const JsonObject& file : json.objects("files")) {
      ImportSource& source = plan.sources.emplace_back(configured_source(file, defaults));
      const std::string name = file.text("path");
      GRAFT_TRY(json.status());
      GRAFT_TRY_ASSIGN(const std::string found, find_configured_file(files, path, name, one_folder, exported));
      GRAFT_TRY(add_source_path(files, found, &source));
      source.partitions.clear();  // "columns" names all properties
    }
  }
  GRAFT_TRY(json.status());
  return plan;
}

Result<ImportPlan> plan_export(env::FileSystem& files, const std::string& directory) {
  GRAFT_TRY_ASSIGN(const ExportManifest manifest, ExportManifest::read(files, directory));
  ImportPlan plan{manifest.schema, {}, manifest.description, manifest.state_sums};
  for (EntityKind entity : {EntityKind::kNode, EntityKind::kRelationship}) {
    for (const auto& [file, names] : entity == EntityKind::kNode ? manifest.nodes : manifest.relationships) {
      plan.sources.push_back({.entity = entity,
                              .names = names,
                              .text = {.delimiter = ","},
                              .integer_ids = true,
                              .header_kind = ImportSource::Header::kExported,
                              .trust_header = true});
      ImportSource& source = plan.sources.back();
      GRAFT_TRY(add_source_path(files, directory + "/" + file, &source));
      GRAFT_TRY_ASSIGN(source.format, detect_table_format(files, source.paths.front(), true));
    }
  }
  return plan;
}

}  // namespace graft::tools
