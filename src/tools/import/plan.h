#pragma once

// The three ways to specify an import. `defaults` holds the command-line options that apply to all files.

#include "tools/import/source.h"

namespace graft::tools {

// The value of --delimiter.
Result<std::string> parse_delimiter(const std::string& option);

// nodes: [LABEL[:LABEL]...=]FILE[,FILE]...; relationships: [TYPE[:START:END]=]FILE[,FILE]...
Result<ImportPlan> plan_arguments(env::FileSystem& files, const std::vector<std::string>& nodes,
                                  const std::vector<std::string>& relationships, const ImportSource& defaults);
// Source: TuGraph's guide, "Data Importing".
Result<ImportPlan> plan_configuration(env::FileSystem& files, const std::string& path, const ImportSource& defaults);
// The value of --from: a whole graph, whose format is told by its content.
Result<ImportPlan> plan_whole_graph(env::FileSystem& files, const std::string& path, const ImportSource& defaults);

// Two of those.
Result<ImportPlan> plan_export(env::FileSystem& files, const std::string& directory);
Result<ImportPlan> plan_kuzu_export(env::FileSystem& files, const std::string& directory, const ImportSource& defaults);

}  // namespace graft::tools
