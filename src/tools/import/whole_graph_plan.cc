#include <re2/re2.h>

#include "tables/bad_input.h"
#include "tables/graph_format.h"
#include "tables/json_text.h"
#include "tables/text_blocks.h"
#include "tools/import/plan.h"

namespace graft::tools {
namespace {

Status refuse_column_options(const ImportSource& options, bool can_skip, const std::string& path) {
  if (options.label_column.empty() && options.type_column.empty() && (can_skip || options.skipped_columns.empty()))
    return {};
  return bad_input("{} says itself what its columns are: leave out the options that name one", path);
}

Result<ImportPlan> plan_directory(env::FileSystem& files, const std::string& path, const ImportSource& defaults) {
  GRAFT_TRY_ASSIGN(const bool of_kuzu, files.exists(path + "/copy.cypher"));
  GRAFT_TRY(refuse_column_options(defaults, of_kuzu, path));
  return of_kuzu ? plan_kuzu_export(files, path, defaults) : plan_export(files, path);
}

// Since the file is said to be a graph, weaker signs count than those that keep it from being a table.
Result<GraphFormat::Kind> kind_of_graph(env::FileSystem& files, const std::string& path, const std::string& encoding) {
  using enum GraphFormat::Kind;
  static const RE2 kApocEntity(R"re("type"\s*:\s*"(?:node|relationship)")re", RE2::Latin1);
  static const RE2 kList(R"re("(?:nodes|links|edges|rels)"\s*:\s*\[)re", RE2::Latin1);
  static const RE2 kScriptName(R"((?i)\.(?:cypherl?|cql)(?:\.gz|\.zst|\.zip)?$)");
  GRAFT_TRY_ASSIGN(TextBlocks text, TextBlocks::open(files, path, 0, encoding));
  GRAFT_TRY_ASSIGN(const std::string_view start, text.peek());
  if (const GraphFormat* format = find_graph_format(start)) {
    if (format->kind == kForeign) return bad_input("{} is {}: {}", path, format->name, format->remedy);
    return format->kind;
  }
  const re2::StringPiece piece(start.data(), start.size());
  if (json_layout(start) != JsonLayout::kNone)
    return RE2::PartialMatch(piece, kApocEntity) && !RE2::PartialMatch(piece, kList) ? kApocJson : kJsonDocument;
  if (RE2::PartialMatch(path, kScriptName)) return kCypher;
  return bad_input(
      "{} is not GraphML, GEXF, a graph in JSON, APOC's table or a Cypher script: give a table with --nodes or "
      "--relationships. Load an SQL dump into its database first",
      path);
}

}  // namespace

Result<ImportPlan> plan_whole_graph(env::FileSystem& files, const std::string& path, const ImportSource& defaults) {
  using enum GraphFormat::Kind;
  GRAFT_TRY_ASSIGN(const bool exists, files.exists(path));
  if (!exists) return bad_input("there is no file or directory '{}'", path);
  if (files.list(path).ok()) return plan_directory(files, path, defaults);
  GRAFT_TRY(check_not_pipe(files, path));
  GRAFT_TRY_ASSIGN(const GraphFormat::Kind kind, kind_of_graph(files, path, defaults.text.encoding));
  ImportPlan plan{.graph_options = defaults};
  plan.graph_options.paths = {path};
  if (kind != kJsonDocument && !defaults.id_key.empty())
    return bad_input("{} says itself what its ids are: leave out --id-key", path);
  if (kind == kGexf) {
    plan.graph = gexf_source(files, path, defaults.text.encoding);
  } else if (kind == kGraphml) {
    plan.graph = graphml_source(files, path, defaults.text.encoding);
  } else if (kind == kApocJson) {
    plan.graph = apoc_json_source(files, plan.graph_options);
  } else if (kind == kApocTable) {
    plan.graph = apoc_table_source(files, path, defaults.text.encoding);
  } else if (kind == kJsonDocument) {
    GRAFT_TRY_ASSIGN(plan.graph, json_document_source(files, plan.graph_options));
  } else {
    GRAFT_TRY(refuse_column_options(defaults, false, path));
    plan.script = path;
  }
  return plan;
}

}  // namespace graft::tools
