# graft_fuzz: the targets of `make fuzz`, under libFuzzer. The parsers are compiled once more, with calls that report
# their coverage. These objects stand before the layers' libraries, and so replace the same folders there.
file(GLOB libfuzzer /usr/lib/llvm-*/lib/libFuzzer.a)
if(NOT libfuzzer)
  return()
endif()
list(GET libfuzzer -1 libfuzzer)

set(covered)
foreach(folder
    backup cypher/parser cypher/regex cypher/search cypher/semantic graph/value graph/write graph/write/databases
    graph/write/maintenance server/auth server/bolt
    server/http server/session storage tables tools/formats tools/import)
  file(GLOB sources CONFIGURE_DEPENDS ${CMAKE_SOURCE_DIR}/src/${folder}/*.cc)
  list(FILTER sources EXCLUDE REGEX "(_test|_main)\\.cc$")
  list(APPEND covered ${sources})
endforeach()
foreach(file
    env/http_reader.cc env/posix/tls.cc env/posix/web_socket.cc replication/members/member_records.cc
    replication/peers/wire.cc replication/recovery/healing.cc replication/recovery/reinstatement.cc)
  list(APPEND covered ${CMAKE_SOURCE_DIR}/src/${file})
endforeach()
add_library(graft_covered OBJECT EXCLUDE_FROM_ALL ${covered})
graft_batch_by_folder(graft_covered ${covered})
target_compile_options(graft_covered PRIVATE -fsanitize-coverage=trace-pc,trace-cmp)
target_link_libraries(graft_covered PRIVATE graft_tools)

file(GLOB sources CONFIGURE_DEPENDS *.cc)
add_executable(graft_fuzz EXCLUDE_FROM_ALL ${sources})
set_source_files_properties(coverage.cc PROPERTIES COMPILE_OPTIONS "-O2;-fno-sanitize=all" SKIP_UNITY_BUILD_INCLUSION ON)
target_link_libraries(graft_fuzz PRIVATE graft_covered graft_tools graft_testing ${libfuzzer})
# The single files share their unity batches with others, which the library has to supply.
target_link_options(graft_fuzz PRIVATE -Wl,--wrap=__sanitizer_cov_trace_pc,--allow-multiple-definition)
