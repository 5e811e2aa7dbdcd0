#pragma once

// The options of `neo4j-admin database import` that lgraph_import does not share. Source: Neo4j's operations manual.

#include <string_view>

namespace graft::tools {

// These options tune Neo4j's importer, or enable behaviour that Graft always has.
inline constexpr const char* kIgnoredNeo4jOptions[] = {"--multiline-fields",
                                                       "--multiline-fields-format",
                                                       "--auto-skip-subsequent-headers",
                                                       "--normalize-types",
                                                       "--read-buffer-size",
                                                       "--max-off-heap-memory",
                                                       "--max-memory",
                                                       "--high-parallel-io",
                                                       "--high-io",
                                                       "--cache-on-heap",
                                                       "--threads",
                                                       "--processors",
                                                       "--format",
                                                       "--input-type",
                                                       "--strict",
                                                       "--skip-bad-entries-logging",
                                                       "--bad-tolerance",
                                                       "--additional-config",
                                                       "--expand-commands",
                                                       "--temp-path"};

struct Neo4jOption {
  const char* name;
  std::string_view usual;  // the value that matches Graft's behaviour, in lower case
  const char* advice;      // shown for any other value
};
inline constexpr Neo4jOption kOtherNeo4jOptions[] = {
    {"--skip-bad-relationships", "false", "give --continue-on-error, which skips and lists all bad rows"},
    {"--skip-duplicate-nodes", "false", "give --continue-on-error, which skips and lists all bad rows"},
    {"--ignore-extra-columns", "false", "give each column a name in the header, and leave it out with --skip-column"},
    {"--quote", "\"", "Graft's quote is \"; for files without any, give --no-quotes"},
    {"--legacy-style-quoting", "false", "inside quotes, write a quote twice; or give --no-quotes"},
    {"--vector-delimiter", ";", "give --array-delimiter"},
    {"--path-pattern-style", "none", "list the files, or give their directory"},
    {"--schema", "", "run the script afterwards with --online --from"},
    {"--dry-run", "false", "import into a directory that you remove afterwards"}};

}  // namespace graft::tools
