#pragma once

// The three ways to specify an import. `defaults` holds the command-line options that apply to all files.

#include "graph/write/databases/database_description.h"
#include "tables/source.h"
#include "tools/formats/graph_source.h"

namespace graft::tools {

// A uniqueness constraint that the plan's schema creates.
struct PlannedKey {
  std::string label;
  std::vector<std::string> properties;
};

struct ImportPlan {
  std::vector<std::string> schema;  // statements that come first
  std::vector<ImportSource> sources;
  // For an exact copy of an export.
  graph::DatabaseDescription description = graph::DatabaseDescription::data_alone();
  std::string state_sums;
  // In place of `sources`: a whole graph, with its path and the options; or the path of a script.
  std::shared_ptr<GraphSource> graph;
  ImportSource graph_options;
  std::string script;
  std::vector<std::string> warnings;
  std::vector<PlannedKey> keys;
  std::vector<std::string> closing_lines;  // printed after the import
  // For single files: the values of --link and --key, and the command without its --relationships and --ends.
  std::vector<std::string> link_options, key_options;
  std::string command;
};

Status check_not_pipe(env::FileSystem& files, const std::string& path);
// Adds the files, and those in the folders, as sources with the settings of `source`.
Status add_table_files(env::FileSystem& files, const std::vector<std::string>& paths, ImportSource source,
                       ImportPlan* plan);

struct EndsOption {
  size_t relationships_before = 0;  // on the command line
  std::vector<std::string> columns;
};

// nodes: [LABEL[:LABEL]...=]FILE[,FILE]...; relationships: [TYPE[:START:END]=]FILE[,FILE]...
Result<ImportPlan> plan_arguments(env::FileSystem& files, const std::vector<std::string>& nodes,
                                  const std::vector<std::string>& relationships, const std::vector<EndsOption>& ends,
                                  const ImportSource& defaults);
// Source: TuGraph's guide, "Data Importing".
Result<ImportPlan> plan_configuration(env::FileSystem& files, const std::string& path, const ImportSource& defaults);
// The value of --from: a whole graph, whose format is told by its content.
Result<ImportPlan> plan_whole_graph(env::FileSystem& files, const std::string& path, const ImportSource& defaults);

// Two of those.
Result<ImportPlan> plan_export(env::FileSystem& files, const std::string& directory);
Result<ImportPlan> plan_kuzu_export(env::FileSystem& files, const std::string& directory, const ImportSource& defaults);

}  // namespace graft::tools
