# The layers, lowest first. tests/tidy/test_tree.py checks that includes go one way.
find_package(fmt REQUIRED)
find_package(spdlog REQUIRED)
find_package(OpenSSL REQUIRED)
find_package(nlohmann_json REQUIRED)
find_package(absl REQUIRED)
find_package(CLI11 REQUIRED)

graft_crate(graft_raft_core src/raft/core ${CMAKE_BINARY_DIR}/libgraft_raft_core.a)
graft_imported_library(graft_raft_core ${CMAKE_BINARY_DIR}/libgraft_raft_core.a dl m)

graft_layer(base LIBS xxhash fmt::fmt)
configure_file(base/version.cc.in ${CMAKE_CURRENT_BINARY_DIR}/version.cc @ONLY)
target_sources(graft_base PRIVATE ${CMAKE_CURRENT_BINARY_DIR}/version.cc)
# The users of libcurl have a unit of their own, so that its macros reach no other file.
graft_layer(env DEPS base
  LIBS boost_context spdlog::spdlog OpenSSL::SSL OpenSSL::Crypto curl minizip z zstd icuuc absl::symbolize absl::civil_time
    absl::strings
  UNITS "cold posix/aws_* posix/curl_*"
        "cold checked_text crash/crash_record crash/stack_trace host input/downloader input/zip_entry key_pair
              posix/certificate posix/crash_* posix/machine posix/process posix/service posix/supervisor posix/temporary
              posix/terminal posix/trace posix/shared/* posix/sql/*")
if(NOT CMAKE_BUILD_TYPE STREQUAL "Release")
  set_source_files_properties(env/posix/aws_client.cc env/posix/aws_signature.cc env/posix/curl_downloader.cc
    env/posix/curl_percent_encoding.cc PROPERTIES SKIP_UNITY_BUILD_INCLUSION ON)
endif()
add_library(graft_test_main STATIC testing/test_main.cc)
target_link_libraries(graft_test_main PUBLIC gtest fmt::fmt)
graft_layer(testing DEPS env base LIBS gtest UNITS "warm **")  # all tests link it
file(REAL_PATH ${CMAKE_BINARY_DIR} real_binary_dir)
file(REAL_PATH ${CMAKE_SOURCE_DIR} real_source_dir)
file(RELATIVE_PATH source_from_programs ${real_binary_dir}/bin ${real_source_dir})
target_compile_definitions(graft_testing PRIVATE GRAFT_SOURCE_DIR="${source_from_programs}")
graft_layer(storage DEPS env base UNITS "core **")
include(${CMAKE_SOURCE_DIR}/cmake/StopWords.cmake)
graft_isolated_crate(graft_fsst src/graph/pages/fsst FUNCTIONS train decode)
graft_layer(graph DEPS storage env base
  LIBS graft_stop_words argon2 stemmer icuuc icui18n absl::flat_hash_map absl::flat_hash_set absl::btree absl::civil_time
    nlohmann_json::nlohmann_json graft_fsst
  UNITS "loops read/property_reader read/view_expand read/view_scan"
        "loops write/transaction_entities write/transaction_rules write/undo_log write/writer write/writer_counts
               write/writer_index write/writer_properties write/writer_records pages/column_reader pages/column_writer
               pages/property_writer pages/row read/read_set value/value_codec"
        "core write/* write/*/* history/*" "core **")
graft_layer(raft DEPS env base LIBS graft_raft_core)
graft_layer(replication DEPS graph raft storage env base LIBS prometheus-cpp-core
  UNITS "cold health/* recovery/* snapshot/* members/bootstrap* members/identity members/known_starts"
        "warm members/* disk/* maintenance/* *")
# The tests of whole replicas use the simulator's doors, but not its servers.
target_sources(replication_test PRIVATE
  sim/disk.cc sim/file_system.cc sim/link.cc sim/network.cc sim/process.cc sim/scheduler.cc)
graft_layer(backup DEPS replication graph raft storage env base LIBS zstd expat argon2 OpenSSL::Crypto absl::strings absl::time
  UNITS "cold **")
graft_layer(algorithms DEPS env base UNITS "loops embeddings" "core **")
include(${CMAKE_SOURCE_DIR}/cmake/ProcedureHelp.cmake)
graft_isolated_crate(graft_cron src/cypher/procedures/cron FUNCTIONS next)
graft_layer(cypher DEPS algorithms graph storage env base
  LIBS graft_procedure_help graft_cron re2 icuuc icui18n absl::flat_hash_map absl::flat_hash_set absl::btree absl::strings absl::time
  UNITS "loops expression/column expression/kernels executor/aggregate/aggregate_arrays executor/aggregate/node_counts
               executor/group_table executor/op_expand executor/row_order executor/multiway/branch_root
               executor/multiway/counted_branch"
        "cold access/* executor/commands/* procedures/database_options procedures/graph_summary procedures/history_*
              procedures/index_* procedures/legacy_* procedures/overview_* procedures/restore procedures/schema_text
              procedures/snapshot_* procedures/statistics_* procedures/system_* procedures/test_* procedures/token_*"
        "warm planner/* planner/*/* plan/*"
        "warm parser/* semantic/* procedures/* regex/* functions/*_pattern*"
        "core executor/* executor/*/* parts/* paths/* *"
        "core **"
  EXCEPT_TESTS script_test.cc)
# With AVX-512 the compiler could fuse multiplications and additions, and members would compute different scores.
set_source_files_properties(cypher/functions/vector_sums.cc
  PROPERTIES COMPILE_OPTIONS -ffp-contract=off SKIP_UNITY_BUILD_INCLUSION ON SKIP_PRECOMPILE_HEADERS ON)
graft_layer(apoc DEPS cypher LIBS expat UNITS "warm functions/* procedures/path*" "cold **" TESTS_WITH cypher)
graft_layer(gds DEPS cypher algorithms TESTS_WITH cypher
  UNITS "cold catalog* config library older_names operation projection_spec centrality_algorithms structure_algorithms
              tree_algorithms"
        "core **")
graft_layer(tugraph DEPS gds cypher UNITS "cold **" TESTS_WITH cypher)
graft_layer(libraries DEPS apoc gds tugraph cypher LIBS graft_procedure_help UNITS "cold **" TESTS_WITH cypher)
graft_test_program(cypher_scripts SOURCES ${CMAKE_CURRENT_SOURCE_DIR}/cypher/script_test.cc DEPS libraries)
graft_layer(tables DEPS cypher graph env base LIBS re2 absl::strings UNITS "core **")
include(${CMAKE_SOURCE_DIR}/cmake/Page.cmake)
graft_layer(server DEPS tables backup libraries cypher replication graph raft storage env base
  LIBS graft_page OpenSSL::Crypto nlohmann_json::nlohmann_json absl::strings CLI11::CLI11
  UNITS "cold admin/* config/* auth/token* auth/sign* crash_announcer posix_server program server"
        "warm http/* auth/* audit/* cluster/* stored/* *")
add_custom_target(check_includes ALL Python3::Interpreter ${CMAKE_SOURCE_DIR}/tests/tidy/test_tree.py
  COMMENT "Checking that includes go one way")
# The description of the HTTP port's API, as the server serves it.
set(openapi ${CMAKE_CURRENT_SOURCE_DIR}/server/http/openapi.json)
set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${openapi})
file(READ ${openapi} OPENAPI)
configure_file(server/http/openapi.cc.in ${CMAKE_CURRENT_BINARY_DIR}/openapi.cc @ONLY)
target_sources(graft_server PRIVATE ${CMAKE_CURRENT_BINARY_DIR}/openapi.cc)
graft_isolated_crate(graft_parquet src/tools/formats/parquet
  FUNCTIONS error open read free_reader create write finish free_writer LIBS zstd)
graft_layer(tools DEPS server tables cypher replication graph raft storage env base LIBS graft_parquet z zstd re2 expat
  UNITS "cold backup/* client/target client/tugraph_usage formats/export_manifest formats/json_object import/*plan
              import/*_schema import/folder_tables import/file_mapper import/end_proposals import/table_import
              relational/*_schema relational/table_links relational/mapping* relational/sql_tables"
        "core follow/*"
        "core **")
graft_layer(sim DEPS tools server backup libraries cypher replication graph raft storage env base
  UNITS "cold client/* workloads/*" "warm **")

# For the upgrade tests: the same server, but it reads and writes one more format. Its format.cc replaces the layer's.
set_source_files_properties(replication/members/format.cc PROPERTIES SKIP_UNITY_BUILD_INCLUSION ON)
graft_program(next_lgraph_server server/server_main.cc DEPS server)
target_sources(next_lgraph_server PRIVATE replication/members/format.cc)
target_compile_definitions(next_lgraph_server PRIVATE GRAFT_FORMATS_AHEAD=1)

graft_program(faulty_lgraph_server ${CMAKE_SOURCE_DIR}/tests/cluster/faulty_server.cc DEPS server)
if(NOT GRAFT_SANITIZER)  # a sanitizer's runtime has to be loaded first
  add_library(cheap_hashes MODULE EXCLUDE_FROM_ALL ${CMAKE_SOURCE_DIR}/tests/cluster/cheap_hashes.cc)
  set_target_properties(cheap_hashes PROPERTIES LIBRARY_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR})
  target_link_libraries(cheap_hashes PRIVATE argon2)
  add_library(shifted_clock MODULE EXCLUDE_FROM_ALL ${CMAKE_SOURCE_DIR}/tests/cluster/shifted_clock.cc)
  set_target_properties(shifted_clock PROPERTIES LIBRARY_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR})
endif()

graft_program(lgraph_backup tools/backup/lgraph_backup_main.cc DEPS tools LIBS CLI11::CLI11)
graft_program(lgraph_server server/server_main.cc DEPS server)
if(optimised_build)
  # For packaging/layout: the same objects, linked with the relocations that BOLT needs to move the code.
  add_executable(relocatable_lgraph_server EXCLUDE_FROM_ALL ${CMAKE_BINARY_DIR}/empty.cc)
  graft_link_fastest_first(relocatable_lgraph_server lgraph_server_main graft_server)
  target_link_libraries(relocatable_lgraph_server PRIVATE jemalloc)
  target_link_options(relocatable_lgraph_server PRIVATE -fuse-ld=bfd LINKER:--emit-relocs,--strip-debug)
endif()
graft_program(lgraph_import tools/import/lgraph_import_main.cc DEPS tools)
graft_program(lgraph_export tools/export/lgraph_export_main.cc DEPS tools)
graft_program(graft_sim sim/graft_sim_main.cc DEPS sim LIBS CLI11::CLI11)

# A program of its own, so that a long run under a sanitizer need not build all of cypher_test.
graft_test_program(generator SOURCES ${CMAKE_SOURCE_DIR}/tests/generator/generator_test.cc DEPS libraries)
target_compile_options(generator_test PRIVATE -O1)
graft_test_program(reads_law SOURCES ${CMAKE_SOURCE_DIR}/tests/generator/reads_law_test.cc DEPS libraries)

if(optimised_build)
  include(ShortSanitizers)
endif()
