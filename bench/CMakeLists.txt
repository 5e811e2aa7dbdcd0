# Builds all benchmarks, for `make test-full`.
add_custom_target(benchmarks)

# Each bench/<name>.cc is a program build/bin/bench_<name>.
file(GLOB benches CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/*.cc)
foreach(source ${benches})
  get_filename_component(name ${source} NAME_WE)
  add_executable(bench_${name} ${source})
  target_link_libraries(bench_${name} PRIVATE graft_server graft_cypher graft_replication graft_graph graft_raft
    graft_storage graft_testing graft_env graft_base benchmark jemalloc)
  add_dependencies(benchmarks bench_${name})
endforeach()

# The load generator of peers/short.py.
add_executable(bench_load peers/load.cc)
target_link_libraries(bench_load PRIVATE graft_server jemalloc)
add_dependencies(benchmarks bench_load)
