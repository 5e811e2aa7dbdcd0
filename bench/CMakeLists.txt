# Each bench/<name>.cc is a program build/bin/bench_<name>.
file(GLOB benches CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/*.cc)
foreach(source ${benches})
  get_filename_component(name ${source} NAME_WE)
  add_executable(bench_${name} ${source})
  target_link_libraries(bench_${name} PRIVATE graft_server graft_cypher graft_replication graft_graph graft_raft
    graft_storage graft_testing graft_env graft_base benchmark jemalloc)
endforeach()

# The load generator of peers/short.py.
add_executable(bench_load peers/load.cc)
target_link_libraries(bench_load PRIVATE graft_server jemalloc)

# For `make test-full`, which only wants to know that they still compile.
add_library(compile_benchmarks OBJECT EXCLUDE_FROM_ALL ${benches} peers/load.cc)
set_target_properties(compile_benchmarks PROPERTIES UNITY_BUILD OFF)
target_compile_options(compile_benchmarks PRIVATE -O0 -g0)
target_link_libraries(compile_benchmarks PRIVATE graft_server graft_testing)
