#include <absl/strings/str_join.h>

#include "graph/value/json_text.h"
#include "tables/bad_input.h"
#include "tools/formats/compressed_file.h"
#include "tools/formats/json_object.h"
#include "tools/relational/mapping.h"

namespace graft::tools {
namespace {

std::string mapping_json(const std::string& text) {
  std::string json;
  graph::append_json_string(text, &json);
  return json;
}

std::string mapping_json(const ColumnNames& names) {
  return fmt::format("[{}]", absl::StrJoin(names, ", ", [](std::string* out, const std::string& name) {
                       *out += mapping_json(name);
                     }));
}

std::string mapping_json(const ForeignKey& key) {
  return fmt::format(R"("columns": {}, "references": {}, "key": {})", mapping_json(key.columns),
                     mapping_json(key.parent), mapping_json(key.parent_columns));
}

// Returns the members "skip", "rename" and "types".
std::string column_members(const MappedTable& mapped) {
  std::string json = "\"skip\": " + mapping_json(mapped.skipped);
  const auto add = [&](const char* member, const std::map<std::string, std::string>& entries) {
    const auto append = [](std::string* out, const auto& entry) {
      *out += mapping_json(entry.first) + ": " + mapping_json(entry.second);
    };
    if (!entries.empty()) json += fmt::format(", \"{}\": {{{}}}", member, absl::StrJoin(entries, ", ", append));
  };
  std::map<std::string, std::string> types;
  for (const auto& [column, type] : mapped.types)
    types[column] = type.element == graph::ValueType::kVector ? "vector" : column_type_name(type);
  add("rename", mapped.renamed);
  add("types", types);
  return json;
}

std::string mapping_section(const char* name, const std::vector<std::string>& entries) {
  if (entries.empty()) return fmt::format("  \"{}\": []", name);
  return fmt::format("  \"{}\": [\n    {{{}}}\n  ]", name, absl::StrJoin(entries, "},\n    {"));
}

MappedTable read_mapped_table(const JsonObject& json, const char* name_key) {
  MappedTable mapped{.table = json.text("table"), .name = json.text(name_key)};
  if (json.has("key")) mapped.key = json.texts("key");
  if (json.has("skip")) mapped.skipped = json.texts("skip");
  if (json.has("rename")) {
    const JsonObject names = json.object("rename");
    for (const auto& [column, name] : names.value().as_map()) mapped.renamed[column] = names.text(column);
  }
  if (json.has("types")) {
    const JsonObject types = json.object("types");
    for (const auto& [column, name] : types.value().as_map()) {
      if (const auto type = parse_column_type(types.text(column))) mapped.types[column] = *type;
      else types.refuse(column, "a type such as string, long, double, boolean or date");
    }
  }
  return mapped;
}

// Without "key", the reference is to the key of the referenced table.
ForeignKey read_mapped_key(const JsonObject& json, const Mapping& mapping) {
  ForeignKey key{json.texts("columns"), json.text("references")};
  if (json.has("key")) key.parent_columns = json.texts("key");
  else if (const MappedTable* parent = mapping.nodes_of(key.parent)) key.parent_columns = parent->key;
  return key;
}

}  // namespace

Result<Mapping> read_mapping(env::FileSystem& files, const std::string& path) {
  GRAFT_TRY_ASSIGN(const JsonObject json, JsonObject::read(files, path));
  json.allow_only({"nodes", "foreign_keys", "join_tables"});
  const auto optional = [&](const char* key) { return json.has(key) ? json.objects(key) : std::vector<JsonObject>(); };
  Mapping mapping;
  for (const JsonObject& entry : json.objects("nodes")) {
    entry.allow_only({"table", "label", "key", "skip", "rename", "types"});
    mapping.tables.push_back(read_mapped_table(entry, "label"));
  }
  for (const JsonObject& entry : optional("foreign_keys")) {
    entry.allow_only({"table", "type", "columns", "references", "key", "reverse"});
    const auto child = std::ranges::find(mapping.tables, entry.text("table"), &MappedTable::table);
    if (child == mapping.tables.end())
      entry.refuse("table", fmt::format("among the \"nodes\", but '{}' is not", entry.text("table")));
    else child->foreign_keys.push_back({read_mapped_key(entry, mapping), entry.text("type"), entry.flag("reverse")});
  }
  for (const JsonObject& entry : optional("join_tables")) {
    entry.allow_only({"table", "type", "start", "end", "skip", "rename", "types"});
    MappedTable mapped = read_mapped_table(entry, "type");
    mapped.is_join_table = true;
    for (const JsonObject& end : {entry.object("start"), entry.object("end")}) {
      end.allow_only({"columns", "references", "key"});
      mapped.foreign_keys.push_back({read_mapped_key(end, mapping)});
    }
    mapping.tables.push_back(std::move(mapped));
  }
  GRAFT_TRY(json.status());
  return mapping;
}

std::string mapping_text(const Mapping& mapping) {
  std::vector<std::string> nodes, foreign_keys, join_tables;
  for (const MappedTable& mapped : mapping.tables) {
    const std::string table = mapping_json(mapped.table), name = mapping_json(mapped.name),
                      columns = column_members(mapped);
    if (mapped.is_join_table) {
      join_tables.push_back(fmt::format(
          "\"table\": {}, \"type\": {}, {},\n     \"start\": {{{}}},\n     \"end\": {{{}}}", table, name, columns,
          mapping_json(mapped.foreign_keys.front().key), mapping_json(mapped.foreign_keys.back().key)));
      continue;
    }
    nodes.push_back(
        fmt::format(R"("table": {}, "label": {}, "key": {}, {})", table, name, mapping_json(mapped.key), columns));
    for (const MappedForeignKey& key : mapped.foreign_keys)
      foreign_keys.push_back(fmt::format(R"("table": {}, "type": {}, {}{})", table, mapping_json(key.type),
                                         mapping_json(key.key), key.reverse ? R"(, "reverse": true)" : ""));
  }
  return fmt::format("{{\n{},\n{},\n{}\n}}\n", mapping_section("nodes", nodes),
                     mapping_section("foreign_keys", foreign_keys), mapping_section("join_tables", join_tables));
}

Status write_mapping(env::FileSystem& files, const std::string& path, const Mapping& mapping) {
  GRAFT_TRY_ASSIGN(const bool exists, files.exists(path));
  if (exists) return bad_input("{} exists already: remove it, or choose another name", path);
  GRAFT_TRY_ASSIGN(OutputFile file, OutputFile::create(files, path));
  GRAFT_TRY(file.write(mapping_text(mapping)));
  return file.close();
}

}  // namespace graft::tools
