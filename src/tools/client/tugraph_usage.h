#pragma once

// Command lines that were written for TuGraph's programs.

#include <span>
#include <string>

namespace graft::tools {

// These options tune TuGraph's importer, and do not affect the imported graph.
inline constexpr const char* kIgnoredImportOptions[] = {"--log",
                                                        "-v,--verbose",
                                                        "--v3",
                                                        "--compact",
                                                        "--quiet",
                                                        "--idir",
                                                        "--parse_block_size",
                                                        "--parse_block_threads",
                                                        "--parse_file_threads",
                                                        "--generate_sst_threads",
                                                        "--read_rocksdb_threads",
                                                        "--vid_num_per_reading",
                                                        "--max_size_per_reading",
                                                        "--keep_vid_in_memory",
                                                        "--enable_fulltext_index",
                                                        "--fulltext_index_analyzer"};

inline constexpr const char* kOverwriteAdvice =
    "--overwrite does not delete a data directory, which also holds the users and the server's identity. Remove it\n"
    "yourself; or run CALL db.dropDB() on its server, and import with --online true in place of --to or --dir.\n";

inline constexpr const char* kSecondGraphAdvice =
    "To add a database to a data directory, start its server, run CREATE DATABASE, and import with --online.\n";

// TuGraph's lgraph_export and lgraph_backup read a data directory, whereas Graft's connect to a running server. Given
// main's arguments in TuGraph's form, these functions return advice on the command to use instead. For any other
// command line they return an empty string.
std::string tugraph_export_advice(std::span<char* const> arguments);
std::string tugraph_backup_advice(std::span<char* const> arguments);

}  // namespace graft::tools
