# The layers, lowest first. tests/tidy/test_tree.py checks that includes go one way.
find_package(fmt REQUIRED)
find_package(spdlog REQUIRED)
find_package(OpenSSL REQUIRED)
find_package(nlohmann_json REQUIRED)
find_package(absl REQUIRED)
find_package(CLI11 REQUIRED)
find_package(LibXml2 REQUIRED)

graft_crate(graft_raft_core src/raft/core ${CMAKE_BINARY_DIR}/libgraft_raft_core.a)
graft_imported_library(graft_raft_core ${CMAKE_BINARY_DIR}/libgraft_raft_core.a dl m)

graft_layer(base LIBS xxhash fmt::fmt)
graft_layer(env DEPS base LIBS boost_context spdlog::spdlog OpenSSL::SSL OpenSSL::Crypto curl minizip z zstd)
target_link_libraries(graft_env PRIVATE absl::symbolize absl::civil_time)
# By themselves, so that libcurl's macros reach no other file.
set_source_files_properties(env/posix/aws_client.cc env/posix/aws_signature.cc env/posix/curl_downloader.cc
  PROPERTIES SKIP_UNITY_BUILD_INCLUSION ON)
graft_layer(testing DEPS env base LIBS gtest)  # all tests link it
graft_layer(storage DEPS env base)
include(${CMAKE_SOURCE_DIR}/cmake/StopWords.cmake)
graft_layer(graph DEPS storage env base
  LIBS graft_stop_words argon2 stemmer icuuc icui18n absl::flat_hash_map absl::flat_hash_set absl::btree absl::civil_time
    nlohmann_json::nlohmann_json)
graft_layer(raft DEPS env base LIBS graft_raft_core)
graft_layer(replication DEPS graph raft storage env base LIBS prometheus-cpp-core COLD health)
graft_layer(backup DEPS replication graph raft storage env base LIBS zstd expat argon2 OpenSSL::Crypto absl::strings absl::time)
graft_layer(algorithms DEPS env base)
# By itself, so that no other file waits for Boost.Graph's headers.
set_source_files_properties(algorithms/boost_graph.cc PROPERTIES SKIP_UNITY_BUILD_INCLUSION ON)
graft_layer(cypher DEPS algorithms graph storage env base
  LIBS re2 icuuc icui18n absl::flat_hash_map absl::flat_hash_set absl::btree absl::strings absl::time
  COLD access executor/commands)
graft_layer(apoc DEPS cypher LIBS LibXml2::LibXml2 COLD files graphs utilities TESTS_WITH cypher)
graft_layer(gds DEPS cypher algorithms TESTS_WITH cypher)
graft_layer(tugraph DEPS gds cypher TESTS_WITH cypher)
graft_layer(libraries DEPS apoc gds tugraph cypher TESTS_WITH cypher)
# The loops of whole-graph queries. -O2 vectorises few of them, and in a unity batch it runs out of budget for inlining.
if(CMAKE_BUILD_TYPE STREQUAL "Release" AND NOT GRAFT_SANITIZER)
  set_source_files_properties(
    algorithms/embeddings.cc
    graph/read/property_reader.cc graph/read/view_expand.cc graph/read/view_scan.cc
    cypher/expression/column.cc cypher/expression/kernels.cc
    cypher/executor/aggregate_arrays.cc cypher/executor/group_table.cc cypher/executor/node_counts.cc
    cypher/executor/op_expand.cc cypher/executor/row_order.cc
    cypher/executor/multiway/branch_root.cc cypher/executor/multiway/counted_branch.cc
    PROPERTIES COMPILE_OPTIONS -O3)
endif()
graft_layer(tables DEPS cypher replication graph env base LIBS re2 absl::strings)
include(${CMAKE_SOURCE_DIR}/cmake/Page.cmake)
graft_layer(server DEPS backup libraries cypher replication graph raft storage env base
  LIBS graft_page OpenSSL::Crypto nlohmann_json::nlohmann_json absl::strings CLI11::CLI11 COLD admin config)
add_custom_target(check_includes ALL Python3::Interpreter ${CMAKE_SOURCE_DIR}/tests/tidy/test_tree.py
  COMMENT "Checking that includes go one way")
# The description of the HTTP port's API, as the server serves it.
set(openapi ${CMAKE_CURRENT_SOURCE_DIR}/server/http/openapi.json)
set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${openapi})
file(READ ${openapi} OPENAPI)
configure_file(server/http/openapi.cc.in ${CMAKE_CURRENT_BINARY_DIR}/openapi.cc @ONLY)
target_sources(graft_server PRIVATE ${CMAKE_CURRENT_BINARY_DIR}/openapi.cc)
include(${CMAKE_SOURCE_DIR}/cmake/Parquet.cmake)
graft_layer(tools DEPS server tables cypher replication graph raft storage env base LIBS graft_parquet z zstd re2 expat
  COLD backup)
graft_layer(sim DEPS tools server backup libraries cypher replication graph raft storage env base
  COLD client workloads)
if(TARGET sim_test)
  target_compile_definitions(sim_test PRIVATE GRAFT_SIM_SEEDS="${CMAKE_SOURCE_DIR}/tests/sim_seeds.txt")
endif()

# For the upgrade tests: the same server, but it reads and writes one more format. Its format.cc replaces the layer's.
set_source_files_properties(replication/members/format.cc PROPERTIES SKIP_UNITY_BUILD_INCLUSION ON)
graft_program(next_lgraph_server replication/members/format.cc DEPS server tables)
target_sources(next_lgraph_server PRIVATE $<TARGET_OBJECTS:lgraph_server>)
target_compile_definitions(next_lgraph_server PRIVATE GRAFT_FORMATS_AHEAD=1)

graft_program(lgraph_backup tools/backup/lgraph_backup_main.cc DEPS tools LIBS CLI11::CLI11)
graft_program(lgraph_server server/lgraph_server_main.cc DEPS server tables)
graft_program(lgraph_import tools/import/lgraph_import_main.cc DEPS tools)
graft_program(lgraph_export tools/export/lgraph_export_main.cc DEPS tools)
graft_program(graft_sim sim/graft_sim_main.cc DEPS sim LIBS CLI11::CLI11)
