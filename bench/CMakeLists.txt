# Builds all benchmarks, for `make test-full`.
add_custom_target(benchmarks)

# Each bench/<name>.cc is a program build/bin/bench_<name>.
file(GLOB benches CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/*.cc)
foreach(source ${benches})
  get_filename_component(name ${source} NAME_WE)
  add_executable(bench_${name} ${source})
  graft_link_fastest_first(bench_${name} graft_server graft_testing benchmark jemalloc)
  add_dependencies(benchmarks bench_${name})
endforeach()

# The load generator of peers/short.py.
add_executable(bench_load peers/load.cc)
graft_link_fastest_first(bench_load graft_server jemalloc)
add_dependencies(benchmarks bench_load)

# The library that counts/counts.py preloads.
add_library(call_counter MODULE counts/counter.cc)
set_target_properties(call_counter PROPERTIES LIBRARY_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR})
add_dependencies(benchmarks call_counter)
